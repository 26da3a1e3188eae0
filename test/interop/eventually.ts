// Waiting for what another process does: ask again until it is so, or until it should have been.

const pollMs = 20;

/** Far longer than anything takes on a quiet machine: a busy one must not fail a test. */
const deadlineMs = 60_000;

type Probe<T> = () => T | undefined | false | Promise<T | undefined | false>;

/**
 * Asks `probe` until it returns something other than undefined or false, and returns that. An
 * exception counts as "not yet". Throws after a minute with what was waited for and the last
 * exception.
 */
export function eventually<T>(what: string, probe: Probe<T>): Promise<T> {
  return within(deadlineMs, what, probe);
}

/** As `eventually`, with another deadline. */
export async function within<T>(ms: number, what: string, probe: Probe<T>): Promise<T> {
  const deadline = performance.now() + ms;
  for (;;) {
    let problem: unknown;
    try {
      const found = await probe();
      if (found !== undefined && found !== false) return found;
    } catch (error) {
      problem = error;
    }
    if (performance.now() >= deadline) {
      throw new Error(`Timed out after ${ms} ms waiting until: ${what}`, { cause: problem });
    }
    await pause(pollMs);
  }
}

/**
 * Lets `ms` pass: to pace a load or a retry, or to give something that must not happen the time to
 * do so. A test never needs anything to be finished after it; `eventually` is for that.
 */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

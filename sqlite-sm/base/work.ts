/**
 * A computation that can be paused, so that other commands are served meanwhile. It yields at least
 * once per millisecond of work, whatever its input. A yield costs some 50 ns.
 */
export type Work<Result = void> = Generator<undefined, Result, void>;

/** Runs it without a pause. */
export function finish<Result>(work: Work<Result>): Result {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

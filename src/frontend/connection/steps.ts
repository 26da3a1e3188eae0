// Long work for one client, in steps between which the event loop serves the others.

/** The work was paused. The caller asks again when the connection resumes. */
export const unfinished = Symbol('unfinished');
export type Unfinished = typeof unfinished;

/** Runs a `Work` until it is done, or the connection has used up its turn. */
export function advance<Result>(
  steps: Iterator<void, Result, void>,
  connection: { readonly isGivingWay: boolean; spend(microseconds: number): void },
  nowMicroseconds: () => number,
): Result | Unfinished {
  let before = nowMicroseconds();
  for (;;) {
    const step = steps.next();
    const now = nowMicroseconds();
    connection.spend(now - before);
    before = now;
    if (step.done === true) return step.value;
    if (connection.isGivingWay) return unfinished;
  }
}

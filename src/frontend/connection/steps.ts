// Long work for one client, in steps between which the event loop serves the others.

/** Yields wherever it may be paused, after a millisecond at most. */
export type Steps<Result> = Generator<void, Result>;

/** The work was paused. The caller asks again when the connection resumes. */
export const unfinished = Symbol('unfinished');
export type Unfinished = typeof unfinished;

/** Runs steps until they are done, or the connection has used up its turn. */
export function advance<Result>(
  steps: Steps<Result>,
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

/** Runs all steps without a pause. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

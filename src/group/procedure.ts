// Procedures wait for callbacks between their steps, and read like functions that do not wait. They
// are generators and not async functions, because a promise goes on when the event loop says so.
// A procedure goes on at the end of a turn of the timers that it is given, so the simulation can
// run it.

import type { Timers } from '../../raft/internal.js';

type Begin = (goOn: (value: unknown) => void) => void;

/** Run by `runProcedure`, or by `yield*` in another one. */
export type Procedure<Result = void> = Generator<Begin, Result, unknown>;

/** Goes on when `begin` has called the function that it is given. Only its first call counts. */
export function* wait<Value = void>(
  begin: (goOn: (value: Value) => void) => void,
): Procedure<Value> {
  return (yield begin as Begin) as Value;
}

/** `done` is called once, with what the procedure has thrown. Its first step runs at once. */
export function runProcedure(
  procedure: Procedure,
  timers: Pick<Timers, 'atTurnEnd'>,
  done: (error: Error | undefined) => void,
): void {
  const goOn = (value: unknown): void => {
    let step: IteratorResult<Begin, void>;
    try {
      step = procedure.next(value);
    } catch (error) {
      return done(error as Error);
    }
    if (step.done === true) return done(undefined);
    let isOver = false;
    step.value((next) => {
      if (isOver) return;
      isOver = true;
      timers.atTurnEnd(() => goOn(next));
    });
  };
  goOn(undefined);
}

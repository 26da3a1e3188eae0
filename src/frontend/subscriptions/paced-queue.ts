// Runs jobs in order, and only a limited amount of their work in one turn of the event loop.
// Ordinary jobs are done before `add` returns.

import type { Timers } from '../../../raft/internal.js';

/** Yields the work done since the last yield, in compared bytes. */
export type Job<Result = void> = Generator<number, Result>;

/** Some milliseconds. */
const workPerTurn = 1_000_000;
const workOfStep = 20_000;
/** Jobs from other servers cannot be slowed down. Beyond this backlog, pacing is given up. */
const backlogBytesMax = 64 * 1024 * 1024;

export class PacedQueue {
  readonly #timers: Pick<Timers, 'atTurnEnd'>;
  readonly #jobs = new Set<{ readonly job: Job; readonly byteLength: number }>();
  #backlogBytes = 0;
  #work = 0;
  #isResetDue = false;
  #isRunning = false;

  constructor(timers: Pick<Timers, 'atTurnEnd'>) {
    this.#timers = timers;
  }

  /** Whether the caller may do this much work at once, instead of adding a job. Counts it if so. */
  admits(work: number): boolean {
    if (this.#jobs.size > 0 || this.#work + work >= workPerTurn) return false;
    this.#count(work);
    return true;
  }

  /** `byteLength`: the memory that the job holds. */
  add(job: Job, byteLength: number): void {
    this.#jobs.add({ job, byteLength });
    this.#backlogBytes += byteLength;
    this.#run();
  }

  /** Runs a small part of the first job, for a caller that limits its turn by itself. */
  step(): void {
    let left = workOfStep;
    this.#runWhile((work) => {
      left -= work;
      return left > 0;
    });
  }

  #run(): void {
    this.#runWhile((work) => {
      this.#count(work);
      return this.#work < workPerTurn || this.#isOverfull;
    });
  }

  /** `goesOn` gets the work since its last call. */
  #runWhile(goesOn: (work: number) => boolean): void {
    // The callback of a job may add another one.
    if (this.#isRunning) return;
    this.#isRunning = true;
    let work = 0;
    for (const queued of this.#jobs) {
      let isDone = false;
      while (!isDone && goesOn(work)) {
        const step = queued.job.next();
        isDone = step.done === true;
        work = step.value ?? 0;
      }
      if (!isDone) break;
      this.#jobs.delete(queued);
      this.#backlogBytes -= queued.byteLength;
    }
    this.#isRunning = false;
  }

  get #isOverfull(): boolean {
    return this.#jobs.size > 1 && this.#backlogBytes > backlogBytesMax;
  }

  #count(work: number): void {
    this.#work += work;
    // Light use needs no timer in every turn.
    if (this.#isResetDue || this.#work < workPerTurn / 4) return;
    this.#isResetDue = true;
    this.#timers.atTurnEnd(() => {
      this.#isResetDue = false;
      this.#work = 0;
      this.#run();
    });
  }
}

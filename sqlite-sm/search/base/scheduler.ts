// Runs long computations in slices, between which the thread serves other commands. All its tasks
// together take one slice per turn of the event loop, however many there are.

/** What a task yields to sleep. `resume` may be called at once, later, or more than once. */
export type Wait = (resume: () => void) => void;

/** A `Work` that may also sleep. */
export type Task<Result = void> = Generator<Wait | undefined, Result, void>;

export interface SchedulerOptions {
  readonly timers: {
    after(ms: number, callback: () => void): () => void;
    atTurnEnd(callback: () => void): void;
  };
  readonly monotonicMs: () => number;
  /** A slice also ends after so many yields. For a simulation, whose clock stands still. */
  readonly yieldsMax?: number;
}

/** Called before each slice of a task, and regularly while it sleeps. Its error ends the task. */
export type Guard = () => Error | undefined;

/** A guard returns it when the owner of the task has stopped. It is no failure. */
export class Stopped extends Error {}

/** Called once, with what the task has thrown or returned. */
export type OnEnd<Result> = (error: unknown, result: Result | undefined) => void;

interface Job {
  readonly task: Task<unknown>;
  readonly guard: Guard;
  readonly onEnd: OnEnd<never>;
  /** Of its guard while it slept. */
  error?: Error | undefined;
}

const sliceMs = 2;
/** A command takes several turns. So that it meets only one long slice, some are left out then. */
const longSliceMs = 8;
const skippedTurnCount = 4;
const guardMs = 100;

export class Scheduler {
  readonly #options: SchedulerOptions;
  readonly #ready: Job[] = [];
  /** Each with the wait that may resume it. */
  readonly #sleeping = new Map<Job, object>();
  #spentMs = 0;
  #isRunning = false;
  #isSliceDue = false;
  #cancelGuards: (() => void) | undefined;
  #isStopped = false;

  constructor(options: SchedulerOptions) {
    this.#options = options;
  }

  /** It begins before this returns, unless others are waiting. */
  start<Result>(task: Task<Result>, guard: Guard, onEnd: OnEnd<Result>): void {
    this.#ready.push({ task, guard, onEnd });
    this.#run();
  }

  /** As `start`, but it begins at the end of the turn. */
  startLater<Result>(task: Task<Result>, guard: Guard, onEnd: OnEnd<Result>): void {
    this.#ready.push({ task, guard, onEnd });
    this.#runLater();
  }

  sleep(ms: number): Wait {
    return (resume) => void this.#options.timers.after(ms, resume);
  }

  /** No task is resumed any more. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelGuards?.();
  }

  #run(): void {
    if (this.#isRunning || this.#isSliceDue || this.#isStopped) return;
    const { monotonicMs, yieldsMax = Number.POSITIVE_INFINITY } = this.#options;
    const startMs = monotonicMs() - this.#spentMs;
    let yields = 0;
    const isOver = (): boolean => ++yields > yieldsMax || monotonicMs() - startMs >= sliceMs;
    this.#isRunning = true;
    try {
      while (this.#ready.length > 0 && !this.#isStopped && this.#advance(isOver));
    } finally {
      this.#isRunning = false;
    }
    this.#spentMs = monotonicMs() - startMs;
    if (this.#ready.length > 0 || this.#spentMs >= sliceMs) this.#runLater();
  }

  #runLater(): void {
    if (this.#isSliceDue) return;
    this.#isSliceDue = true;
    this.#runAfter(this.#spentMs >= longSliceMs ? skippedTurnCount : 0);
  }

  #runAfter(turnCount: number): void {
    this.#options.timers.atTurnEnd(() => {
      if (turnCount > 0) return this.#runAfter(turnCount - 1);
      this.#isSliceDue = false;
      this.#spentMs = 0;
      this.#run();
    });
  }

  /** Runs the first job until it ends or sleeps. Returns false at the end of the slice. */
  #advance(isOver: () => boolean): boolean {
    const job = this.#ready.shift()!;
    let step: IteratorResult<Wait | undefined, unknown>;
    try {
      const error = job.error ?? job.guard();
      step = error === undefined ? job.task.next() : job.task.throw(error);
      for (; step.done !== true && step.value === undefined; step = job.task.next()) {
        if (!isOver()) continue;
        this.#ready.push(job);
        return false;
      }
    } catch (error) {
      job.onEnd(error, undefined);
      return !isOver();
    }
    if (step.done === true) job.onEnd(undefined, step.value as never);
    else this.#putToSleep(job, step.value as Wait);
    return !isOver();
  }

  #putToSleep(job: Job, wait: Wait): void {
    const token = {};
    this.#sleeping.set(job, token);
    this.#cancelGuards ??= this.#options.timers.after(guardMs, () => this.#askGuards());
    wait(() => {
      if (this.#sleeping.get(job) === token) this.#wake(job);
    });
  }

  #wake(job: Job): void {
    this.#sleeping.delete(job);
    this.#ready.push(job);
    this.#run();
  }

  #askGuards(): void {
    const { timers } = this.#options;
    const isWanted = this.#sleeping.size > 0;
    this.#cancelGuards = isWanted ? timers.after(guardMs, () => this.#askGuards()) : undefined;
    for (const job of [...this.#sleeping.keys()]) {
      if (!this.#sleeping.has(job)) continue;
      job.error = job.guard();
      if (job.error !== undefined) this.#wake(job);
    }
  }
}

/** Something that tasks can sleep until. */
export class Signal {
  #sleepers: (() => void)[] = [];

  readonly wait: Wait = (resume) => void this.#sleepers.push(resume);

  wakeAll(): void {
    if (this.#sleepers.length === 0) return;
    const sleepers = this.#sleepers;
    this.#sleepers = [];
    for (const resume of sleepers) resume();
  }
}

/** Runs one task at a time, in the order of their arrival. */
export class Mutex {
  readonly #queue: Signal[] = [];

  *run<Result>(task: Task<Result>): Task<Result> {
    const own = new Signal();
    this.#queue.push(own);
    try {
      while (this.#queue[0] !== own) yield own.wait;
      return yield* task;
    } finally {
      this.#queue.splice(this.#queue.indexOf(own), 1);
      this.#queue[0]?.wakeAll();
    }
  }
}

/** Sleeps until `begin` calls back, and returns what it was called with. */
export function* awaited<Result>(begin: (done: (result: Result) => void) => void): Task<Result> {
  let result: Result | undefined;
  yield (resume) =>
    begin((given) => {
      result = given;
      resume();
    });
  return result as Result;
}

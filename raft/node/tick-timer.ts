// Brings ticks to the core, with as few wake-ups and turns as it can.
//
// A tick in which the core has nothing to do needs no turn. While no tick is urgent the timer
// rests, because it would be most of what an idle process does. The ticks are then read from the
// clock: once per heartbeat period, and before anything else reaches the core.

import type { RaftCore } from '../core/index.js';
import type { Timers } from '../effects/effects.js';
import { restTicksMax, type Ticks } from './ticks.js';

export interface TickTimerOptions {
  readonly core: RaftCore;
  readonly ticks: Ticks;
  readonly timers: Pick<Timers, 'every'>;
  readonly tickMs: number;
  /** As `Fitness.isBehind`. */
  readonly isBehind: () => boolean;
  /** Reads at a follower time out by ticks. */
  readonly hasFollowerReads: () => boolean;
  /** No time passes for the core meanwhile. */
  readonly isReplacingLog: () => boolean;
  readonly isTurnScheduled: () => boolean;
  readonly scheduleTurn: () => void;
  /** Ticks outside a turn may have changed the role. */
  readonly onCaughtUp: () => void;
}

export class TickTimer {
  readonly #options: TickTimerOptions;
  /** Undefined while the timer rests. */
  #cancel: (() => void) | undefined;
  #isTickDue = false;
  #isCommonBeatDue = false;
  #wakesAfterTurn = false;
  #isStopped = false;

  constructor(options: TickTimerOptions) {
    this.#options = options;
  }

  start(): void {
    this.#options.ticks.start();
    this.#wake();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  /** Once per heartbeat period: lets the timer rest, or makes the ticks of its rest. */
  onPeriod(): void {
    if (this.#cancel === undefined) return this.catchUp();
    if (this.#isTickDue || !this.#mayRest) return;
    this.#cancel();
    this.#cancel = undefined;
  }

  /** Makes the ticks that have passed while the timer rested. */
  catchUp(): void {
    if (this.#cancel !== undefined) return;
    const { core, ticks, isBehind, isReplacingLog, onCaughtUp, scheduleTurn } = this.#options;
    let needsTurn = false;
    for (let left = ticks.takePassed(); left > 0; left--) {
      if (isReplacingLog()) break;
      const isCommonBeat = left === 1 && ticks.takeCommonBeat();
      core.isBehind = isBehind();
      needsTurn ||= !core.isNextTickIdle(isCommonBeat);
      core.tick(isCommonBeat);
    }
    if (!needsTurn && this.#mayRest) return;
    onCaughtUp();
    scheduleTurn();
  }

  beforeTurn(): void {
    this.catchUp();
    this.#wakesAfterTurn = this.#options.ticks.missed > 0;
  }

  /** In a turn, after its messages. Returns whether a tick was due. */
  tick(): boolean {
    const { core, ticks, isReplacingLog } = this.#options;
    const missed = ticks.takeMissed();
    if (missed > 0) core.onBlocked(missed);
    const isDue = this.#isTickDue;
    this.#isTickDue = false;
    if (isDue && !isReplacingLog()) core.tick(this.#isCommonBeatDue);
    return isDue;
  }

  afterTurn(): void {
    if (this.#cancel !== undefined || this.#isStopped) return;
    if (this.#wakesAfterTurn || !this.#mayRest) this.#wake();
  }

  get #mayRest(): boolean {
    const { core, ticks, hasFollowerReads, isReplacingLog } = this.#options;
    if (ticks.missed > 0 || hasFollowerReads()) return false;
    return core.mayDelayTicks(restTicksMax) && !isReplacingLog();
  }

  #wake(): void {
    const { timers, tickMs } = this.#options;
    this.#cancel = timers.every(tickMs, () => this.#onTimer());
  }

  #onTimer(): void {
    const { core, ticks, isBehind, hasFollowerReads, isReplacingLog } = this.#options;
    const isCommonBeat = ticks.next();
    core.isBehind = isBehind();
    const isIdle = core.isNextTickIdle(isCommonBeat) && !hasFollowerReads();
    const isQuiet = isIdle && ticks.missed === 0 && !this.#options.isTurnScheduled();
    if (isQuiet && !isReplacingLog()) return core.tick();
    this.#isTickDue = true;
    this.#isCommonBeatDue = isCommonBeat;
    this.#options.scheduleTurn();
  }
}

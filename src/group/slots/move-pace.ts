// How much of the time a slot move may work (docs/decisions/cluster.md#pace-of-moves).
//
// While the group has clients, the move alternates between work and rest, and compares their
// rate in the two. That shows what it costs them, whichever resource is the limit.

export interface MovePaceOptions {
  /** A running count of the commands of clients. It may be reset. */
  readonly clientCommands: () => number;
  readonly monotonicMs: () => number;
  readonly wallMs: () => number;
}

/**
 * Work begins at multiples of this on the wall clock. So groups that move slots at the same time
 * also rest together, and their costs do not add up.
 */
const periodMs = 500;
/**
 * The share of their rate that clients may lose, and so the least share of time for the move. They
 * lose more than is measured, because write-back and snapshots continue during a rest.
 */
const lossMax = 0.12;
/** The remaining time is needed for the comparison. */
const workShareMax = 0.85;
const restMsMin = 50;
/** A target aborts a move that is silent for a minute. */
const restMsMax = 10_000;
/** Fewer commands are no load: health checks, for example. */
const commandsPerMsMin = 0.02;
const commandsMin = 5;
/** The weight that earlier periods keep with each new one. */
const decay = 0.8;

class Rate {
  #commands = 0;
  #ms = 0;

  add({ commands, ms }: Interval): void {
    this.#commands = this.#commands * decay + commands;
    this.#ms = this.#ms * decay + ms;
  }

  get perMs(): number {
    return this.#ms === 0 ? 0 : this.#commands / this.#ms;
  }
}

interface Interval {
  readonly commands: number;
  readonly ms: number;
}

export class MovePace {
  readonly #options: MovePaceOptions;
  readonly #inWork = new Rate();
  readonly #inRest = new Rate();
  /** The readings at the start of the present work or rest. */
  #start: Interval = { commands: 0, ms: 0 };
  /** In the last rest. During work they may get no turn at all. */
  #hadClients = false;
  /** Rest that rounding to periods has left over. It may be negative. */
  #carriedMs = 0;

  constructor(options: MovePaceOptions) {
    this.#options = options;
    this.#endInterval();
  }

  /** The move competes with clients, and rests for most of the time. */
  get isYielding(): boolean {
    return this.#hadClients && this.#workShare < 0.5;
  }

  /** To be asked before each batch. */
  needsRest(): boolean {
    const worked = this.#interval;
    if (this.#hadClients || isLoad(worked)) return worked.ms >= this.#workShare * periodMs;
    if (worked.ms >= periodMs) this.#endInterval();
    return false;
  }

  /** Returns its length in milliseconds. */
  beginRest(): number {
    const worked = this.#endInterval();
    this.#inWork.add(worked);
    const wantedMs = Math.min(worked.ms * (1 / this.#workShare - 1) + this.#carriedMs, restMsMax);
    const nowMs = this.#options.wallMs();
    const endMs = Math.round((nowMs + wantedMs) / periodMs) * periodMs;
    const restMs = Math.max(endMs - nowMs, restMsMin);
    this.#carriedMs = Math.max(wantedMs - restMs, -periodMs);
    return restMs;
  }

  endRest(): void {
    const rested = this.#endInterval();
    this.#inRest.add(rested);
    this.#hadClients = isLoad(rested);
  }

  /** The time until the result is called is a wait, which is neither work nor rest. */
  suspend(): () => void {
    const worked = this.#interval;
    return () => {
      this.#endInterval();
      const { commands, ms } = this.#start;
      this.#start = { commands: commands - worked.commands, ms: ms - worked.ms };
    };
  }

  get #workShare(): number {
    const undisturbed = this.#inRest.perMs;
    const loss = undisturbed === 0 ? 0.5 : 1 - this.#inWork.perMs / undisturbed;
    return loss * workShareMax > lossMax ? lossMax / loss : workShareMax;
  }

  get #interval(): Interval {
    const { clientCommands, monotonicMs } = this.#options;
    const commands = Math.max(0, clientCommands() - this.#start.commands);
    return { commands, ms: monotonicMs() - this.#start.ms };
  }

  #endInterval(): Interval {
    const ended = this.#interval;
    this.#start = { commands: this.#options.clientCommands(), ms: this.#options.monotonicMs() };
    return ended;
  }
}

function isLoad({ commands, ms }: Interval): boolean {
  return commands >= Math.max(commandsMin, commandsPerMsMin * ms);
}

// The slowest commands on this server, newest first, for SLOWLOG.

import type { Reply } from '../../resp/internal.js';

export interface SlowLogEntry {
  readonly id: number;
  /** Seconds since the epoch. */
  readonly at: number;
  readonly microseconds: number;
  /** Truncated as in Redis. */
  readonly args: readonly Reply[];
  readonly address: string;
  readonly clientName: string;
}

const argumentsMax = 32;
const argumentBytesMax = 128;

export class SlowLog {
  readonly #lengthMax: () => number;
  #entries: SlowLogEntry[] = [];
  #nextId = 0;
  /** The entries that do not come from another slow log. */
  readonly #own = new WeakSet<SlowLogEntry>();
  #ownCount = 0;

  /** `lengthMax` is called for each entry, because it may change while the server runs. */
  constructor(lengthMax: () => number) {
    this.#lengthMax = lengthMax;
  }

  get length(): number {
    return this.#entries.length;
  }

  /** Newest first; -1 means all. */
  latest(count: number): readonly SlowLogEntry[] {
    const newestFirst = this.#entries.toReversed();
    return count < 0 ? newestFirst : newestFirst.slice(0, count);
  }

  /** The caller has redacted the passwords in `args`. */
  add(entry: Omit<SlowLogEntry, 'id' | 'args'>, args: readonly Buffer[]): void {
    this.#own.add(this.addCut({ ...entry, args: cutArguments(args) }));
    this.#ownCount += 1;
  }

  /** How many commands were slow at this port itself. */
  get ownCount(): number {
    return this.#ownCount;
  }

  /** As `latest`, without those of another slow log. */
  latestOwn(count: number): readonly SlowLogEntry[] {
    const own = this.#entries.filter((entry) => this.#own.has(entry)).reverse();
    return count < 0 ? own : own.slice(0, count);
  }

  /** Adds an entry of another slow log. */
  addCut(entry: Omit<SlowLogEntry, 'id'>): SlowLogEntry {
    const added = { ...entry, id: this.#nextId };
    this.#entries.push(added);
    this.#nextId += 1;
    const excess = this.#entries.length - this.#lengthMax();
    if (excess > 0) this.#entries.splice(0, excess);
    return added;
  }

  reset(): void {
    this.#entries = [];
  }
}

/** Copies them, so that the entry does not keep received chunks in memory. */
export function cutArguments(args: readonly Buffer[]): Reply[] {
  const shown = asSent(args).slice(0, argumentsMax).map(cutArgument);
  if (args.length > argumentsMax) {
    shown[argumentsMax - 1] = `... (${args.length - argumentsMax + 1} more arguments)`;
  }
  return shown;
}

function cutArgument(arg: Buffer): Reply {
  if (arg.length <= argumentBytesMax) return Buffer.from(arg);
  const rest = `... (${arg.length - argumentBytesMax} more bytes)`;
  return Buffer.concat([arg.subarray(0, argumentBytesMax), Buffer.from(rest)]);
}

/** Internally the command is called `memory|usage`, but it was sent as two words. */
export function asSent(args: readonly Buffer[]): readonly Buffer[] {
  const bar = args[0]!.indexOf('|');
  return bar < 0 ? args : [args[0]!.subarray(0, bar), ...args.slice(1)];
}

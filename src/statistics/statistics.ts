// Counters of a replica or proxy, since its start or CONFIG RESETSTAT.

import { KeyspaceCounts } from '../../sqlite-sm/internal.js';
import { HotKeys } from './hot-keys.js';
import type { KeyProfile } from './key-profile.js';
import { RequestTimes } from './request-times.js';
import { SlotLoad } from './slot-load.js';
import { TimeHistogram } from './time-histogram.js';

/** An executed command, as the statistics need it. */
export interface Executed {
  readonly name: string;
  readonly flags: readonly string[];
}

/** The counters of one command. */
export class CommandStatistics {
  /** How often it was accepted. */
  calls = 0;
  /** How many of these were passed to a group, and not answered by the port itself. */
  passedCalls = 0;
  /** Time to execute it here, without waiting for disks and peers. */
  microseconds = 0;
  /**
   * How often it was refused: arity, password, limits, or because it belongs to another replica.
   */
  rejectedCalls = 0;
  /** How often it was executed with an error as its reply. */
  failedCalls = 0;
  /** The distribution of the execution time. */
  readonly histogram = new TimeHistogram();
  /** At a proxy: those of `failedCalls` that it had passed to a group. */
  passedFailedCalls = 0;
  /** `microseconds` without what groups have told. A difference could fall, by rounding. */
  ownMicroseconds = 0;
  #toldHistogram: TimeHistogram | undefined;

  /** Called when the command was executed. */
  addTime(microseconds: number): void {
    this.microseconds += microseconds;
    this.ownMicroseconds += microseconds;
    this.histogram.add(microseconds);
  }

  /** At a proxy: a group tells the times of commands that it has executed. */
  addToldTimes(microseconds: number, counts: readonly number[]): void {
    this.microseconds += microseconds;
    this.histogram.addCounts(counts);
    this.#toldHistogram ??= new TimeHistogram();
    this.#toldHistogram.addCounts(counts);
  }

  /** The counts of `histogram` without what groups have told. */
  get ownCounts(): readonly number[] {
    const { counts } = this.histogram;
    const told = this.#toldHistogram?.counts;
    return told === undefined ? counts : counts.map((count, at) => count - told[at]!);
  }
}

/** Scripts make up errors, and each code takes memory and a series in Prometheus. As in Redis. */
const errorCodesMax = 128;
const errorCodeLengthMax = 64;

export class Statistics {
  connectionsReceived = 0;
  connectionsRejected = 0;
  commandsProcessed = 0;
  errorReplies = 0;
  /** Those of them that went to proxies, which count them again. */
  errorRepliesToProxies = 0;
  protocolErrors = 0;
  netInputBytes = 0;
  netOutputBytes = 0;
  /** How often bytes came from a client, and went to one, however many commands they had. */
  socketReads = 0;
  socketWrites = 0;
  keyspaceReads = 0;
  /**
   * Reads that were confirmed by asking the leader. A read that needs a newer stamp counts twice.
   */
  followerReads = 0;
  followerReadsRedirected = 0;
  uncertainReplies = 0;
  idleClientsClosed = 0;
  slowSubscribersClosed = 0;
  /** By command in lower case, as `container|subcommand` for server commands with subcommands. */
  readonly commands = new Map<string, CommandStatistics>();
  /** Error replies by their first word. */
  readonly errors = new Map<string, number>();
  /** Those of them that went to proxies. */
  readonly errorsToProxies = new Map<string, number>();
  /** Lookups of commands that were answered here. */
  readonly keyspace = new KeyspaceCounts();
  readonly slotLoad = new SlotLoad();
  /** How often the counters were reset. The samples below are not. */
  resetCount = 0;
  readonly requestTimes = new RequestTimes();
  readonly hotKeys: HotKeys;
  /** From HOTKEYS START to HOTKEYS RESET. */
  keyProfile: KeyProfile | undefined;
  /** Commands a second over the last sample period. */
  opsPerSecond = 0;
  /** The same of bytes from clients, and to them. */
  inputBytesPerSecond = 0;
  outputBytesPerSecond = 0;
  /** Values at the last sample. */
  #sampledCommands = 0;
  #sampledInputBytes = 0;
  #sampledOutputBytes = 0;
  #sampledAtMs: number;

  constructor(nowMs: number) {
    this.#sampledAtMs = nowMs;
    this.hotKeys = new HotKeys(nowMs);
  }

  /** `name` comes from a command table, so their number is limited. */
  of(name: string): CommandStatistics {
    const known = this.commands.get(name);
    if (known !== undefined) return known;
    const added = new CommandStatistics();
    this.commands.set(name, added);
    return added;
  }

  /** Unlike `commandsProcessed`, it includes the commands that came over links. */
  get totalCalls(): number {
    let total = 0;
    for (const { calls } of this.commands.values()) total += calls;
    return total;
  }

  /** `text` as it is sent: `WRONGTYPE Operation against …`. */
  countError(text: string, isToProxy = false): void {
    this.errorReplies += 1;
    if (isToProxy) this.errorRepliesToProxies += 1;
    const space = text.indexOf(' ');
    const code = space < 0 ? text : text.slice(0, space);
    if (!this.errors.has(code)) {
      if (this.errors.size >= errorCodesMax || code.length > errorCodeLengthMax) return;
      // A part of a string keeps all of it in memory.
      this.errors.set(Buffer.from(code, 'utf16le').toString('utf16le'), 0);
    }
    this.errors.set(code, (this.errors.get(code) ?? 0) + 1);
    if (isToProxy) this.errorsToProxies.set(code, (this.errorsToProxies.get(code) ?? 0) + 1);
  }

  /** Called about once a second. */
  sample(nowMs: number): void {
    const elapsedMs = nowMs - this.#sampledAtMs;
    if (elapsedMs <= 0) return;
    this.requestTimes.endPeriod();
    this.slotLoad.endPeriod();
    this.hotKeys.endPeriod(nowMs);
    const perSecond = (count: number): number => Math.round((count * 1000) / elapsedMs);
    this.opsPerSecond = perSecond(this.commandsProcessed - this.#sampledCommands);
    this.inputBytesPerSecond = perSecond(this.netInputBytes - this.#sampledInputBytes);
    this.outputBytesPerSecond = perSecond(this.netOutputBytes - this.#sampledOutputBytes);
    this.#sampledCommands = this.commandsProcessed;
    this.#sampledInputBytes = this.netInputBytes;
    this.#sampledOutputBytes = this.netOutputBytes;
    this.#sampledAtMs = nowMs;
  }

  /** CONFIG RESETSTAT. */
  reset(): void {
    this.connectionsReceived = 0;
    this.connectionsRejected = 0;
    this.commandsProcessed = 0;
    this.errorReplies = 0;
    this.errorRepliesToProxies = 0;
    this.protocolErrors = 0;
    this.netInputBytes = 0;
    this.netOutputBytes = 0;
    this.socketReads = 0;
    this.socketWrites = 0;
    this.keyspaceReads = 0;
    this.followerReads = 0;
    this.followerReadsRedirected = 0;
    this.uncertainReplies = 0;
    this.idleClientsClosed = 0;
    this.slowSubscribersClosed = 0;
    this.commands.clear();
    this.errors.clear();
    this.errorsToProxies.clear();
    this.resetCount += 1;
    this.keyspace.reset();
    this.slotLoad.reset();
    this.opsPerSecond = 0;
    this.inputBytesPerSecond = 0;
    this.outputBytesPerSecond = 0;
    this.#sampledCommands = 0;
    this.#sampledInputBytes = 0;
    this.#sampledOutputBytes = 0;
  }
}

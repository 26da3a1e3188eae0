// Commands that wait where there is nothing for them: BLPOP and its like, and XREADGROUP. XREAD,
// which takes nothing, is in blocked-reads.ts.
//
//   taken ─▶ waits for its keys ──called──▶ its command goes into the log ──an element──▶ answered
//                 │  ▲─────────────────────────── nothing was left ──┘
//                 └─time is up──▶ a read finds no such key ──▶ answered: null
//
// Only the command in the log takes anything, so an element goes to one client, whatever is lost on
// the way. A client whose time is up while its command is in the log waits for that first: it may
// have got something.
//
// The command also goes into the log directly behind a write that may serve it
// (docs/decisions/requests.md#blocking-commands). At a replica port the queue asks for that. A
// proxy delegates the command to the leader, and has to recall it before it can end the wait or log
// the command itself.
//
// Null is an answer about the state like any other. The server that gives it may have been
// replaced as leader, or be a proxy whose leader has not called yet, so a read confirms it.
//
// However short the timeout is, the reply reflects the client's earlier writes: a pop starts when
// they are answered, and XREADGROUP always goes into the log once.
//
// At a proxy the keys of a pop may be in several groups. When any of these calls, reads find the
// first key that exists, and the command goes to its group with that key alone. If nothing is left
// there, the search goes on behind it.

import {
  errors,
  isErrorReply,
  nullArrayReply,
  type Reply,
  simpleString,
} from '../../../resp/internal.js';
import {
  type Awaited,
  type Command,
  commandByteLength,
  decodeCommand,
  encodeCommand,
  readKind,
  slotOf,
  versionOfCommand,
  writeKind,
} from '../../../sqlite-sm/internal.js';
import {
  encodedCommand,
  PendingCommand,
  PendingRead,
  slotsOf,
  unknownElsewhereReply,
} from '../../link/index.js';
import { withFewerKeys } from '../../transactions/index.js';
import type { Connection } from '../connection/connection.js';
import { againMs, BlockedCommand } from './blocked-command.js';
import { BlockedRead, isNullArray } from './blocked-reads.js';
import type { BlockedPopsOptions, PopWait } from './key-queue.js';
import { type Found, KeySearch } from './key-search.js';

const existsName = Buffer.from('exists');
/** The leader may log a delegated command many times. */
const delegatedBytesMax = 8192;

/** A pop with several keys. When they turn out to be in several groups, it gets `dividedReply`. */
export class PopOfKeys extends PendingCommand {}
export const dividedReply = simpleString('divided');

/**
 * Whether the command may start while earlier writes of its client are under way. XREADGROUP makes
 * its first attempt in the log, behind them. The others look at the state first.
 */
export function mayFollowWrites({ isWrite }: Command, { stream }: Awaited): boolean {
  return isWrite && stream !== undefined;
}

/** `pending` is the client's: its connection does nothing else until that is answered. */
export function startBlocking(
  options: BlockedPopsOptions,
  connection: Connection,
  pending: PendingCommand,
  command: Command,
  args: readonly Buffer[],
  awaited: Awaited,
): void {
  const record = Buffer.allocUnsafeSlow(commandByteLength(args));
  encodeCommand(record, 0, command.isWrite ? writeKind : readKind, pending.database, args);
  const Blocked = command.isWrite ? BlockedPop : BlockedRead;
  new Blocked(options, connection, pending, command, record).start(awaited, args);
}

class BlockedPop extends BlockedCommand {
  #names: readonly Buffer[] = [];
  /** The keys, if there are several and it takes from one of them. */
  #choices: readonly Buffer[] | undefined;
  /** The place of the key, when the command in the log has only one of `#choices`. */
  #place: number | undefined;
  /** Of the command with its options. */
  #applyVersion = 1;
  /** Its command is in the log or delegated, or the search for its key is under way. */
  #isInLog = false;
  #isDelegated = false;
  /** It was called while it was delegated. */
  #isTakeDue = false;
  /** The command in the log follows a write, and no call. That write may store another type. */
  #isGuess = false;
  /**
   * The first attempt may find elements or an error, so a timeout has to wait for it. A pop learns
   * that from the leader's call, which it also gets when a key has the wrong type from the start.
   */
  #isFirstAttemptDue = false;
  /** The reply to the command in the log, until `flush`. */
  #reply: Reply | undefined;
  /** The reply to the read at the end, until `flush`. */
  #found: Reply | undefined;
  /** Set until the client has joined the queues of its keys. */
  #unjoined: PopWait | undefined;

  start({ names, type, timeoutMs, countMin, stream }: Awaited, args: readonly Buffer[]): void {
    const { options, pending, record } = this;
    const { database } = pending;
    // Members that do not know the command cannot be added while it waits.
    this.#applyVersion = versionOfCommand(this.command, 0, args);
    options.replica?.useVersion(this.#applyVersion);
    // Views of what arrived would keep all that came with them.
    this.#names = names.map((name) => Buffer.from(name));
    if (stream === undefined && names.length > 1) this.#choices = this.#names;
    options.blocked.block(this.client, pending, {
      timeoutMs,
      record,
      keys: { database, names: this.#names, areNeeded: stream !== undefined },
      reply: () => nullArrayReply,
      isNew: () => (stream === undefined ? this.#unjoined !== undefined : !this.hasLooked),
      isBusy: () => this.#isInLog,
      recall: () => this.#recall(),
      onTimeout: () => this.#confirm(),
      onEnd: () => this.#leave(),
    });
    this.#unjoined = {
      database,
      names: this.#names,
      type,
      countMin,
      record,
      ...(stream && { stream }),
      attempts: { isInLog: () => this.#isInLog, append: () => this.#takeBehindWrite() },
      delegate: (isOfGroup) => this.#delegate(isOfGroup),
    };
    this.#isFirstAttemptDue = stream !== undefined;
    if (stream !== undefined) return this.#join();
    // If the client has closed its socket directly after the command, Node.js reads that only in
    // the next turn. A push of this turn would go to a client that has gone, and be lost.
    options.blocked.afterNextTurn(options.timers, () => this.#join());
  }

  #join(): void {
    const wait = this.#unjoined;
    this.#unjoined = undefined;
    if (wait === undefined || this.hasLeft) return;
    this.waiter = this.options.keys.join(wait, () => this.#onCall());
  }

  #onCall(): void {
    if (!this.hasLooked) this.#isFirstAttemptDue = true;
    this.#isGuess = false;
    this.#take();
  }

  /** At a replica port. Returns whether the command is in the log. */
  #takeBehindWrite(): boolean {
    const { isPaused, router, replica } = this.options;
    // A second attempt could take a second element.
    if (this.#isInLog) return this.#reply === undefined;
    if (this.hasLeft || this.isOver || isPaused()) return false;
    const { slot, database } = this.pending;
    if (router.routeOfSlot(slot, false, this.session).kind !== 'here') return false;
    const { args } = decodeCommand(this.record, 0);
    if (replica!.refusalOf(this.command, database, args) !== undefined) return false;
    this.#isGuess = !this.#isFirstAttemptDue;
    this.#append(new PendingCommand(this, database, slot), this.record);
    return true;
  }

  /** As in `PopWait`. A first attempt has to follow the client's writes, so the proxy makes it. */
  #delegate(isOfGroup: (slot: number) => boolean): PendingCommand | undefined {
    if (!this.#isIdle || this.record.length > delegatedBytesMax) return undefined;
    if (!slotsOf(decodeCommand(this.record, 0)).every(isOfGroup)) return undefined;
    if (this.options.isPaused()) return void this.#delegateAfterPause();
    this.#isInLog = true;
    this.#isDelegated = true;
    return this.#prepare(new PendingCommand(this, this.pending.database, this.pending.slot));
  }

  get #isIdle(): boolean {
    return !(this.hasLeft || this.#isInLog || this.#isFirstAttemptDue || this.isOver);
  }

  #delegateAfterPause(): void {
    const { isPaused, timers } = this.options;
    timers.after(againMs, () => {
      if (!this.#isIdle) return;
      if (isPaused()) this.#delegateAfterPause();
      else this.waiter?.waitOn();
    });
  }

  #recall(): void {
    if (this.#isDelegated) this.waiter?.recall?.();
  }

  /** The leader has taken nothing, and logs the command no more. */
  #onRecalled(): void {
    const isTakeDue = this.#isTakeDue;
    this.#isTakeDue = false;
    const { isOver } = this;
    if ((!isOver || this.client.hasEnded) && this.options.blocked.endIfOver(this.client)) return;
    if (isTakeDue) this.#take();
    else if (isOver) this.#confirm();
    else this.waiter?.waitOn();
  }

  /** There may be an element for the client. */
  #take(): void {
    const { isPaused, timers } = this.options;
    this.#isTakeDue = this.#isDelegated;
    if (this.hasLeft || this.#isInLog) return this.#recall();
    // The client keeps its place.
    if (isPaused()) {
      timers.after(againMs, () => this.#take());
      return;
    }
    if (this.route(false, () => this.#take()) === undefined) return;
    if (this.#isDivided()) return this.#search(0);
    const { slot, database } = this.pending;
    const Attempt = this.#choices === undefined ? PendingCommand : PopOfKeys;
    this.#append(new Attempt(this, database, slot), this.record);
  }

  #prepare(attempt: PendingCommand): PendingCommand {
    attempt.isWrite = true;
    attempt.command = this.command;
    attempt.statistics = this.pending.statistics;
    return attempt;
  }

  #append(attempt: PendingCommand, record: Buffer): void {
    this.#isInLog = true;
    this.options.log.appendRecord(this.#prepare(attempt), {
      byteLength: record.length,
      applyVersion: this.#applyVersion,
      write: (target, offset) => target.set(record, offset),
    });
  }

  /** Whether it is a pop whose keys cannot all go to the group of its slot. */
  #isDivided(): boolean {
    if (this.#choices === undefined) return false;
    const { slot, database } = this.pending;
    if (this.#choices.every((name) => slotOf(database, name) === slot)) return false;
    const route = this.options.router.route(this.#choices, false, this.session);
    const isOfFirst = route.kind === 'here' && route.slot === slotOf(database, this.#choices[0]!);
    return !isOfFirst || route.slot !== slot;
  }

  #search(from: number): void {
    const { groups } = this.options;
    const { database } = this.pending;
    const names = this.#choices!;
    if (groups?.wouldOvertake(this.session, slotOf(database, names[0]!), false) === true) {
      return this.#takeLater();
    }
    this.#isInLog = true;
    new KeySearch(this.options, this.pending, names).start(from, (found) => this.#onKey(found));
  }

  #onKey(found: Found): void {
    const { router, log, isPaused } = this.options;
    this.#isInLog = false;
    const hasGone = this.hasLeft || this.client.hasEnded;
    if (hasGone || found === 'none') return this.#onReply(nullArrayReply);
    if (found === 'notServed') return this.#takeLater();
    if (typeof found !== 'number') return this.#onReply(found);
    if (isPaused()) return this.#take();
    const { database } = this.pending;
    const slot = slotOf(database, this.#choices![found]!);
    if (router.routeOfSlot(slot, false, this.session).kind !== 'here') return this.#takeLater();
    const isKnown = log.hasVersion(this.#applyVersion, slot);
    if (!isKnown) return this.#onReply(unknownElsewhereReply);
    const args = withFewerKeys(this.command, decodeCommand(this.record, 0).args)([found]);
    const record = encodedCommand(writeKind, database, args);
    this.#place = found;
    this.#append(new PendingCommand(this, database, slot), record);
  }

  /** Nothing was taken, and it is not known whether there is something. */
  #takeLater(): void {
    const isUnblocked = !this.isOver && this.options.blocked.endIfOver(this.client);
    if (!isUnblocked) this.later(() => this.#take());
  }

  /** The client's time is up. */
  #confirm(): void {
    this.isOver = true;
    this.#join();
    if (this.hasLeft || this.#isInLog) return this.#recall();
    if (this.#isFirstAttemptDue) return this.#take();
    if (this.route(false, () => this.#confirm()) === undefined) return;
    if (this.#isDivided()) return this.#search(0);
    const { slot, database } = this.pending;
    const args = [existsName, ...this.#names];
    this.options.log.requestRead(new PendingRead(this, database, slot, args));
  }

  settle(attempt: PendingCommand, reply: Reply): void {
    attempt.isSettled = true;
    if (attempt instanceof PendingRead) {
      this.#found = reply;
      return;
    }
    this.#reply = reply;
    // Key events come at once, and have to wait until the client has this reply.
    if (this.hasLeft || reply === dividedReply) return;
    if (!this.#isNothing(reply)) this.client.expectReply();
  }

  /** Only now: while entries are applied nothing may come into the log. */
  flush(): void {
    this.isDirty = false;
    const found = this.#found;
    this.#found = undefined;
    if (found !== undefined) this.#onFound(found);
    const reply = this.#reply;
    if (reply === undefined) return;
    this.#reply = undefined;
    this.#isInLog = false;
    const place = this.#place;
    this.#place = undefined;
    const wasDelegated = this.#isDelegated;
    this.#isDelegated = false;
    if (this.hasLeft) this.#onReply(reply);
    else if (wasDelegated && isNullArray(reply)) this.#onRecalled();
    else if (reply === dividedReply) this.#search(0);
    else if (place !== undefined && this.#isNothing(reply)) this.#search(place + 1);
    else this.#onReply(reply);
  }

  #onReply(reply: Reply): void {
    const isNothing = this.#isNothing(reply);
    this.hasLooked ||= !this.#isGuess;
    this.#isGuess = false;
    this.#isFirstAttemptDue = false;
    const { blocked } = this.options;
    if (this.hasLeft) this.waiter?.leave();
    else if (!isNothing) blocked.end(this.client, reply);
    else if (!blocked.endIfOver(this.client)) this.waiter?.waitOn();
  }

  /** How many of the keys exist, or an error. */
  #onFound(found: Reply): void {
    // The command in the log will tell.
    if (this.hasLeft || this.#isInLog) return;
    const { blocked } = this.options;
    if (isErrorReply(found)) blocked.end(this.client, found);
    else if (found === 0) blocked.endIfOver(this.client);
    else this.#take();
  }

  /** As in Redis, a key that changed its type during the wait does not end it with an error. */
  #isNothing(reply: Reply): boolean {
    if (!isErrorReply(reply)) return isNullArray(reply);
    const isUncalled = this.#isGuess || (this.isOver && !this.#isFirstAttemptDue);
    return isUncalled && reply.text === errors.wrongType.text;
  }

  #leave(): void {
    this.hasLeft = true;
    if (!this.#isInLog || this.#isDelegated) this.waiter?.leave();
  }
}

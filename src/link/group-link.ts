// The sender's end of a link to a group. Its frames arrive at `src/group/sessions/proxy-link.ts`.
//
// Each command has a number and is kept until it is answered. When a link is lost, the proxy does
// not know which commands the group has taken. The next link begins with the group's exact answer:
//
//   a reply is kept for the number      it took effect, and this is the reply
//   none, and a higher one was taken    it was refused and the reason was lost: no effect
//   it is higher than the last taken    it had no effect: it is sent again, under the same number
//   the group does not know this proxy  the outcome is unknown: UNCERTAIN, and never sent again
//
// So a client only waits while a group changes its leader. But a command may be what crashed the
// leader, before it was in the log, and would crash the next one as well. So what two leaders had
// when they crashed is not given to a third, and nothing is sent again for a client that has left.
// A leader that still runs has only lost its link, as happens in networks: it gets the command more
// often.
//
// New commands wait at the dispatcher until the link is open. When a group has no leader for too
// long, the client is told that a read, or a command that was never sent, had no effect, and that
// the outcome of a write is unknown.

import assert from 'node:assert/strict';
import type { Rotation, TermReport } from '../../raft/internal.js';
import {
  type ErrorReply,
  okReply,
  packedReply,
  type Reply,
  unpackReply,
  unpackToSend,
} from '../../resp/internal.js';
import {
  addPermissions,
  applyVersionMax,
  type Command,
  commandByteLength,
  decodeRecord,
  encodeCommand,
  featureVersions,
  findCommand,
  isServed,
  numberedKind,
  readKind,
  waitNumberBase,
  writeKind,
} from '../../sqlite-sm/internal.js';
import { memoryShares } from '../options/index.js';
import {
  clusterDownReply,
  heldReply,
  leadersLostReply,
  linksLostReply,
  refusedUnheardReply,
  uncertainReply,
  unknownElsewhereReply,
} from './error-replies.js';
import { FlushSchedule } from './flush-schedule.js';
import { FrameError } from './frame-reader.js';
import type { Frame } from './frames.js';
import type { KeyEvents } from './key-events.js';
import {
  LeaderConnection,
  type LeaderConnectionOptions,
  type Loss,
  linkTickMs,
} from './leader-connection.js';
import type { Peer } from './leader-view.js';
import {
  confirmFrame,
  coordinatorDetail,
  frameKind,
  isCrossGroup,
  leaveFrame,
  noTouchDetail,
  pingFrame,
  readEvents,
  readKnownVersion,
  readOpened,
  readOwners,
  readReply,
  readScripts,
  readTermEnd,
  readWriteLimit,
  type SlotOwners,
  wholeDetail,
} from './messages.js';
import {
  type Caller,
  type PendingCommand,
  type PendingRead,
  type ScriptListener,
  TransactionRead,
  WatchRead,
} from './pending-command.js';
import { ReadBatch } from './read-batch.js';
import { unknownReply, versionOf } from './records.js';
import { framesOf, type SentCommand } from './sent-command.js';
import { SentCommands } from './sent-commands.js';
import { SentWaits } from './sent-waits.js';
import { describe, isDescribable } from './simple-commands.js';
import type { WriteLimits } from './write-limits.js';

export interface GroupLinkOptions extends LeaderConnectionOptions {
  /** Whether CLIENT PAUSE is in effect at this proxy. */
  readonly isPaused: () => boolean;
  /** Whether clients of this proxy want to know when keys change. */
  readonly wantsEvents: () => boolean;
  readonly wantsMisses: () => boolean;
  /** The events of scripts that clients of this proxy want. Omitted: none. */
  readonly scripts?: { readonly wantsReads: boolean } & ScriptListener;
  /** As in `KeyWatch`. */
  readonly onEvents: (
    events: KeyEvents,
    source: Caller | undefined,
    isBeforeReply: boolean,
  ) => void;
  /** The client of a request to the coordinator, unless it has its reply. */
  readonly crossGroupClientOf?: (number: number) => Caller | undefined;
  /** Keys may have changed without any event. */
  readonly onEventsLost: () => void;
  /** Answers a command. The caller flushes later (`onTurn`). */
  readonly settle: (pending: PendingCommand, reply: Reply) => void;
  /** Several commands were answered, or the link accepts commands again. */
  readonly onAnswers: () => void;
  readonly onOpen: () => void;
  readonly onSpace: () => void;
  /**
   * The group has not taken the command and never will, because it does not own all of its slots.
   */
  readonly onNotOwner: (link: GroupLink, command: SentCommand, owners: SlotOwners) => void;
  /** There is something for a client that waits. */
  readonly onCall: (number: number) => void;
  /** Whether the command has to stay behind one that was redirected. */
  readonly isBehindRedirected: (command: SentCommand) => boolean;
  /** Omitted: the leader sends none. */
  readonly writeLimits?: WriteLimits;
  /** The same for all links of a port. Omitted: commands are always sent in the same turn. */
  readonly rotation?: Rotation;
  /** The present term of the group's replica on this thread, if there is one. */
  readonly termReportOf?: (group: number) => TermReport | undefined;
}

/** Commands that are sent and not answered. Beyond this, clients wait. */
const unansweredMax = 16 * 1024;
/** The memory of these commands, in bytes. */
export const unansweredBytesMax = 16 * 1024 * 1024;
/** Less where memory is short. */
const windowBytes = (): number => Math.min(unansweredBytesMax, memoryShares.commandBytes);
/** A command that so many leaders had when they crashed is not sent again. */
const lostLeadersMax = 2;
/** Nor is a command that was under way on so many lost links whose leader has gone on. */
const lostLinksMax = 8;

/** How the last open link was lost. */
interface LostLink {
  readonly how: Loss;
  readonly from: string;
  readonly termEnd: number | undefined;
  /** The last command before that. */
  readonly lastNumber: number;
}

const noLoss: LostLink = { how: 'farewell', from: '', termEnd: undefined, lastNumber: 0 };

export class GroupLink {
  readonly #options: GroupLinkOptions;
  readonly #leader: LeaderConnection;
  readonly #sent = new SentCommands();
  /** Includes all that have not ended. */
  #batches: ReadBatch[] = [];
  #session = 0;
  #lost: LostLink | undefined;
  /** See `readTermEnd`. */
  #termEnd: number | undefined;
  #toldConfirmed = 0;
  readonly #flushes: FlushSchedule;
  /** The version of the newest commands that the leader knows. */
  #knownVersion = 1;
  #isFull = false;
  /** Since when the leader tells of changed keys, on the monotonic clock; infinite: it does not. */
  toldSinceMs = Number.POSITIVE_INFINITY;
  /** Events of a command whose reply is the next frame. */
  #eventsOfReply: KeyEvents[] = [];
  /** The last leader told of them, and the present one does not know of it. */
  #wasTold = false;
  /** Frames that are sent before those in `#sent`. */
  #first: Buffer[] = [];
  /** Clients that wait for keys of the group. */
  readonly #waits = new SentWaits();

  constructor(options: GroupLinkOptions) {
    this.#options = options;
    this.#flushes = new FlushSchedule({
      timers: options.timers,
      rotation: options.rotation,
      sent: this.#sent,
      isUrgent: () => this.#first.length > 0,
      isOpen: () => this.isOpen,
      flush: (confirmed) => this.#flush(confirmed),
    });
    this.#leader = new LeaderConnection(options, {
      isWanted: () => this.#sent.count > 0 || this.#waits.records.size > 0 || options.wantsEvents(),
      expectsInput: () => this.#sent.count > 0 || this.#isTold || this.#waits.isAnyDelegated,
      silenceCount: () =>
        this.#sent.list().reduce((most, each) => Math.max(most, each.silences), 0),
      ping: () => this.ping(),
      onFrame: (frame) => this.#onFrame(frame),
      onReply: (number, reply) => this.#onPassedReply(number, reply),
      afterInput: () => {
        this.#flushes.onAnswers();
        options.onAnswers();
        this.#noticeSpace();
      },
      onLost: (leader, how, reason) => this.#onLost(leader, how, reason),
      onLeaderless: (milliseconds) => this.#giveUpLate(milliseconds),
    });
  }

  /** The link accepts commands. If not, `wake` makes it look for the leader. */
  get isOpen(): boolean {
    return this.#leader.state.kind === 'open';
  }

  /** It is open, and the leader is in this process. */
  get isLocal(): boolean {
    return this.#leader.local !== undefined;
  }

  /** It neither looks for a leader nor waits for an answer. */
  get isQuiet(): boolean {
    return this.#leader.state.kind === 'idle' || (this.isOpen && this.#sent.count === 0);
  }

  get #isTold(): boolean {
    return this.toldSinceMs !== Number.POSITIVE_INFINITY;
  }

  /** Whether the leader knows commands of this `applyVersion`. Only valid while `isOpen`. */
  knows(version: number): boolean {
    return version <= this.#knownVersion;
  }

  /** The answer to a record that the leader does not know. As `knows`. */
  refusalOf(bytes: Buffer, kind: number = frameKind.command): ErrorReply | undefined {
    if (isCrossGroup(kind)) {
      if (!this.knows(featureVersions.twoPhaseCommit)) return unknownElsewhereReply;
      if (kind !== frameKind.moment) return undefined;
    }
    if (this.knows(applyVersionMax)) return undefined;
    const record = decodeRecord(bytes, 0);
    const isKnown = record.kind === numberedKind || this.knows(versionOf(record, bytes.length));
    return isKnown ? undefined : unknownReply(record);
  }

  get hasSpace(): boolean {
    const { count, byteLength } = this.#sent;
    const hasSpace = count < unansweredMax && byteLength <= windowBytes();
    if (!hasSpace) this.#isFull = true;
    return hasSpace;
  }

  get unansweredCount(): number {
    return this.#sent.count;
  }

  /** Unanswered reads in batches, which `unansweredCount` leaves out. */
  get batchedCount(): number {
    const waiting = this.#batches.flatMap(({ clients }) => clients);
    return waiting.reduce((sum, each) => sum + (each.isStopped ? 0 : each.unansweredCount), 0);
  }

  /** The number of the last command. */
  get lastNumber(): number {
    return this.#sent.lastNumber;
  }

  /** Whether all commands up to this number are answered. */
  hasAnswered(number: number): boolean {
    return this.#sent.hasAnswered(number);
  }

  /** A command waits for the link to open. */
  wake(): void {
    this.#leader.wake();
  }

  /** Called regularly. */
  tick(periodMs = linkTickMs): void {
    this.#leader.tick(periodMs);
  }

  /** The known leaders have changed. */
  onViewChange(): void {
    this.#leader.onViewChange();
  }

  stop(): void {
    this.#flushes.stop();
    this.#leader.stop();
  }

  /** The session of a command's client; undefined when the command was long ago. */
  sessionOf(number: number): Caller | undefined {
    return this.#sent.sessionOf(number);
  }

  /** Asks for a sign of life, and tells the group what the proxy wants. */
  ping(): void {
    const { state } = this.#leader;
    if (!('connection' in state)) return;
    const { isPaused, settings, ...options } = this.#options;
    const slowFrom = settings.slowlogLogSlowerThan;
    const body = {
      isPaused: isPaused(),
      slowFrom: slowFrom < 0 ? Number.POSITIVE_INFINITY : slowFrom,
      wantsEvents: options.wantsEvents(),
      wantsMisses: options.wantsMisses(),
      wantsReads: options.scripts?.wantsReads === true,
      wantsCalls: options.scripts?.onScriptCall !== undefined,
      wantsWriteLimits: options.writeLimits !== undefined,
      wasTold: this.#wasTold && state.kind === 'open',
    };
    if (state.kind === 'open') this.#wasTold = false;
    state.connection.write([pingFrame(body)], ignore);
  }

  // ---------------------------------------------------------------------------- commands

  /**
   * Reserves space for the record of a command that takes effect at most once. Only while `isOpen`.
   */
  reserve(recordBytes: number, pending: PendingCommand): number {
    const offset = this.#sent.reserve(recordBytes, pending, frameKind.command);
    this.#flushes.request();
    return offset;
  }

  get buffer(): Buffer {
    return this.#sent.buffer;
  }

  /**
   * Sends a checked command to a local leader, straight into its open entry unless it has to wait.
   * Returns false, without any effect, if the leader is remote or the command is not simple.
   */
  sendSimple(
    pending: PendingCommand,
    command: Command,
    args: readonly Buffer[],
    recordBytes: number,
  ): boolean {
    const leader = this.#leader.local;
    if (leader === undefined || !isDescribable(command, recordBytes)) return false;
    const { database, slot } = pending;
    const sent = this.#sent;
    const offset = sent.reserve(recordBytes, pending, frameKind.command);
    encodeCommand(sent.buffer, offset, command.isWrite ? writeKind : readKind, database, args);
    const kept = sent.markSimple(describe(frameKind.command, command, database, slot, args));
    // It must not overtake what waits for the end of the turn.
    if (!this.#flushes.isPending && leader.takeNow(kept, sent.confirmed)) sent.markSent();
    else this.#flushes.request();
    return true;
  }

  /** Sends a read. Only while `isOpen`. */
  requestRead(pending: PendingRead): void {
    if (pending instanceof ReadBatch) return this.#passBatch(pending);
    if (pending instanceof TransactionRead)
      return this.send(frameKind.moment, pending.record, pending);
    const isWatch = pending instanceof WatchRead;
    const kind = isWatch ? frameKind.versions : frameKind.read;
    const args = isWatch ? [existsName, ...pending.watched.map(({ name }) => name)] : pending.args;
    const { database, slot, permissions } = pending;
    const byteLength = commandByteLength(args) + (permissions?.length ?? 0);
    const offset = this.#sent.reserve(byteLength, pending, kind);
    // Only reads from the dispatcher have statistics, and a slot that is certainly their key's.
    const isChecked = pending.statistics !== undefined && this.isLocal;
    const command = isChecked ? findCommand(args[0]!) : undefined;
    if (isDescribable(command, byteLength)) {
      this.#sent.markSimple(describe(kind, command, database, slot, args));
    } else encodeCommand(this.#sent.buffer, offset, readKind, database, args);
    if (permissions !== undefined) addPermissions(this.#sent.buffer, offset, permissions);
    this.#flushes.request();
  }

  /** It needs no number, because it is never resent and its clients have no other commands. */
  #passBatch(batch: ReadBatch): void {
    const leader = this.#leader.local;
    assert(leader !== undefined, 'A read batch needs a local leader');
    this.#batches = [...this.#batches.filter(({ connection }) => !connection.isClosed), batch];
    leader.takeBatch(batch);
  }

  /** Sends a record that exists already, as soon as the link is open. */
  send(kind: number, record: Buffer, pending: PendingCommand, detail?: number): void {
    if (pending instanceof TransactionRead)
      detail = wholeDetail | (pending.isNoTouch ? noTouchDetail : 0);
    const offset = this.#sent.reserve(record.length, pending, kind, detail);
    this.#sent.buffer.set(record, offset);
    this.#flushes.request();
  }

  /**
   * `onCall` of the options tells when there is something. The leader at that time knows of the
   * wait. With `delegated`, which needs `takesDelegations`, the leader logs the command itself.
   */
  wait(number: number, record: Buffer, delegated?: PendingCommand): void {
    this.#waits.add(number, record, delegated);
    if (!this.isOpen) this.wake();
    else if (this.#mayWait(number, record)) this.#sendFirst(this.#waits.frameOf(number));
  }

  get takesDelegations(): boolean {
    return this.isOpen && this.knows(featureVersions.delegatedWaits);
  }

  /** The delegated command is answered soon: with null, unless it has taken something. */
  recallWait(number: number): void {
    const frame = this.#waits.recall(number);
    if (frame !== undefined && this.isOpen) this.#sendFirst(frame);
  }

  /** An older leader would close the link. The client is called, and its command is refused. */
  #mayWait(number: number, record: Buffer): boolean {
    if (this.refusalOf(record) === undefined) return true;
    this.#options.timers.atTurnEnd(() => this.#options.onCall?.(number));
    return false;
  }

  leaveWait(number: number): void {
    if (this.#waits.remove(number) && this.isOpen) this.#sendFirst(leaveFrame(number));
  }

  #sendFirst(frame: Buffer): void {
    this.#first.push(frame);
    this.#flushes.request();
  }

  #flush(confirmed: number): void {
    const { state } = this.#leader;
    const commands = this.#sent.takeNew();
    // Commands that were not sent follow the next `open`.
    if (state.kind !== 'open') return;
    const frames = this.#first;
    this.#first = [];
    if (frames.length === 0 && commands.length === 0) return;
    const hasRemoteReads = !this.isLocal && commands.some(({ isNumbered }) => !isNumbered);
    const report = hasRemoteReads ? this.#options.termReportOf?.(this.#options.group) : undefined;
    if (confirmed > this.#toldConfirmed || report !== undefined) {
      this.#toldConfirmed = confirmed;
      frames.unshift(confirmFrame(confirmed, report && { ...report, lastNumber: this.lastNumber }));
    }
    const { connection } = state;
    // In this process or over the bus, they arrive at `ProxyLink.takeInput`.
    if (connection.ends?.leader !== undefined) connection.ends.leader.takeInput(frames, commands);
    else connection.write([...frames, ...framesOf(commands)], ignore);
  }

  #onLost(leader: Peer | undefined, how: Loss, reason: string): void {
    const { onEvent, group } = this.#options;
    for (const { connection } of this.#batches.splice(0)) connection.destroy();
    this.#options.writeLimits?.set(group, undefined);
    const wasOpen = leader !== undefined;
    if (wasOpen) {
      const [from, termEnd] = [leader.replicaId, this.#termEnd];
      this.#lost = { how, from, termEnd, lastNumber: this.lastNumber };
      onEvent('info', 'lost the leader of a group', { group, reason, waiting: this.#sent.count });
    }
    for (const events of this.#eventsOfReply.splice(0))
      this.#options.onEvents(events, undefined, false);
    if (this.#isTold) this.#wasTold = true;
    // Commands may have been applied before the leader confirmed that it reports changes.
    if (this.#isTold || (wasOpen && this.#options.wantsEvents())) this.#options.onEventsLost();
    this.toldSinceMs = Number.POSITIVE_INFINITY;
  }

  // ---------------------------------------------------------------------------- answers

  #onFrame(frame: Frame): void {
    switch (frame.kind) {
      case frameKind.reply:
        return this.#onReply(frame);
      case frameKind.opened:
        return this.#onOpened(frame);
      case frameKind.notOwner:
        return this.#onNotOwner(frame.number, readOwners(frame));
      case frameKind.call:
        return this.#options.onCall(frame.number);
      case frameKind.pong:
        if (frame.number !== 1) this.toldSinceMs = Number.POSITIVE_INFINITY;
        else if (!this.#isTold) this.toldSinceMs = this.#options.monotonicMs();
        return;
      case frameKind.events:
        return this.#onEvents(frame);
      case frameKind.scripts:
        return this.#onScripts(frame);
      case frameKind.writeLimit:
        return this.#options.writeLimits?.set(this.#options.group, readWriteLimit(frame));
      default:
        throw new FrameError(`a group sends a frame of kind ${frame.kind}`);
    }
  }

  #onReply({ number, body }: Frame): void {
    const pending = this.#sent.pendingOf(number);
    if (pending?.connection.takesBulks !== true) return this.#settle(number, readReply(body));
    if (pending.transaction === undefined)
      return this.#settle(number, readReply(body, unpackToSend));
    // The replies of a transaction are taken one by one.
    this.#settle(
      number,
      readReply(body, (bytes) => unpackToSend(bytes, 1)),
    );
  }

  #onPassedReply(number: number, reply: Reply): void {
    const takesBulks = this.#sent.pendingOf(number)?.connection.takesBulks === true;
    // Others get a reply in the same form from everywhere.
    this.#settle(number, takesBulks ? reply : unpackReply(packedReply(reply)));
  }

  #onScripts(frame: Frame): void {
    const { reads, calls, refusals, bulkCalls } = readScripts(frame);
    const pending = this.#sent.pendingOf(frame.number);
    const tracked = pending?.tracked;
    if (tracked !== undefined) tracked.names = [...tracked.names, ...reads];
    const { scripts } = this.#options;
    for (const { database, args } of calls) scripts?.onScriptCall?.(database, args);
    if (pending === undefined) return;
    if (bulkCalls.length > 0) scripts?.onBulkCalls?.(pending.connection.session, bulkCalls);
    if (refusals.length > 0) scripts?.onRefusals?.(pending.connection.session, refusals);
  }

  #onEvents(frame: Frame): void {
    const { onEvents, crossGroupClientOf, group } = this.#options;
    const { number, detail } = frame;
    const told = readEvents(frame);
    const events = told.names === 'all' ? { ...told, group } : told;
    if (number === 0) onEvents(events, undefined, false);
    else if (detail === coordinatorDetail) onEvents(events, crossGroupClientOf?.(number), true);
    // Nothing may come between the two: the command may also have read the keys.
    else if (this.#sent.pendingOf(number) ?? this.#waits.pendingOf(number))
      this.#eventsOfReply.push(events);
    else onEvents(events, this.#sent.sessionOf(number), false);
  }

  #settle(number: number, reply: Reply): void {
    const pending =
      number < waitNumberBase ? this.#sent.remove(number)?.pending : this.#endWait(number, reply);
    if (pending === undefined) return;
    if (this.#eventsOfReply.length > 0) {
      const { session } = pending.connection;
      for (const events of this.#eventsOfReply.splice(0))
        this.#options.onEvents(events, session, true);
    }
    // A link that opens brings replies from earlier links, even if its own ping was answered first.
    // Their keys may have changed while no leader told this proxy.
    if (pending.tracked !== undefined) pending.tracked.isUntold = !this.#isTold || !this.isOpen;
    // The answer to a `moment` frame begins with two indexes.
    if (pending instanceof TransactionRead && Array.isArray(reply)) reply = reply[2]!;
    this.#options.settle(pending, pending instanceof WatchRead ? seen(pending, reply) : reply);
  }

  #endWait(number: number, reply: Reply): PendingCommand | undefined {
    const pending = this.#waits.end(number);
    if (isServed(reply) && this.isOpen) {
      // The leader has removed the wait.
      this.#waits.remove(number - waitNumberBase);
      this.#sendFirst(confirmFrame(number));
    }
    return pending;
  }

  #onNotOwner(number: number, owners: SlotOwners): void {
    const command = this.#sent.remove(number);
    if (command !== undefined) this.#options.onNotOwner(this, command, owners);
  }

  #onOpened(frame: Frame): void {
    const { state } = this.#leader;
    if (state.kind !== 'opening') throw new FrameError('a link is opened twice');
    const { session, replies } = readOpened(frame);
    const lastTaken = frame.number;
    const isForgotten = this.#session !== 0 && this.#session !== session;
    this.#session = session;
    for (const { number, isNumbered } of this.#sent.list()) {
      if (!isNumbered) continue;
      if (isForgotten) this.#settle(number, uncertainReply);
      else if (replies.has(number)) this.#settle(number, replies.get(number)!);
      else if (number <= lastTaken) this.#settle(number, refusedUnheardReply);
    }
    const { group, onEvent, onOpen, isBehindRedirected } = this.#options;
    this.#knownVersion = readKnownVersion(frame);
    this.#termEnd = readTermEnd(frame);
    this.#refuseUnknown();
    this.#giveUpSuspects(state.to.replicaId);
    for (const command of this.#sent.list()) {
      if (isBehindRedirected(command)) this.#onNotOwner(command.number, new Map());
    }
    const again = this.#sent.count;
    const waits = this.#resumeWaits(isForgotten ? undefined : replies);
    this.#first = [...waits, ...this.#sent.takeAll()];
    this.#toldConfirmed = 0;
    this.#leader.markOpen(state);
    // A local leader answers the ping at once, and the clients that resume must not overtake.
    this.#flushes.request();
    this.ping();
    onEvent('info', 'linked to the leader of a group', { group, to: state.to.serverNumber, again });
    onOpen();
  }

  /** Returns the frames for the new leader. `kept` is undefined if the session is unknown. */
  #resumeWaits(kept: ReadonlyMap<number, Reply> | undefined): Buffer[] {
    const waits = this.#waits;
    let confirmed = 0;
    for (const [number, reply] of waits.repliesAtOpen(
      kept,
      this.knows(featureVersions.delegatedWaits),
    )) {
      this.#settle(number, reply);
      if (kept?.has(number) === true) confirmed = number;
    }
    const frames = [...waits.records]
      .filter(([number, record]) => this.#mayWait(number, record))
      .map(([number]) => waits.frameOf(number));
    return confirmed === 0 ? frames : [confirmFrame(confirmed), ...frames];
  }

  /**
   * A command that a leader of an older release does not know cannot have taken effect, and must
   * not be sent to it.
   */
  #refuseUnknown(): void {
    if (this.#knownVersion >= applyVersionMax) return;
    for (const { kind, number, body } of this.#sent.list()) {
      const refusal = this.refusalOf(body, kind);
      if (refusal !== undefined) this.#settle(number, refusal);
    }
  }

  /**
   * The commands that are left were not taken, and no earlier link can bring them any more: those
   * that are not sent again have no effect.
   */
  #giveUpSuspects(leaderId: string): void {
    const { how, from, termEnd, lastNumber } = this.#lost ?? noLoss;
    this.#lost = undefined;
    const isSame = from === leaderId;
    // A leader that restarts leads in another term.
    const hasGoneOn = isSame && termEnd !== undefined && termEnd === this.#termEnd;
    for (const command of this.#sent.list()) {
      const { number, pending } = command;
      if (number <= lastNumber) {
        if (how === 'end' && hasGoneOn) command.lostLinks += 1;
        // A leader that was only slow is there again.
        else if (how === 'silence' && isSame) command.silences += 1;
        else if (how !== 'farewell') command.lostLeaders += 1;
      }
      if (command.lostLeaders === lostLeadersMax) this.#settle(number, leadersLostReply);
      else if (command.lostLinks === lostLinksMax) this.#settle(number, linksLostReply);
      else if (pending.connection.isClosed) this.#settle(number, clusterDownReply);
    }
  }

  #noticeSpace(): void {
    const { count, byteLength } = this.#sent;
    if (!this.#isFull || count > unansweredMax / 2 || byteLength > windowBytes() / 2) return;
    this.#isFull = false;
    this.#options.onSpace();
  }

  /** There has been no link for too long. */
  #giveUpLate(lostMs: number): void {
    const { settings, view, group } = this.#options;
    if (lostMs < settings.electionHoldMs) return;
    const { recalled } = this.#waits;
    if (this.#sent.count === 0 && recalled.length === 0) return;
    for (const number of recalled) this.#settle(number, uncertainReply);
    const isHeld = view.problems.held?.includes(group) === true;
    const downReply = isHeld ? heldReply(group) : clusterDownReply;
    for (const { number, isNumbered } of this.#sent.list()) {
      this.#settle(number, isNumbered ? uncertainReply : downReply);
    }
    this.#options.onAnswers();
    this.#noticeSpace();
  }
}

/** For WATCH: the versions that the leader reported become those of the watched keys. */
function seen({ watched }: WatchRead, reply: Reply): Reply {
  if (!Array.isArray(reply)) return reply;
  for (const [at, key] of watched.entries()) key.version = Number(reply[at]);
  return okReply;
}

const existsName = Buffer.from('exists');

function ignore(): void {}

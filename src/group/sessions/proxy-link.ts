// The leader's end of a link: it checks the numbers of requests, passes them to admission, and
// sends the replies.
//
// It validates each record again, because an invalid one would crash every replica that applies it.
// Simple commands from any peer have a short path (`#takeSimple`). Their syntax is trusted only if
// they come from this process.

import assert from 'node:assert/strict';
import type { ReplicaId } from '../../../raft/internal.js';
import { errorReply, isErrorReply, okReply, type Reply } from '../../../resp/internal.js';
import {
  applyVersionMax,
  arityFits,
  CoverageRead,
  type DecodedCommand,
  type DecodedTransaction,
  decodeRecord,
  FatalMachineError,
  numberedKind,
  type ProxySession,
  readKind,
  slotCount,
  transactionKind,
  waitNumberBase,
} from '../../../sqlite-sm/internal.js';
import {
  type Caller,
  callFrame,
  commandOf,
  coordinatorDetail,
  coverageDetail,
  eventsFrame,
  type Frame,
  FrameError,
  FrameReader,
  frameBytesMax,
  frameKind,
  internalCaller,
  isAboutAllKeys,
  isAtMostOnce,
  isCrossGroup,
  isGrowing,
  isOfKeyspace,
  type KeyEvents,
  type LinkConnection,
  LinkOutput,
  looksAtAllKeys,
  needsAllSlots,
  notLeaderFrame,
  notOwnerFrame,
  numberedFrames,
  type OpenBody,
  openedFrame,
  otherIdOf,
  otherVersionFrame,
  ParkedReads,
  type PendingCommand,
  type PendingRead,
  packStatistics,
  pongFrame,
  probeDetail,
  type ReadBatch,
  type ReadConfirmation,
  type ReplyTarget,
  readConfirm,
  readOpen,
  readPing,
  replyFrameLength,
  type ScriptActions,
  type SentCommand,
  type SimpleCommand,
  savingDetail,
  scriptsFrame,
  simpleCommandOf,
  slotsLockedReply,
  slotsMovingReply,
  slotsOf,
  soleOwnerDetail,
  unknownReply,
  versionOf,
  WatchedKey,
  wholeDetail,
} from '../../link/index.js';
import { limits } from '../../options/index.js';
import type { Executed } from '../../statistics/index.js';
import { readTransaction } from '../../transactions/index.js';
import { MomentRead } from './cross-group-requests.js';
import { ExecutedCommands } from './executed-commands.js';
import type { LinkGroup } from './link-group.js';
import {
  isOfTrackingClient,
  LinkCommand,
  LinkRead,
  LinkWatch,
  type Numbered,
  NumberedRecord,
  numbered,
  StatisticsRead,
} from './link-requests.js';
import { LinkWaits } from './link-waits.js';
import { stateStatistics } from './state-statistics.js';

export interface ProxyLinkOwner extends LinkGroup {
  /** The proxy has sent `open`. */
  open(link: ProxyLink, linkNumber: number, body: OpenBody): void;
  onClosed(link: ProxyLink): void;
}

const tooLongRead = errorReply('ERR The reply is too long to be sent by a proxy');
const tooLongReply = errorReply(
  'UNCERTAIN The reply is too long to be sent by a proxy: the command took effect if it is a write',
);

/** Bytes of a large frame between two signs of life. */
const signOfLifeBytes = 256 * 1024;

/** A confirmation stays in its place, because it concerns the commands in front of it. */
const readKinds: ReadonlySet<number> = new Set([
  frameKind.read,
  frameKind.versions,
  frameKind.statistics,
  frameKind.moment,
]);

const executedTransaction: Executed = { name: 'exec', flags: ['skip_slowlog'] };

export class ProxyLink implements ReplyTarget {
  readonly asksAgain = true;
  readonly flow: ParkedReads;
  readonly session: Caller;
  isDirty = false;
  /** The clients of the proxy are paused. */
  isPaused = false;
  /** The proxy wants to be told of changed keys. */
  wantsEvents = false;
  wantsMisses = false;
  /** And of what scripts do. */
  wantsReads = false;
  wantsCalls = false;
  /** The id of the proxy's server, after its `open`. */
  server: Buffer | undefined;
  readonly #connection: LinkConnection;
  readonly #owner: ProxyLinkOwner;
  readonly #reader = new FrameReader(numberedFrames);
  readonly #output: LinkOutput;
  readonly #executed: ExecutedCommands;
  readonly #waits: LinkWaits;
  /** The entry that opens the link; its reply is the session. */
  #opening: PendingCommand | undefined;
  #onSession: ((session: number) => void) | undefined;
  /** The session of the proxy in this group; 0 until the link is open. */
  #sessionId = 0;
  /** The bytes of the incomplete frame at the last sign of life. */
  #shownBytes = 0;
  /** The number of the last command on this link. */
  #lastNumber = 0;
  /** Commands up to this number were in the log before the link was opened. */
  #lastTaken = 0;
  #confirmed = 0;
  #readConfirmation: ReadConfirmation | undefined;
  /**
   * For each slot, the last command that was sent back because this group did not own all its
   * slots.
   */
  readonly #sentBack = new Map<number, number>();
  /** Commands that have to wait, the first one for capacity or for slots. */
  #waiting: Frame[] = [];
  /** The first so many of them were passed by reads, so their numbers are checked already. */
  #passedCount = 0;
  #isTakingPassed = false;
  #wantsWriteLimits = false;
  #isClosed = false;

  constructor(from: ReplicaId, connection: LinkConnection, owner: ProxyLinkOwner) {
    this.#connection = connection;
    this.#owner = owner;
    this.#executed = new ExecutedCommands(owner.statistics.keyspace);
    this.#output = new LinkOutput(connection, () => this.#onSent());
    this.flow = new ParkedReads(() => this.#output.unsentBytes, owner.runReads);
    this.session = internalCaller(`door:${from}`);
    this.#waits = new LinkWaits({
      link: this,
      group: owner,
      isLocal: connection.ends !== undefined,
      session: () => this.#sessionId,
      call: (number) => {
        this.#output.addFrame(callFrame(number));
        owner.markDirty(this);
      },
      answer: (number, reply) => this.#answer(number, reply),
    });
    connection.onClose(() => this.#close());
    connection.onData((chunk) => this.takeInput([chunk], []));
    if (connection.ends !== undefined) connection.ends.leader = this;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  // ---------------------------------------------------------------------------- life

  /** Opens the link when the entry of `opening` is applied. Its reply is the session. */
  openBy(opening: PendingCommand, onSession: (session: number) => void): void {
    this.#opening = opening;
    this.#onSession = onSession;
  }

  /** All commands that were taken from this proxy are applied. */
  opened({ session, lastTaken, replies }: ProxySession): void {
    assert(this.#sessionId === 0, 'A link is opened twice');
    this.#sessionId = session;
    this.#lastTaken = lastTaken;
    this.#output.addFrame(
      openedFrame(session, lastTaken, replies, applyVersionMax, this.#owner.log.term),
    );
  }

  /** Sends a last frame and closes. */
  end(frame: Buffer): void {
    if (this.#isClosed) return;
    this.flush();
    this.#connection.write([frame], () => this.#connection.destroy());
    this.#close();
  }

  destroy(): void {
    if (this.#isClosed) return;
    this.#close();
    this.#connection.destroy();
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#waiting = [];
    this.#passedCount = 0;
    this.flow.drop();
    this.#output.drop();
    this.#waits.clear();
    this.#owner.onClosed(this);
  }

  // ---------------------------------------------------------------------------- frames

  takeInput(chunks: readonly Buffer[], requests: readonly SentCommand[]): void {
    if (this.#isClosed) return;
    const { log, admission } = this.#owner;
    // Nothing is applied during a batch, so these hold until its end.
    const isReady = this.#sessionId > 0 && log.isServing;
    const hasSpace = admission.takesAllWrites;
    const take = (frame: Frame, given?: SimpleCommand): void => {
      if (this.#isClosed) return;
      const isNext = isReady && this.#waiting.length === 0;
      const simple = isNext ? (given ?? simpleCommandOf(frame)) : undefined;
      if (simple === undefined || !this.#takeSimple(frame, simple, hasSpace)) this.#onFrame(frame);
    };
    this.#waits.onInput();
    this.#hear(() => {
      for (const chunk of chunks) this.#reader.feed(chunk, take);
      for (const request of requests) take(request, request.simple);
    });
    this.#giveSignOfLife();
    this.flush();
  }

  takeNow(command: SentCommand, confirmed: number): boolean {
    const { log, admission } = this.#owner;
    if (this.#isClosed || this.#waiting.length > 0 || !log.isServing) return false;
    this.#confirmed = confirmed;
    return this.#takeSimple(command, command.simple!, admission.takesAllWrites);
  }

  /** Slots and locks are checked when its reads run. */
  takeBatch(batch: ReadBatch): void {
    const { log, admission } = this.#owner;
    const isDelayed = admission.delayOf(false, false) !== undefined;
    if (this.#isClosed || !log.isServing || isDelayed) return batch.connection.destroy();
    batch.link = this;
    admission.requestRead(batch);
  }

  /** Returns false, without any effect, if `#take` has to delay, return or refuse the command. */
  #takeSimple(frame: Frame, simple: SimpleCommand, hasSpace: boolean): boolean {
    const { admission, twoPhase } = this.#owner;
    const { command, database, slot, applyVersion } = simple;
    const isLogged = frame.kind === frameKind.command;
    if (!this.#owns(slot) || !admission.hasVersion(applyVersion)) return false;
    if (admission.delayOf(isLogged, false) !== undefined) return false;
    if (isLogged && (!hasSpace || (twoPhase?.held.isAny && twoPhase.held.has(slot)))) return false;
    this.#takeNumber(frame);
    if (isLogged) {
      const pending = new LinkCommand(this, frame, database, simple.repliesAtCommit);
      this.#timeLater(pending, command);
      this.#append(pending, frame.body, applyVersion);
    } else {
      const read = numbered(new LinkRead(this, database, 0, simple.args), frame);
      this.#timeLater(read, command);
      this.#requestRead(read);
    }
    return true;
  }

  #requestRead(read: PendingRead & Numbered): void {
    const report = this.#readConfirmation;
    const isCovered = report !== undefined && read.number <= report.lastNumber;
    this.#owner.admission.requestRead(read, isCovered ? report : undefined);
  }

  /**
   * The pings of the proxy are stuck behind a large command. Without an answer the proxy would give
   * up this replica and send the same command again, without end.
   */
  #giveSignOfLife(): void {
    const { bufferedBytes } = this.#reader;
    if (bufferedBytes < this.#shownBytes) this.#shownBytes = 0;
    if (bufferedBytes - this.#shownBytes < signOfLifeBytes) return;
    this.#shownBytes = bufferedBytes;
    this.#output.addFrame(pongFrame());
  }

  /** A proxy that sends an invalid frame is disconnected. */
  #hear(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!isOfTheOther(error)) throw error;
      this.#owner.onEvent('warn', 'closing the link of a proxy', { reason: error.message });
      this.destroy();
    }
  }

  #onFrame(frame: Frame): void {
    switch (frame.kind) {
      case frameKind.open:
        return this.#greet(frame);
      case frameKind.ping:
        return this.#onPing(frame);
      case frameKind.wait:
        return this.#waits.onWait(frame);
      case frameKind.leave:
        return this.#waits.onLeave(frame);
      case frameKind.confirm:
      case frameKind.command:
      case frameKind.read:
      case frameKind.versions:
      case frameKind.statistics:
      case frameKind.moment:
      case frameKind.crossGroup:
      case frameKind.twoPhase:
        if (this.#waiting.length === 0 && this.#take(frame)) return;
        this.#waiting.push(frame);
        return this.#letReadsPass();
      default:
        throw new FrameError(`a proxy sends a frame of kind ${frame.kind}`);
    }
  }

  #onPing(frame: Frame): void {
    const ping = readPing(frame);
    const { isPaused, slowFrom, wantsEvents, wantsMisses, wantsReads, wantsCalls } = ping;
    this.isPaused = isPaused;
    this.#wantsWriteLimits = ping.wantsWriteLimits;
    this.#executed.slowFrom = slowFrom;
    if (wantsEvents !== this.wantsEvents || wantsMisses !== this.wantsMisses) {
      this.wantsEvents = wantsEvents;
      this.wantsMisses = wantsMisses;
      this.#owner.onWantsEvents?.();
    }
    if (wantsReads !== this.wantsReads || wantsCalls !== this.wantsCalls) {
      this.wantsReads = wantsReads;
      this.wantsCalls = wantsCalls;
      this.#owner.onWantsScripts?.();
    }
    // A replica that cannot tell of changes must not say that it does.
    this.#output.addFrame(pongFrame(wantsEvents && this.#owner.onWantsEvents !== undefined));
    if (wantsEvents && ping.wasTold) {
      for (const events of this.#owner.keptEvents?.() ?? []) this.reportEvents(events, undefined);
    }
    // The first one may have waited for too long.
    this.takeWaiting();
  }

  /** `source`: the command that has changed the keys, if a client waits for it. */
  reportEvents(events: KeyEvents, source: PendingCommand | undefined): void {
    const { author } = events;
    if (
      source instanceof LinkCommand &&
      source.connection === this &&
      this.#waits.isAnswered(source)
    ) {
      const { number, isTracking } = source;
      this.#output.addEvents(eventsFrame(number, events), isTracking ? number : undefined);
    } else if (author !== undefined && this.server?.equals(author.server) === true) {
      this.#output.addEvents(eventsFrame(author.number, events, coordinatorDetail));
    } else this.#output.addEvents(eventsFrame(0, events));
    this.#owner.markDirty(this);
  }

  sendWriteLimit(frame: Buffer): void {
    if (!this.#wantsWriteLimits || this.#isClosed) return;
    this.#output.addFrame(frame);
    this.#output.flush();
  }

  #greet(frame: Frame): void {
    if (this.server !== undefined) throw new FrameError('it greets twice');
    const body = readOpen(frame);
    if (body === undefined) return this.end(otherVersionFrame());
    this.#owner.open(this, frame.number, body);
  }

  /** The group can take commands again. */
  takeWaiting(): void {
    if (this.#waiting.length === 0) return;
    this.#hear(() => {
      let at = 0;
      for (; at < this.#waiting.length; at += 1) {
        this.#isTakingPassed = at < this.#passedCount;
        const isTaken = this.#take(this.#waiting[at]!);
        this.#isTakingPassed = false;
        if (!isTaken) break;
      }
      if (at > 0) this.#waiting = this.#waiting.slice(at);
      this.#passedCount = Math.max(0, this.#passedCount - at);
      this.#letReadsPass();
    });
  }

  /**
   * Reads overtake writes that wait for the write gate, which may take seconds. That is safe
   * because a proxy sends a read that has to follow a write of the same client as a logged command.
   * Reads keep their order among each other.
   */
  #letReadsPass(): void {
    const { admission, log } = this.#owner;
    if (this.#passedCount === this.#waiting.length || !admission.isThrottling) return;
    if (!log.isServing || admission.delayOf(false, true) !== undefined) return;
    for (const frame of this.#waiting.splice(this.#passedCount)) {
      if (this.#isClosed) return;
      if (readKinds.has(frame.kind)) {
        const isTaken = this.#take(frame);
        assert(isTaken, 'A read waits although nothing delays reads');
        continue;
      }
      if (frame.kind !== frameKind.confirm) this.#checkNumber(frame);
      this.#waiting.push(frame);
    }
    this.#passedCount = this.#waiting.length;
  }

  /** Returns false when the command has to wait, and all others behind it. */
  #take(frame: Frame): boolean {
    const { log, admission } = this.#owner;
    if (frame.kind === frameKind.confirm) {
      if (frame.number < waitNumberBase) this.#confirmed = frame.number;
      else this.#waits.confirmed = frame.number;
      this.#readConfirmation = readConfirm(frame) ?? this.#readConfirmation;
      return true;
    }
    if (this.#sessionId === 0) throw new FrameError('it sends commands before the link is open');
    // The replica is handing over its leadership. The proxy asks the next leader, or this replica
    // again if the transfer fails.
    if (!log.isServing) {
      this.end(notLeaderFrame(log.term, undefined));
      return true;
    }
    const { kind, body } = frame;
    // Before decoding, which would be repeated each time a large record is retried.
    if (admission.delayOf(kind === frameKind.command, false) !== undefined) return false;
    if (kind === frameKind.statistics) return this.#takeStatistics(frame);
    if (isCrossGroup(kind)) return this.#takeCrossGroup(frame);
    const record = decodeRecord(body, 0);
    if (record.end !== body.length || record.kind === numberedKind) {
      throw new FrameError('a record is none');
    }
    if (admission.delayOf(false, true) !== undefined && isAboutAllKeys(record)) return false;
    // Reads wait when they run.
    const held = kind === frameKind.command ? this.#heldSlotsOf(record) : undefined;
    if (held !== undefined && !this.#owner.twoPhase!.held.isLong) return false;
    this.#takeNumber(frame);
    if (held !== undefined) this.#sendBackHeld(frame.number, held);
    else this.#takeRecord(frame, record);
    return true;
  }

  #takeNumber(frame: Frame): void {
    if (!this.#isTakingPassed) this.#checkNumber(frame);
  }

  #checkNumber({ kind, number }: Frame): void {
    const isNumbered = isAtMostOnce(kind);
    if (number <= Math.max(this.#lastNumber, isNumbered ? this.#lastTaken : 0)) {
      throw new FrameError(`number ${number} comes too late`);
    }
    if (number >= waitNumberBase) throw new FrameError(`number ${number} is too high`);
    this.#lastNumber = number;
  }

  /** Its slots, if it has to wait for their locks. */
  #heldSlotsOf(record: DecodedCommand | DecodedTransaction): readonly number[] | undefined {
    const held = this.#owner.twoPhase?.held;
    if (held?.isAny !== true) return undefined;
    const slots = slotsOf(record);
    return slots.some((slot) => held.has(slot)) || looksAtAllKeys(record) ? slots : undefined;
  }

  /** The slots stay locked. The command waits at its proxy, so that those behind it go on. */
  #sendBackHeld(number: number, slots: readonly number[]): void {
    if (slots.length === 0) return this.#answer(number, slotsLockedReply);
    for (const slot of slots) this.#sentBack.set(slot, number);
    this.#output.addFrame(notOwnerFrame(number, new Map(slots.map((slot) => [slot, 0]))));
    this.#owner.markDirty(this);
  }

  #takeStatistics(frame: Frame): true {
    this.#takeNumber(frame);
    const read = numbered(new StatisticsRead(this), frame);
    read.startsSnapshot = frame.detail === savingDetail;
    this.#requestRead(read);
    return true;
  }

  #takeCrossGroup(frame: Frame): true {
    const { twoPhase, admission } = this.#owner;
    const { kind, number, body } = frame;
    if (twoPhase === undefined)
      throw new FrameError('it sent an unexpected two-phase commit request');
    this.#takeNumber(frame);
    if (kind === frameKind.moment) {
      const record = readTransaction(body);
      const read = numbered(new MomentRead(this, body, record), frame);
      const slots = read.neededSlots;
      read.isWhole = (frame.detail & wholeDetail) !== 0;
      if (read.isWhole) this.#timeLater(read, executedTransaction);
      if (!this.#ownsAll(slots, number)) this.#sendBack(number, slots);
      else if (read.isWhole && !admission.hasVersion(versionOf(record, body.length)))
        this.#answer(number, unknownReply(record));
      else this.#requestRead(read);
      return true;
    }
    const call = {
      body,
      link: this,
      // A proxy sends these requests on its second link.
      author: isOfTrackingClient(frame) ? { server: otherIdOf(this.server!), number } : undefined,
      numbers: () => ({ session: this.#sessionId, number, confirmed: this.#confirmed }),
      answer: (reply: Reply) => {
        if (!this.#isClosed) this.#answer(number, reply);
      },
    };
    if (kind === frameKind.crossGroup) twoPhase.onRequest(call);
    else twoPhase.onMessage(call);
    return true;
  }

  #takeRecord(frame: Frame, record: DecodedCommand | DecodedTransaction): void {
    const { kind, number, body } = frame;
    const slots = slotsOf(record);
    if (!this.#ownsAll(slots, number)) return this.#sendBack(number, slots);
    if (this.#wouldMissKeys(frame, record)) return this.#answer(number, slotsMovingReply);
    const version = versionOf(record, body.length);
    if (!this.#owner.admission.hasVersion(version))
      return this.#answer(number, unknownReply(record));
    if (kind !== frameKind.command) this.#takeRead(frame, record);
    else if (record.kind === transactionKind) this.#takeTransaction(frame, record, version);
    else this.#takeCommand(frame, record, version);
  }

  /** By the proxy's map this group has all slots, but some have left it since. */
  #wouldMissKeys({ detail }: Frame, record: DecodedCommand | DecodedTransaction): boolean {
    const isOnlyHere = record.kind === transactionKind || (detail & soleOwnerDetail) !== 0;
    if (!isOnlyHere || !needsAllSlots(record)) return false;
    for (let slot = 0; slot < slotCount; slot += 1) if (!this.#owner.owns(slot)) return true;
    return false;
  }

  #takeRead(frame: Frame, record: DecodedCommand | DecodedTransaction): void {
    if (record.kind !== readKind) throw new FrameError('a write is sent as a read');
    const { args, db } = record;
    if (frame.kind === frameKind.versions) {
      const watched = args.slice(1).map((name) => new WatchedKey(db, name));
      const watch = new LinkWatch(this, db, 0, args, watched);
      this.#timeLater(watch, { name: 'watch', flags: ['fast'] });
      return this.#requestRead(numbered(watch, frame));
    }
    const read = numbered(new LinkRead(this, db, 0, args), frame);
    read.permissions = record.permissions;
    const command = commandOf(record);
    const wantsCoverage = (frame.detail & coverageDetail) !== 0 && isOfKeyspace(command);
    if (wantsCoverage && arityFits(command, args.length)) {
      read.substitute = new CoverageRead(command, args);
    }
    const isProbe = (frame.detail & probeDetail) !== 0;
    if (!isProbe && !command.name.startsWith('holt|')) this.#timeLater(read, command);
    this.#requestRead(read);
  }

  #takeCommand(frame: Frame, record: DecodedCommand, version: number): void {
    const { admission } = this.#owner;
    const { args, db } = record;
    const command = commandOf(record);
    // No client has asked for it, so it must not end the time in which an upgrade can be undone.
    const isEarly = command.name === 'holt|keep-script' && !admission.isVersionInUse(version);
    const refusal = isEarly ? unknownReply(record) : admission.refusalOf(command, db, args);
    if (refusal !== undefined) return this.#answer(frame.number, refusal);
    const pending = new LinkCommand(this, frame, db, command.replyAtCommit?.(args) === true);
    // It is logged outside the session, which has another id on a replica that has skipped a write.
    if (command.name === 'holt|compare-keys')
      return admission.appendCommand(pending, command, args, undefined);
    if (!command.name.startsWith('holt|')) this.#timeLater(pending, command);
    this.#append(pending, frame.body, version, record);
  }

  #takeTransaction(frame: Frame, record: DecodedTransaction, version: number): void {
    const { admission } = this.#owner;
    const { refusalOfGrowth } = admission;
    const refusal =
      refusalOfGrowth !== undefined && record.commands.some(isGrowing)
        ? refusalOfGrowth
        : admission.refusalOfTransaction({ dataCommands: record.commands });
    if (refusal !== undefined) return this.#answer(frame.number, refusal);
    const pending = new LinkCommand(this, frame, 0, false);
    this.#timeLater(pending, executedTransaction);
    this.#append(pending, frame.body, version, record);
  }

  /** Appends the record with its session numbers in front. A simple command is not decoded. */
  #append(
    pending: LinkCommand,
    record: Buffer,
    applyVersion: number,
    decoded?: DecodedCommand | DecodedTransaction,
  ): void {
    const { number } = pending;
    assert(this.#sessionId > 0, 'A command is appended without a session');
    assert(number > this.#lastTaken, 'A command would enter the log twice');
    const numbers = { session: this.#sessionId, number, confirmed: this.#confirmed };
    this.#owner.admission.appendRecord(
      pending,
      new NumberedRecord(numbers, record, applyVersion, decoded),
    );
  }

  /**
   * Whether the group owns all these slots. It may receive a slot while commands for it
   * are on their way. A command behind one that was sent back is sent back as well, until the proxy
   * confirms that it knows. Otherwise a client's later command could take effect before an earlier
   * one.
   */
  #ownsAll(slots: readonly number[], number: number): boolean {
    const sentBack = this.#sentBack;
    if (slots.every((slot) => this.#owns(slot))) return true;
    for (const slot of slots) sentBack.set(slot, Math.max(number, sentBack.get(slot) ?? 0));
    return false;
  }

  #owns(slot: number): boolean {
    const sentBack = this.#sentBack;
    return (
      this.#owner.owns(slot) &&
      (sentBack.size === 0 || (sentBack.get(slot) ?? 0) <= this.#confirmed)
    );
  }

  /** The slot has moved since the read was taken, or a command before it was sent back. */
  takeBack(read: PendingRead): boolean {
    const { number } = read as LinkRead | LinkWatch;
    const slots = read.neededSlots;
    if (this.#ownsAll(slots, number)) return false;
    read.isSettled = true;
    this.#sendBack(number, slots);
    return true;
  }

  /** The proxy finds the owners of the slots. The number is not used again. */
  #sendBack(number: number, slots: readonly number[]): void {
    const owners = new Map<number, number>();
    for (const slot of new Set(slots)) {
      const owner = this.#owner.ownerOf?.(slot);
      if (owner !== undefined) owners.set(slot, owner);
    }
    this.#output.addFrame(notOwnerFrame(number, owners));
    this.#owner.markDirty(this);
  }

  /** Without an entry of its own. The number of the command is not used again. */
  #answer(number: number, reply: Reply): void {
    this.#addReply(number, reply, tooLongReply);
    this.#owner.markDirty(this);
  }

  #timeLater(pending: PendingCommand, command: Executed): void {
    pending.command = command;
    pending.statistics = this.#owner.statistics.of(command.name);
    pending.statistics.calls += 1;
  }

  // ---------------------------------------------------------------------------- replies

  settle(pending: PendingCommand, reply: Reply): void {
    pending.isSettled = true;
    if (this.#isClosed) return;
    if (pending === this.#opening) {
      if (typeof reply === 'number') this.#onSession!(reply);
      else this.destroy();
      return;
    }
    const { number } = pending as Numbered;
    if (number >= waitNumberBase) return this.#waits.settle(pending as LinkCommand, reply);
    if (pending instanceof StatisticsRead && !isErrorReply(reply)) {
      const state = stateStatistics(this.#owner, pending.startsSnapshot);
      reply = packStatistics({ ...state, activity: this.#executed.take() });
    }
    if (pending instanceof MomentRead && !isErrorReply(reply)) {
      const { log, twoPhase } = this.#owner;
      // From the first such question on, every write has to note its slot.
      const lastChange = pending.isWhole
        ? 0
        : twoPhase!.lastChangeOf(pending.keys, pending.clockMs);
      reply = [log.appliedIndex, Math.min(lastChange, Number.MAX_SAFE_INTEGER), reply];
    }
    if (pending instanceof LinkWatch && reply === okReply) {
      reply = pending.watched.map(({ version }) => version);
    }
    this.#addReply(number, reply, pending instanceof LinkCommand ? tooLongReply : tooLongRead);
  }

  /** A reply that is too long would end the link, and the next leader would give the same. */
  #addReply(number: number, reply: Reply, instead: Reply): void {
    const byteLength = replyFrameLength(reply);
    if (byteLength <= frameBytesMax) this.#output.addReply(number, reply, byteLength);
    else this.#output.addReply(number, instead, replyFrameLength(instead));
  }

  /** Leaves before the reply. */
  onScripts(pending: PendingCommand, { reads, calls, refusals, bulkCalls }: ScriptActions): void {
    // Early releases would close the link. Every proxy that asks for limits knows this frame.
    const hasBulkCalls = bulkCalls.length > 0 && this.#wantsWriteLimits;
    const isWanted = this.wantsReads || this.wantsCalls || refusals.length > 0 || hasBulkCalls;
    if (this.#isClosed || !isWanted) return;
    const wanted = {
      reads: this.wantsReads ? reads : [],
      calls: this.wantsCalls ? calls : [],
      refusals,
      bulkCalls,
    };
    this.#output.addFrame(scriptsFrame((pending as Numbered).number, wanted));
  }

  onExecuted({ command }: PendingCommand, microseconds: number): boolean {
    this.#executed.add(command!.name, microseconds);
    return microseconds >= this.#executed.slowFrom && !command!.flags.includes('skip_slowlog');
  }

  onSlow(pending: PendingCommand, microseconds: number, args: readonly Buffer[], at: number): void {
    // The replica itself may have found the command slow. EXEC has no arguments to show.
    const isLeftOut = pending.command!.flags.includes('skip_slowlog');
    if (isLeftOut || microseconds < this.#executed.slowFrom) return;
    this.#executed.addSlow((pending as Numbered).number, at, microseconds, args);
  }

  flush(): void {
    this.isDirty = false;
    if (!this.#isClosed) this.#output.flush();
  }

  #onSent(): void {
    if (!this.#isClosed && this.#output.unsentBytes <= limits.outputPauseBytes) this.flow.resume();
  }
}

/** Whether the error is in the bytes that arrived, and not in this replica. */
function isOfTheOther(error: unknown): error is Error {
  return (
    error instanceof FrameError ||
    (error instanceof FatalMachineError && error.code === 'corruptEntry')
  );
}

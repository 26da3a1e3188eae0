// One client's socket: bytes in, commands one at a time, replies out in the order of the commands.
//
//   socket ─▶ RequestParser ─▶ process() ─▶ dispatcher ─▶ a reply at once, or a PendingCommand
//   socket ◀─ ReplyBuffer   ◀─ settled commands at the head of the queue ◀─ … later, from anywhere
//
// Without TLS, simple commands such as SET are dispatched straight from the read buffer (`onRead`).
//
// Commands also take effect in order. Most may follow each other while earlier ones are under way.
// One that may not is *held*: it waits, together with all commands after it, and `resume` tries it
// again. The socket pauses when much piles up in either direction: a client that never reads its
// replies gets no more commands executed, and is finally closed.

import type { Socket } from 'node:net';
import { DirectWrite, nodeTimers } from '../../../raft/internal.js';
import {
  errorReply,
  okReply,
  type Reply,
  ReplyBuffer,
  RequestParser,
} from '../../../resp/internal.js';
import {
  ParkedReads,
  PendingCommand,
  PendingRead,
  type ReplyTarget,
  type TrackedKeys,
  unsentReplies,
  WatchRead,
} from '../../link/index.js';
import { limits, memoryShares } from '../../options/index.js';
import type { ByteStream } from '../rdb-transfer.js';
import { invalidationOf } from './client-tracking.js';
import { type Claim, ExecReply } from './exec-reply.js';
import { commandInPlace, endInPlace } from './in-place-commands.js';
import { InputBudget, unreservedBytes } from './input-budget.js';
import { copyOfRead, type InPlaceReader, readBuffer, readInPlace } from './read-buffer.js';
import type { Session } from './session.js';
import type { SharedReply } from './shared-reply.js';
import type { Unfinished } from './steps.js';
import type { Transaction } from './transaction.js';
import { UnsentReads } from './unsent-reads.js';

/** Why a command waits. */
export type HoldReason =
  /** For a leader, or for the owner of a slot; not longer than `election-hold-ms`. */
  | 'election'
  /** For earlier commands of its connection. */
  | 'order'
  /** For earlier writes of its connection, already answered, to be applied here. */
  | 'apply'
  /** For commands of all clients to be applied. */
  | 'overload'
  /** For writes of all clients to be applied or saved, because memory is short. */
  | 'backpressure'
  /** For the end of CLIENT PAUSE. */
  | 'pause';

/** The reads of a connection in a read batch. */
export interface JoinedBatch {
  readonly unansweredCount: number;
  /** Leaves the batch. Returns the reads that are not answered, if there are any. */
  end(): Buffer | undefined;
}

export interface ConnectionOwner {
  /**
   * Sees the first bytes before anything else does. True when they are no commands, and the owner
   * goes on by itself: it may call `continueOver` or `refuse`. Omitted: they are commands.
   */
  takeFirst?(connection: Connection, socket: Socket, first: Buffer): boolean;
  /**
   * `Dispatcher.dispatch` in `../dispatcher.ts`: runs the command or queues it. False when it must
   * be held. It must not keep the arguments of a simple write, whose memory is reused.
   */
  dispatch(connection: Connection, args: Buffer[]): boolean;
  /** Offers the input of an idle client to a read batch. Undefined if it has to be dispatched. */
  batchReads(connection: Connection, bytes: Buffer, length: number): JoinedBatch | undefined;
  /** Runs a server command of a transaction, or a part of it. */
  runQueued(connection: Connection, args: readonly Buffer[]): Reply | Unfinished;
  /** Runs parked reads, oldest first: there is space for replies again. */
  runReads(reads: readonly PendingRead[]): void;
  /** A subscriber was sent something. It may have to be cut off, because it reads too slowly. */
  onSubscriberFlushed(connection: Connection): void;
  onClosed(connection: Connection): void;
  /** A protocol error ended the stream of commands. */
  onProtocolError(connection: Connection, error: string): void;
  onBytesIn(count: number): void;
  onBytesOut(count: number): void;
}

/** A message behind commands that are under way. */
class QueuedPush extends PendingCommand {
  readonly byteLength: number;

  constructor(connection: ReplyTarget, reply: Reply, byteLength: number) {
    super(connection);
    this.isSettled = true;
    this.reply = reply;
    this.byteLength = byteLength;
  }
}

/** The queue of all connections without a command under way. Nothing is ever added to it. */
const noCommands: PendingCommand[] = [];

/** Shared by all ports of this thread. */
const inputBudget = new InputBudget(memoryShares, nodeTimers);

export class Connection implements ReplyTarget, InPlaceReader {
  readonly takesBulks = true;
  readonly flow: ParkedReads;
  readonly session: Session;
  readonly parser = new RequestParser();
  #socket: Socket;
  /** Undefined with TLS, and until the first bytes tell. */
  #direct: DirectWrite | undefined;
  readonly #owner: ConnectionOwner;
  readonly #output = new ReplyBuffer();
  /** Commands under way, oldest first, from #head on. */
  #queue = noCommands;
  #head = 0;
  #pendingReads = 0;
  #loggedReads = 0;
  #openTransactions = 0;
  /** The EXEC whose server commands are running, or paused. */
  #exec: ExecReply | undefined;
  /** Messages that came while one of its commands was running. They follow the reply. */
  #pushes: SharedReply[] | undefined;
  /** Bytes of messages behind commands that are under way. */
  #queuedPushBytes = 0;
  /** Undefined until a tracked read has had to wait for earlier replies. */
  #unsentReads: UnsentReads | undefined;
  #held: Buffer[] | undefined;
  /** Its only unanswered commands, while they are in a read batch. */
  #batch: JoinedBatch | undefined;
  /** The next commands come from a batch. They were accepted, so they run even when closing. */
  #owedReads = 0;
  #isBlocked = false;
  #isBlockedBriefly = false;
  /** See `block`. */
  #abandonWait: (() => void) | undefined;
  /** The command that blocks has its reply, which `unblock` brings: messages follow it. */
  #isReplyDue = false;
  #isByteStream = false;
  #isOutputFull = false;
  /** The time of its server commands since it last gave way to other clients. */
  #spentMicroseconds = 0;
  #isGivingWay = false;
  #isPaused = false;
  /** It has a reservation in the input budget, or waits for one. */
  #hasMuchInput = false;
  #isProcessing = false;
  #isClosed = false;
  #hasEnded = false;
  /** Why the held command waits. */
  holdReason: HoldReason = 'order';
  /** Since when the held command waits, in microseconds of a monotonic clock; 0: none does. */
  heldSince = 0;
  /** How often the owner has checked for idle clients since bytes arrived last. */
  idleChecks = 0;
  /** Bytes have arrived since a command was dispatched. */
  hasNewInput = false;
  /** It has left a read batch because more input arrived, and is likely to do so again. */
  isMultiplexed = false;
  /** Later commands wait until this one is answered, because parts of it may be sent again. */
  barrier: PendingCommand | undefined;
  /** In the owner's list of connections to be flushed. */
  isDirty = false;

  constructor(socket: Socket, session: Session, owner: ConnectionOwner) {
    this.#socket = socket;
    this.session = session;
    this.#owner = owner;
    this.flow = new ParkedReads(
      () => this.outputBytes,
      (reads) => owner.runReads(reads),
    );
    session.client = this;
    this.parser.authenticated = session.isAuthenticated;
    this.#listen(socket);
    socket.once('data', (first: Buffer) => {
      if (owner.takeFirst?.(this, socket, first) === true) return;
      this.#direct = DirectWrite.of(socket);
      socket.on('data', (chunk: Buffer) => this.#onData(chunk));
      readInPlace(socket, this);
      this.#onData(first);
    });
  }

  #listen(socket: Socket): void {
    socket.on('drain', () => this.#onDrain());
    // The client will send nothing more, but still gets its replies.
    socket.on('end', () => this.#onEnd());
    socket.on('error', () => this.destroy());
    socket.on('close', () => this.#onClose());
  }

  /** The client's commands arrive through `socket`, which decrypts what the first one receives. */
  continueOver(socket: Socket): void {
    this.#socket = socket;
    this.#listen(socket);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
  }

  /** Tells the client why, and closes the connection. */
  refuse(error: string): void {
    this.session.isClosing = true;
    this.reply(errorReply(error));
    this.flush();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The client will send nothing more. It may have gone, or still read. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Its last command waits for a condition or for CLIENT PAUSE. No later command runs. */
  get isBlocked(): boolean {
    return this.#isBlocked || (this.#held !== undefined && this.holdReason === 'pause');
  }

  get hasPending(): boolean {
    return this.#head < this.#queue.length;
  }

  get keepsNoReply(): boolean {
    return !this.hasPending;
  }

  get hasPendingRead(): boolean {
    return this.#pendingReads > 0;
  }

  /** Its writes that are under way. A command that blocks is not among them. */
  get pendingWrites(): readonly PendingCommand[] {
    const sent = this.#queue.slice(this.#head, this.#isBlocked ? -1 : undefined);
    return sent.filter(({ isWrite, isSettled }) => isWrite && !isSettled);
  }

  /** Reads that are in entries: their replies come all at once, whether there is space or not. */
  get loggedReadCount(): number {
    return this.#loggedReads;
  }

  /** One of its commands is under way or held. */
  get isWaiting(): boolean {
    return this.hasPending || this.#held !== undefined || this.#batch !== undefined;
  }

  /** An EXEC is under way whose server commands may change the meaning of later commands. */
  get hasOpenTransaction(): boolean {
    return this.#openTransactions > 0;
  }

  /** The locks that its running transaction needs. */
  get claim(): Claim | undefined {
    return this.#exec?.claim;
  }

  /** It has used up its turn, and resumes in the next one. */
  get isGivingWay(): boolean {
    return this.#isGivingWay;
  }

  /** Its next command waits until the server has caught up with writes. */
  get isThrottled(): boolean {
    const { holdReason } = this;
    return this.#held !== undefined && (holdReason === 'overload' || holdReason === 'backpressure');
  }

  get pendingCount(): number {
    return this.#batch?.unansweredCount ?? this.#queue.length - this.#head;
  }

  get outputBytes(): number {
    return this.#output.byteLength + this.#socket.writableLength;
  }

  /** Everything that waits for the client to read, or for its own commands. */
  get unreadBytes(): number {
    return this.outputBytes + this.#queuedPushBytes;
  }

  get inputBytes(): number {
    return this.parser.bufferedBytes;
  }

  // ---------------------------------------------------------------------------- replies

  /** Answers the command that is being dispatched. */
  reply(reply: Reply): void {
    if (this.session.silentReplies > 0) {
      this.#skipReply();
      // Confirmations of SUBSCRIBE are sent like messages, in any case.
      if (!isSeveral(reply)) return;
    }
    if (!this.hasPending) {
      this.#output.append(reply, this.session.protocol);
      return;
    }
    const done = new PendingCommand(this);
    done.isSettled = true;
    done.reply = reply;
    this.#queue.push(done);
  }

  /** The command that is being dispatched will be answered later, by `settle`. */
  replyLater(pending: PendingCommand): void {
    if (this.session.silentReplies > 0 && !pending.isSilent) {
      this.#skipReply();
      pending.isSilent = true;
    }
    // An array that grows by `push` begins with a capacity of 17 elements, and most clients wait
    // for each reply.
    if (this.#queue.length === 0) this.#queue = [pending];
    else this.#queue.push(pending);
    if (pending instanceof PendingRead) this.#pendingReads += 1;
    this.#loggedReads += pending.loggedReads;
    if (pending.transaction !== undefined) this.#openTransactions += 1;
  }

  /**
   * Sends something that no command has asked for. It follows the replies to all earlier commands,
   * but does not wait for one that blocks. The caller makes sure that `flush` follows.
   */
  push(reply: SharedReply, invalidated?: readonly string[] | null): void {
    if (this.#isClosed || this.#isByteStream) return;
    const mustWait = this.#isProcessing || this.session.isInExec || this.#isReplyDue;
    if (mustWait) {
      this.#pushes ??= [];
      this.#pushes.push(reply);
    } else if (invalidated === undefined) this.#addPush(reply);
    else this.#addInvalidation(reply, invalidated);
  }

  /**
   * An invalidation waits only for replies that have the old value. Behind other commands of a
   * pipeline it would come later than the reply to the client's own write.
   */
  #addInvalidation(reply: SharedReply, names: readonly string[] | null): void {
    const unsent = this.#unsentReads;
    if (names === null) unsent?.markAllChanged();
    const due = names?.filter((name) => unsent?.markChanged(name) !== true);
    if (due !== undefined && due.length !== names!.length) this.#appendInvalidation(due);
    else this.#output.appendEncoded(reply.encodedFor(this.session.protocol));
  }

  #appendInvalidation(names: readonly string[]): void {
    const { protocol } = this.session;
    if (names.length > 0 && protocol === 3) this.#output.append(invalidationOf(names), protocol);
  }

  onPartRead(tracked: TrackedKeys): void {
    // A blocked command may wait for ever, so it uses `expectReply` instead.
    const end = this.#queue.length - (this.#isBlocked ? 1 : 0);
    for (let at = this.#head; at < end; at += 1) {
      if (this.#queue[at]!.tracked === tracked) return this.#addUnsentRead(this.#queue[at]!);
    }
  }

  #addUnsentRead(pending: PendingCommand): void {
    this.#unsentReads ??= new UnsentReads();
    this.#unsentReads.add(pending, pending.tracked!.names);
  }

  sendPushes(): void {
    if (!this.#isClosed) this.#write();
  }

  #addPush(shared: SharedReply): void {
    const bytes = shared.encodedFor(this.session.protocol);
    if (!this.hasPending) return this.#output.appendEncoded(bytes);
    const queued = new QueuedPush(this, shared.reply, bytes.length);
    this.#queuedPushBytes += bytes.length;
    // The command that blocks is the last one.
    this.#queue.splice(this.#queue.length - (this.#isBlocked ? 1 : 0), 0, queued);
    if (this.#isBlocked) this.#answerSettled();
  }

  #addPushes(): void {
    const pushes = this.#pushes;
    if (pushes === undefined) return;
    this.#pushes = undefined;
    for (const each of pushes) this.#addPush(each);
  }

  #skipReply(): void {
    this.session.silentReplies -= 1;
  }

  /**
   * The command that is being dispatched, and all later ones, wait for `unblock`. `isBrief`: it
   * waits even if the client has ended its side. `abandon` is called as soon as the client has
   * gone, and then has to `destroy` the connection.
   */
  block(pending: PendingCommand, isBrief = false, abandon?: () => void): void {
    this.replyLater(pending);
    this.#isBlocked = true;
    this.#isBlockedBriefly = isBrief;
    // The wait is not set up yet, so it cannot be abandoned.
    if (this.#hasEnded) this.#endIfNobodyWaits();
    else this.#abandonWait = abandon;
  }

  /** The command that is being dispatched blocks for ever. Earlier ones must be answered. */
  toByteStream(takesCommands = false): ByteStream {
    this.#write();
    this.#isByteStream = true;
    this.#pushes = undefined;
    if (takesCommands) this.session.silentReplies = Number.POSITIVE_INFINITY;
    else this.block(new PendingCommand(this));
    const socket = this.#socket;
    return {
      isClosed: () => socket.destroyed,
      write: (bytes, done) => {
        this.#onOutput(bytes.length);
        socket.write(bytes, () => done());
      },
      destroy: () => this.destroy(),
    };
  }

  /** The command that blocks was executed. The caller makes sure that `unblock` follows. */
  expectReply(): void {
    this.#isReplyDue = true;
  }

  unblock(pending: PendingCommand, reply: Reply): void {
    this.#isBlocked = false;
    this.#abandonWait = undefined;
    this.#isReplyDue = false;
    this.settle(pending, reply);
    if (!this.#isProcessing) this.#addPushes();
    this.flush();
    this.resume();
  }

  /** The caller makes sure that `flush` follows. */
  settle(pending: PendingCommand, reply: Reply): void {
    pending.isSettled = true;
    pending.reply = reply;
    pending.onAnswered?.();
    if (pending instanceof PendingRead) this.#pendingReads -= 1;
    this.#loggedReads -= pending.loggedReads;
    if (pending instanceof WatchRead && reply !== okReply) {
      this.session.watched.remove(pending.watched);
    }
    if (pending.tracked !== undefined && pending !== this.#queue[this.#head]) {
      this.#addUnsentRead(pending);
    }
    if (!this.#isClosed) return this.#answerSettled();
    if (pending.transaction !== undefined) this.#runUnheard(pending);
  }

  #answerSettled(): void {
    while (this.#head < this.#queue.length) {
      const next = this.#queue[this.#head]!;
      if (!next.isSettled) return this.#forgetAnswered();
      // A reply of any length is sent to a client that reads.
      const addsReply = !next.isSilent && this.#exec === undefined;
      if (addsReply && this.outputBytes > limits.outputBytesMax) {
        return this.destroy();
      }
      if (next instanceof QueuedPush) this.#queuedPushBytes -= next.byteLength;
      if (next.transaction !== undefined) {
        if (!this.#answerTransaction(next, next.transaction as Transaction)) return;
      } else if (!next.isSilent) this.#output.append(next.reply, this.session.protocol);
      if (this.#unsentReads !== undefined) this.#appendInvalidation(this.#unsentReads.remove(next));
      this.#head += 1;
    }
    // Setting `length` would be a call into C++.
    this.#queue = noCommands;
    this.#head = 0;
  }

  /** The client has left before its transaction was answered, and others still get its messages. */
  #runUnheard({ transaction, reply }: PendingCommand): void {
    if (transaction === undefined || !Array.isArray(reply)) return;
    this.#exec = this.#execReplyOf(transaction as Transaction, reply, true);
    this.#resumeExec(this.#exec);
  }

  /**
   * Its server commands run even if the client does not receive the replies. A HELLO in it changes
   * the protocol of later replies. Returns false when it has paused.
   */
  #answerTransaction({ reply, isSilent }: PendingCommand, transaction: Transaction): boolean {
    if (!Array.isArray(reply)) {
      this.#openTransactions -= 1;
      if (!isSilent) this.#output.append(reply, this.session.protocol);
      return true;
    }
    if (this.#exec === undefined) {
      if (!isSilent) this.#output.appendArrayHeader(transaction.count);
      this.#exec = this.#execReplyOf(transaction, reply, isSilent);
      this.session.isInExec = true;
    }
    if (!this.#exec.goOn(this)) return false;
    this.#exec = undefined;
    this.#openTransactions -= 1;
    this.session.isInExec = false;
    if (!this.#isProcessing) this.#addPushes();
    // A CLIENT REPLY SKIP in the transaction counts EXEC as its own command.
    if (this.session.silentReplies > 0) this.#skipReply();
    return true;
  }

  #execReplyOf(transaction: Transaction, dataReplies: Reply[], isSilent: boolean): ExecReply {
    return new ExecReply({
      transaction,
      dataReplies,
      run: (args) => this.#owner.runQueued(this, args),
      append: (reply) => {
        if (!isSilent && !this.#isClosed) this.#output.append(reply, this.session.protocol);
      },
    });
  }

  /** A connection that always has commands under way must not keep all answered ones. */
  #forgetAnswered(): void {
    if (this.#head < forgetCountMin || this.#head * 2 < this.#queue.length) return;
    this.#queue = this.#queue.slice(this.#head);
    this.#head = 0;
  }

  /** Sends all replies in one write. Continues with a held command that was waiting for that. */
  flush(): void {
    this.isDirty = false;
    if (this.#isClosed) return;
    this.#write();
    if (this.session.subscriptions !== undefined) this.#owner.onSubscriberFlushed(this);
    if (this.#held !== undefined && !this.#isProcessing) this.resume();
    this.#maybeEnd();
  }

  #write(): void {
    const { byteLength } = this.#output;
    if (byteLength === 0) return;
    if (this.#direct !== undefined) this.#output.writeTo(this.#direct);
    if (this.#output.byteLength === 0) return this.#onOutput(byteLength);
    const pieces = this.#output.take();
    if (this.#socket.writableLength > limits.outputBytesMax) return this.destroy();
    if (pieces.length === 1) this.#socket.write(pieces[0]!);
    else {
      this.#socket.cork();
      for (const piece of pieces) this.#socket.write(piece);
      this.#socket.uncork();
    }
    this.#onOutput(byteLength);
    if (!this.#isClosed) unsentReplies.onWritten(this);
    if (this.#socket.writableLength <= limits.outputPauseBytes) return;
    this.#isOutputFull = true;
  }

  #onOutput(length: number): void {
    this.#owner.onBytesOut(length);
    this.session.bytesOut += length;
  }

  // ---------------------------------------------------------------------------- commands

  onRead(length: number): void {
    if (!this.#onInput(length) || this.#joinBatch(readBuffer, length)) return;
    const end = this.#dispatchInPlace(length);
    if (end < length) this.#parse(copyOfRead(end, length));
    this.flush();
  }

  #onData(chunk: Buffer): void {
    if (!this.#onInput(chunk.length) || this.#joinBatch(chunk, chunk.length)) return;
    this.#parse(chunk);
    this.flush();
  }

  /** False when the input is to be ignored. */
  #onInput(length: number): boolean {
    this.#owner.onBytesIn(length);
    this.session.bytesIn += length;
    this.idleChecks = 0;
    this.hasNewInput = true;
    if (this.session.isClosing) return false;
    if (this.#batch !== undefined) {
      this.isMultiplexed = true;
      this.#leaveBatch();
    }
    return true;
  }

  #parse(chunk: Buffer): void {
    this.parser.feed(chunk);
    this.#process();
  }

  /** Returns whether the bytes were taken. */
  #joinBatch(bytes: Buffer, length: number): boolean {
    if (this.isWaiting || this.parser.bufferedBytes > 0 || !this.#mayDispatch()) return false;
    if (!this.session.isPlain) return false;
    this.#batch = this.#owner.batchReads(this, bytes, length);
    return this.#batch !== undefined;
  }

  /** Returns whether there is space for more replies. */
  appendBatched(reply: Reply): boolean {
    this.#output.append(reply, this.session.protocol);
    return this.#output.byteLength <= limits.outputPauseBytes;
  }

  /** The connection may have left that batch already. */
  onBatchEnd(reads: JoinedBatch): void {
    if (reads !== this.#batch) return;
    this.#leaveBatch();
    this.flush();
  }

  /** The next `flush` dispatches the reads that the batch has not answered. */
  #leaveBatch(): void {
    const batch = this.#batch;
    this.#batch = undefined;
    const rest = batch?.end();
    if (rest === undefined) return;
    this.#owedReads = batch!.unansweredCount;
    this.parser.feed(rest);
    this.#held = this.parser.next();
    this.holdReason = 'order';
  }

  /** Returns how many bytes were used. A command that must be held is left to the parser. */
  #dispatchInPlace(length: number): number {
    const hasEarlierInput = this.#held !== undefined || this.parser.bufferedBytes > 0;
    if (hasEarlierInput || !this.session.isPlain) return 0;
    let end = 0;
    this.#isProcessing = true;
    while (end < length && this.#mayDispatch()) {
      const args = commandInPlace(end, length);
      if (args === undefined || !this.#owner.dispatch(this, args)) break;
      end = endInPlace();
      this.#addPushes();
    }
    this.#isProcessing = false;
    return end;
  }

  #mayDispatch(): boolean {
    const isWaiting = this.#isOutputFull || this.#isBlocked || this.#isGivingWay;
    return !this.#isClosed && !isWaiting && (!this.session.isClosing || this.#owedReads > 0);
  }

  /**
   * A server command of this client has taken so long. These run as they arrive, and a socket
   * brings megabytes in a turn: a pipeline of INFO would keep the loop for a minute.
   */
  spend(microseconds: number): void {
    this.#spentMicroseconds += microseconds;
    if (this.#spentMicroseconds >= turnMicroseconds) this.giveWay();
  }

  /** Nothing more runs for this client until the next turn of the event loop. */
  giveWay(): void {
    if (this.#isGivingWay) return;
    this.#isGivingWay = true;
    setImmediate(() => {
      this.#spentMicroseconds = 0;
      this.#isGivingWay = false;
      this.wake();
    });
  }

  /** Continues a transaction that has paused, and later commands. */
  wake(): void {
    if (this.#exec !== undefined) this.#resumeExec(this.#exec);
    this.resume();
  }

  #resumeExec(exec: ExecReply): void {
    if (!this.#isClosed) this.#answerSettled();
    else if (exec.goOn(this)) this.#exec = undefined;
  }

  /** The held command waits only for earlier commands, and runs even if the client has ended. */
  get #waitsBriefly(): boolean {
    const { holdReason } = this;
    return holdReason === 'order' || holdReason === 'apply' || holdReason === 'backpressure';
  }

  #process(): void {
    if (this.#isProcessing) return;
    this.#isProcessing = true;
    while (this.#mayDispatch()) {
      const args = this.#held ?? this.parser.next();
      if (args === undefined) {
        this.#checkProtocol();
        if (this.#hasEnded) this.session.isClosing = true;
        break;
      }
      this.#held = undefined;
      if (!this.#owner.dispatch(this, args)) {
        this.#held = args;
        if (this.#hasEnded && !this.#waitsBriefly) this.#drop();
        break;
      }
      this.#onTaken();
      this.#addPushes();
      if (this.#output.byteLength > limits.outputPauseBytes) this.#write();
    }
    this.#isProcessing = false;
    this.#addPushes();
    this.#pauseOrResume();
  }

  #onTaken(): void {
    this.heldSince = 0;
    if (this.#owedReads > 0) this.#owedReads -= 1;
  }

  /** Tries the held command again, and continues with later ones. */
  resume(): void {
    if (this.#isClosed) return;
    this.#process();
    if (this.#output.byteLength > 0) this.#write();
    this.#maybeEnd();
  }

  /** Answers the held command instead of running it, and continues with later ones. */
  rejectHeld(reply: Reply): void {
    if (this.#held === undefined || this.#isClosed) return;
    this.#held = undefined;
    this.#onTaken();
    // In a transaction only EXEC can be held, and this ends the transaction.
    if (this.session.transaction !== undefined) this.session.endTransaction();
    this.reply(reply);
    this.resume();
  }

  #checkProtocol(): void {
    const { error } = this.parser;
    if (error === undefined || this.session.isClosing) return;
    this.session.isClosing = true;
    this.reply(errorReply(`ERR ${error}`));
    this.#owner.onProtocolError(this, error);
  }

  /** The input cannot be trusted: sends no reply, and ignores later commands. */
  breakOff(reason: string): void {
    this.session.isClosing = true;
    this.#owner.onProtocolError(this, reason);
    this.destroy();
  }

  #pauseOrResume(): void {
    const isWaiting =
      this.#held !== undefined || this.#isOutputFull || this.#isBlocked || this.#isGivingWay;
    if (this.#isClosed) return;
    // Input that waits for long becomes garbage that only a full collection frees.
    const isAhead = this.isThrottled || this.pendingCount >= limits.pendingCommandsMax;
    const pauseBytes = isAhead ? unreservedBytes : limits.inputPauseBytes;
    const mustPause =
      !this.#isInputInBudget() || (isWaiting && this.parser.bufferedBytes > pauseBytes);
    if (mustPause === this.#isPaused) return;
    this.#isPaused = mustPause;
    if (mustPause) this.#socket.pause();
    else this.#socket.resume();
  }

  #isInputInBudget(): boolean {
    const hasMuch = this.parser.bufferedBytes > unreservedBytes;
    if (this.#hasMuchInput && !hasMuch) inputBudget.release(this);
    this.#hasMuchInput = hasMuch;
    return !hasMuch || inputBudget.mayRead(this);
  }

  /**
   * Not at once: the kernel of a fast client takes each write immediately, and 'drain' follows in
   * the same turn. A long pipeline of large replies would hold up all other clients until its end.
   */
  #onDrain(): void {
    setImmediate(() => this.#onSpace());
  }

  #onSpace(): void {
    if (this.#isClosed) return;
    this.#isOutputFull = false;
    this.flow.resume();
    this.resume();
  }

  // ---------------------------------------------------------------------------- the end

  /**
   * The client will send nothing more. Accepted commands are answered, and a command that only
   * waits for earlier ones still runs. A command that waits for a leader or in an overload is
   * dropped, because the client has probably gone.
   */
  #onEnd(): void {
    this.#hasEnded = true;
    this.#leaveBatch();
    this.#endIfNobodyWaits();
    this.#process();
    if (this.#held !== undefined && !this.#waitsBriefly) this.#drop();
    this.flush();
  }

  /** A long wait is pointless when its client has gone. */
  #endIfNobodyWaits(): void {
    if (!this.#isBlocked || this.#isBlockedBriefly) return;
    if (!this.#tellWait()) this.destroy();
  }

  /** The socket reports its close only after this turn, in which a push could still be served. */
  #tellWait(): boolean {
    const abandon = this.#abandonWait;
    this.#abandonWait = undefined;
    abandon?.();
    return abandon !== undefined;
  }

  #drop(): void {
    if (this.#owedReads > 0) return;
    this.#held = undefined;
    this.session.isClosing = true;
  }

  #maybeEnd(): void {
    if (!this.session.isClosing || this.hasPending || this.#isClosed) return;
    if (this.#batch !== undefined || this.#owedReads > 0) return;
    if (this.#output.byteLength > 0) this.#write();
    this.#socket.destroySoon();
  }

  /** Closes the connection at once, with replies outstanding. */
  destroy(): void {
    this.#tellWait();
    this.#socket.destroy();
  }

  #onClose(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#leaveBatch();
    this.#held = undefined;
    this.flow.drop();
    unsentReplies.forget(this);
    if (this.#hasMuchInput) inputBudget.release(this);
    this.#owner.onClosed(this);
    // Transactions that were committed, and not answered because the client had not read enough.
    // A paused one goes on by itself.
    for (const pending of this.#queue.slice(this.#head)) {
      if (pending.isSettled && this.#exec === undefined) this.#runUnheard(pending);
    }
  }
}

function isSeveral(reply: Reply): boolean {
  return typeof reply === 'object' && reply !== null && 'kind' in reply && reply.kind === 'several';
}

/** A connection gives way when its server commands have taken this long. */
const turnMicroseconds = 1000;

/** Answered commands are removed when there are this many, because the others have to be moved. */
const forgetCountMin = 256;

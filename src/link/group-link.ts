// A proxy's link to the leader of one group.
//
//   idle ──wake──▶ seeking ──▶ connecting ──▶ opening ──opened──▶ open
//                     ▲ ▲──────────┴─────────────┴────────────────┘  lost, or another replica leads
//                     └ every tick, the next replica
//
// Each command has a number and is kept until it is answered. When a link is lost, the proxy does
// not know which commands the group has taken. The next link begins with the group's exact answer:
//
//   a reply is kept for the number      it took effect, and this is the reply
//   none, and a higher one was taken    it was refused and the reason was lost: no effect
//   it is higher than the last taken    it had no effect: it is sent again, under the same number
//   the group does not know this proxy  the outcome is unknown: UNCERTAIN, and never sent again
//
// So a client only waits while a group changes its leader. But a command may be what has ended the
// leader, before it was in the log, and would end the next one as well. So what two leaders had
// when they ended is not given to a third, and nothing is sent again for a client that has left. A
// leader that has gone on has only lost its link, as happens in networks: it gets the command more
// often.
//
// New commands wait at the dispatcher until the link is open. When a group has no leader for too
// long, the client is told that a read, or a command that was never sent, had no effect, and that
// the outcome of a write is unknown.

import { Silence, type Timers } from '../../raft/index.js';
import {
  type ErrorReply,
  MalformedReplyError,
  okReply,
  packedReply,
  type Reply,
  unpackReply,
  unpackToSend,
} from '../../resp/index.js';
import {
  addPermissions,
  applyVersionMax,
  commandByteLength,
  decodeRecord,
  encodeCommand,
  numberedKind,
  readKind,
  roundsApplyVersion,
} from '../../sqlite-sm/index.js';
import { memoryShares, type ServerOptions } from '../options/index.js';
import {
  clusterDownReply,
  heldReply,
  leadersLostReply,
  linksLostReply,
  refusedUnheardReply,
  uncertainReply,
  unknownElsewhereReply,
} from './error-replies.js';
import { FrameError, FrameReader } from './frame-reader.js';
import { type Frame, frameHeadBytes, numberedFrames } from './frames.js';
import type { LinkConnection } from './in-process.js';
import type { KeyNews } from './key-news.js';
import type { Connect, LeaderView, Peer } from './leader-view.js';
import {
  confirmFrame,
  crossingDetail,
  frameKind,
  leaveFrame,
  linkVersion,
  openFrame,
  pingFrame,
  readKnownVersion,
  readLeaderId,
  readNews,
  readOpened,
  readOwners,
  readReply,
  readScripts,
  readTermEnd,
  type SlotOwners,
  waitFrame,
} from './messages.js';
import {
  type Caller,
  type PendingCommand,
  type PendingRead,
  type ScriptListener,
  WatchRead,
} from './pending-command.js';
import { unknownReply, versionOf } from './records.js';
import { type SentCommand, SentCommands } from './sent-commands.js';

export interface GroupLinkOptions {
  readonly group: number;
  readonly view: LeaderView;
  readonly connect: Connect;
  /** Identify this start of the server, and the server. 16 bytes each. */
  readonly incarnation: Buffer;
  readonly server: Buffer;
  /** Rises with every link of this proxy. */
  readonly nextLinkNumber: () => number;
  readonly timers: Pick<Timers, 'atTurnEnd'>;
  readonly monotonicMs: () => number;
  /** Whether CLIENT PAUSE is in effect at this proxy. */
  readonly isPaused: () => boolean;
  /** Whether clients of this proxy want to know when keys change. */
  readonly wantsNews: () => boolean;
  readonly wantsMisses: () => boolean;
  /** The news of scripts that clients of this proxy want. Omitted: none. */
  readonly scripts?: { readonly wantsReads: boolean } & ScriptListener;
  /** As in `KeyWatch`. */
  readonly onNews: (news: KeyNews, source: Caller | undefined, isBeforeReply: boolean) => void;
  /** The client of a request to the crossing group, unless it has its reply. */
  readonly crossingClientOf?: (number: number) => Caller | undefined;
  /** Keys may have changed without any news. */
  readonly onNewsLost: () => void;
  /** How long commands wait for a leader. */
  readonly settings: Readonly<Pick<ServerOptions, 'electionHoldMs' | 'slowlogLogSlowerThan'>>;
  /** Answers a command. The caller flushes later (`onTurn`). */
  readonly settle: (pending: PendingCommand, reply: Reply) => void;
  /** Several commands were answered, or the link accepts commands again. */
  readonly onAnswers: () => void;
  readonly onOpen: () => void;
  readonly onRoom: () => void;
  /**
   * The group has not taken the command and never will, because it does not own all of its slots.
   */
  readonly onNotOwner: (link: GroupLink, command: SentCommand, owners: SlotOwners) => void;
  /** There is something for a client that waits. */
  readonly onCall: (number: number) => void;
  /** Whether the command has to stay behind one that was redirected. */
  readonly isBehindRedirected: (command: SentCommand) => boolean;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

/** Commands that are sent and not answered. Beyond this, clients wait. */
const unansweredMax = 16 * 1024;
/** The memory of these commands, in bytes. */
export const unansweredBytesMax = 16 * 1024 * 1024;
/** Less where memory is short. */
const windowBytes = (): number => Math.min(unansweredBytesMax, memoryShares.commandBytes);
/** After this time the proxy gives up a replica and tries another one, which may lead. */
const attemptMs = 500;
/** A leader that owes an answer and is silent for this long is sent a ping, and then given up. */
const pingAfterMs = 300;
const silenceMsMax = 1500;
/** How often links look for a leader, and for commands that have waited too long. */
export const linkTickMs = 50;
/** A command that so many leaders had when they ended is not sent again. */
const lostLeadersMax = 2;
/** Nor is a command that was under way on so many lost links whose leader has gone on. */
const lostLinksMax = 8;

type State =
  | { readonly kind: 'idle' | 'seeking' | 'stopped' }
  | { readonly kind: 'connecting'; readonly to: Peer; readonly sinceMs: number }
  | {
      readonly kind: 'opening' | 'open';
      readonly to: Peer;
      readonly connection: LinkConnection;
      /** The term in which the link was opened, as far as a leader was known. */
      readonly term: number;
    };

/**
 * The leader has ended, or the link is lost over what it has sent; it was silent for too long; or
 * it is well, and does not lead any more.
 */
type Loss = 'end' | 'silence' | 'farewell';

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
  readonly #sent = new SentCommands();
  #state: State = { kind: 'idle' };
  #session = 0;
  #attempts = 0;
  /** The last replica named another one, which is being tried. */
  #isSentOn = false;
  #lost: LostLink | undefined;
  /** See `readTermEnd`. */
  #termEnd: number | undefined;
  /** When the last open link was lost, on the monotonic clock. */
  #lostAtMs = 0;
  #wantedAtMs = 0;
  readonly #silence: Silence;
  #toldConfirmed = 0;
  #isFlushScheduled = false;
  /** The version of the group, if it differed the last time; it is logged once. */
  #otherVersion: number | undefined;
  /** The version of the newest commands that the leader knows. */
  #knownVersion = 1;
  #isFull = false;
  /** Since when the leader tells of changed keys, on the monotonic clock; infinite: it does not. */
  toldSinceMs = Number.POSITIVE_INFINITY;
  /** News of a command whose reply is the next frame. */
  #newsOfReply: KeyNews[] = [];
  /** The last leader told of them, and the present one does not know of it. */
  #wasTold = false;
  /** Frames that are sent before those in `#sent`. */
  #first: Buffer[] = [];
  /**
   * Clients that wait for keys of the group, by the number of the wait: the records of their
   * commands.
   */
  readonly #waits = new Map<number, Buffer>();

  constructor(options: GroupLinkOptions) {
    this.#options = options;
    this.#silence = new Silence(linkTickMs, options.monotonicMs());
  }

  /** The link accepts commands. If not, `wake` makes it look for the leader. */
  get isOpen(): boolean {
    return this.#state.kind === 'open';
  }

  /** It neither looks for a leader nor waits for an answer. */
  get isQuiet(): boolean {
    return this.#state.kind === 'idle' || (this.isOpen && this.#sent.count === 0);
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
    if (kind >= frameKind.moment) {
      return this.knows(roundsApplyVersion) ? undefined : unknownElsewhereReply;
    }
    if (this.knows(applyVersionMax)) return undefined;
    const record = decodeRecord(bytes, 0);
    const isKnown = record.kind === numberedKind || this.knows(versionOf(record, bytes.length));
    return isKnown ? undefined : unknownReply(record);
  }

  get hasRoom(): boolean {
    const { count, byteLength } = this.#sent;
    const hasRoom = count < unansweredMax && byteLength <= windowBytes();
    if (!hasRoom) this.#isFull = true;
    return hasRoom;
  }

  get unansweredCount(): number {
    return this.#sent.count;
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
    this.#wantedAtMs = this.#options.monotonicMs();
    if (this.#state.kind !== 'idle') return;
    this.#lostAtMs = this.#wantedAtMs;
    this.#seekAgain();
  }

  /** The session of a command's client; undefined when the command was long ago. */
  sessionOf(number: number): Caller | undefined {
    return this.#sent.sessionOf(number);
  }

  /** Asks for a sign of life, and tells the group what the proxy wants. */
  ping(): void {
    const state = this.#state;
    if (!('connection' in state)) return;
    const { isPaused, settings, ...options } = this.#options;
    const slowFrom = settings.slowlogLogSlowerThan;
    const body = {
      isPaused: isPaused(),
      slowFrom: slowFrom < 0 ? Number.POSITIVE_INFINITY : slowFrom,
      wantsNews: options.wantsNews(),
      wantsMisses: options.wantsMisses(),
      wantsReads: options.scripts?.wantsReads === true,
      wantsCalls: options.scripts?.onScriptCall !== undefined,
      wasTold: this.#wasTold && state.kind === 'open',
    };
    if (state.kind === 'open') this.#wasTold = false;
    state.connection.write([pingFrame(body)], ignore);
  }

  stop(): void {
    const state = this.#state;
    this.#state = { kind: 'stopped' };
    if ('connection' in state) state.connection.destroy();
  }

  // ---------------------------------------------------------------------------- commands

  /**
   * Reserves room for the record of a command that takes effect at most once. Only while `isOpen`.
   */
  reserve(recordBytes: number, pending: PendingCommand): number {
    this.#scheduleFlush();
    return this.#sent.reserve(recordBytes, pending, frameKind.command);
  }

  get buffer(): Buffer {
    return this.#sent.buffer;
  }

  /** Sends a read. Only while `isOpen`. */
  requestRead(pending: PendingRead): void {
    const isWatch = pending instanceof WatchRead;
    const kind = isWatch ? frameKind.versions : frameKind.read;
    const args = isWatch ? [existsName, ...pending.watched.map(({ name }) => name)] : pending.args;
    const { permissions } = pending;
    const byteLength = commandByteLength(args) + (permissions?.length ?? 0);
    const offset = this.#sent.reserve(byteLength, pending, kind);
    encodeCommand(this.#sent.buffer, offset, readKind, pending.database, args);
    if (permissions !== undefined) addPermissions(this.#sent.buffer, offset, permissions);
    this.#scheduleFlush();
  }

  /** Sends a record that exists already, as soon as the link is open. */
  send(kind: number, record: Buffer, pending: PendingCommand, detail?: number): void {
    const offset = this.#sent.reserve(record.length, pending, kind, detail);
    this.#sent.buffer.set(record, offset);
    this.#scheduleFlush();
  }

  /**
   * `onCall` of the options tells when there is something. The leader at that time knows of the
   * wait.
   */
  wait(number: number, record: Buffer): void {
    this.#waits.set(number, record);
    if (this.isOpen) this.#sendFirst(waitFrame(number, record));
    else this.wake();
  }

  leaveWait(number: number): void {
    if (this.#waits.delete(number) && this.isOpen) this.#sendFirst(leaveFrame(number));
  }

  #sendFirst(frame: Buffer): void {
    this.#first.push(frame);
    this.#scheduleFlush();
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    // This is the state before the answers of this turn, which the reserved commands do not know. A
    // command that was sent back must not count as known to later commands for the same group.
    const { confirmed } = this.#sent;
    this.#options.timers.atTurnEnd(() => {
      this.#isFlushScheduled = false;
      this.#flush(confirmed);
    });
  }

  #flush(confirmed: number): void {
    const state = this.#state;
    // Commands that were not sent follow the next `open`.
    if (state.kind !== 'open') return;
    const frames = [...this.#first, ...this.#sent.takeNew()];
    this.#first = [];
    if (frames.length === 0) return;
    if (confirmed > this.#toldConfirmed) {
      this.#toldConfirmed = confirmed;
      frames.unshift(confirmFrame(confirmed));
    }
    state.connection.write(frames, ignore);
  }

  // ---------------------------------------------------------------------------- finding the leader

  /** Called regularly for all commands that wait. */
  tick(periodMs = linkTickMs): void {
    const state = this.#state;
    const now = this.#options.monotonicMs();
    const blockedMs = this.#silence.check(now, periodMs);
    this.#lostAtMs += blockedMs;
    switch (state.kind) {
      case 'idle':
      case 'stopped':
        return;
      case 'seeking':
        if (this.#isUnwanted(now)) {
          this.#state = { kind: 'idle' };
          return;
        }
        this.#isSentOn = false;
        this.#seek();
        break;
      case 'connecting':
        if (now - state.sinceMs - blockedMs > attemptMs) this.#seekAgain();
        break;
      case 'opening':
      case 'open':
        // A leader that owes nothing may be silent, unless its news is waited for.
        if (state.kind === 'open' && this.#sent.count === 0 && !this.#isTold)
          this.#silence.end(now);
        if (this.#isSilentForTooLong(state.to, now)) {
          this.#lose(state.connection, 'it says nothing', 'silence');
        } else if (this.#silence.ms(now) > pingAfterMs) this.ping();
    }
    if (!this.isOpen) this.#giveUpLate(now - this.#lostAtMs);
  }

  #isSilentForTooLong({ serverNumber }: Peer, now: number): boolean {
    if (!this.#silence.isLongerThan(silenceMsMax, now)) return false;
    if (this.#options.view.isBusy(serverNumber, now)) return false;
    // A long read runs again on each new link, so each link has to wait longer for it.
    const silences = this.#sent.list().reduce((most, each) => Math.max(most, each.silences), 0);
    return this.#silence.isLongerThan((1 + silences) * silenceMsMax, now);
  }

  /** The commands that needed the link have been answered or given up. */
  #isUnwanted(now: number): boolean {
    const { electionHoldMs } = this.#options.settings;
    const isWaitedFor = this.#sent.count > 0 || this.#waits.size > 0;
    return !isWaitedFor && !this.#options.wantsNews() && now - this.#wantedAtMs > electionHoldMs;
  }

  /** The known leaders have changed. */
  onViewChange(): void {
    const { view, group } = this.#options;
    const state = this.#state;
    const leader = view.leaderOf(group);
    if (state.kind === 'seeking' && leader !== undefined) return this.#seek();
    if (!('connection' in state) || leader === undefined) return;
    if (leader.replicaId === state.to.replicaId || view.termOf(group) <= state.term) return;
    // A leader that is well says so itself, at about the same time.
    const isSilent = this.#silence.ms(this.#options.monotonicMs()) > pingAfterMs;
    this.#lose(state.connection, 'another one leads', isSilent ? 'silence' : 'farewell');
    this.#seekSoon();
  }

  #seekAgain(): void {
    this.#state = { kind: 'seeking' };
    this.#seek();
  }

  #seek(): void {
    const { connect, monotonicMs } = this.#options;
    const to = this.#nextToTry();
    if (to === undefined) return;
    const state: State = { kind: 'connecting', to, sinceMs: monotonicMs() };
    this.#state = state;
    connect(to, (error, connection) => {
      // Connecting took too long, and another replica was tried.
      if (this.#state !== state) return connection?.destroy();
      if (error !== undefined) this.#state = { kind: 'seeking' };
      else this.#open(to, connection!);
    });
  }

  /**
   * Returns the known leader and, every other time, the other replicas in turn, because that
   * knowledge may be old.
   */
  #nextToTry(): Peer | undefined {
    const { view, group } = this.#options;
    const replicas = view.group(group)?.replicas ?? [];
    const leader = view.leaderOf(group);
    this.#attempts += 1;
    if (leader === undefined) return replicas[this.#attempts % replicas.length];
    if (this.#attempts % 2 === 1) return leader;
    return replicas[(this.#attempts / 2) % replicas.length];
  }

  #open(to: Peer, connection: LinkConnection): void {
    const { view, group, monotonicMs, nextLinkNumber, incarnation, server } = this.#options;
    this.#state = { kind: 'opening', to, connection, term: view.termOf(group) };
    this.#silence.end(monotonicMs());
    const reader = new FrameReader(numberedFrames);
    connection.onClose((reason) => this.#lose(connection, reason));
    connection.onData((chunk) => {
      if (!this.#isOf(connection)) return;
      this.#silence.end(monotonicMs());
      try {
        reader.feed(chunk, (frame) => {
          // An earlier frame may have ended the link.
          if (this.#isOf(connection)) this.#onFrame(frame, connection);
        });
      } catch (error) {
        if (!(error instanceof FrameError || error instanceof MalformedReplyError)) throw error;
        this.#lose(connection, error.message);
      }
      this.#options.onAnswers();
      this.#noticeRoom();
    });
    connection.onReply?.((number, reply) => {
      if (!this.#isOf(connection)) return;
      this.#silence.end(monotonicMs());
      this.#onPassedReply(number, reply);
      this.#options.onAnswers();
      this.#noticeRoom();
    });
    connection.write([openFrame(nextLinkNumber(), incarnation, server)], ignore);
  }

  /** Whether this is the present link. Frames of older links are ignored. */
  #isOf(connection: LinkConnection): boolean {
    return 'connection' in this.#state && this.#state.connection === connection;
  }

  #lose(connection: LinkConnection, reason: string, how: Loss = 'end'): void {
    if (!this.#isOf(connection)) return;
    const { monotonicMs, onEvent, group } = this.#options;
    const state = this.#state;
    const wasOpen = state.kind === 'open';
    if (wasOpen) {
      this.#lostAtMs = monotonicMs();
      const [from, termEnd] = [state.to.replicaId, this.#termEnd];
      this.#lost = { how, from, termEnd, lastNumber: this.lastNumber };
      onEvent('info', 'lost the leader of a group', { group, reason, waiting: this.#sent.count });
    }
    this.#state = { kind: 'seeking' };
    connection.destroy();
    for (const news of this.#newsOfReply.splice(0)) this.#options.onNews(news, undefined, false);
    if (this.#isTold) this.#wasTold = true;
    // Commands may have been applied before the leader could say that it tells.
    if (this.#isTold || (wasOpen && this.#options.wantsNews())) this.#options.onNewsLost();
    this.toldSinceMs = Number.POSITIVE_INFINITY;
    if (wasOpen) this.#seekSoon();
  }

  /** Not from within the function that closed the link. */
  #seekSoon(): void {
    this.#attempts = 0;
    this.#options.timers.atTurnEnd(() => {
      if (this.#state.kind === 'seeking') this.#seek();
    });
  }

  // ---------------------------------------------------------------------------- answers

  #onFrame(frame: Frame, connection: LinkConnection): void {
    switch (frame.kind) {
      case frameKind.reply:
        return this.#onReply(frame);
      case frameKind.opened:
        return this.#onOpened(frame);
      case frameKind.notLeader:
        return this.#onNotLeader(frame, connection);
      case frameKind.otherVersion:
        return this.#onOtherVersion(frame.number, connection);
      case frameKind.notOwner:
        return this.#onNotOwner(frame.number, readOwners(frame));
      case frameKind.call:
        return this.#options.onCall(frame.number);
      case frameKind.pong:
        if (frame.number !== 1) this.toldSinceMs = Number.POSITIVE_INFINITY;
        else if (!this.#isTold) this.toldSinceMs = this.#options.monotonicMs();
        return;
      case frameKind.news:
        return this.#onNews(frame);
      case frameKind.scripts:
        return this.#onScripts(frame);
      default:
        throw new FrameError(`a group sends a frame of kind ${frame.kind}`);
    }
  }

  #onReply({ number, body }: Frame): void {
    const pending = this.#sent.pendingOf(number);
    if (pending?.connection.takesBulks !== true) return this.#settle(number, readReply(body));
    // The replies of a transaction are taken one by one.
    const fromLevel = pending.transaction === undefined ? 0 : 1;
    this.#settle(
      number,
      readReply(body, (bytes) => unpackToSend(bytes, fromLevel)),
    );
  }

  #onPassedReply(number: number, reply: Reply): void {
    const takesBulks = this.#sent.pendingOf(number)?.connection.takesBulks === true;
    // Others get a reply in the same form from everywhere.
    this.#settle(number, takesBulks ? reply : unpackReply(packedReply(reply)));
  }

  #onScripts(frame: Frame): void {
    const { reads, calls, refusals } = readScripts(frame);
    const pending = this.#sent.pendingOf(frame.number);
    const tracked = pending?.tracked;
    if (tracked !== undefined) tracked.names = [...tracked.names, ...reads];
    const { scripts } = this.#options;
    for (const { database, args } of calls) scripts?.onScriptCall?.(database, args);
    if (pending === undefined || refusals.length === 0) return;
    scripts?.onRefusals?.(pending.connection.session, refusals);
  }

  #onNews(frame: Frame): void {
    const { onNews, crossingClientOf, group } = this.#options;
    const { number, detail } = frame;
    const told = readNews(frame);
    const news = told.names === 'all' ? { ...told, group } : told;
    if (number === 0) onNews(news, undefined, false);
    else if (detail === crossingDetail) onNews(news, crossingClientOf?.(number), true);
    // Nothing may come between the two: the command may also have read the keys.
    else if (this.#sent.pendingOf(number) !== undefined) this.#newsOfReply.push(news);
    else onNews(news, this.#sent.sessionOf(number), false);
  }

  #settle(number: number, reply: Reply): void {
    const command = this.#sent.remove(number);
    if (command === undefined) return;
    const { pending } = command;
    if (this.#newsOfReply.length > 0) {
      const { session } = pending.connection;
      for (const news of this.#newsOfReply.splice(0)) this.#options.onNews(news, session, true);
    }
    if (pending.tracked !== undefined) pending.tracked.isUntold = !this.#isTold;
    this.#options.settle(pending, pending instanceof WatchRead ? seen(pending, reply) : reply);
  }

  #onNotOwner(number: number, owners: SlotOwners): void {
    const command = this.#sent.remove(number);
    if (command !== undefined) this.#options.onNotOwner(this, command, owners);
  }

  /**
   * During an upgrade commands go on waiting, because a server of the other version may become the
   * leader.
   */
  #onOtherVersion(version: number, connection: LinkConnection): void {
    const { group, onEvent } = this.#options;
    if (version !== this.#otherVersion) {
      const text =
        'cannot send to a group whose leader speaks another version of the links: ' +
        'upgrade all servers';
      onEvent('warn', text, { group, version, ownVersion: linkVersion });
    }
    this.#otherVersion = version;
    this.#lose(connection, 'it speaks another version');
  }

  #onNotLeader(frame: Frame, connection: LinkConnection): void {
    const { view, group } = this.#options;
    const leaderId = readLeaderId(frame);
    const state = this.#state;
    const { to } = state as Extract<State, { to: Peer }>;
    if (leaderId !== undefined) view.hear({ group, term: frame.number, leaderId });
    // The change of the view may have ended this link already.
    if (state !== this.#state) return;
    this.#lose(connection, 'it does not lead', 'farewell');
    // Two replicas that name each other are not asked in turn without a pause.
    this.#isSentOn = !this.#isSentOn && leaderId !== undefined && leaderId !== to.replicaId;
    if (this.#isSentOn) this.#seekSoon();
  }

  #onOpened(frame: Frame): void {
    const state = this.#state;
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
    const waits = [...this.#waits].map(([number, record]) => waitFrame(number, record));
    this.#first = [...waits, ...this.#sent.takeAll()];
    this.#toldConfirmed = 0;
    this.#state = { ...state, kind: 'open' };
    this.#otherVersion = undefined;
    this.ping();
    this.#scheduleFlush();
    onEvent('info', 'linked to the leader of a group', { group, to: state.to.serverNumber, again });
    onOpen();
  }

  /**
   * A command that a leader of an older release does not know cannot have taken effect, and must
   * not be sent to it.
   */
  #refuseUnknown(): void {
    if (this.#knownVersion >= applyVersionMax) return;
    for (const { number, piece, start, end } of this.#sent.list()) {
      const record = piece.buffer.subarray(start + frameHeadBytes, end);
      const refusal = this.refusalOf(record, piece.buffer[start + 4]);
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
    // A leader that ends and starts again leads in another term.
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

  #noticeRoom(): void {
    const { count, byteLength } = this.#sent;
    if (!this.#isFull || count > unansweredMax / 2 || byteLength > windowBytes() / 2) return;
    this.#isFull = false;
    this.#options.onRoom();
  }

  /** There has been no link for too long. */
  #giveUpLate(lostMs: number): void {
    const { settings, view, group } = this.#options;
    if (this.#sent.count === 0 || lostMs < settings.electionHoldMs) return;
    const isHeld = view.troubles.held?.includes(group) === true;
    const downReply = isHeld ? heldReply(group) : clusterDownReply;
    for (const { number, isNumbered } of this.#sent.list()) {
      this.#settle(number, isNumbered ? uncertainReply : downReply);
    }
    this.#options.onAnswers();
    this.#noticeRoom();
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

// Finds the leader of a group and keeps a connection to it.
//
//   idle ──wake──▶ seeking ──▶ connecting ──▶ opening ──opened──▶ open
//                     ▲ ▲──────────┴─────────────┴────────────────┘  lost, or another replica leads
//                     └ every tick, the next replica

import { Silence, type Timers } from '../../raft/internal.js';
import { MalformedReplyError, type Reply } from '../../resp/internal.js';
import type { ServerOptions } from '../options/index.js';
import { FrameError, FrameReader } from './frame-reader.js';
import { type Frame, numberedFrames } from './frames.js';
import type { LinkConnection, LocalLeader, NumberedReply } from './in-process.js';
import type { Connect, LeaderView, Peer } from './leader-view.js';
import { frameKind, linkVersion, openFrame, readLeaderId } from './messages.js';

export interface LeaderConnectionOptions {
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
  /** How long commands wait for a leader. */
  readonly settings: Readonly<Pick<ServerOptions, 'electionHoldMs' | 'slowlogLogSlowerThan'>>;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

/** The user of the connection. */
export interface LeaderEvents {
  /** Whether there is still a reason to look for the leader. */
  isWanted(): boolean;
  /** Whether the leader's silence would be a failure. */
  expectsInput(): boolean;
  /** How often an unanswered request has already outlasted a link to a slow leader. */
  silenceCount(): number;
  ping(): void;
  /** May throw `FrameError`, which closes the connection. */
  onFrame(frame: Frame): void;
  /** A reply from this process, which needs no frame. */
  onReply(number: number, reply: Reply): void;
  /** Follows the frames that arrived together. */
  afterInput(): void;
  /** `leader` is undefined if the link was not open yet. */
  onLost(leader: Peer | undefined, how: Loss, reason: string): void;
  /** Called at each tick without an open link. */
  onLeaderless(milliseconds: number): void;
}

/** After this time the proxy gives up a replica and tries another one, which may lead. */
const attemptMs = 500;
/** A leader that owes an answer and is silent for this long is sent a ping, and then given up. */
const pingAfterMs = 300;
const silenceMsMax = 1500;
/** A replica that has not answered is tried again after this long, or if it is said to lead. */
const avoidedMs = 3000;
/** How often links look for a leader, and for commands that have waited too long. */
export const linkTickMs = 50;

type State =
  | { readonly kind: 'idle' | 'seeking' | 'stopped' }
  | {
      readonly kind: 'connecting';
      readonly to: Peer;
      readonly sinceMs: number;
      readonly term: number;
    }
  | {
      readonly kind: 'opening' | 'open';
      readonly to: Peer;
      readonly connection: LinkConnection;
      /** The term in which the link was opened, as far as a leader was known. */
      readonly term: number;
    };

/**
 * The leader has exited, or the link is lost over what it has sent; it was silent for too long; or
 * it is well, and does not lead any more.
 */
export type Loss = 'end' | 'silence' | 'farewell';

export class LeaderConnection {
  readonly #options: LeaderConnectionOptions;
  readonly #events: LeaderEvents;
  #state: State = { kind: 'idle' };
  #attempts = 0;
  /** The last replica named another one, which is being tried. */
  #isSentOn = false;
  /** Its host may be gone. Trying it just after an election would cost clients an `attemptMs`. */
  #avoided: { readonly replicaId: string; readonly untilMs: number } | undefined;
  /** When the last open link was lost, on the monotonic clock. */
  #lostAtMs = 0;
  #wantedAtMs = 0;
  readonly #silence: Silence;
  /** The version of the group, if it differed the last time; it is logged once. */
  #otherVersion: number | undefined;

  constructor(options: LeaderConnectionOptions, events: LeaderEvents) {
    this.#options = options;
    this.#events = events;
    this.#silence = new Silence(linkTickMs, options.monotonicMs());
  }

  get state(): State {
    return this.#state;
  }

  /** Undefined unless the link is open and uses the direct transport. */
  get local(): LocalLeader | undefined {
    return this.#state.kind === 'open' ? this.#state.connection.ends?.leader : undefined;
  }

  /** The answer to `open` has been processed. */
  markOpen(state: Extract<State, { connection: LinkConnection }>): void {
    this.#state = { ...state, kind: 'open' };
    this.#otherVersion = undefined;
  }

  /** A command waits for the link to open. */
  wake(): void {
    this.#wantedAtMs = this.#options.monotonicMs();
    if (this.#state.kind !== 'idle') return;
    this.#lostAtMs = this.#wantedAtMs;
    this.#seekAgain();
  }

  stop(): void {
    const state = this.#state;
    this.#state = { kind: 'stopped' };
    if ('connection' in state) state.connection.destroy();
  }

  /** Called regularly for all commands that wait. */
  tick(periodMs: number): void {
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
        if (now - state.sinceMs - blockedMs <= attemptMs) break;
        this.#avoid(state.to);
        this.#seekAgain();
        break;
      case 'opening':
      case 'open':
        if (state.kind === 'open' && !this.#events.expectsInput()) this.#silence.end(now);
        if (this.#isSilentForTooLong(state.to, now)) {
          this.#lose(state.connection, 'it says nothing', 'silence');
        } else if (this.#silence.ms(now) > pingAfterMs) this.#events.ping();
    }
    if (this.#state.kind !== 'open') this.#events.onLeaderless(now - this.#lostAtMs);
  }

  #isSilentForTooLong({ serverNumber }: Peer, now: number): boolean {
    if (!this.#silence.isLongerThan(silenceMsMax, now)) return false;
    if (this.#options.view.isBusy(serverNumber, now)) return false;
    // A long read runs again on each new link, so each link has to wait longer for it.
    const silences = this.#events.silenceCount();
    return this.#silence.isLongerThan((1 + silences) * silenceMsMax, now);
  }

  /** The commands that needed the link have been answered or given up. */
  #isUnwanted(now: number): boolean {
    const { electionHoldMs } = this.#options.settings;
    return !this.#events.isWanted() && now - this.#wantedAtMs > electionHoldMs;
  }

  /** The known leaders have changed. */
  onViewChange(): void {
    const { view, group } = this.#options;
    const state = this.#state;
    const leader = view.leaderOf(group);
    if (state.kind === 'seeking' && leader !== undefined) return this.#seek();
    // The host of the former leader may be gone, and then connecting takes the whole `attemptMs`.
    if (state.kind === 'connecting' && leader !== undefined && view.termOf(group) > state.term) {
      if (leader.replicaId === state.to.replicaId) return;
      this.#attempts = 0;
      return this.#seekAgain();
    }
    if (!('connection' in state) || leader === undefined) return;
    if (leader.replicaId === state.to.replicaId || view.termOf(group) <= state.term) return;
    // A leader that is well says so itself, at about the same time.
    const isSilent = this.#silence.ms(this.#options.monotonicMs()) > pingAfterMs;
    this.#lose(state.connection, 'another one leads', isSilent ? 'silence' : 'farewell');
    this.#seekSoon();
  }

  #avoid({ replicaId }: Peer): void {
    this.#avoided = { replicaId, untilMs: this.#options.monotonicMs() + avoidedMs };
  }

  #seekAgain(): void {
    this.#state = { kind: 'seeking' };
    this.#seek();
  }

  #seek(): void {
    const { connect, monotonicMs, view, group } = this.#options;
    const to = this.#nextToTry();
    if (to === undefined) return;
    const state: State = {
      kind: 'connecting',
      to,
      sinceMs: monotonicMs(),
      term: view.termOf(group),
    };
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
    const { view, group, monotonicMs } = this.#options;
    const all = view.group(group)?.replicas ?? [];
    const { replicaId: avoidedId, untilMs = 0 } = this.#avoided ?? {};
    const avoids = all.length > 1 && monotonicMs() < untilMs;
    const replicas = avoids ? all.filter(({ replicaId }) => replicaId !== avoidedId) : all;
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
    connection.onData((chunk) => this.#onInput(connection, reader, [chunk]));
    if (connection.ends !== undefined) {
      connection.ends.onReplies = (frames, replies) =>
        this.#onInput(connection, reader, frames.length === 0 ? replies : [...frames, ...replies]);
    }
    connection.write([openFrame(nextLinkNumber(), incarnation, server)], () => {});
  }

  #onInput(
    connection: LinkConnection,
    reader: FrameReader<Frame>,
    input: readonly (NumberedReply | Buffer)[],
  ): void {
    if (!this.#isOf(connection)) return;
    this.#silence.end(this.#options.monotonicMs());
    const onFrame = (frame: Frame): void => {
      // An earlier frame may have ended the link.
      if (this.#isOf(connection)) this.#onFrame(frame, connection);
    };
    try {
      for (const each of input) {
        if (each instanceof Uint8Array) reader.feed(each, onFrame);
        else if (this.#isOf(connection)) this.#events.onReply(each.number, each.reply);
      }
    } catch (error) {
      if (!(error instanceof FrameError || error instanceof MalformedReplyError)) throw error;
      this.#lose(connection, error.message);
    }
    this.#events.afterInput();
  }

  /** Whether this is the present link. Frames of older links are ignored. */
  #isOf(connection: LinkConnection): boolean {
    return 'connection' in this.#state && this.#state.connection === connection;
  }

  #lose(connection: LinkConnection, reason: string, how: Loss = 'end'): void {
    if (!this.#isOf(connection)) return;
    const state = this.#state;
    const wasOpen = state.kind === 'open';
    if (how === 'silence' && 'to' in state) this.#avoid(state.to);
    if (wasOpen) this.#lostAtMs = this.#options.monotonicMs();
    this.#state = { kind: 'seeking' };
    connection.destroy();
    this.#events.onLost(wasOpen ? state.to : undefined, how, reason);
    if (wasOpen) this.#seekSoon();
  }

  /** Not from within the function that closed the link. */
  #seekSoon(): void {
    this.#attempts = 0;
    this.#options.timers.atTurnEnd(() => {
      if (this.#state.kind === 'seeking') this.#seek();
    });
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

  #onFrame(frame: Frame, connection: LinkConnection): void {
    if (frame.kind === frameKind.notLeader) this.#onNotLeader(frame, connection);
    else if (frame.kind === frameKind.otherVersion) this.#onOtherVersion(frame.number, connection);
    else this.#events.onFrame(frame);
  }
}

// Sessions of the clients that number their commands, so that no command takes effect twice (Raft's
// dissertation, 6.3). These clients are the proxies, one for each start of a server.
//
// A proxy gives each command a number. When a leader is lost, it sends the commands without a reply
// again, under the same numbers. The number is in the entry and what was taken is state, so every
// leader can say whether a command took effect, and what the reply was:
//
//        confirmed            last taken
//   ─────────┼──────────────────────┼───────────▶ numbers
//    arrived │ reply kept: done     │ not taken
//            │ none: refused        │
//
// A reply is kept until the proxy confirms it; confirmations come with later commands. A refused
// number is never used again, so numbers have gaps.
//
// The leader also logs blocking commands for a proxy. They have numbers of their own, and other
// rules: served-waits.ts.
//
// Sessions are few and change with every command. Those that have changed go to the table `doors`
// with each write-back.

import { Buffer } from 'node:buffer';
import {
  errorReply,
  mapReply,
  nullArrayReply,
  packedReply,
  type Reply,
  unpackKept,
} from '../../../resp/internal.js';
import type { CommandNumbers } from '../../base/command-codec.js';
import type { Undo } from '../../memory/undo.js';
import type { SessionRow } from '../../storage/disk/disk.js';
import { KeptReplies, keptLength } from './kept-replies.js';
import { isServed, ServedWaits, waitNumberBase } from './served-waits.js';

/**
 * The most bytes of replies that are kept for a session. When one does not fit, only the fact that
 * there was a reply is remembered. Every replica must do the same, so this is no option.
 */
export const keptReplyBytesMax = 1024 * 1024;

/** The session of a proxy, which lasts from one start of its server to the next. */
export interface ProxySession {
  /** A number from the replicated counter, never reused. */
  readonly session: number;
  /** 16 bytes that the server drew when it started. */
  readonly incarnation: Buffer;
  /** Id of the server, 16 bytes. */
  readonly server: Buffer;
  /** The number of its last command in an entry; 0 before the first. */
  readonly lastTaken: number;
  readonly confirmed: number;
  /** By number, ascending, and all above `confirmed`. Those of served waits follow. */
  readonly replies: ReadonlyMap<number, Reply>;
}

interface SessionState extends Omit<ProxySession, 'replies'> {
  lastTaken: number;
  confirmed: number;
  readonly replies: KeptReplies;
  readonly waits: ServedWaits;
  view?: ProxySession;
}

// The texts of replies are those of release 0.1.0: all members of a group must reply alike.
const unknownSession = errorReply(
  'UNCERTAIN the group has forgotten this front door: the command may have taken effect before',
);

/** The leader never appends such a command. */
export const takenBefore = errorReply('ERR internal error: a number was taken twice');

const lostReply = errorReply(
  'UNCERTAIN the reply was lost with a leader: the command took effect if it is a write',
);

export class ProxySessions {
  readonly #undo: Undo;
  #sessions = new Map<number, SessionState>();
  /** Sessions whose row in the file is outdated. */
  readonly #changed = new Set<number>();

  constructor(undo: Undo) {
    this.#undo = undo;
  }

  get(session: number): ProxySession | undefined {
    const state = this.#sessions.get(session);
    return state && viewOf(state);
  }

  /** Ascending by session. */
  get all(): Iterable<ProxySession> {
    return [...this.#sessions.values()].map(viewOf);
  }

  /**
   * Returns the session for a start of a server. `drawSession` is called when it is new. An earlier
   * start of the server is forgotten, because that process has exited.
   */
  open(incarnation: Buffer, server: Buffer, drawSession: () => number): number {
    for (const state of this.#sessions.values()) {
      if (!state.server.equals(server)) continue;
      if (state.incarnation.equals(incarnation)) return state.session;
      this.close(state.session);
    }
    this.#saveForUndo();
    const session = drawSession();
    this.#sessions.set(session, {
      session,
      // Copied, because the arguments are part of an entry.
      incarnation: Buffer.from(incarnation),
      server: Buffer.from(server),
      lastTaken: 0,
      confirmed: 0,
      replies: new KeptReplies(),
      waits: new ServedWaits(),
    });
    this.#changed.add(session);
    return session;
  }

  /** Returns whether there was such a session. */
  close(session: number): boolean {
    this.#saveForUndo();
    this.#changed.add(session);
    return this.#sessions.delete(session);
  }

  /**
   * Commands open and close sessions, and may be undone. The contents of a session are never
   * undone.
   */
  #saveForUndo(): void {
    const before = new Map(this.#sessions);
    this.#undo.pushUndo(() => {
      this.#sessions = before;
    });
  }

  /**
   * To be called before a numbered command runs. Returns the reply if it must not run. Drops the
   * replies that the proxy has confirmed.
   */
  refuse({ session, number, confirmed }: CommandNumbers): Reply | undefined {
    const state = this.#sessions.get(session);
    if (state === undefined) return unknownSession;
    if (number >= waitNumberBase) {
      if (state.waits.forget(confirmed)) this.#changed.add(session);
      return state.waits.replies.has(number) ? nullArrayReply : undefined;
    }
    if (confirmed > state.confirmed) {
      this.#changed.add(session);
      forgetReplies(state, confirmed);
    }
    return number <= state.lastTaken ? takenBefore : undefined;
  }

  /** To be called after it ran. `isLocal`: the reply may differ on other replicas. */
  keep({ session, number }: CommandNumbers, reply: Reply, isLocal: boolean): void {
    const state = this.#sessions.get(session);
    // The command itself may have closed the session.
    if (state === undefined) return;
    const isOfWait = number >= waitNumberBase;
    if (isOfWait && !isServed(reply)) return;
    this.#changed.add(session);
    if (!isOfWait) state.lastTaken = number;
    if (number <= state.confirmed) return;
    const kept = isOfWait ? state.waits : state.replies;
    const length = keptLength(reply);
    if (isLocal || kept.byteLength + length > keptReplyBytesMax) kept.add(number, lostReply);
    else kept.add(number, reply, length);
  }

  /**
   * Rows of the sessions that changed since the last call, and the numbers of those that are over.
   */
  takeChanged(): { readonly sessions: SessionRow[]; readonly closedSessions: number[] } {
    const sessions: SessionRow[] = [];
    const closedSessions: number[] = [];
    for (const session of this.#changed) {
      const state = this.#sessions.get(session);
      if (state === undefined) closedSessions.push(session);
      else sessions.push(rowOf(state));
    }
    this.#changed.clear();
    return { sessions, closedSessions };
  }

  /** All sessions as rows of the file. */
  get rows(): SessionRow[] {
    return [...this.#sessions.values()].map(rowOf);
  }

  /** As the file has them, ascending by session. */
  load(rows: readonly SessionRow[]): void {
    this.#changed.clear();
    this.#sessions = new Map(rows.map((row) => [row.session, readSession(row)]));
  }
}

/** Forgets the replies up to the number `confirmed`. */
function forgetReplies(state: SessionState, confirmed: number): void {
  state.replies.forget(confirmed);
  state.confirmed = confirmed;
}

function rowOf({
  session,
  incarnation,
  server,
  lastTaken,
  confirmed,
  replies,
  waits,
}: SessionState): SessionRow {
  const packed = packedReply(mapReply([...replies.entries(), ...waits.replies]));
  return { session, incarnation, server, lastTaken, confirmed, replies: packed };
}

type KeptEntry = ReturnType<typeof unpackKept>['entries'][number];

function readSession(row: SessionRow): SessionState {
  const replies = new KeptReplies();
  const waits = new ServedWaits();
  const { entries, isWhole } = unpackKept(row.replies);
  const isOfWait = ([number]: KeptEntry): boolean =>
    typeof number === 'number' && number >= waitNumberBase;
  const ofCommands = entries.filter((entry) => !isOfWait(entry));
  for (const [number, reply] of readReplies(row, ofCommands, isWhole)) replies.add(number, reply);
  for (const [number, reply = lostReply] of entries.filter(isOfWait)) {
    waits.add(number as number, reply);
  }
  return { ...row, replies, waits };
}

/** Most callers do not look at the replies, so their map is built on access. */
function viewOf(state: SessionState): ProxySession {
  const { session, incarnation, server } = state;
  state.view ??= {
    session,
    incarnation,
    server,
    get lastTaken() {
      return state.lastTaken;
    },
    get confirmed() {
      return state.confirmed;
    },
    get replies() {
      return new Map([...state.replies.entries(), ...state.waits.replies]);
    },
  };
  return state.view;
}

/**
 * A reply that cannot be read is lost, but its command must not be left out: a command without a
 * reply counts as refused, and its client would be told that it had no effect.
 */
function readReplies(
  { confirmed, lastTaken }: SessionRow,
  entries: readonly KeptEntry[],
  isWhole: boolean,
): Map<number, Reply> {
  const replies = new Map<number, Reply>();
  let last = confirmed;
  for (const [number, reply = lostReply] of entries) {
    if (typeof number !== 'number' || number <= last || number > lastTaken) break;
    replies.set(number, reply);
    last = number;
  }
  if (isWhole && replies.size === entries.length) return replies;
  // The bytes do not tell which of the others were refused.
  for (let number = last + 1; number <= lastTaken; number++) replies.set(number, lostReply);
  return replies;
}

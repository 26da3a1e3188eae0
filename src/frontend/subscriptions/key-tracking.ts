// Tells clients of this port when keys change that they may have kept (CLIENT TRACKING).
// https://redis.io/docs/latest/develop/reference/client-side-caching/
//
//   read is answered ─▶ remember ─▶ readers of each key ─┐
//                                   clients by prefix ───┴── change is applied ─▶ `invalidate`
//
// A read is remembered in the moment in which it is answered from the state, and changes are told
// in the order in which they are applied. So a change that the read has not seen is always told.
// Its message follows the reply of the read on the connection.
//
// As in Redis, the invalidation for a client's own write follows the reply directly, in the same
// write to the socket. A replica gets the events right after the reply. A proxy gets them before,
// maybe from several groups, and they are kept here until the reply.
//
// When changes may have been missed, all clients are told to forget everything: the replica has
// lost its leader or its state was replaced, or the proxy has lost the leader of a group.

import { isErrorReply, pushReply, type Reply } from '../../../resp/internal.js';
import { mayKnowKey, NameMap, NameSet, type Permissions } from '../../../sqlite-sm/internal.js';
import type { PendingCommand } from '../../link/index.js';
import { type ClientTracking, invalidationOf } from '../connection/client-tracking.js';
import { type Session, sessionOf } from '../connection/session.js';
import { SharedReply } from '../connection/shared-reply.js';
import { KeyPrefixes } from './key-prefixes.js';
import type { TurnEndFlush } from './turn-end-flush.js';

export interface KeyTrackingOptions {
  /** Read for each use, because CONFIG SET changes it. */
  readonly settings: { readonly trackingTableMaxKeys: number };
  readonly flushes: TurnEndFlush;
  /** Finds a client of this port. */
  readonly sessionOf: (id: number) => Session | undefined;
  /** The first client has begun to use it, or the last one has ended that. */
  readonly onUse: () => void;
}

const invalidateChannel = '__redis__:invalidate';
/** A client that has read more keys is told to forget everything. */
const namedMax = 10_000;
/** Keys that are evicted in one turn after the limit was lowered. */
const evictedMax = 2000;

/** What writes of a client have changed whose replies are still to come. */
interface OwnChanges {
  isAll: boolean;
  readonly names: NameSet;
}

/** Whether a client is told now. */
type Audience = (session: Session) => boolean;

const everybody: Audience = () => true;

export class KeyTracking {
  readonly #options: KeyTrackingOptions;
  readonly #clients = new Map<number, Session>();
  /** By key: the id of the client that has read it, or of several. */
  readonly #readers = new NameMap<number | Set<number>>();
  #readCount = 0;
  /** For broadcasts: the clients that want to be told of keys with a prefix. */
  readonly #prefixes = new KeyPrefixes<Session>();
  /** The groups that have reported the latest flush, and clients that got no reply since then. */
  readonly #flushedGroups = new Set<number>();
  readonly #emptied = new Set<Session>();
  readonly #ownChanges = new Map<Session, OwnChanges>();

  constructor(options: KeyTrackingOptions) {
    this.#options = options;
  }

  get isInUse(): boolean {
    return this.#clients.size > 0;
  }

  /** For INFO. */
  get counts() {
    return {
      clients: this.#clients.size,
      keys: this.#readers.size,
      items: this.#readCount,
      prefixes: this.#prefixes.size,
    };
  }

  // ---------------------------------------------------------------------------- clients

  /** The new mode replaces the one before, except that broadcasts keep their prefixes. */
  start(session: Session, mode: ClientTracking): void {
    for (const prefix of mode.prefixes) this.#prefixes.add(prefix, session);
    for (const prefix of session.tracking?.prefixes ?? []) mode.prefixes.add(prefix);
    session.tracking = mode;
    const wasInUse = this.isInUse;
    this.#clients.set(session.id, session);
    if (!wasInUse) this.#options.onUse();
  }

  /** For a client that has started with BCAST. */
  addPrefix(session: Session, prefix: string): void {
    session.tracking!.prefixes.add(prefix);
    this.#prefixes.add(prefix, session);
  }

  /** The keys that the client has read stay in the table until they change, as in Redis. */
  end(session: Session): void {
    const { tracking } = session;
    if (tracking === undefined) return;
    session.tracking = undefined;
    for (const prefix of tracking.prefixes) this.#prefixes.delete(prefix, session);
    this.#ownChanges.delete(session);
    this.#emptied.delete(session);
    this.#clients.delete(session.id);
    if (this.isInUse) return;
    this.#readers.clear();
    this.#readCount = 0;
    this.#options.onUse();
  }

  // ---------------------------------------------------------------------------- reads

  /** A read of such a client was answered, just now, from the present state. */
  onRead({ tracked, connection }: PendingCommand, reply: Reply): void {
    if (tracked === undefined || tracked.names.length === 0 || isErrorReply(reply)) return;
    const session = sessionOf(connection.session);
    if (session.tracking === undefined) return;
    this.#emptied.delete(session);
    if (connection.takesParts === true) session.client?.onPartRead?.(tracked);
    if (tracked.isUntold) return this.#tell(session, tracked.names);
    if (session.tracking.isBroadcast) return;
    for (const name of tracked.names) this.#remember(name, session.id);
    this.#evict(tracked.names.length);
  }

  /** `tracking-table-max-keys` has changed. */
  onLimitChange(): void {
    if (!this.#evict(evictedMax)) this.#options.flushes.add({ flush: () => this.onLimitChange() });
  }

  /** Invalidates up to `count` of the oldest keys. Returns whether the limit is kept now. */
  #evict(count: number): boolean {
    const { trackingTableMaxKeys: max } = this.#options.settings;
    if (max === 0 || this.#readers.size <= max) return true;
    const size = Math.max(max, this.#readers.size - count);
    for (const name of this.#readers.keys()) {
      if (this.#readers.size <= size) break;
      this.#invalidate(name, everybody);
    }
    return size === max;
  }

  #remember(name: string, id: number): void {
    const readers = this.#readers.get(name);
    if (readers === id) return;
    if (readers === undefined) this.#readers.set(name, id);
    else if (typeof readers === 'number') this.#readers.set(name, new Set([readers, id]));
    else if (readers.has(id)) return;
    else readers.add(id);
    this.#readCount += 1;
  }

  // ---------------------------------------------------------------------------- changes

  /**
   * One command or transaction has changed these keys; names as latin1. `source`: the client that
   * sent it, if it is one of this port. `isBeforeReply`: that client is told in `onAnswered`.
   */
  onChanged(
    names: readonly string[] | 'all',
    source: Session | undefined,
    isBeforeReply = false,
  ): void {
    if (source?.tracking === undefined) return this.#notify(names, everybody);
    // NOLOOP does not apply to a flush. The client stays a reader of keys that it is not told of.
    const isSilent = source.tracking.isNoLoop && names !== 'all';
    if (isBeforeReply) this.addOwnChanges(source, names);
    this.#notify(names, isSilent || isBeforeReply ? (session) => session !== source : everybody);
    this.#sendRedirected(source);
  }

  /**
   * At a proxy, before `onChanged` with `all`. Every group reports a FLUSHALL, and a client whose
   * cache is still empty is told only once. A group that reports again begins another flush.
   */
  onFlushOf(group: number): void {
    if (this.#flushedGroups.has(group)) {
      this.#flushedGroups.clear();
      this.#emptied.clear();
    }
    this.#flushedGroups.add(group);
  }

  /** The client is told of these changes of its own in `onAnswered`. */
  addOwnChanges(session: Session, names: readonly string[] | 'all'): void {
    if (session.tracking === undefined || (session.tracking.isNoLoop && names !== 'all')) return;
    const own = this.#ownChanges.get(session) ?? { isAll: false, names: new NameSet() };
    this.#ownChanges.set(session, own);
    if (names === 'all') own.isAll = true;
    else for (const name of names) own.names.add(name);
  }

  /** A command of the client was answered, and `onRead` was called for it. */
  onAnswered(session: Session): void {
    this.#emptied.delete(session);
    const own = this.#ownChanges.get(session);
    if (own === undefined) return;
    this.#ownChanges.delete(session);
    if (own.isAll) this.#tell(session, null);
    this.#notify([...own.names], (each) => each === session);
    this.#sendRedirected(session);
  }

  /** The other connection would be flushed at the end of the turn, after the client's reply. */
  #sendRedirected({ tracking }: Session): void {
    if (tracking!.redirect !== 0)
      this.#options.sessionOf(tracking!.redirect)?.client?.sendPushes?.();
  }

  #notify(names: readonly string[] | 'all', isTold: Audience): void {
    if (names === 'all') {
      this.#readers.clear();
      this.#readCount = 0;
      for (const session of this.#clients.values()) {
        if (!isTold(session) || this.#emptied.has(session)) continue;
        this.#tell(session, null);
        if (this.#flushedGroups.size > 0) this.#emptied.add(session);
      }
      return;
    }
    for (const name of names) this.#invalidate(name, isTold);
    if (this.#prefixes.size === 0) return;
    for (const [sessions, matching] of this.#prefixes.match(names)) {
      const sorted = [...matching].sort();
      for (const session of sessions) if (isTold(session)) this.#tell(session, sorted);
    }
  }

  /**
   * It is not known which keys have changed, so each client must forget all that it has read. Its
   * keys are named, because an order to forget everything also meets reads whose replies are still
   * to come: node-redis 6 keeps such a value, even if the key changes right after the reply.
   */
  forgetAll(): void {
    const read = new Map<number, string[]>();
    for (const [name, readers] of this.#readers) {
      for (const id of typeof readers === 'number' ? [readers] : readers) {
        const names = read.get(id);
        if (names === undefined) read.set(id, [name]);
        else names.push(name);
      }
    }
    this.#readers.clear();
    this.#readCount = 0;
    for (const [id, session] of this.#clients) {
      if (session.tracking!.isBroadcast) {
        this.#tell(session, null);
        continue;
      }
      const names = read.get(id) ?? [];
      if (names.length > 0) this.#tell(session, names.slice(-namedMax));
      if (names.length > namedMax) this.#tell(session, null);
    }
  }

  #invalidate(name: string, isTold: Audience): void {
    const readers = this.#readers.get(name);
    if (readers === undefined) return;
    this.#readers.delete(name);
    const ids = typeof readers === 'number' ? [readers] : [...readers];
    this.#readCount -= ids.length;
    for (const id of ids) {
      const session = this.#clients.get(id);
      if (session?.tracking === undefined || session.tracking.isBroadcast) continue;
      if (isTold(session)) this.#tell(session, [name]);
      else this.#remember(name, id);
    }
  }

  /** The client may have kept keys that it may not read any more. */
  makeForget(session: Session): void {
    this.#tell(session, null);
  }

  /** Null: it must forget all keys. */
  #tell(session: Session, names: readonly string[] | null): void {
    const { redirect } = session.tracking!;
    const target = redirect === 0 ? session : this.#options.sessionOf(redirect);
    if (target === undefined) return this.#tellBroken(session);
    const keys = names === null ? null : readable(target, names);
    if (keys?.length === 0) return;
    if (target.protocol === 3) {
      this.#push(target, invalidationOf(keys), target === session ? keys : undefined);
    } else if (target !== session && target.subscriptions !== undefined) {
      const payload = keys?.map((name) => Buffer.from(name, 'latin1')) ?? null;
      this.#push(target, pushReply(['message', invalidateChannel, payload]));
    }
  }

  #tellBroken(session: Session): void {
    const tracking = session.tracking!;
    tracking.isRedirectBroken = true;
    if (session.protocol !== 3) return;
    this.#push(session, pushReply(['tracking-redir-broken', tracking.redirect]));
  }

  #push({ client }: Session, message: Reply, invalidated?: readonly string[] | null): void {
    if (client === undefined) return;
    client.push(new SharedReply(message), invalidated);
    this.#options.flushes.add(client);
  }
}

/** Bytes of keys times key patterns of a user: some tens of milliseconds at worst. */
const comparedBytesMax = 2_000_000;

/** By a list of keys that goes to many clients, and their user. */
const filtered = new WeakMap<readonly string[], Map<Permissions, readonly string[] | null>>();

/**
 * Who has no right to a key must not learn of it either. Null: checking would hold up other
 * clients, so this one must forget all keys.
 */
function readable({ permissions }: Session, names: readonly string[]): readonly string[] | null {
  if (permissions === undefined || permissions.some(({ keys }) => keys === 'all')) return names;
  if (names.length === 1) return filter(permissions, names);
  const byUser = filtered.get(names) ?? new Map<Permissions, readonly string[] | null>();
  filtered.set(names, byUser);
  if (!byUser.has(permissions)) {
    const patternCount = permissions.reduce((sum, { keys }) => sum + keys.length, 0);
    const byteLength = names.reduce((sum, name) => sum + name.length + 1, 0);
    const isCostly = patternCount * byteLength > comparedBytesMax;
    byUser.set(permissions, isCostly ? null : filter(permissions, names));
  }
  return byUser.get(permissions) ?? null;
}

function filter(permissions: Permissions, names: readonly string[]): readonly string[] {
  return names.filter((name) => mayKnowKey(permissions, Buffer.from(name, 'latin1')));
}

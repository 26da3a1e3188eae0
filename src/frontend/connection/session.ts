// The state of one client at a server, besides its bytes.

import type { ProtocolVersion } from '../../../resp/internal.js';
import type { Permissions, RdbFormat } from '../../../sqlite-sm/internal.js';
import type { Caller, TrackedKeys } from '../../link/index.js';
import type { KnownUser } from '../../users/index.js';
import type { ByteStream } from '../rdb-transfer.js';
import type { ClientSubscriptions } from './client-subscriptions.js';
import type { ClientTracking } from './client-tracking.js';
import type { Fieldsets } from './fieldsets.js';
import type { SharedReply } from './shared-reply.js';
import type { Transaction } from './transaction.js';
import { WatchedKeys } from './watched-keys.js';

/** Where a client gets what it did not ask for by a command. */
export interface PushTarget {
  /**
   * The caller makes sure that `flush` follows. `invalidated`: the keys of an invalidation of this
   * client's own cache, as latin1; null for all keys.
   */
  push(reply: SharedReply, invalidated?: readonly string[] | null): void;
  flush(): void;
  /** Writes what was pushed, and unlike `flush` runs no command. */
  sendPushes?(): void;
  /** A part of a command of the client was read, and the reply to the whole is still to come. */
  onPartRead?(tracked: TrackedKeys): void;
  /** From now on the client gets only what is written to the stream. */
  toByteStream?(takesCommands?: boolean): ByteStream;
}

/** What REPLCONF has said. */
export interface SyncWishes {
  /** The client knows the end of a file by a mark. */
  takesMark?: boolean;
  /** It wants no commands after the file. */
  isOnlyFile?: boolean;
  isOnlyLibraries?: boolean;
  /** It is `holt export`, which gets all groups at any port, and a summary. */
  exportFormat?: RdbFormat | undefined;
  /** It is `holt export --with-modules`. */
  hasModules?: boolean;
  /** The newest format that a follower's greeting proves it to have. */
  followerFormat?: RdbFormat;
  /** Valkey 8 or later. */
  isValkey?: boolean;
  listeningPort?: number;
  /** Set by PSYNC. */
  onAck?: (offset: number) => void;
}

export class Session implements Caller {
  /**
   * Never used again by another connection of this port. At proxies, no two clients of the cluster
   * have the same.
   */
  readonly id: number;
  /** `host:port` of the client, and of this end. */
  readonly address: string;
  readonly localAddress: string;
  readonly connectedAtMs: number;
  client: PushTarget | undefined;

  protocol: ProtocolVersion = 2;
  isAuthenticated: boolean;
  #user: KnownUser | undefined;
  /** A client of the web console. The HTTP port has checked TLS, and has chosen its user. */
  isConsole = false;
  /** What the user may do; undefined: everything. Every command asks, so it is kept here. */
  permissions: Permissions | undefined;
  /** 0 to `databaseCount - 1`. */
  database = 0;
  name = '';
  libraryName = '';
  libraryVersion = '';
  /** READONLY was sent: a follower may answer its reads. */
  isReadonly = false;
  /** CLIENT NO-EVICT. It has no effect, because no client is ever evicted. */
  isNoEvict = false;
  /** CLIENT NO-TOUCH: its commands do not count as uses of keys. */
  isNoTouch = false;
  /** MONITOR was sent: the client sees the commands of others. */
  isMonitor = false;
  /** CLUSTER SETSLOT … MIGRATING: the slot that it is about to move. */
  givenSlot: number | undefined;
  syncWishes: SyncWishes | undefined;
  /** HIMPORT PREPARE; undefined until the client uses it. */
  fieldsets: Fieldsets | undefined;
  /** The channels and patterns that it listens to; undefined when there are none. */
  subscriptions: ClientSubscriptions | undefined;
  /** CLIENT TRACKING; undefined when it is off. */
  tracking: ClientTracking | undefined;
  /** Since when it has left more unread than the soft limit. */
  backlogSinceMs: number | undefined;
  /** The server commands of its transaction are running. */
  isInExec = false;
  /** CLIENT REPLY: how many of the next commands are not answered; infinite for OFF. */
  silentReplies = 0;
  /**
   * The index of the entry with this client's last write that was answered; 0 when there is none.
   * It may be committed and not yet applied here.
   */
  lastWriteIndex = 0;
  /** Between MULTI and EXEC or DISCARD. */
  transaction: Transaction | undefined;
  readonly watched = new WatchedKeys();
  /** QUIT, or a protocol error: no more commands, and close when the replies are sent. */
  isClosing = false;
  lastCommand = '';
  lastCommandAtMs: number;
  /** Commands that were accepted, and the bytes of the connection, for CLIENT LIST. */
  commandCount = 0;
  bytesIn = 0;
  bytesOut = 0;

  /** It is a Redis or Valkey that follows this server. */
  get isReplica(): boolean {
    return this.syncWishes?.onAck !== undefined;
  }

  constructor(options: {
    readonly id: number;
    readonly address: string;
    readonly localAddress: string;
    readonly nowMs: number;
    readonly isAuthenticated: boolean;
    readonly user?: KnownUser;
  }) {
    this.id = options.id;
    this.address = options.address;
    this.localAddress = options.localAddress;
    this.connectedAtMs = options.nowMs;
    this.lastCommandAtMs = options.nowMs;
    this.isAuthenticated = options.isAuthenticated;
    this.user = options.user;
  }

  get user(): KnownUser | undefined {
    return this.#user;
  }

  set user(user: KnownUser | undefined) {
    this.#user = user;
    this.permissions = user?.permissions;
  }

  /**
   * Nothing in this session refuses, queues, tracks or silences a data command. Only then are its
   * commands parsed in place or its reads batched, so a new mode of that kind belongs here.
   */
  get isPlain(): boolean {
    return (
      this.isAuthenticated &&
      this.permissions === undefined &&
      this.transaction === undefined &&
      this.subscriptions === undefined &&
      this.tracking === undefined &&
      this.silentReplies === 0
    );
  }

  /** The database of the next command. A SELECT inside MULTI counts. */
  get selectedDatabase(): number {
    return this.transaction?.database ?? this.database;
  }

  /** What its scripts may do, for their records; undefined: everything. */
  get scriptPermissions(): Buffer | undefined {
    return this.permissions === undefined ? undefined : this.#user?.scriptPermissions;
  }

  /** A character a byte. */
  get userName(): string {
    return this.#user?.user.name ?? 'default';
  }

  /** The state after the RESET command. */
  reset(isAuthenticated: boolean): void {
    this.protocol = 2;
    this.isAuthenticated = isAuthenticated;
    this.database = 0;
    this.name = '';
    this.isReadonly = false;
    this.isNoEvict = false;
    this.isNoTouch = false;
    this.isMonitor = false;
    this.silentReplies = 0;
    this.syncWishes = undefined;
    this.fieldsets = undefined;
    this.endTransaction();
  }

  /** Ends the transaction, whatever the outcome, and forgets its watched keys. */
  endTransaction(): void {
    this.transaction = undefined;
    this.watched.forget();
  }
}

/** The client of a request that this frontend has made. */
export function sessionOf(caller: Caller): Session {
  return caller as Session;
}

// How the loop sends and receives messages. The bus (`raft/net/`) is the real transport; tests have
// a simulated network.

import type { Block } from './buffer-pool.js';
import type { Message, ReplicaId } from './core/index.js';
import type { Connection } from './effects/effects.js';
import type { Entry } from './entry.js';

export interface OutgoingMessage {
  readonly message: Message;
  /** With an append: exactly the entries that it announces. */
  readonly entries: readonly Entry[];
  /** The blocks with the payloads. Each is retained until the bytes are sent. */
  readonly blocks: readonly Block[];
}

export interface IncomingMessage {
  readonly message: Message;
  /** The sender's wall clock when it was sent, in milliseconds since the epoch. */
  readonly wallMs: number;
  readonly entries: readonly Entry[];
  /** The block with the payloads, after room for a frame's header. The receiver releases it. */
  readonly block: Block | undefined;
}

export interface TransportEvents {
  onMessage(incoming: IncomingMessage): void;
  /** Part of a message has arrived. */
  onLinkAlive(from: ReplicaId): void;
  /** The event loop of `from` is busy, and sends nothing for now. */
  onPeerBusy?(from: ReplicaId): void;
  /** Messages that were on their way to `to` may be lost. */
  onLinkLost(to: ReplicaId): void;
  /** @internal `peer` has closed its connections and refuses new ones, as after its exit. */
  onPeerGone?(peer: ReplicaId): void;
  /** `from` opened a connection to send a snapshot on. The receiver of this call closes it. */
  onSnapshotConnection(from: ReplicaId, connection: Connection): void;
}

export interface PeerAddress {
  readonly replicaId: ReplicaId;
  readonly host: string;
  /** The peer's bus port. */
  readonly port: number;
}

export interface Transport {
  start(events: TransportEvents): void;
  /**
   * The peers to be connected to from now on. Others that connect to this replica are heard and
   * answered.
   */
  setPeers(peers: readonly PeerAddress[]): void;
  /** Queues a message. Without a connection it is dropped; Raft repeats what matters. */
  send(outgoing: OutgoingMessage): void;
  /** Sends the queued messages, in one write per peer. */
  flush(): void;
  isLinked(to: ReplicaId): boolean;
  /**
   * Opens a connection of its own for a snapshot; `to` hears of it by `onSnapshotConnection`. Calls
   * back once. The caller closes the connection.
   */
  connectForSnapshot(
    to: ReplicaId,
    done: (error: Error | undefined, connection: Connection | undefined) => void,
  ): void;
  stop(): void;
}

// A connection between the owners of two replicas, through the port and the handshake of the bus.
// So servers need no other port and no password to talk to each other.

import type { Chance, Connection, Network, Timers } from '../effects/effects.js';
import type { ReplicaIdentity } from '../identity.js';
import type { PeerAddress } from '../transport.js';
import { GreetingConnection, greetAcceptor } from './greeting.js';

export interface OwnerDialOptions {
  /**
   * The identity of the caller. Its group is that of the replica that is called; its id need not be
   * a member's.
   */
  readonly identity: ReplicaIdentity;
  /** The cluster's secret. */
  readonly secret: Buffer;
  readonly network: Network;
  readonly timers: Timers;
  readonly chance: Pick<Chance, 'bytes'>;
  /**
   * The subject of the messages, as a number up to 255; left out: 0. With any other topic, a
   * connection to a release that does not know topics fails.
   */
  readonly topic?: number;
}

/**
 * Connects to the owner of the replica `peer`, which gets the connection by
 * `BusOptions.onOwnerConnection`. Calls back once. The caller closes the connection.
 */
export function dialOwner(
  options: OwnerDialOptions,
  peer: PeerAddress,
  done: (error: Error | undefined, connection: Connection | undefined) => void,
): void {
  options.network.connect(peer, (error, raw) => {
    if (error !== undefined) return done(error, undefined);
    const connection = new GreetingConnection(raw!);
    const greeting = { ...options, to: peer.replicaId, purpose: 'owner' as const };
    greetAcceptor(connection, greeting, (problem) => {
      if (problem === undefined) done(undefined, connection);
      else done(new Error(problem), undefined);
    });
  });
}

// What a base port knows for clients that ask it as a Redis Sentinel. `base-port/sentinel.ts` finds
// it out, and `commands/sentinel.ts` makes the replies.

/** On this channel clients hear of a new master. Some connect to the address in the message. */
export const switchMasterChannel = '+switch-master';

/** A server, by the address of its base port that clients are told. */
export interface SentinelServer {
  readonly serverId: string;
  readonly host: string;
  readonly port: number;
  readonly isDown: boolean;
}

export interface SentinelView {
  /** The names under which clients ask for the master. None: this port is no Sentinel. */
  readonly names: readonly string[];
  /** The server to which clients are sent. Undefined: they should ask another server. */
  readonly master: SentinelServer | undefined;
  /** There is no master, but there should be one in a moment. */
  readonly isElecting: boolean;
  /** A majority of the metadata group agrees on the master. */
  readonly hasQuorum: boolean;
  /** The `serverId` of this server; undefined once it has been removed from the cluster. */
  readonly ownId: string | undefined;
  /** The other servers that clients may read from. None with `sentinel-replicas no`. */
  readonly replicas: readonly SentinelServer[];
  /** All servers but this one. */
  readonly sentinels: readonly SentinelServer[];
  /** A client has asked. */
  use(): void;
}

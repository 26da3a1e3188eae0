// The interface of the servers that are compared.

import type { RunningGroup } from '../group/running-group.js';

export interface Peer {
  /** As shown in the table. */
  readonly title: string;
  /** Its guarantees when it acknowledges a write. */
  readonly note: string;
  /** The same build as the first peer, set up or used in another way. */
  readonly isVariant?: boolean;
  /**
   * Starts its servers on `directory`, which is empty and its own. Resolves when they take writes.
   * Throws when one of them does not start.
   */
  start(directory: string, basePort: number, wishes: Wishes): Promise<RunningPeer>;
}

/** The settings of Holt that a row needs. Redis ignores them. */
export interface Wishes {
  /** Arguments of `holt server`. */
  readonly options?: readonly string[];
  /** Number of groups in the cluster, by default one. */
  readonly groups?: number;
}

export interface RunningPeer {
  /** The port on loopback that the load connects to. */
  readonly port: number;
  /** The load asks this port for the leaders, and sends each key to its leader. */
  readonly isCluster?: boolean;
  /** The processes of all its servers. The one that the load connects to comes first. */
  readonly pids: readonly number[];
  readonly version: string;
  /** Only of Holt: its cluster, for measurements that do more than send it a load. */
  readonly group?: RunningGroup;
  /** The number of snapshots that the first server has taken since its start. */
  snapshotCount(): number;
  /** The last log lines of all its servers, to find the reason of a failure. */
  lastLogLines(): string;
  /** Kills the servers and removes the directory. */
  dispose(): Promise<void>;
}

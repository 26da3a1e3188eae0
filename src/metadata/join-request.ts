// A server that is to join asks the metadata group to record it.

import type { PeerAddress, RaftEffects } from '../../raft/internal.js';
import type { ClusterMap, ServerRecord } from '../cluster/index.js';
import { dialMetadata } from './dial.js';
import { MetadataLink } from './link.js';
import { emptyState } from './metadata-state.js';
import type { Answer } from './requests.js';

/** The answer to a join. */
export interface JoinValue {
  /** The new server as it was recorded, with its number. */
  readonly server: ServerRecord;
  readonly map: ClusterMap;
}

export interface JoinRequest {
  readonly clusterId: string;
  /** A replica of the metadata group, which need not lead. */
  readonly directory: PeerAddress;
  readonly busSecret: string;
  /** With number 0 the server gets the next number. */
  readonly newcomer: ServerRecord;
  /** The number of a dead server whose replicas it takes over. */
  readonly replaces?: number;
  /** It takes over from a dead server with its address, if all others are healthy. */
  readonly mayReplace?: boolean;
}

export function askToJoin(
  { clusterId, directory, busSecret: secret, newcomer, replaces, mayReplace }: JoinRequest,
  effects: RaftEffects,
): Promise<Answer> {
  const { clock, timers, chance } = effects;
  const { directoryReplicaId: replicaId } = newcomer;
  return new Promise((resolve) => {
    const link = new MetadataLink({
      serverNumber: 0,
      timers,
      clock,
      random: () => chance.random(),
      dial: dialMetadata({ clusterId, replicaId, secret }, effects),
      peers: () => [directory],
      map: () => emptyState.map,
      reports: () => [],
      onMap: () => {},
      onLeaderships: () => {},
      onProblems: () => {},
      takeStep: (_step, done) => done('it has not joined yet'),
      onRemoved: () => {},
    });
    const request = { kind: 'join', server: newcomer, wallMs: clock.wallMs() } as const;
    const replacing = replaces === undefined ? mayReplace && { mayReplace } : { replaces };
    link.ask({ ...request, ...replacing }, (answer) => {
      link.stop();
      resolve(answer);
    });
  });
}

// What the replicas of a server, and its replica of the metadata group, take from its options.

import { getHeapStatistics } from 'node:v8';
import { defaultRaftOptions, type RaftOptions, resolveRaftOptions } from '../../raft/internal.js';
import type { ClusterMap } from '../cluster/index.js';
import {
  groupDirectory,
  type HostedReplica,
  type Identity,
  initialMembership,
  ownMember,
  serverOf,
} from '../datadir/index.js';
import { availableMemoryBytes, bootId } from '../disk/index.js';
import type { ProcessFacts } from '../frontend/index.js';
import type { ServerOptions } from '../options/index.js';
import type { ReplicaConfig } from './replica/replica-config.js';

/** The metadata is small and seldom written, so its log can be shorter than that of a group. */
export function metadataOptions(options: ServerOptions): Partial<RaftOptions> {
  return {
    electionTimeoutMilliseconds: options.electionTimeoutMs,
    heartbeatPeriodMilliseconds: options.heartbeatPeriodMs,
    maxSegmentFileSize: metadataSegmentBytes,
    snapshotMinLogSize: 4 * metadataSegmentBytes,
  };
}

const metadataSegmentBytes = 4 * 1024 * 1024;

export function replicaConfig(
  options: ServerOptions,
  identity: Identity,
  hosted: HostedReplica,
  map: ClusterMap,
  server: ProcessFacts,
  linkThreadCount: number,
): ReplicaConfig {
  const { group, replicaId, born } = hosted;
  return {
    directory: groupDirectory(options.dir, group),
    clusterId: identity.clusterId,
    group,
    replicaId,
    voteFile: born!,
    basePort: serverOf(identity).basePort,
    map,
    self: ownMember(identity, group),
    membership: initialMembership(identity, group),
    options,
    raft: resolveRaftOptions({
      electionTimeoutMilliseconds: options.electionTimeoutMs,
      heartbeatPeriodMilliseconds: options.heartbeatPeriodMs,
      maxSegmentFileSize: options.maxSegmentFileSize,
      uncertainAfterMilliseconds: options.electionHoldMs,
      followerReadTimeoutMilliseconds: options.followerReadTimeoutMs,
      readMode: options.readMode === 'lease' ? 'lease' : 'readIndex',
      snapshotMinLogSize: options.snapshotMinLogSize,
      snapshotPeriodSeconds:
        options.snapshotPeriodSeconds || defaultRaftOptions.snapshotPeriodSeconds,
      snapshotsKept: options.snapshotsKept,
    }),
    bootId: bootId(),
    process: server,
    linkThreadCount,
    memoryBytes: availableMemoryBytes() + getHeapStatistics().heap_size_limit,
  };
}

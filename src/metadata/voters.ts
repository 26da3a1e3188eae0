// Decides which replicas of the metadata group vote.
//
// Every server has a replica, and one, three or five of them vote. A small number keeps changes
// quick. It is odd because four voters tolerate no more failures than three. Membership changes by
// one step at a time: new voters are added and promoted before old ones are removed.

import type { Member, Membership } from '../../raft/internal.js';
import type { ServerRecord } from '../cluster/index.js';
import { busPortOffset, countInZone, spreadOverZones } from '../cluster/index.js';

export type VoterStep =
  | { readonly kind: 'addLearner'; readonly member: Member }
  | { readonly kind: 'promote'; readonly replicaId: string }
  | { readonly kind: 'remove'; readonly replicaId: string };

export interface VoterFacts {
  /** The servers that are to stay. */
  readonly servers: readonly ServerRecord[];
  readonly membership: Pick<Membership, 'voters' | 'learners'>;
  /** Whether the server with this number is connected now. */
  readonly isUp: (serverNumber: number) => boolean;
  /** Whether the server has been away for so long that another one takes its place. */
  readonly isGone: (serverNumber: number) => boolean;
}

/** The number of voters for a cluster with this many servers. */
export function voterCount(servers: number): 1 | 3 | 5 {
  if (servers >= 5) return 5;
  return servers >= 3 ? 3 : 1;
}

/** The first members of the metadata group, the same on all its servers. */
export function firstVoters(servers: readonly ServerRecord[]): Member[] {
  return spreadOverZones(servers).slice(0, voterCount(servers.length)).map(metadataMember);
}

/**
 * A server's replica of the metadata group. Its bus port is the one that belongs to the base port.
 */
export function metadataMember(server: ServerRecord): Member {
  const { serverNumber, directoryReplicaId, host, basePort } = server;
  return {
    replicaId: directoryReplicaId,
    host,
    port: basePort + busPortOffset,
    attributes: { serverNumber },
  };
}

/** Undefined when the voters are as they should be, or cannot be improved now. */
export function nextVoterStep(facts: VoterFacts): VoterStep | undefined {
  const { membership } = facts;
  const { voters, learners } = membership;
  const wanted = wantedVoters(facts);
  const isVoter = (replicaId: string): boolean =>
    voters.some((voter) => voter.replicaId === replicaId);
  const missing = wanted.find(({ directoryReplicaId }) => !isVoter(directoryReplicaId));
  if (missing !== undefined) {
    const { directoryReplicaId: replicaId } = missing;
    const isLearner = learners.some((learner) => learner.replicaId === replicaId);
    return isLearner
      ? { kind: 'promote', replicaId }
      : { kind: 'addLearner', member: metadataMember(missing) };
  }
  const isWanted = ({ replicaId }: Member): boolean =>
    wanted.some(({ directoryReplicaId }) => directoryReplicaId === replicaId);
  const leaving = [...learners, ...voters].filter((member) => !isWanted(member));
  // Remove dead voters first, because a majority of the remaining ones must be alive.
  const surplus =
    leaving.find(({ attributes }) => !facts.isUp(Number(attributes.serverNumber))) ?? leaving[0];
  if (surplus === undefined || wanted.length === 0) return undefined;
  return { kind: 'remove', replicaId: surplus.replicaId };
}

function wantedVoters({ servers, membership, isUp, isGone }: VoterFacts): ServerRecord[] {
  const isIn = (members: readonly Member[], { directoryReplicaId }: ServerRecord): boolean =>
    members.some(({ replicaId }) => replicaId === directoryReplicaId);
  const size = voterCount(servers.length);
  const voters = servers.filter((server) => isIn(membership.voters, server));
  const present = voters.filter(({ serverNumber }) => !isGone(serverNumber));
  const others = servers.filter((server) => !voters.includes(server) && isUp(server.serverNumber));
  const wanted = present.slice(0, size);
  while (wanted.length < size && others.length > 0) {
    const hosts = new Set(wanted.map(({ host }) => host));
    const isInNewZone = (server: ServerRecord): boolean => countInZone(server, wanted) === 0;
    // Continue with a server that is being added. Otherwise take one in a zone and on a machine
    // without a voter.
    const next =
      others.find((server) => isIn(membership.learners, server)) ??
      others.find((server) => isInNewZone(server) && !hosts.has(server.host)) ??
      others.find((server) => server.zone !== undefined && isInNewZone(server)) ??
      others.find(({ host }) => !hosts.has(host)) ??
      others[0]!;
    others.splice(others.indexOf(next), 1);
    wanted.push(next);
  }
  // A lost voter stays as long as there is no server to replace it.
  const gone = voters.filter((server) => !present.includes(server));
  wanted.push(...gone.slice(0, size - wanted.length));
  // With two voters both are needed, and four tolerate no more failures than three.
  return wanted.length % 2 === 0 ? wanted.slice(0, -1) : wanted;
}

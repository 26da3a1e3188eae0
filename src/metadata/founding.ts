// Decides whether empty servers found a cluster or join one: pure functions (decision 96).
//
//   all founders answer, and are empty ─▶ each agrees to the first ─▶ the first one founds
//   a server has a cluster ─▶ its plan lists this disk ─▶ begin as that founder
//                          └─ otherwise ────────────────▶ join, and never found again
//
// A disk agrees once, and to the id of the first founder's disk. So there is no second cluster as
// long as any disk is left that agreed to the first.

import {
  busPortOffset,
  type FoundingPlan,
  type Introduction,
  type ServerAddress,
  type ServerRecord,
} from '../cluster/index.js';
import { addressText } from '../options/index.js';

/** What an empty server stores before it tells others about itself. */
export interface FounderState extends Pick<ServerRecord, 'serverId' | 'directoryReplicaId'> {
  /** The `serverId` of the first founder. It never changes once it is set. */
  readonly agreesTo?: string;
  readonly hasSeenCluster?: true;
}

/** What an empty server tells those that ask. */
export interface Candidate extends FounderState {
  readonly address: ServerAddress;
  /** The option `founders`, each as `host:port`. */
  readonly founders: readonly string[];
  readonly isPermitted: boolean;
}

/** What a server has answered at `address`. */
export type Reply = { readonly address: string } & (
  | { readonly kind: 'empty'; readonly candidate: Candidate }
  | { readonly kind: 'member'; readonly introduction: Introduction }
  /** `reason` is the end of a sentence that begins with the address. */
  | { readonly kind: 'unknown'; readonly reason: string }
);

export interface Survey {
  /** One for each founder, in the order of the list. */
  readonly founders: readonly Reply[];
  /** One for each address of the cluster's name. */
  readonly named: readonly Reply[];
}

export type FoundingStep =
  /** `reason` is a sentence without a full stop. */
  | { readonly kind: 'wait'; readonly reason: string }
  | { readonly kind: 'agree'; readonly serverId: string }
  | { readonly kind: 'found'; readonly servers: readonly ServerRecord[] }
  | { readonly kind: 'begin'; readonly plan: FoundingPlan }
  | { readonly kind: 'join'; readonly members: readonly Introduction[] };

export function nextFoundingStep(self: Candidate, survey: Survey): FoundingStep {
  const members = membersIn(survey);
  if (members.length > 0) return stepIntoCluster(self, members);
  const reason = whyNotFounding(self, survey);
  if (reason !== undefined) return { kind: 'wait', reason };

  const founders = survey.founders.flatMap((reply) => candidateOf(reply) ?? []);
  const { serverId } = founders[0]!;
  const objector = founders.find(({ agreesTo = serverId }) => agreesTo !== serverId);
  if (objector !== undefined) return { kind: 'wait', reason: lostFirstFounder(objector) };
  if (self.agreesTo === undefined) return { kind: 'agree', serverId };
  const isAgreed = founders.every(({ agreesTo }) => agreesTo === self.serverId);
  if (isAgreed) return { kind: 'found', servers: founders.map(recordOf) };
  return { kind: 'wait', reason: `all founders are here, and ${self.founders[0]} is to found` };
}

/** The servers that have a cluster, without those that answered for another founder. */
export function membersIn({ founders, named }: Survey): Introduction[] {
  return [...founders.filter((reply) => whyMisdirected(reply) === undefined), ...named].flatMap(
    (reply) => (reply.kind === 'member' ? [reply.introduction] : []),
  );
}

function stepIntoCluster(self: Candidate, members: readonly Introduction[]): FoundingStep {
  const clusterIds = [...new Set(members.map(({ clusterId }) => clusterId))];
  if (clusterIds.length > 1) {
    const reason = `servers of several clusters answer (${clusterIds.join(', ')}): check the names`;
    return { kind: 'wait', reason };
  }
  const plan = members.find((member) => member.plan !== undefined)?.plan;
  const isListed = plan?.servers.some(({ serverId }) => serverId === self.serverId) === true;
  // A server that has asked to join may have replaced the founder that it was meant to be.
  if (isListed && self.hasSeenCluster !== true) return { kind: 'begin', plan };
  return { kind: 'join', members };
}

function whyNotFounding(self: Candidate, { founders, named }: Survey): string | undefined {
  const silent = founders.filter(({ kind }) => kind === 'unknown').map(({ address }) => address);
  const advice =
    silent.length > 0 ? `${silent.join(', ')} may still have the data. ${lostAdvice}` : lostAdvice;
  if (self.hasSeenCluster) return `the cluster that was here does not answer. ${advice}`;
  if (!self.isPermitted) {
    return (
      'no server with a cluster answers, and there is no permission to found one ' +
      `(founding-permit-file). ${advice}`
    );
  }
  for (const reply of [...founders, ...named]) {
    const misdirected = founders.includes(reply) ? whyMisdirected(reply) : undefined;
    const obstacle = misdirected ?? obstacleIn(reply, self);
    if (obstacle !== undefined) return `cannot found a cluster yet: ${reply.address} ${obstacle}`;
  }
  const own = founders.find(({ address }) => address === baseAddressText(self.address));
  if (own === undefined) return 'this server is no founder, and joins when there is a cluster';
  if (candidateOf(own)?.serverId === self.serverId) return undefined;
  return `another server answers as ${own.address}, which is the join-as of this one`;
}

const lostAdvice =
  'Check that the right volumes are mounted, and start the other servers. If their data is ' +
  'lost, see docs/containers.md';

function obstacleIn(reply: Reply, self: Candidate): string | undefined {
  if (reply.kind === 'unknown') return reply.reason;
  if (reply.kind === 'member') return 'has a cluster';
  const { founders, isPermitted, hasSeenCluster } = reply.candidate;
  if (hasSeenCluster) return `has seen a cluster. ${lostAdvice}`;
  if (founders.join() !== self.founders.join()) {
    return `has other founders (${founders.join(' ')}): give all servers the same list`;
  }
  return isPermitted ? undefined : 'has no permission to found one (founding-permit-file)';
}

/** A name may still resolve to an address that another server has by now. */
function whyMisdirected(reply: Reply): string | undefined {
  if (reply.kind === 'unknown') return undefined;
  const actual =
    reply.kind === 'empty' ? reply.candidate.address : addressOf(reply.introduction.directory);
  const text = baseAddressText(actual);
  return text === reply.address ? undefined : `leads to the server ${text}`;
}

function addressOf({ host, port }: Introduction['directory']): ServerAddress {
  return { host, basePort: port - busPortOffset };
}

function lostFirstFounder({ address, founders }: Candidate): string {
  return (
    `${baseAddressText(address)} agreed to found a cluster with a volume that ${founders[0]} no ` +
    'longer has. Mount that volume. If it is lost, empty all volumes and start again'
  );
}

function candidateOf(reply: Reply): Candidate | undefined {
  return reply.kind === 'empty' ? reply.candidate : undefined;
}

function recordOf({ address, serverId, directoryReplicaId }: Candidate, at: number): ServerRecord {
  return { ...address, serverNumber: at + 1, serverId, directoryReplicaId };
}

export function baseAddressText({ host, basePort }: ServerAddress): string {
  return addressText({ host, port: basePort });
}

// Decides whether empty servers found a cluster or join one: pure functions
// (docs/decisions/cluster.md#founding).
//
//   all founders answer, and are empty ─▶ each agrees to the first ─▶ the first one founds
//   a server has a cluster ─▶ its plan lists this disk ─▶ begin as that founder
//                          └─ otherwise ────────────────▶ join, and never found again
//
// A disk agrees once, and to the id of the first founder's disk. So there is no second cluster as
// long as any disk is left that agreed to the first.
//
// With `founding-from`, each founder restores before it agrees, and the agreement covers the
// restored data too. So every founder in a plan has the same data on its disk.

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
  /** The first founder's proposal: see `proposalOf`. It never changes once it is set. */
  readonly agreesTo?: string;
  /** Stored with the agreement. Before that, a restart discards it. */
  readonly restored?: Restored | undefined;
  readonly hasSeenCluster?: true;
}

/** The data that a founder has restored. */
export interface Restored {
  /** The `source` that the candidate had then. */
  readonly source: string;
  /** Founders with the same digest and source have the same data. */
  readonly digest: string;
  readonly groups: number;
}

/** What an empty server tells those that ask. */
export interface Candidate extends FounderState {
  readonly address: ServerAddress;
  /** The option `founders`, each as `host:port`. */
  readonly founders: readonly string[];
  readonly isPermitted: boolean;
  /** What it is to restore, in words. Undefined for an empty cluster, and before 0.16.0. */
  readonly source?: string | undefined;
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
  | { readonly kind: 'restore' }
  | { readonly kind: 'agree'; readonly proposal: string }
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
  const objector = founders.find(({ agreesTo = serverId }) => !agreesTo.startsWith(serverId));
  if (objector !== undefined) return { kind: 'wait', reason: lostFirstFounder(objector) };
  const preparation = stepToSameData(self, founders);
  if (preparation !== undefined) return preparation;
  if (self.agreesTo === undefined) return { kind: 'agree', proposal: proposalOf(founders[0]!) };
  const isAgreed = founders.every(({ agreesTo }) => agreesTo === proposalOf(self));
  if (isAgreed) return { kind: 'found', servers: founders.map(recordOf) };
  return { kind: 'wait', reason: `all founders are here, and ${self.founders[0]} is to found` };
}

/** With the digest, an earlier release cannot take an agreement for one to an empty cluster. */
function proposalOf({ serverId, restored }: Candidate): string {
  return restored === undefined ? serverId : `${serverId} ${restored.digest}`;
}

/** Undefined when all founders have the same data, which is none without a source. */
function stepToSameData(self: Candidate, founders: readonly Candidate[]): FoundingStep | undefined {
  const waitFor = (obstacleOf: (founder: Candidate) => string | undefined) => {
    const founder = founders.find(obstacleOf);
    if (founder === undefined) return undefined;
    const obstacle = `${baseAddressText(founder.address)} ${obstacleOf(founder)}`;
    return { kind: 'wait', reason: `cannot found a cluster yet: ${obstacle}` } as const;
  };
  const wait = waitFor((founder) => whyOtherSource(founder, self));
  if (wait !== undefined || self.source === undefined) return wait;
  if (self.restored === undefined) return { kind: 'restore' };
  const isFinal = founders.some(({ agreesTo }) => agreesTo !== undefined);
  return waitFor(({ restored }) => {
    if (restored === undefined) return 'has not restored the data yet: see its log';
    if (restored.digest === self.restored!.digest) return undefined;
    return (
      'has restored other data than this server. Check that all read the same source, and stop ' +
      `the cluster that writes to it. Then ${isFinal ? 'empty and ' : ''}restart all founders`
    );
  });
}

function whyOtherSource(founder: Candidate, self: Candidate): string | undefined {
  const { source, agreesTo, restored } = founder;
  const start = (from: string | undefined) => (from === undefined ? 'empty' : `from ${from}`);
  if (agreesTo !== undefined && restored?.source !== source) {
    return (
      `has already agreed to start ${start(restored?.source)}. Go back to those settings, or ` +
      'empty all volumes and start again'
    );
  }
  if (source === self.source) return undefined;
  return (
    `would start ${start(source)}, and this server ${start(self.source)}: give all founders the ` +
    'same founding-from, founding-until and release'
  );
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

// A cluster's directory in a simulated world: real hubs, links and controllers on connections that break,
// over a log and groups (`sim-groups.ts`) that are made up.
//
// The log is one history, to which the leader appends; a replica knows what was applied a little later.
// A deposed leader goes on for a while as if it led: what it appends is lost.

import assert from 'node:assert/strict';
import type { Connection, Membership, PeerAddress } from '../../../raft/index.js';
import type {
  ClusterMap,
  GroupLeadership,
  ServerRecord,
} from '../../../src/cluster/cluster-map.js';
import { noProblems } from '../../../src/cluster/health.js';
import { applyChange, type MetadataChange } from '../../../src/metadata/changes.js';
import { MetadataController, type MetadataLog } from '../../../src/metadata/controller.js';
import { MetadataHub, type MetadataStanding } from '../../../src/metadata/hub.js';
import { MetadataLink } from '../../../src/metadata/link.js';
import { emptyState, type MetadataState } from '../../../src/metadata/metadata-state.js';
import type { Answer, ClusterRequest } from '../../../src/metadata/requests.js';
import { firstVoters, metadataMember } from '../../../src/metadata/voters.js';
import { seededRandom } from '../../faults/seeded-random.js';
import { SimConnection } from '../../faults/sim-connection.js';
import { SimClock, SimWorld } from '../../faults/sim-world.js';
import { SimGroups } from './sim-groups.js';

const clusterId = 'c'.repeat(32);

export class SimMetadata {
  readonly world: SimWorld;
  readonly servers: SimServer[];
  /** What was committed. */
  state: MetadataState = emptyState;
  membership: Membership;
  /** Number of the server whose replica leads; undefined: none does. */
  leader: number | undefined = 1;
  readonly groups: SimGroups;
  replaceAfterMs = 0;
  balancesLeaders = true;
  readonly connections: (readonly [from: number, to: number, connection: SimConnection])[] = [];

  constructor(seed: number, serverCount: number) {
    this.world = new SimWorld(seed);
    this.groups = new SimGroups(this.world, (number) => this.server(number).isUp);
    this.groups.slotsAtFirst = (group) =>
      this.state.map.groups.find((each) => each.group === group)?.slots ?? [];
    const records = Array.from({ length: serverCount }, (_, at) => serverRecord(at + 1));
    this.membership = { index: 0, voters: firstVoters(records), learners: [] };
    this.#append({
      steps: [{ kind: 'found', map: { clusterId, servers: records, groups: [] } }],
    });
    this.servers = records.map((record) => new SimServer(this, record));
    for (const { hub } of this.servers) hub.onStandingChange();
  }

  server(number: number): SimServer {
    return this.servers[number - 1]!;
  }

  /** Commits it. Everybody has applied it soon. */
  append(change: MetadataChange) {
    const result = this.#append(change);
    for (const server of this.servers) {
      this.world.after(1 + 50 * this.world.random(), () => server.onApplied());
    }
    return result;
  }

  #append(change: MetadataChange) {
    const { state, result } = applyChange(this.state, change);
    this.state = state;
    return result;
  }

  /** The old leader learns of it later than the others. */
  elect(number: number | undefined): void {
    this.leader = number;
    for (const server of this.servers) {
      const ms = server.believesToLead ? 500 : 50;
      this.world.after(ms * this.world.random(), () => server.onStanding());
    }
  }

  dial(
    from: ServerRecord,
    peer: PeerAddress,
    done: (error: Error | undefined, connection: Connection | undefined) => void,
  ): void {
    this.world.after(2, () => {
      const to = this.servers.find(({ record }) => record.directoryReplicaId === peer.replicaId);
      const caller = this.servers.find(({ record }) => record === from);
      if (to === undefined || !to.isUp || caller?.isUp === false) {
        return done(new Error('refused'), undefined);
      }
      const [dialled, accepted] = SimConnection.pair(this.world);
      this.connections.push([from.serverNumber, to.number, dialled]);
      to.hub.accept(from.directoryReplicaId, accepted);
      done(undefined, dialled);
    });
  }

  cutConnections(share: number): void {
    for (const [, , connection] of this.connections.splice(0)) {
      if (this.world.random() < share) connection.cut();
    }
  }

  /** Its connections break and its groups elect others. */
  kill(number: number): void {
    const server = this.server(number);
    server.isUp = false;
    for (const [from, to, connection] of this.connections) {
      if (from === number || to === number) connection.cut();
    }
    if (this.leader === number) {
      this.elect(undefined);
      const next = this.servers.find(({ isUp, isVoter }) => isUp && isVoter)!;
      this.world.after(1500, () => this.elect(next.number));
    }
    this.groups.onDown(number);
  }

  revive(number: number): void {
    this.server(number).isUp = true;
  }

  ask(number: number, request: ClusterRequest): Answer {
    return this.#answerOf(this.server(number).link, request);
  }

  /** As a server that knows only server `number`. `wallMs`: its clock. */
  join(number: number, newcomer: ServerRecord, wallMs = 1_700_000_000_000 + this.world.nowMs) {
    const link = new MetadataLink({
      serverNumber: 0,
      timers: this.world.timersFor(() => true),
      clock: new SimClock(this.world, 1000),
      random: this.world.random,
      dial: (peer, done) => this.dial(newcomer, peer, done),
      peers: () => [metadataMember(this.server(number).record)],
      map: () => emptyState.map,
      reports: () => [],
      onMap: () => {},
      onLeaderships: () => {},
      onProblems: () => {},
      takeStep: (_step, done) => done('it has not joined'),
      onRemoved: () => {},
    });
    const answer = this.#answerOf(link, { kind: 'join', server: newcomer, wallMs });
    link.stop();
    return answer;
  }

  #answerOf(link: MetadataLink, request: ClusterRequest): Answer {
    let answer: Answer | undefined;
    link.ask(request, (given) => {
      answer = given;
    });
    this.world.run(60_000, () => answer !== undefined);
    if (answer === undefined) throw new Error('It was never answered');
    return answer;
  }
}

export class SimServer {
  readonly record: ServerRecord;
  readonly hub: MetadataHub;
  readonly link: MetadataLink;
  readonly controller: MetadataController;
  readonly heard = new Map<number, GroupLeadership>();
  problems = noProblems;
  readonly #directory: SimMetadata;
  isUp = true;
  map: ClusterMap = emptyState.map;
  maps = 0;
  isRemoved = false;
  believesToLead: boolean;
  #knownLeader: number | undefined;
  /** As far as this replica has applied. */
  #state: MetadataState;
  readonly #claimed = new Set<string>();

  constructor(directory: SimMetadata, record: ServerRecord) {
    const { world } = directory;
    this.#directory = directory;
    this.record = record;
    this.#state = directory.state;
    this.#knownLeader = directory.leader;
    this.believesToLead = directory.leader === record.serverNumber;
    const timers = world.timersFor(() => this.isUp);
    const clock = new SimClock(world, 1000);
    const random = seededRandom(world.integer(1, 1_000_000));
    const log = this.#log();
    this.hub = new MetadataHub({
      standing: () => this.link.completed(log.standing),
      timers: world.timersFor(() => true),
      clock,
      onAsk: (request, done, version) => this.controller.ask(request, done, version),
      onWarning: () => {},
    });
    this.controller = new MetadataController({
      log,
      hub: this.hub,
      timers: world.timersFor(() => true),
      clock,
      replaceAfterMs: () => directory.replaceAfterMs,
      balancesLeaders: () => directory.balancesLeaders,
      newReplicaId: () => world.chance().bytes(20).toString('hex'),
      onInfo: () => {},
    });
    this.link = new MetadataLink({
      serverNumber: record.serverNumber,
      timers: { ...timers, after: (ms, callback) => world.after(ms, callback) },
      clock,
      random,
      dial: (peer, done) => directory.dial(record, peer, done),
      peers: () => directory.state.map.servers.map(metadataMember),
      map: () => this.map,
      reports: () => directory.groups.reportsOf(this.number),
      onMap: (map) => this.#onMap(map),
      onLeaderships: (leaderships) => {
        for (const leadership of leaderships) this.heard.set(leadership.group, leadership);
      },
      onProblems: (problems) => {
        this.problems = problems;
      },
      takeStep: (step, done) => directory.groups.takeStep(this.number, step, done),
      onRemoved: () => {
        this.isRemoved = true;
      },
    });
  }

  get number(): number {
    return this.record.serverNumber;
  }

  get isVoter(): boolean {
    const { voters } = this.#directory.membership;
    return voters.some(({ replicaId }) => replicaId === this.record.directoryReplicaId);
  }

  onApplied(): void {
    this.#state = this.#directory.state;
    this.hub.onMapChange();
  }

  onStanding(): void {
    this.#knownLeader = this.#directory.leader;
    this.believesToLead = this.#knownLeader === this.number;
    // A leader serves when it has applied everything.
    if (this.believesToLead) this.onApplied();
    this.hub.onStandingChange();
  }

  #log(): MetadataLog {
    const directory = this.#directory;
    const { world } = directory;
    const self = this;
    const leads = (): boolean => this.isUp && directory.leader === this.number;
    return {
      get standing(): MetadataStanding {
        const other = self.believesToLead
          ? undefined
          : directory.servers[(self.#knownLeader ?? 0) - 1];
        return {
          self: self.record.directoryReplicaId,
          state: self.#state,
          isServing: self.believesToLead && self.isUp,
          isVoter: self.isVoter,
          // Whoever does not vote hears of nothing.
          leader: other === undefined || !self.isVoter ? undefined : metadataMember(other.record),
          voters: self.isVoter ? directory.membership.voters : [],
        };
      },
      get membership() {
        return directory.membership;
      },
      replicate(change, done) {
        world.after(1 + 5 * world.random(), () => {
          if (!leads()) return done(world.random() < 0.5 ? 'noLeader' : 'uncertain');
          const result = directory.append(change);
          self.onApplied();
          done(result);
        });
      },
      confirm(done) {
        world.after(2, () => {
          if (leads()) self.onApplied();
          done(leads());
        });
      },
      transferLeadership: () => assert.fail('No server is in a preferred zone'),
      changeVoters(step, done) {
        world.after(5, () => {
          if (!leads()) return done('it does not lead');
          const { index, voters, learners } = directory.membership;
          const id = step.kind === 'addLearner' ? step.member.replicaId : step.replicaId;
          const isOther = (member: { readonly replicaId: string }) => member.replicaId !== id;
          const known = learners.filter((member) => !isOther(member));
          directory.membership = {
            index: index + 1,
            voters: [...voters.filter(isOther), ...(step.kind === 'promote' ? known : [])],
            learners: [
              ...learners.filter(isOther),
              ...(step.kind === 'addLearner' ? [step.member] : []),
            ],
          };
          done(undefined);
        });
      },
    };
  }

  // ---------------------------------------------------------------------------- groups

  #onMap(map: ClusterMap): void {
    if (map.revision <= this.map.revision) throw new Error('A map that is no news');
    this.map = map;
    this.maps += 1;
    for (const { group, replicas } of map.groups) {
      for (const { replicaId, serverNumber, isBorn } of replicas) {
        if (serverNumber !== this.number || isBorn || this.#claimed.has(replicaId)) continue;
        this.#claimed.add(replicaId);
        this.#claim(group, replicaId);
      }
    }
  }

  #claim(group: number, replicaId: string): void {
    this.link.ask({ kind: 'born', group, replicaId, claim: `by ${this.number}` }, (answer) => {
      if (answer.kind === 'refused') {
        if (answer.code === 'noLeader' || answer.code === 'uncertain')
          this.#claim(group, replicaId);
        return;
      }
      const { members } = answer.value as { members: readonly { replicaId: string }[] };
      this.#directory.groups.begin(group, replicaId, this.number, members);
    });
  }
}

export function serverRecord(serverNumber: number): ServerRecord {
  return {
    serverNumber,
    serverId: `${serverNumber}`.padStart(32, '0'),
    directoryReplicaId: `${serverNumber}`.padStart(40, 'd'),
    host: `10.0.${serverNumber >> 8}.${serverNumber & 255}`,
    basePort: 7000,
  };
}

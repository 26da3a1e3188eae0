// A server as far as the metadata of its cluster is concerned: the real replica of group 0, on a
// disk that forgets, and the real connection to the leader. Its replicas of other groups are made
// up (`SimGroups`).
//
// What `identity.json` has of a real server outlives its process here, too: that it was set up, and
// with which claim each of its replicas was or will be initialized.

import assert from 'node:assert/strict';
import type { RaftEffects } from '../../../raft/index.js';
import {
  type ClusterMap,
  isToTakePart,
  type PlacedReplica,
  type ServerRecord,
} from '../../../src/cluster/cluster-map.js';
import { askToJoin, type JoinValue } from '../../../src/metadata/join-request.js';
import { writeMap } from '../../../src/metadata/map-file.js';
import { Metadata, metadataDirectory, setUpMetadata } from '../../../src/metadata/metadata.js';
import { emptyState } from '../../../src/metadata/metadata-state.js';
import type { Answer, ClusterRequest } from '../../../src/metadata/requests.js';
import { metadataMember } from '../../../src/metadata/voters.js';
import { FaultyFiles } from '../../faults/faulty-files.js';
import type { SimHosts } from '../../faults/sim-hosts.js';
import { SimClock, type SimWorld } from '../../faults/sim-world.js';
import type { SimGroups } from '../../src/metadata/sim-groups.js';
import type { Transcript } from '../transcript.js';

export interface ServerOptions {
  readonly world: SimWorld;
  readonly hosts: SimHosts;
  readonly groups: SimGroups;
  readonly transcript: Transcript;
  readonly clusterId: string;
  /** Number 0: it joins, and is given one. */
  readonly record: ServerRecord;
  /** The members with which it begins. Empty for a server that joins. */
  readonly founders: readonly ServerRecord[];
  /** As in any map so far. */
  readonly numberOf: (serverId: string) => number | undefined;
  /** A server that a newcomer may ask. */
  readonly anybody: () => ServerRecord;
  readonly onMap: (map: ClusterMap) => void;
}

/** What a process knows, and takes along when it ends. */
interface Life {
  /** Once it has started. */
  directory?: Metadata;
  /** Replicas that the metadata group is asked to record as initialized. */
  readonly asked: Set<string>;
}

const directory = '/holt';
export const secret = 'of the cluster';
const retryMs = 1000;

export class Server {
  readonly #options: ServerOptions;
  readonly #files: FaultyFiles;
  readonly clock: SimClock;
  #record: ServerRecord;
  /** It was removed before it heard that it had joined. */
  #removedNumber: number | undefined;
  #isSetUp: boolean;
  /** By replica, and whether the metadata group has agreed. */
  readonly #claims = new Map<string, { readonly claim: string; isBorn: boolean }>();
  #life: Life | undefined;

  constructor(options: ServerOptions) {
    const { world, record, founders, clusterId } = options;
    this.#options = options;
    this.#record = record;
    this.clock = new SimClock(world, world.integer(1_000, 1_000_000));
    this.#files = new FaultyFiles({
      later: (callback) => world.after(0.05 + 3 * world.random(), callback),
    });
    this.#files.makeDirectory(directory);
    this.#isSetUp = founders.length > 0;
    if (this.#isSetUp)
      setUpMetadata(directory, clusterId, record, founders, { files: this.#files });
  }

  get record(): ServerRecord {
    return this.#record;
  }

  get number(): number {
    return this.#removedNumber ?? this.#record.serverNumber;
  }

  get host(): string {
    return this.#record.host;
  }

  get isUp(): boolean {
    return this.#life !== undefined;
  }

  /** Undefined while it does not run, or is still starting. */
  get directory(): Metadata | undefined {
    return this.#life?.directory;
  }

  // ---------------------------------------------------------------------------- life

  boot(): void {
    assert(this.#life === undefined);
    const life: Life = { asked: new Set() };
    this.#life = life;
    const isAlive = (): boolean => this.#life === life;
    this.tell('starts');
    const { world, hosts } = this.#options;
    const effects: RaftEffects = {
      files: this.#files,
      network: hosts.networkOf(this.host, isAlive),
      timers: world.timersFor(isAlive),
      clock: this.clock,
      chance: world.chance(),
    };
    void this.#start(effects, life).catch((error: Error) => {
      // A process that has ended is not heard any more.
      if (isAlive()) this.#onViolation(error);
    });
  }

  async #start(effects: RaftEffects, life: Life): Promise<void> {
    if (!this.#isSetUp) await this.#join(effects);
    if (!this.#isSetUp) return;
    const { clusterId, founders } = this.#options;
    const started = await Metadata.start(
      {
        directory,
        clusterId,
        self: this.#record,
        map: { ...emptyState.map, clusterId, servers: founders },
        bind: this.host,
        secret,
        raft: { maxSegmentFileSize: 1024 * 1024, snapshotMinLogSize: 16 * 1024 },
        effects,
      },
      {
        onFatal: (error) => this.#onViolation(error),
        onMap: (map) => this.#onMap(map, effects),
        onLeadership: () => {},
        onProblems: () => {},
        onRemoved: () => this.tell('hears that it was removed'),
        reports: () => this.#options.groups.reportsOf(this.number),
        takeStep: (step, done) => this.#options.groups.takeStep(this.number, step, done),
      },
      { info: (fields, text) => this.#log(fields, text), warn: (fields) => this.#log(fields) },
    );
    life.directory = started;
    this.#onMap(started.map, effects);
  }

  /** As `holt server --join` does it: the same ids until the identity is there. */
  async #join(effects: RaftEffects): Promise<void> {
    const { clusterId, anybody } = this.#options;
    for (;;) {
      const answer = await askToJoin(
        {
          clusterId,
          directory: metadataMember(anybody()),
          busSecret: secret,
          newcomer: this.#record,
        },
        effects,
      );
      if (answer.kind === 'done') return this.setUp(answer.value as JoinValue);
      this.tell(`may not join yet: ${answer.code}`);
      if (answer.code === 'serverRemoved') {
        this.#removedNumber = this.#options.numberOf(this.#record.serverId);
        return assert(this.#removedNumber !== undefined, 'A server that never joined is removed');
      }
      assert(isUnanswered(answer), answer.text);
      await new Promise<void>((resolve) => effects.timers.after(retryMs, resolve));
    }
  }

  /** With the answer to its request to join. */
  setUp({ server, map }: JoinValue): void {
    const files = this.#files;
    writeMap(files, directory, map);
    files.removeTreeSync(metadataDirectory(directory));
    setUpMetadata(directory, this.#options.clusterId, server, [], { files });
    this.#record = server;
    this.#isSetUp = true;
    this.tell('has joined');
  }

  kill(): void {
    this.tell('dies');
    this.#end();
    this.#files.kill(this.#options.world.random);
  }

  losePower(): void {
    this.tell('loses power');
    this.#end();
    this.#files.powerCut(this.#options.world.random);
  }

  #end(): void {
    this.#life = undefined;
    this.#options.hosts.leave(this.host);
    this.#options.groups.onDown(this.number);
  }

  // ---------------------------------------------------------------------------- replicas

  #onMap(map: ClusterMap, effects: RaftEffects): void {
    this.#options.onMap(map);
    for (const { group, replicas } of map.groups) {
      const placed = replicas.find(({ serverNumber }) => serverNumber === this.number);
      if (placed !== undefined && isToTakePart(placed)) this.#admit(group, placed, effects);
    }
  }

  /** Has the metadata group agree that a replica takes part for the first time. */
  #admit(group: number, placed: PlacedReplica, effects: RaftEffects): void {
    const { replicaId, isBorn } = placed;
    const { asked } = this.#life!;
    let own = this.#claims.get(replicaId);
    if (own?.isBorn === true || asked.has(replicaId)) return;
    if (own === undefined) {
      if (isBorn)
        this.#onViolation(new Error(`${replicaId} was initialized, and not by its server`));
      own = { claim: effects.chance.bytes(8).toString('hex'), isBorn: false };
      this.#claims.set(replicaId, own);
    }
    const { claim } = own;
    asked.add(replicaId);
    this.ask({ kind: 'born', group, replicaId, claim }, (answer) => {
      if (answer.kind === 'done') {
        own.isBorn = true;
        const { members } = answer.value as { members: readonly { replicaId: string }[] };
        return this.#options.groups.begin(group, replicaId, this.number, members);
      }
      if (answer.code === 'alreadyBorn') this.#onViolation(new Error(answer.text));
      if (!isUnanswered(answer)) return;
      effects.timers.after(retryMs, () => {
        asked.delete(replicaId);
        this.#admit(group, placed, effects);
      });
    });
  }

  /** A copy of one of its replicas is started. */
  startCopy(): void {
    const { map } = this.directory!;
    for (const { group, replicas } of map.groups) {
      const placed = replicas.find(({ serverNumber }) => serverNumber === this.number);
      if (placed === undefined || this.#claims.get(placed.replicaId)?.isBorn !== true) continue;
      const { replicaId } = placed;
      this.tell(`has a copy of its replica of group ${group}`);
      return this.ask({ kind: 'born', group, replicaId, claim: 'of a copy' }, ({ kind }) => {
        if (kind === 'done') this.#onViolation(new Error(`${replicaId} was initialized twice`));
      });
    }
  }

  // ---------------------------------------------------------------------------- what is said

  /** `done` is not called when the server dies before there is an answer. */
  ask(request: ClusterRequest, done: (answer: Answer) => void): void {
    const life = this.#life;
    this.directory!.ask(request, (answer) => {
      if (this.#life === life) done(answer);
    });
  }

  tell(text: string): void {
    this.#options.transcript.tell(`${this.host}: ${text}`);
  }

  #log(fields: object | string, text = ''): void {
    this.tell(typeof fields === 'string' ? fields : `${text} ${JSON.stringify(fields)}`);
  }

  /** Ends the run: whatever calls back here would take an exception for its own. */
  #onViolation(error: Error): void {
    this.tell(`VIOLATION: ${error.message}`);
    this.#options.world.after(0, () => {
      throw error;
    });
  }
}

function isUnanswered(answer: Extract<Answer, { kind: 'refused' }>): boolean {
  return answer.code === 'noLeader' || answer.code === 'uncertain';
}

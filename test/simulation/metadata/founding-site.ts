// Machines that are to form a cluster, their names, and the permission to found. Whatever a test
// does to them,
//   - there is one cluster at most
//   - no server founds after it has lost a volume to which another one had agreed
//   - all founders begin with the same data, which is from the source of the first one
//   - no identity is taken twice, and there is one map of every revision
//   - the map never has two servers that are being replaced

import assert from 'node:assert/strict';
import type { ClusterMap, FoundingPlan } from '../../../src/cluster/index.js';
import type { Reply, Survey } from '../../../src/metadata/founding.js';
import { isInReplacement } from '../../../src/metadata/replace-server.js';
import { SimHosts } from '../../faults/sim-hosts.js';
import { SimWorld } from '../../faults/sim-world.js';
import { SimGroups } from '../../src/metadata/sim-groups.js';
import { Transcript } from '../transcript.js';
import { FoundingHost, type Site } from './founding-host.js';

export interface SiteOptions {
  readonly founders: number;
  /** Servers under the same name that are no founders. */
  readonly others?: number;
  /** The servers cannot delete the file, as with the Helm chart. */
  readonly isPermitReadOnly: boolean;
  /** The option `founding-from` of all servers. */
  readonly source?: string | undefined;
}

const answerMsMax = 3000;

export class FoundingSite {
  readonly world: SimWorld;
  readonly machines: readonly FoundingHost[];
  /** Names that lead to another machine, or to none. */
  readonly wrongNames = new Map<string, FoundingHost | undefined>();
  isPermitted = true;
  /** The state in the archive. Undefined while it cannot be read. */
  archive: string | undefined = 'monday';
  restoreCount = 0;
  /** What the founders have begun with. */
  data: string | undefined;
  /** Called after each survey, each answer that tells of progress, and each new identity. */
  onStep: () => void = () => {};
  plan: FoundingPlan | undefined;
  newest: ClusterMap | undefined;
  readonly #options: SiteOptions;
  readonly #transcript: Transcript;
  readonly #hosts: SimHosts;
  readonly #cutOff = new Set<FoundingHost>();
  readonly #maps = new Map<number, ClusterMap>();
  readonly #serverIds = new Set<string>();
  /** The volumes of first founders to which a volume that still exists has agreed. */
  readonly #agreements = new Map<FoundingHost, string>();

  constructor(seed: number, options: SiteOptions) {
    const world = new SimWorld(seed);
    this.world = world;
    this.#options = options;
    this.#transcript = new Transcript(world);
    this.#hosts = new SimHosts(world);
    const groups = new SimGroups(world, (number) =>
      this.machines.some(({ member }) => member?.server.number === number && member.server.isUp),
    );
    groups.slotsAtFirst = (group) =>
      this.newest?.groups.find((each) => each.group === group)?.slots ?? [];
    const site: Site = {
      world,
      hosts: this.#hosts,
      groups,
      transcript: this.#transcript,
      onMap: (map) => this.#onMap(map),
      isPermitted: () => this.isPermitted,
      readArchive: () => {
        this.restoreCount += 1;
        this.#step();
        if (this.archive === undefined) throw new Error('access denied');
        return this.archive;
      },
      survey: (from) => this.#survey(from),
      onIdentity: (host, serverId, plan) => this.#onIdentity(host, serverId, plan),
    };
    const length = options.founders + (options.others ?? 0);
    const names = Array.from({ length }, (_, at) => `10.0.0.${at + 1}`);
    const founders = names.slice(0, options.founders).map((name) => `${name}:7000`);
    this.machines = names.map((name) => new FoundingHost(site, name, founders));
    for (const machine of this.machines) machine.source = options.source;
  }

  /** Throws with the last events in words when something is wrong. */
  async play(title: string, act: () => Promise<void>): Promise<void> {
    try {
      await act();
    } catch (cause) {
      const head = `HOLT_SEED=${this.world.seed}, ${title}: ${(cause as Error).message}`;
      throw new Error([head, ...this.#transcript.lastLines.slice(-60)].join('\n'), { cause });
    }
  }

  /** Every machine is a server of the newest map, which has no others. */
  get isWhole(): boolean {
    const { newest, machines } = this;
    return (
      newest?.servers.length === machines.length &&
      machines.every(({ member }) => {
        const map = member?.server.directory?.map;
        const isListed = map?.servers.some((each) => each.serverNumber === member!.server.number);
        return isListed === true && map!.revision === newest.revision;
      })
    );
  }

  async untilWhole(): Promise<void> {
    const isWhole = await this.world.runWithPromises(120_000, () => this.isWhole);
    assert(isWhole, 'the servers have not become a cluster');
  }

  cutOff(machine: FoundingHost): void {
    this.#transcript.tell(`${machine.host}: is cut off`);
    this.#cutOff.add(machine);
    this.#hosts.cutOff(machine.host);
  }

  loseVolume(machine: FoundingHost): void {
    this.#agreements.delete(machine);
    machine.loseVolume();
  }

  /** Starts the machine, and ends its partition. */
  heal(machine: FoundingHost): void {
    this.#cutOff.delete(machine);
    this.#hosts.rejoin(machine.host);
    machine.boot();
  }

  // ---------------------------------------------------------------------------- questions

  async #survey(from: FoundingHost): Promise<Survey> {
    const find = (address: string) =>
      this.wrongNames.has(address)
        ? this.wrongNames.get(address)
        : this.machines.find((machine) => machine.address === address);
    // A name server knows only the containers that run.
    const running = this.machines.filter(({ isUp }) => isUp);
    const [founders, named] = await Promise.all([
      Promise.all(from.founders.map((address) => this.#ask(from, address, find(address)))),
      Promise.all(running.map((machine) => this.#ask(from, machine.address, machine))),
    ]);
    this.#step();
    return { founders, named };
  }

  /** Some answers are so slow that they are outdated when they arrive. */
  #ask(from: FoundingHost, address: string, to: FoundingHost | undefined): Promise<Reply> {
    const { world } = this;
    const delayMs = (): number => (world.random() < 0.03 ? answerMsMax / 2 : 5) * world.random();
    const silence = { address, kind: 'unknown', reason: 'does not answer' } as const;
    return new Promise((resolve) => {
      world.after(delayMs(), () => {
        const isCut = from !== to && [from, to!].some((each) => this.#cutOff.has(each));
        if (to === undefined || isCut) return void world.after(answerMsMax, () => resolve(silence));
        const reply = to.reply(address);
        const agreesTo = reply.kind === 'empty' ? reply.candidate.agreesTo : undefined;
        if (agreesTo !== undefined) this.#agreements.set(to, agreesTo.split(' ')[0]!);
        if (reply.kind === 'member' || agreesTo !== undefined) this.#step();
        world.after(delayMs(), () => resolve(reply));
      });
    });
  }

  #step(): void {
    this.world.after(0, () => this.onStep());
  }

  // ---------------------------------------------------------------------------- invariants

  #onIdentity(machine: FoundingHost, serverId: string, plan: FoundingPlan | undefined): void {
    assert(!this.#serverIds.has(serverId), `${machine.host} has taken an identity a second time`);
    this.#serverIds.add(serverId);
    if (plan !== undefined && plan.clusterId !== this.plan?.clusterId) {
      assert(this.plan === undefined, `${machine.host} has founded a second cluster`);
      assert(this.isPermitted, `${machine.host} has founded without permission`);
      const isItsFirstVolume = [...this.#agreements.values()].every((id) => id === serverId);
      assert(isItsFirstVolume, `${machine.host} has founded after it lost its volume`);
      this.plan = plan;
      this.data = machine.member!.data;
      assert.equal(this.data?.split(' ')[0], machine.source, 'it has not restored its source');
    }
    if (plan !== undefined)
      assert.equal(machine.member!.data, this.data, `${machine.host} has begun with other data`);
    if (!this.#options.isPermitReadOnly) this.isPermitted = false;
    this.#step();
  }

  #onMap(map: ClusterMap): void {
    // That of a founder before the metadata group has a leader.
    if (map.revision === 0) return;
    const known = this.#maps.get(map.revision);
    if (known !== undefined) assert.deepEqual(map, known, `two maps of revision ${map.revision}`);
    else this.#maps.set(map.revision, map);
    if (map.revision > (this.newest?.revision ?? 0)) this.newest = map;
    const successors = map.servers.filter(({ serverNumber }) => isInReplacement(map, serverNumber));
    const hosts = new Set(successors.map(({ host }) => host));
    assert(hosts.size <= 1, `${[...hosts].join(' and ')} are replaced at the same time`);
  }
}

// A machine whose server starts with the option `founders`: the real `Founder` on a disk that
// forgets, and from the moment it has an identity a `Server` with a real replica of group 0.

import type { RaftEffects } from '../../../raft/index.js';
import type { FoundingPlan, Introduction, ServerRecord } from '../../../src/cluster/index.js';
import { Founder, type FoundingSource } from '../../../src/metadata/founder.js';
import type { Reply, Survey } from '../../../src/metadata/founding.js';
import { askToJoin, type JoinValue } from '../../../src/metadata/join-request.js';
import { metadataMember } from '../../../src/metadata/voters.js';
import { FaultyFiles, PowerLost } from '../../faults/faulty-files.js';
import { SimClock } from '../../faults/sim-world.js';
import { Server, type ServerOptions, secret } from './server.js';

/** What the machines share. */
export interface Site extends Pick<ServerOptions, 'world' | 'hosts' | 'groups' | 'transcript'> {
  readonly onMap: ServerOptions['onMap'];
  readonly isPermitted: () => boolean;
  /** The digest of what a restore would get now. Throws if the archive cannot be read. */
  readonly readArchive: () => string;
  readonly survey: (from: FoundingHost) => Promise<Survey>;
  /** A server has got an identity. It has a plan unless it joined. */
  readonly onIdentity: (host: FoundingHost, serverId: string, plan?: FoundingPlan) => void;
}

interface Member {
  readonly clusterId: string;
  readonly server: Server;
  readonly plan: FoundingPlan | undefined;
  /** The digest of the data with which it began as a founder. */
  readonly data: string | undefined;
}

/** All that is gone when the volume is lost. */
interface Volume {
  readonly files: FaultyFiles;
  /** As in `joining.json`. */
  readonly joinIds: Pick<ServerRecord, 'serverId' | 'directoryReplicaId'>;
  /** The digest of what is in `founding-data`. */
  data?: string;
  member?: Member;
}

const directory = '/holt';
const basePort = 7000;

export class FoundingHost {
  readonly host: string;
  /** Its option `founders`. A change takes effect at the next start. */
  founders: readonly string[];
  /** Its option `founding-from`, likewise. */
  source: string | undefined;
  /** The last reason that it has logged. */
  waitsFor = '';
  readonly #site: Site;
  #volume: Volume;
  #life: { founder?: Founder } | undefined;

  constructor(site: Site, host: string, founders: readonly string[]) {
    this.#site = site;
    this.host = host;
    this.founders = founders;
    this.#volume = this.#newVolume();
  }

  get address(): string {
    return `${this.host}:${basePort}`;
  }

  get isUp(): boolean {
    return this.#life !== undefined;
  }

  get member(): Member | undefined {
    return this.#volume.member;
  }

  /** What it answers when it is asked as `address`. */
  reply(address: string): Reply {
    const { member } = this;
    if (member?.server.directory !== undefined) {
      const { clusterId, plan, server } = member;
      const directory = metadataMember(server.record);
      const introduction = { format: 2, clusterId, directory, ...(plan && { plan }) } as const;
      return { address, kind: 'member', introduction };
    }
    const candidate = member === undefined ? this.#life?.founder?.candidate : undefined;
    if (candidate !== undefined) return { address, kind: 'empty', candidate };
    return { address, kind: 'unknown', reason: 'does not answer' };
  }

  boot(): void {
    if (this.isUp) return;
    const life = {};
    this.#life = life;
    if (this.member !== undefined) return this.member.server.boot();
    this.#tell('starts empty');
    this.#form(life).catch((error: Error) => {
      if (this.#life !== life) return;
      if (error instanceof PowerLost) return this.end('power');
      this.#site.world.after(0, () => {
        throw error;
      });
    });
  }

  end(how: 'kill' | 'power'): void {
    if (!this.isUp) return;
    const { world, hosts } = this.#site;
    const server = this.member?.server;
    this.#life = undefined;
    if (server?.isUp) return how === 'kill' ? server.kill() : server.losePower();
    this.#tell(how === 'kill' ? 'dies' : 'loses power');
    hosts.leave(this.host);
    if (how === 'kill') this.#volume.files.kill(world.random);
    else this.#volume.files.powerCut(world.random);
  }

  loseVolume(): void {
    this.end('power');
    this.#tell('loses its volume');
    this.#volume = this.#newVolume();
  }

  /** The power goes in the middle of the nth operation on the files of its `Founder`. */
  cutPowerAt(nth: number): void {
    this.#volume.files.cutAt(nth);
  }

  #newVolume(): Volume {
    const { world } = this.#site;
    const files = new FaultyFiles({ later: (callback) => world.after(1, callback) });
    files.makeDirectory(directory);
    const chance = world.chance();
    const joinIds = {
      serverId: chance.bytes(16).toString('hex'),
      directoryReplicaId: chance.bytes(20).toString('hex'),
    };
    return { files, joinIds };
  }

  async #form(life: { founder?: Founder }): Promise<void> {
    const { world, hosts, isPermitted, survey } = this.#site;
    const isAlive = (): boolean => this.#life === life;
    const effects: RaftEffects = {
      files: this.#volume.files,
      network: hosts.networkOf(this.host, isAlive),
      timers: world.timersFor(isAlive),
      clock: new SimClock(world, 1000),
      chance: world.chance(),
    };
    const pause = () =>
      new Promise<void>((resolve) => effects.timers.after(600 * world.random(), resolve));
    life.founder = new Founder({
      directory,
      address: { host: this.host, basePort },
      founders: this.founders,
      groups: 1,
      source: this.#foundingSource(pause),
      effects,
      isPermitted,
      survey: () => new Promise((resolve) => survey(this).then((it) => isAlive() && resolve(it))),
      begin: async (plan, { serverId, restored }) => {
        if (restored !== undefined) await pause();
        const record = plan.servers.find((server) => server.serverId === serverId)!;
        this.#becomeMember(plan.clusterId, record, plan, restored && this.#volume.data);
      },
      join: (member) => this.#join(member, effects, isAlive),
      onWaiting: (reason) => {
        this.waitsFor = reason;
        this.#tell(`waits: ${reason}`);
      },
    });
    await life.founder.run();
    // A server takes a moment to open its ports.
    effects.timers.after(200 * world.random(), () => this.member!.server.boot());
  }

  #foundingSource(pause: () => Promise<void>): FoundingSource | undefined {
    const { source: name } = this;
    if (name === undefined) return undefined;
    const restore = async () => {
      this.#tell(`restores ${name}`);
      this.#volume.data = `unfinished at ${this.host}`;
      const digest = `${name} ${this.#site.readArchive()}`;
      await pause();
      this.#volume.data = digest;
      return { digest, groups: 2 };
    };
    return { name, restore };
  }

  async #join(
    { clusterId, directory }: Introduction,
    effects: RaftEffects,
    isAlive: () => boolean,
  ) {
    const newcomer = { host: this.host, basePort, serverNumber: 0, ...this.#volume.joinIds };
    const request = { clusterId, directory, busSecret: secret, newcomer, mayReplace: true };
    const answer = await askToJoin(request, effects);
    if (!isAlive()) return new Promise<never>(() => {});
    if (answer.kind === 'refused') return answer.text;
    const joined = answer.value as JoinValue;
    this.#becomeMember(clusterId, joined.server).setUp(joined);
    return undefined;
  }

  #becomeMember(
    clusterId: string,
    record: ServerRecord,
    plan?: FoundingPlan,
    data?: string,
  ): Server {
    this.#tell(`is server ${record.serverNumber} of ${clusterId}`);
    const server = new Server({
      ...this.#site,
      clusterId,
      record,
      founders: plan?.servers ?? [],
      numberOf: () => undefined,
      anybody: () => record,
    });
    this.#volume.member = { clusterId, server, plan, data };
    this.#site.onIdentity(this, record.serverId, plan);
    return server;
  }

  #tell(text: string): void {
    this.#site.transcript.tell(`${this.host}: ${text}`);
  }
}

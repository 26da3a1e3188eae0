// One life of the uploader's process, with its connections to the replicas and the bucket.
// It takes the place of `UploadLoop` and `BusCluster`, which need real timers and sockets.

import { AssertionError } from 'node:assert';
import type { Clock } from '../../../raft/index.js';
import { ForkError } from '../../../src/backup/archive/forks.js';
import type { UploaderOptions } from '../../../src/backup/archive/maintenance.js';
import type { SourceCluster } from '../../../src/backup/archive/replicas.js';
import { Uploader } from '../../../src/backup/archive/uploader.js';
import { type ArchiveSource, callSource } from '../../../src/group/index.js';
import { ObjectStoreError } from '../../../src/object-store/index.js';
import { shuffled } from '../../faults/seeded-random.js';
import type { SimWorld } from '../../faults/sim-world.js';
import type { Cluster } from '../cluster.js';
import type { SimServer } from '../sim-server.js';
import type { Transcript } from '../transcript.js';
import type { Bucket } from './bucket.js';
import type { ArchivePlan } from './plan.js';

export interface SimUploaderOptions {
  readonly name: string;
  readonly world: SimWorld;
  readonly transcript: Transcript;
  readonly plan: ArchivePlan;
  readonly clusters: readonly Cluster[];
  readonly bucket: Bucket;
  /** Of its server. */
  readonly clock: Clock;
  readonly hasFaults: () => boolean;
  /** Ends the run. The uploader would catch an error that is thrown. */
  readonly fail: (error: unknown) => void;
}

/** So that whole transactions come between the answers of two groups. */
const latePositions = 0.15;
const answerMs = 300;
const snapshotMs = 2_000;
const slowBucketMsMax = 500;
const maintenancePauseMs = 100;

export class SimUploader {
  isAlive = true;
  readonly #options: SimUploaderOptions;

  constructor(options: SimUploaderOptions) {
    this.#options = options;
    const { name, world, transcript, plan, bucket, clock, clusters } = options;
    transcript.tell(`${name} starts`);
    const uploaderOptions: UploaderOptions = {
      objects: bucket.connect(name, () => this.#carryForBucket()),
      clusterId: clusters[0]!.servers[0]!.identity.clusterId,
      keepMs: plan.keepMs,
      cluster: () => this.#look(),
      clock: { wallMs: () => clock.wallMs(), monotonicMs: () => plan.clockSpeed * world.nowMs },
      timers: world.timersFor(() => this.isAlive),
      random: world.random,
      log: (_level, text, fields) => transcript.tell(`${name}: ${text} ${JSON.stringify(fields)}`),
    };
    let uploader: Uploader | undefined;
    void this.#repeat(plan.periodMs, async () => {
      uploader ??= await Uploader.open(uploaderOptions);
      await uploader.upload().catch((error) => {
        // Two uploaders may both have found the bucket empty. Any other `ForkError` is a bug.
        if (!(error instanceof ForkError && /earlier archive/.test(error.message))) throw error;
        uploader = undefined;
      });
    });
    void this.#repeat(maintenancePauseMs, async () => uploader?.maintenance.run());
  }

  /** Requests that it has sent still arrive. */
  kill(): void {
    if (this.isAlive) this.#options.transcript.tell(`${this.#options.name} is killed`);
    this.isAlive = false;
  }

  async #repeat(pauseMs: number, work: () => Promise<void>): Promise<void> {
    const { name, transcript, fail } = this.#options;
    while (this.isAlive) {
      await work().catch((error: Error) => {
        if (isBug(error)) fail(error);
        transcript.tell(`${name} fails: ${error.message}`);
      });
      await this.#step(2 * pauseMs);
    }
  }

  /** Waits for a random time, or for ever if the process is dead. */
  #step(msMax: number): Promise<void> {
    const { world, plan } = this.#options;
    if (this.#strikes(plan.kills)) this.kill();
    return new Promise((resolve) => {
      if (this.isAlive) world.after(msMax * world.random() ** 2, resolve);
    });
  }

  #strikes(share: number): boolean {
    return this.#options.hasFaults() && this.#options.world.random() < share;
  }

  async #carryForBucket(): Promise<void> {
    const { plan, bucket } = this.#options;
    await this.#step(bucket.outage === 'slow' ? slowBucketMsMax : plan.bucketMsMax);
    if (bucket.outage === 'dead' || this.#strikes(plan.loss)) {
      throw new ObjectStoreError('failed', 'The bucket does not answer');
    }
  }

  async #look(): Promise<SourceCluster> {
    const { world, plan, clusters } = this.#options;
    const groups = clusters
      .filter(({ isOver }) => !isOver)
      .map(({ group: { group }, voters, learners, leftOut }) => {
        const replicas = shuffled([...voters, ...learners], world.random).map((server) => {
          return { serverNumber: server.number, source: this.#sourceOf(server) };
        });
        return { group, leftOut, replicas };
      });
    const removedGroups = clusters.filter(({ isOver }) => isOver).map(({ group }) => group.group);
    await this.#step(plan.busMsMax);
    return { groups, removedGroups, users: 'users' };
  }

  #sourceOf(server: SimServer): ArchiveSource {
    const ask = async (method: string, ...args: unknown[]): Promise<unknown> => {
      const { busMsMax } = this.#options.plan;
      const isLate = method === 'position' && this.#strikes(latePositions);
      await this.#step(isLate ? answerMs : busMsMax);
      const answer = await this.#call(server, method, args).finally(() => this.#step(busMsMax));
      return typeof answer === 'string' ? JSON.parse(answer) : answer;
    };
    return new Proxy({} as ArchiveSource, { get: (_, method: string) => ask.bind(this, method) });
  }

  #call(server: SimServer, method: string, args: unknown[]): Promise<Buffer | string> {
    const { world, plan, fail } = this.#options;
    return new Promise((resolve, reject) => {
      if (!server.isRunning) return reject(new Error('it does not run'));
      const { process } = server;
      const timeoutMs = method === 'beginBase' ? snapshotMs : answerMs;
      const cancel = world.after(timeoutMs, () => reject(new Error('it does not answer')));
      if (this.#strikes(plan.loss)) reject(new Error('the connection broke'));
      const onError = (error: Error): void => {
        if (process.isAlive && isBug(error)) fail(error);
        reject(error);
      };
      process.timers.run(() => {
        callSource(process.archiveSource!, method, args).then(resolve, onError).finally(cancel);
      });
    });
  }
}

/** No fault of a simulation explains these. */
function isBug(error: Error): boolean {
  return [AssertionError, TypeError, RangeError, ForkError].some((type) => error instanceof type);
}

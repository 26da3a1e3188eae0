// The archive of a run: its uploaders and their faults, and checks of everything that they store.
//
// Uploaders use promises, so they only work while the world runs by `runWithPromises`.

import assert from 'node:assert/strict';
import { brotliDecompressSync } from 'node:zlib';
import { decodeLogObject, type LogObject } from '../../../src/backup/archive/log-object.js';
import type { Manifest } from '../../../src/backup/archive/manifest.js';
import { checkpointFor, rangesOf, rangesText } from '../../../src/backup/archive/ranges.js';
import type { SimWorld } from '../../faults/sim-world.js';
import { type Cluster, clockBoundsOf } from '../cluster.js';
import type { Plan } from '../plan.js';
import type { Transcript } from '../transcript.js';
import type { Watchers } from '../watchers.js';
import { Bucket } from './bucket.js';
import { CommittedLogs } from './committed-logs.js';
import { checkLastFlush, type LastFlushOptions } from './last-flush.js';
import type { ArchivePlan } from './plan.js';
import type { Expected } from './restored-state.js';
import { Restores } from './restores.js';
import { SimUploader } from './sim-uploader.js';

export interface ArchivingOptions {
  readonly world: SimWorld;
  readonly transcript: Transcript;
  readonly plan: Plan;
  readonly groups: readonly { readonly cluster: Cluster; readonly watchers: Watchers }[];
}

export interface ArchiveCoverage {
  readonly uploaders: number;
  readonly archivedEntries: number;
  readonly gaps: number;
  /** Besides manifests. */
  readonly deletedObjects: number;
  readonly restores: number;
  readonly refusedRestores: number;
  readonly restoresBeforeFlush: number;
}

/** So often an uploader may start, and an outage may begin or end, each with this chance. */
const tickMs = 100;
const chancePerTick = 0.08;
const overlapMsMax = 1_000;

export class Archiving {
  readonly #options: ArchivingOptions;
  readonly #plan: ArchivePlan;
  readonly #clusters: readonly Cluster[];
  readonly #bucket: Bucket;
  readonly #logs = new CommittedLogs();
  readonly #uploaders: SimUploader[] = [];
  readonly #logObjects: (LogObject & { readonly group: number })[] = [];
  readonly #gaps = new Set<string>();
  /** The one that a reader would use. */
  #manifest: Manifest | undefined;
  #hasFaults = true;

  constructor(options: ArchivingOptions) {
    const { world, transcript, plan, groups } = options;
    this.#options = options;
    this.#plan = plan.archive!;
    this.#clusters = groups.map(({ cluster }) => cluster);
    this.#bucket = new Bucket(world, transcript, (key, bytes) => {
      // In an event of its own, because the uploader would catch a failure.
      world.after(0, () => this.#onPut(key, bytes));
    });
    for (const { cluster, watchers } of groups) {
      watchers.onEntry = (entry) => {
        const { latestMs } = clockBoundsOf(this.#clusters.flatMap(({ servers }) => servers));
        this.#logs.onApplied(cluster.group.group, entry, latestMs);
      };
    }
    world.after(this.#plan.startMs, () => this.#tick());
  }

  /** Ends the faults, and runs an uploader until the archive has all that is committed now. */
  async catchUp(msMax: number): Promise<void> {
    this.#hasFaults = false;
    this.#bucket.outage = undefined;
    if (this.#alive.length === 0) this.#startUploader();
    const ends = this.#clusters.map(({ group }) => this.#logs.of(group.group).length);
    const isDone = (): boolean => {
      const manifest = this.#manifest;
      const range = manifest && rangesOf(manifest).at(-1);
      const checkpoint = range && checkpointFor(manifest!, range.untilMs);
      return (
        checkpoint !== undefined &&
        this.#clusters.every(
          ({ isOver, group }, at) => isOver || checkpoint.indexes[group.group]! >= ends[at]!,
        )
      );
    };
    const isInTime = await this.#options.world.runWithPromises(msMax, isDone);
    const { checkpoint, gaps } = this.#manifest ?? {};
    const facts = [this.#manifest && rangesText(this.#manifest), ends, checkpoint, gaps];
    assert(isInTime, `The archive does not catch up: ${JSON.stringify(facts)}`);
    for (const uploader of this.#alive) uploader.kill();
  }

  /** When the run is over. */
  async check(
    expected: Omit<Expected, 'logs'>,
    lastFlush: Pick<LastFlushOptions, 'events' | 'history' | 'servers'>,
    scratch: string,
  ): Promise<ArchiveCoverage> {
    const logs = this.#logs;
    for (const { group, entries } of this.#logObjects) {
      for (const entry of entries) logs.assertCommitted(group, entry);
    }
    const restores = new Restores({ ...expected, logs }, this.#options.world.random, scratch);
    await restores.check(this.#bucket.states);
    const { world } = this.#options;
    const isChecked = await checkLastFlush({ ...lastFlush, world, logs, scratch });
    return {
      uploaders: this.#uploaders.length,
      archivedEntries: this.#logObjects.reduce((sum, { entries }) => sum + entries.length, 0),
      gaps: this.#gaps.size,
      deletedObjects: this.#bucket.deletedObjects,
      ...restores.coverage,
      restoresBeforeFlush: Number(isChecked),
    };
  }

  get #alive(): readonly SimUploader[] {
    return this.#uploaders.filter(({ isAlive }) => isAlive);
  }

  #tick(): void {
    if (!this.#hasFaults) return;
    const [{ world, transcript }, bucket] = [this.#options, this.#bucket];
    world.after(tickMs, () => this.#tick());
    if (this.#plan.hasOutages && world.random() < chancePerTick) {
      bucket.outage = bucket.outage ? undefined : world.random() < 0.5 ? 'slow' : 'dead';
      transcript.tell(`the bucket is ${bucket.outage ?? 'back'}`);
    }
    const [first, second] = this.#alive;
    if (first === undefined) this.#startUploader();
    else if (second === undefined && this.#plan.hasOverlaps && world.random() < chancePerTick) {
      const both = [first, this.#startUploader()];
      world.after(overlapMsMax * world.random(), () => {
        if (both.every(({ isAlive }) => isAlive)) both[world.integer(0, 1)]!.kill();
      });
    }
  }

  #startUploader(): SimUploader {
    const { world, transcript } = this.#options;
    const { servers } = this.#clusters[0]!;
    const uploader = new SimUploader({
      name: `uploader ${this.#uploaders.length + 1}`,
      world,
      transcript,
      plan: this.#plan,
      clusters: this.#clusters,
      bucket: this.#bucket,
      clock: servers[world.integer(0, servers.length - 1)]!.clock,
      hasFaults: () => this.#hasFaults,
      fail: (error) => world.after(0, () => assert.fail(error as Error)),
    });
    this.#uploaders.push(uploader);
    return uploader;
  }

  #onPut(key: string, bytes: Buffer): void {
    if (key.startsWith('manifests/')) return this.#onManifest(JSON.parse(String(bytes)));
    const group = Number(/^group-(\d+)\/log-/.exec(key)?.[1] ?? 0);
    if (group === 0) return;
    const { entries } = decodeLogObject(brotliDecompressSync(bytes));
    this.#logObjects.push({ group, entries });
    const { index } = entries.at(-1)!;
    const isCommitted =
      index <= this.#logs.of(group).length ||
      this.#clusters[group - 1]!.running.some(({ node }) => index <= node.status().commitIndex);
    assert(isCommitted, `Entry ${index} of group ${group} is archived before it is committed`);
  }

  #onManifest(manifest: Manifest): void {
    if (manifest.sequence >= (this.#manifest?.sequence ?? 0)) this.#manifest = manifest;
    assert(!manifest.isForked, 'An uploader reports a fork, and there is only one cluster');
    if (manifest.checkpoint !== undefined) this.#logs.assertConsistent(manifest.checkpoint);
    for (const { group, reason, fromMs } of manifest.gaps) {
      assert(reason !== 'damaged', `An uploader misses objects of group ${group}`);
      assert(reason !== 'compacted' || this.#mayLoseLog, `Group ${group} has not kept its backlog`);
      this.#gaps.add(`${group} ${fromMs}`);
    }
  }

  /**
   * Even without a limit, another uploader may have released the log, or the replicas that have it
   * may be removed, or be away for too long.
   */
  get #mayLoseLog(): boolean {
    const { backlogBytesMax, hasOverlaps, clockSpeed } = this.#plan;
    const { membership } = this.#options.plan.rates;
    return backlogBytesMax < Infinity || hasOverlaps || membership > 0 || clockSpeed > 1;
  }
}

// The slow work of an uploader, beside the upload of the log: bases, checks and deletion. It does
// one thing at a time, so it never deletes the parts of a base that it is uploading.

import type { Clock, Timers } from '../../../raft/internal.js';
import { mapConcurrently } from '../../object-store/index.js';
import { uploadBase } from './bases.js';
import { Check, recordDamage } from './check.js';
import { type Base, chainOf, type Manifest } from './manifest.js';
import type { ManifestWriter } from './manifest-writer.js';
import type { Objects } from './objects.js';
import type { SourceCluster, SourceGroup } from './replicas.js';
import { basePeriodMs, dropExpired, isBaseDue, isCheckDue } from './retention.js';

export interface UploaderOptions extends Pick<Manifest, 'encryptTo' | 'host'> {
  readonly objects: Objects;
  readonly clusterId: string;
  readonly keepMs: number;
  readonly cluster: () => Promise<SourceCluster>;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'every'>;
  readonly random: () => number;
  readonly log: (level: 'info' | 'error', text: string, fields: object) => void;
}

/** A check reads about so many objects of each group, chosen at random. */
const readsPerCheck = 8;
const removalsAtOnce = 8;

export class Maintenance {
  readonly #options: UploaderOptions;
  readonly #writer: ManifestWriter;
  /** By group: bases that are not in the manifest yet. */
  readonly #uploaded = new Map<number, Base>();

  constructor(options: UploaderOptions, writer: ManifestWriter) {
    this.#options = options;
    this.#writer = writer;
  }

  /** Does what is due, and then throws the first error. */
  async run(): Promise<void> {
    const [{ clock, keepMs }, { draft, saved, hasSaved }] = [this.#options, this.#writer];
    if (!hasSaved) return;
    const errors: unknown[] = [];
    const basesOf = ({ groups }: Manifest) => JSON.stringify(groups.map(({ bases }) => bases));
    const isSettled = this.#uploaded.size === 0 && basesOf(draft) === basesOf(saved);
    if (isSettled && isCheckDue(draft, clock.wallMs(), keepMs)) {
      await this.#check().catch((error) => errors.push(error));
    }
    for (const group of (await this.#options.cluster()).groups) {
      await this.#uploadBaseIfDue(group).catch((error) => errors.push(error));
    }
    if (errors.length > 0) throw errors[0];
  }

  /** A base counts once the checkpoint includes it. Until then the others may lack its causes. */
  addBases(): void {
    const { draft } = this.#writer;
    for (const [group, base] of this.#uploaded) {
      if (!draft.removedGroups.includes(group)) {
        if (base.index > (draft.checkpoint?.indexes[group] ?? 0)) continue;
        chainOf(draft, group)!.bases.push(base);
      }
      this.#uploaded.delete(group);
    }
  }

  async #uploadBaseIfDue(source: SourceGroup): Promise<void> {
    const [{ objects, clock, timers, keepMs, log }, { draft }] = [this.#options, this.#writer];
    const { group } = source;
    const chain = chainOf(draft, group);
    const takenMs = Math.floor(clock.wallMs());
    if (chain === undefined || this.#uploaded.has(group)) return;
    if (!isBaseDue(draft, chain, takenMs, keepMs)) return;
    const before = { takenMs, logBytes: chain.logBytes, leftOutCount: chain.leftOut.length };
    const base = await uploadBase(objects, source, timers);
    this.#uploaded.set(group, { ...base, ...before, encryptTo: draft.encryptTo });
    log('info', 'base backup archived', { group, index: base.index, bytes: base.byteLength });
  }

  /** What one check drops from the manifest, the next one deletes. */
  async #check(): Promise<void> {
    const [{ objects, clock, random, keepMs, log }, writer] = [this.#options, this.#writer];
    const { draft, saved, storeMs } = writer;
    const unused: string[] = [];
    const check = await Check.run(objects, saved, {
      isRead: (name, count) =>
        saved.check?.changed.includes(name) || random() * count < readsPerCheck,
      onUnused(name, modifiedMs) {
        // A younger object may belong to another uploader.
        const isOld = storeMs - modifiedMs > basePeriodMs(keepMs);
        if (isOld && !mayBeUploading(saved, name)) unused.push(name);
      },
    });
    const { damage, requests, changed } = check;
    const [example] = damage.values();
    if (example) log('error', 'the archive is damaged', { objects: damage.size, example });
    recordDamage(draft, check);
    if (damage.has(draft.users?.name ?? '')) draft.users = undefined;
    draft.check = { ms: Math.floor(clock.wallMs()), requests, changed };
    // The manifests of others may need more.
    if (writer.others.length > 0) return;
    const longestMs = Math.max(keepMs, (await this.#options.cluster()).keepMs ?? 0);
    // One wrong clock must not expire everything.
    dropExpired(draft, Math.min(clock.wallMs(), storeMs), longestMs);
    // The objects may belong to manifests that were deleted by mistake, and will be put back.
    if (Math.abs(storeMs - saved.createdMs) < longestMs) return;
    for await (const _ of mapConcurrently(unused, removalsAtOnce, (it) => objects.remove(it)));
    await objects.abortUploads((name) => !mayBeUploading(saved, name));
  }
}

/** Whether the upload of the log may have written this object since `saved`, or may still do so. */
function mayBeUploading(saved: Manifest, name: string): boolean {
  const [, group, kind, index] = /^group-(\d+)\/(\w+)-(\d+)/.exec(name) ?? [];
  // Manifests and users are named by time.
  if (group === undefined) return Number(/\d+/.exec(name)) >= saved.sequence;
  if (kind === 'base' || saved.removedGroups.includes(Number(group))) return false;
  const lastIndex = chainOf(saved, Number(group))?.last.index ?? 0;
  return kind === 'page' ? Number(index) >= lastIndex : Number(index) > lastIndex;
}

// The slow work of an uploader, beside the upload of the log: bases, checks and deletion. It does
// one thing at a time, so it never deletes the parts of a base that it is uploading.

import type { Clock, Timers } from '../../../raft/internal.js';
import { mapConcurrently } from '../../object-store/index.js';
import { uploadBase } from './bases.js';
import { Check, recordDamage } from './check.js';
import { assertUnreferenced } from './invariants.js';
import { archivedIndex, type Base, chainOf, existingChain, type Manifest } from './manifest.js';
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

  /** Does what is due. One failure does not stop the rest, and the first is thrown at the end. */
  async run(): Promise<void> {
    const { clock, keepMs } = this.#options;
    const { draft, hasSaved } = this.#writer;
    if (!hasSaved) return;
    const errors: unknown[] = [];
    if (this.#areBasesSaved() && isCheckDue(draft, clock.wallMs(), keepMs)) {
      await this.#checkAndDelete().catch((error) => errors.push(error));
    }
    for (const group of (await this.#options.cluster()).groups) {
      await this.#uploadBaseIfDue(group).catch((error) => errors.push(error));
    }
    if (errors.length > 0) throw errors[0];
  }

  /**
   * Adds the uploaded bases to the draft once its checkpoint includes them. Before that, a base may
   * have the effect of a transaction whose decision the log of another group still lacks.
   */
  addBases(): void {
    const { draft } = this.#writer;
    for (const [group, base] of this.#uploaded) {
      if (!draft.removedGroups.includes(group)) {
        if (base.index > (draft.checkpoint?.indexes[group] ?? 0)) continue;
        existingChain(draft, group).bases.push(base);
      }
      this.#uploaded.delete(group);
    }
  }

  /** A check would take the parts of a base that the saved manifest lacks for unused objects. */
  #areBasesSaved(): boolean {
    const { draft, saved } = this.#writer;
    const basesOf = ({ groups }: Manifest) => JSON.stringify(groups.map(({ bases }) => bases));
    return this.#uploaded.size === 0 && basesOf(draft) === basesOf(saved);
  }

  async #uploadBaseIfDue(source: SourceGroup): Promise<void> {
    const { objects, clock, timers, keepMs, log } = this.#options;
    const { draft } = this.#writer;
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

  /**
   * Expiry takes two checks. One drops old bases and log objects from the draft. The next finds
   * that the saved manifest no longer refers to them, and deletes them.
   */
  async #checkAndDelete(): Promise<void> {
    const { clock, keepMs } = this.#options;
    // The upload of the log goes on meanwhile, and may save further manifests.
    const { draft, saved, storeMs } = this.#writer;
    const unused = await this.#check(saved, storeMs);
    // The manifest of another uploader may need objects that this one does not.
    if (this.#writer.others.length > 0) return;
    const longestKeepMs = Math.max(keepMs, (await this.#options.cluster()).keepMs ?? 0);
    // The earlier of two clocks, so that one that is far ahead cannot expire everything.
    dropExpired(draft, Math.min(clock.wallMs(), storeMs), longestKeepMs);
    // A young archive may have been begun because the manifests of an older one were deleted by
    // mistake. The unused objects are then those of the older one, which can still be repaired.
    if (Math.abs(storeMs - saved.createdMs) < longestKeepMs) return;
    await this.#delete(unused, saved);
  }

  /** Records damage in the draft. Returns the old objects that `saved` does not refer to. */
  async #check(saved: Manifest, storeMs: number): Promise<string[]> {
    const { objects, clock, random, keepMs, log } = this.#options;
    const { draft } = this.#writer;
    const unused: string[] = [];
    const check = await Check.run(objects, saved, {
      isRead: (name, count) =>
        saved.check?.changed.includes(name) || random() * count < readsPerCheck,
      onUnused(name, modifiedMs) {
        // A younger object may belong to another uploader that has not written a manifest yet.
        const isOld = storeMs - modifiedMs > basePeriodMs(keepMs);
        if (isOld && !mayBeUploading(saved, name)) unused.push(name);
      },
    });
    const { damage, requests, changed } = check;
    const [example] = damage.values();
    if (example) log('error', 'the archive is damaged', { objects: damage.size, example });
    recordDamage(draft, check);
    // The next upload then writes the users again.
    if (draft.users !== undefined && damage.has(draft.users.name)) draft.users = undefined;
    draft.check = { ms: Math.floor(clock.wallMs()), requests, changed };
    return unused;
  }

  /** This is the only place that deletes archived data. */
  async #delete(unused: readonly string[], checked: Manifest): Promise<void> {
    const { objects } = this.#options;
    const { draft, saved } = this.#writer;
    for (const manifest of [checked, saved, draft]) assertUnreferenced(unused, manifest);
    const removals = mapConcurrently(unused, removalsAtOnce, (name) => objects.remove(name));
    await Array.fromAsync(removals);
    await objects.abortUploads((name) => !mayBeUploading(checked, name));
  }
}

/** Whether the upload of the log may have written this object since `saved`, or may still do so. */
function mayBeUploading(saved: Manifest, name: string): boolean {
  const [, group, kind, index] = /^group-(\d+)\/(\w+)-(\d+)/.exec(name) ?? [];
  // Manifests and lists of users are named by their time, which is also the manifest's number.
  if (group === undefined) return Number(/\d+/.exec(name)) >= saved.sequence;
  // Bases are not uploaded during a check, and a removed group has no more log.
  if (kind === 'base' || saved.removedGroups.includes(Number(group))) return false;
  const lastIndex = archivedIndex(saved, Number(group));
  // A page is named by the last of its log objects, which `saved` may have listed itself.
  return kind === 'page' ? Number(index) >= lastIndex : Number(index) > lastIndex;
}

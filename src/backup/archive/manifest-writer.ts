// The manifests of one uploader, among those that others have written.
//
// Each manifest is complete by itself. So when two uploaders of a cluster overlap, the manifests of
// both are valid, and those of the one that continues replace the others.

import assert from 'node:assert/strict';
import { areForked } from './forks.js';
import { assertContinues, assertSound } from './invariants.js';
import {
  archivedIndex,
  type Manifest,
  manifestFolder,
  newManifest,
  readManifests,
  type StoredManifest,
} from './manifest.js';
import { type Objects, padded } from './objects.js';

/** The previous manifest stays too: a reader may just have listed it, or the newest get damaged. */
const keptCount = 2;
const removalsMax = 32;
/** A listing begins this long before the oldest known manifest, for uploaders with a slow clock. */
const listedMarginMs = 3_600_000;

export class ManifestWriter {
  /** What the next manifest will have. */
  readonly draft: Manifest;
  /** The last one that is known to be stored. */
  saved: Manifest;
  /** As of the last listing, and newest first. */
  others: readonly StoredManifest[] = [];
  /** When the newest manifest was written, by the clock of the store. */
  storeMs = 0;
  readonly #objects: Objects;
  /** Oldest first. */
  readonly #own: string[] = [];
  /** Damaged ones, and those that are too many to read. */
  #useless: string[] = [];

  /**
   * Continues the newest intact manifest of the oldest archive. There is a younger one if an
   * uploader has found the path empty, as before a mount.
   */
  static async open(objects: Objects, clusterId: string, nowMs: number): Promise<ManifestWriter> {
    const listed = await objects.list(manifestFolder);
    const { intact, damaged } = await readManifests(objects, listed.keys());
    if (intact.length === 0 && damaged.length > 0) {
      throw objects.damage(manifestFolder, 'has no intact manifest. Use another path');
    }
    const [best] = intact.toSorted(
      (one, other) => one.manifest.createdMs - other.manifest.createdMs,
    );
    const writer = new ManifestWriter(objects, best?.manifest ?? newManifest(clusterId, nowMs));
    writer.others = intact;
    return writer;
  }

  private constructor(objects: Objects, manifest: Manifest) {
    this.#objects = objects;
    this.saved = manifest;
    this.draft = structuredClone(manifest);
  }

  get hasSaved(): boolean {
    return this.#own.length > 0;
  }

  /**
   * Updates `others`. Returns false if the last manifest of this uploader is gone. Unless
   * `isComplete`, it skips the range in which earlier listings have found nothing.
   */
  async list(isComplete: boolean): Promise<boolean> {
    const known = [...this.#own, ...this.#useless, ...this.others.map(({ name }) => name)];
    const [oldest] = known.sort();
    const fromMs = isComplete || oldest === undefined ? 0 : sequenceOf(oldest) - listedMarginMs;
    const from = fromMs > 0 ? padded(fromMs) : undefined;
    const listed = await this.#objects.list(manifestFolder, from);
    const names = [...listed.keys()].filter((name) => !this.#own.includes(name));
    const { intact, damaged, unread } = await readManifests(this.#objects, names);
    this.others = intact;
    this.#useless = [...damaged, ...unread];
    this.storeMs = [...listed.values()].reduce((ms, it) => Math.max(ms, it.modifiedMs), 0);
    const newestOwn = this.#own.at(-1);
    return newestOwn === undefined || listed.has(newestOwn);
  }

  async save(nowMs: number): Promise<void> {
    const { draft } = this;
    const highest = Math.max(draft.sequence, this.others[0]?.manifest.sequence ?? 0);
    draft.sequence = Math.max(highest + 1, nowMs);
    const manifest = structuredClone(draft);
    assertSound(manifest);
    assertContinues(manifest, this.saved);
    const stem = `${manifestFolder}/${padded(manifest.sequence)}`;
    this.#own.push((await this.#objects.putJson(stem, manifest)).name);
    this.saved = manifest;
  }

  /** Deletes the manifests that add nothing to the saved one. */
  async removeReplaced(): Promise<void> {
    if (this.#own.length < keptCount) return;
    const replaced = this.others.filter(({ manifest }) => isReplaced(manifest, this.saved));
    const olderOwn = this.#own.splice(0, this.#own.length - keptCount);
    const useless = this.#useless.splice(0, removalsMax);
    const names = [...olderOwn, ...useless, ...replaced.map(({ name }) => name)];
    assert(!names.some((name) => this.#own.includes(name)), 'The newest manifests are kept');
    this.others = this.others.filter((other) => !replaced.includes(other));
    for (const name of names) await this.#objects.remove(name);
  }
}

function sequenceOf(name: string): number {
  return Number.parseInt(name.slice(manifestFolder.length + 1), 10);
}

/** Whether `by` is a later manifest of the same history, and has all that `manifest` has. */
function isReplaced(manifest: Manifest, by: Manifest): boolean {
  const isCovered = manifest.groups.every(
    ({ group, last }) => by.removedGroups.includes(group) || last.index <= archivedIndex(by, group),
  );
  const isEarlier = manifest.sequence < by.sequence && manifest.createdMs >= by.createdMs;
  return isEarlier && isCovered && !areForked(manifest, by);
}

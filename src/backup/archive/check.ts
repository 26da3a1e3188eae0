// Compares a manifest with what is stored. It needs no private key.

import { mapConcurrently } from '../../object-store/index.js';
import { type BaseContents, type Chain, type Gap, listLog, type Manifest } from './manifest.js';
import { isDamage, type ObjectRef, type Objects } from './objects.js';

export interface CheckOptions {
  /** Whether to compare this one of `count` objects with its checksum, and not only its size. */
  readonly isRead: (name: string, count: number) => boolean;
  /** Objects that the manifest does not refer to. Not called where that is uncertain. */
  readonly onUnused?: (name: string, modifiedMs: number) => void;
}

const readsMax = 8;
const objectsPerListing = 1000;

export class Check {
  /** By the name of the object: what is wrong with it. */
  readonly damage = new Map<string, string>();
  /** Those of `damage` that only reading shows. */
  readonly changed: string[] = [];
  /** The names of their `contents`. */
  readonly damagedBases = new Set<string | undefined>();
  readonly gaps: Gap[] = [];
  objectCount = 0;
  requests = 0;
  readonly #objects: Objects;
  readonly #options: CheckOptions;

  static async run(objects: Objects, manifest: Manifest, options: CheckOptions): Promise<Check> {
    const check = new Check(objects, options);
    for (const chain of manifest.groups) await check.#checkChain(chain);
    await check.#checkFolder('users', manifest.users ? [manifest.users] : [], true);
    const dropped = new Set(manifest.removedGroups.map((group) => `group-${group}`));
    for (const { group } of manifest.groups) dropped.delete(`group-${group}`);
    for (const folder of dropped.size === 0 ? [] : await objects.folders()) {
      if (dropped.has(folder)) await check.#checkFolder(folder, [], true);
    }
    return check;
  }

  private constructor(objects: Objects, options: CheckOptions) {
    this.#objects = objects;
    this.#options = options;
  }

  async #checkChain(chain: Chain): Promise<void> {
    const { group, bases } = chain;
    const known = this.damage.size;
    const { logs, pages, broken } = await listLog(this.#objects, chain, bases[0]!.index);
    this.requests += pages.length + bases.length;
    if (broken !== undefined) this.damage.set(pages.at(-1)!.name, broken.error.message);
    const ofBases: ObjectRef[][] = [];
    for (const { contents } of bases) ofBases.push(contents ? await this.#refsOf(contents) : []);
    const refs = [...logs, ...pages, ...ofBases.flat()];
    await this.#checkFolder(`group-${group}`, refs, this.damage.size === known);

    const isDamaged = ({ name }: ObjectRef): boolean => this.damage.has(name);
    for (const each of ofBases) if (each.some(isDamaged)) this.damagedBases.add(each[0]!.name);
    const addGap = (fromMs: number, index: number): void => {
      const last = this.gaps.at(-1);
      const isSame =
        last?.group === group && !bases.some((it) => it.index >= last.index && it.stamp <= fromMs);
      if (isSame) last.index = Math.max(last.index, index);
      else this.gaps.push({ group, reason: 'damaged', fromMs, index });
    };
    // An earlier base and the log stand in for any other base.
    if (ofBases[0]!.some(isDamaged)) addGap(0, bases[0]!.index);
    if (broken !== undefined) addGap(0, broken.lastIndex);
    for (const ref of logs.filter(isDamaged)) addGap(ref.firstStamp - 1, ref.lastIndex);
  }

  async #refsOf(contents: ObjectRef): Promise<ObjectRef[]> {
    const reading = this.#objects.getJson<BaseContents>(contents.name);
    const found = await this.#unlessDamaged(contents.name, reading);
    return [contents, ...(found?.parts.flat() ?? [])];
  }

  async #checkFolder(folder: string, refs: readonly ObjectRef[], areAll: boolean): Promise<void> {
    const [objects, { isRead, onUnused }] = [this.#objects, this.#options];
    const listed = await objects.list(folder);
    this.requests += 1 + Math.floor(listed.size / objectsPerListing);
    this.objectCount += refs.length;
    const toRead: string[] = [];
    for (const { name, storedBytes } of refs) {
      const bytes = listed.get(name)?.byteLength;
      const text = bytes === undefined ? 'is missing' : `has ${bytes} bytes, not ${storedBytes}`;
      if (bytes !== storedBytes) this.damage.set(name, objects.damage(name, text).message);
      else if (isRead(name, refs.length)) toRead.push(name);
    }
    const read = async (name: string): Promise<void> => {
      if (!(await this.#unlessDamaged(name, objects.get(name)))) this.changed.push(name);
    };
    for await (const _ of mapConcurrently(toRead, readsMax, read)) this.requests += 1;
    if (!areAll) return;
    for (const { name } of refs) listed.delete(name);
    for (const [name, { modifiedMs }] of listed) onUnused?.(name, modifiedMs);
  }

  #unlessDamaged<Result>(name: string, reading: Promise<Result>): Promise<Result | undefined> {
    return reading.catch((error) => {
      if (!isDamage(error)) throw error;
      return void this.damage.set(name, error.message);
    });
  }
}

/** Replaces what earlier checks have found, because objects may have been put back. */
export function recordDamage(manifest: Manifest, { gaps, damagedBases }: Check): void {
  manifest.gaps = [...manifest.gaps.filter(({ reason }) => reason !== 'damaged'), ...gaps];
  for (const base of manifest.groups.flatMap(({ bases }) => bases)) {
    base.isDamaged = damagedBases.has(base.contents?.name);
  }
}

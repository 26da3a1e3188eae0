// Downloads objects of one group into a directory, each only once.

import fs from 'node:fs';
import { join } from 'node:path';
import type { Entry, LogIndex, Snapshot, Term } from '../../../raft/internal.js';
import { mapConcurrently } from '../../object-store/index.js';
import type { StepListener } from '../offline/index.js';
import { downloadBase } from './bases.js';
import { decodeLogObject, type LogObject } from './log-object.js';
import type { Base, LogRef } from './manifest.js';
import { isDamage, type Objects, objectBytes } from './objects.js';

export interface CopyOptions {
  /** Returns a directory that the caller removes. */
  readonly scratch: () => string;
  /** Throws unless so many more bytes fit there. */
  readonly checkFreeSpace: (byteLength: number) => void;
  readonly progress: StepListener;
}

const downloadsMax = 32;
const bytesInFlight = 6 * objectBytes;

export class LocalCopy {
  readonly #objects: Objects;
  readonly #options: CopyOptions;
  readonly #directory: string;
  readonly #snapshots = new Map<Base, Snapshot>();

  constructor(objects: Objects, options: CopyOptions) {
    this.#objects = objects;
    this.#options = options;
    this.#directory = fs.mkdtempSync(join(options.scratch(), 'archive-'));
  }

  /** Undefined for the empty state. */
  async base(base: Base): Promise<Snapshot | undefined> {
    if (base.contents !== undefined && !this.#snapshots.has(base)) {
      const onBytes = this.#begin('downloading the base backup', base.byteLength);
      const path = fs.mkdtempSync(join(this.#directory, 'base-'));
      this.#snapshots.set(base, await downloadBase(this.#objects, base.contents, path, onBytes));
    }
    return this.#snapshots.get(base);
  }

  /** Stops at the first object that is missing or damaged, and returns it. */
  async download(refs: readonly LogRef[]): Promise<{ ref: LogRef; error: Error } | undefined> {
    const missing = refs.filter((ref) => !fs.existsSync(this.#pathOf(ref)));
    const totalBytes = missing.reduce((sum, { byteLength }) => sum + byteLength, 0);
    const largest = missing.reduce((most, { byteLength }) => Math.max(most, byteLength), 1);
    const onBytes = this.#begin('downloading the log', totalBytes);
    const get = async (ref: LogRef) => {
      try {
        fs.writeFileSync(this.#pathOf(ref), await this.#objects.getData(ref.name), { mode: 0o600 });
        return void onBytes(ref.byteLength);
      } catch (error) {
        if (isDamage(error)) return { ref, error };
        throw error;
      }
    };
    const concurrency = Math.min(downloadsMax, Math.ceil(bytesInFlight / largest));
    for await (const damaged of mapConcurrently(missing, concurrency, get)) {
      if (damaged !== undefined) return damaged;
    }
    return undefined;
  }

  read(ref: LogRef): LogObject {
    return decodeLogObject(fs.readFileSync(this.#pathOf(ref)));
  }

  /** The entries after `baseIndex` and up to `indexMax` in consecutive, downloaded objects. */
  log(refs: readonly LogRef[], baseIndex: LogIndex, indexMax: LogIndex) {
    const lastIndex = Math.min(refs.at(-1)?.lastIndex ?? baseIndex, indexMax);
    const entries = (firstIndex: LogIndex) => this.#entries(refs, firstIndex, lastIndex);
    const termAt = (index: LogIndex): Term => entries(index).next().value.term;
    return { baseIndex, lastIndex, entries, termAt, membership: undefined };
  }

  remove(): void {
    fs.rmSync(this.#directory, { recursive: true });
  }

  *#entries(refs: readonly LogRef[], first: LogIndex, last: LogIndex): Generator<Entry> {
    for (const ref of refs) {
      if (ref.lastIndex < first) continue;
      yield* this.read(ref).entries.filter(({ index }) => index >= first && index <= last);
    }
  }

  #pathOf({ lastIndex }: LogRef): string {
    return join(this.#directory, `log-${Number(lastIndex)}`);
  }

  #begin(step: string, totalBytes: number): (byteLength: number) => void {
    const { checkFreeSpace, progress } = this.#options;
    checkFreeSpace(totalBytes);
    progress.begin(step, totalBytes);
    let doneBytes = 0;
    return (byteLength) => {
      doneBytes += byteLength;
      progress.report(doneBytes, totalBytes);
    };
  }
}

/** The objects at the start of `refs` that continue `index` without a gap. */
export function consecutive(refs: readonly LogRef[], index: LogIndex): LogRef[] {
  const end = refs.findIndex((ref, at) => ref.firstIndex > (refs[at - 1]?.lastIndex ?? index) + 1);
  return refs.slice(0, end < 0 ? undefined : end);
}

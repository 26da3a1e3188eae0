// Loads the RDB files of the source's shards into Holt. Each batch is for one group, so it needs no
// two-phase commit.

import {
  clampFieldTimes,
  isEmptyCollection,
  keySlot,
  LargeValue,
  MalformedRdbError,
  prefetchedMax,
  type RdbKey,
  type RdbRecord,
  type RdbString,
  readRdbBatches,
  sealPayload,
  slotOf,
} from '../../../../sqlite-sm/internal.js';
import { limits } from '../../../options/index.js';
import { excludeHint } from '../exclusion.js';
import { clampedNote, foreignNote, keyText } from '../target.js';
import { type Call, callOf } from './calls.js';
import { CannotImportError } from './position.js';
import { batchBytes } from './stream-reader.js';
import { databaseFor, type Scope } from './translation.js';
import { batchBytesMax, type Writer } from './writer.js';

const [setName, pxatName] = [Buffer.from('set'), Buffer.from('pxat')];
const keyOverhead = 16;
/** A larger RESTORE would block its group for a second or more. */
const restoreBytesMax = 8 * 1024 * 1024;

export interface CopyCounts {
  copied: number;
  excluded: number;
  /** In slots that their shard does not own. */
  foreign: number;
}

/** Adds to the counts. */
export async function loadCopy(
  chunks: AsyncIterable<Buffer>,
  scope: Scope,
  writer: Writer,
  counts: CopyCounts,
): Promise<void> {
  const { anchors, groupOfSlots } = writer.groups;
  const batches = anchors.map(() => new KeyBatch());
  const large: [db: number, key: LargeKey, value: LargeValue][] = [];
  const add = (record: RdbRecord | RdbString): void => {
    if (record.kind === 'functions') {
      batches[0]!.calls.push([callOf(0, ['function|load', 'load', 'replace', record.source])]);
      return;
    }
    const key = record.kind === 'module' ? record.key : record;
    const db = key && databaseFor(scope, key.db);
    if (key === undefined || db === undefined) return;
    if (scope.ownsSlot?.(keySlot(key.name)) === false) {
      scope.note('foreign', `note: ${foreignNote(key)}`);
      return void counts.foreign++;
    }
    if (scope.exclusion.has(key.name)) return void counts.excluded++;
    if (record.kind === 'module') throw refusal(key, 'belongs to a module');
    if (key.name.length > limits.keyBytesMax) throw refusal(key, 'is too long');
    // Redis skips these too.
    if (record.kind === 'key' && isEmptyCollection(record.contents)) return;
    counts.copied++;
    const kept = record.kind === 'key' ? withClampedTimes(scope, record) : record;
    const value = kept.kind === 'key' ? openLarge(kept.contents, kept.version) : undefined;
    if (value !== undefined) large.push([db, kept, value]);
    else batches[batches.length > 1 ? groupOfSlots[slotOf(db, key.name)]! : 0]!.add(db, kept);
  };
  try {
    for await (const records of readRdbBatches(chunks)) {
      records.forEach(add);
      // An interrupted copy starts again, so a key need not appear at once.
      for (const each of large.splice(0)) {
        for (const piece of piecesOf(...each)) await writer.write(piece);
      }
      for (const batch of batches) if (batch.isFull) await writer.write(batch.take());
    }
  } catch (error) {
    if (!(error instanceof MalformedRdbError)) throw error;
    throw new CannotImportError(`Cannot read the source's snapshot: ${error.message}`);
  }
  for (const batch of batches) await writer.write(batch.take());
  await writer.flush();
}

function withClampedTimes(scope: Scope, key: RdbKey): RdbKey {
  const contents = clampFieldTimes(key.contents, key.version);
  if (contents === undefined) return key;
  scope.note('clamped', `note: ${clampedNote(key)}`);
  return { ...key, contents };
}

type LargeKey = Pick<RdbKey, 'name' | 'expiresMs'>;

/** Undefined for a value that is sent as one RESTORE. */
export function openLarge(contents: Buffer, version: number): LargeValue | undefined {
  if (contents.length <= restoreBytesMax) return undefined;
  return LargeValue.open(contents, version, Math.random);
}

/** Batches that create a key which does not exist. */
export function* piecesOf(db: number, key: LargeKey, value: LargeValue): Generator<Call[][]> {
  const { name, expiresMs } = key;
  const expiry =
    expiresMs === undefined ? [] : [[['pexpireat', name, `${Math.max(1, expiresMs)}`]]];
  for (const pieces of [value.elements(name), value.fieldTimes(name), expiry]) {
    for (const piece of pieces) yield piece.map((words) => [callOf(db, words)]);
  }
}

class KeyBatch {
  readonly calls: Call[][] = [];
  #byteLength = 0;
  /** It still takes strings without an expiry. */
  #mset: Call | undefined;

  get isFull(): boolean {
    return this.#byteLength >= batchBytes;
  }

  add(db: number, key: RdbKey | RdbString): void {
    const { kind, name, expiresMs } = key;
    const value = kind === 'string' ? key.value : key.contents;
    if (value.length > batchBytesMax) throw refusal(key, `has over ${batchBytesMax} bytes`);
    this.#byteLength += keyOverhead + name.length + value.length;
    if (kind === 'string' && expiresMs === undefined) return this.#addPlain(db, name, value);
    const expiry = String(expiresMs === undefined ? 0 : Math.max(1, expiresMs));
    const words =
      kind === 'string'
        ? [setName, name, value, pxatName, expiry]
        : ['restore', name, expiry, sealPayload(value, key.version), 'absttl'];
    this.calls.push([callOf(db, words)]);
  }

  #addPlain(db: number, name: Buffer, value: Buffer): void {
    if (this.#mset?.db !== db || this.#mset.args.length > 2 * prefetchedMax) {
      this.#mset = callOf(db, ['mset']);
      this.calls.push([this.#mset]);
    }
    (this.#mset.args as Buffer[]).push(name, value);
  }

  take(): Call[][] {
    this.#byteLength = 0;
    this.#mset = undefined;
    return this.calls.splice(0);
  }
}

function refusal(key: Pick<RdbKey, 'db' | 'name'>, reason: string): Error {
  const remedy = `--check lists all such keys, and ${excludeHint}`;
  return new CannotImportError(`The key ${keyText(key)} ${reason}. ${remedy}`);
}

// Copies the committed entries of one group into log objects, and adds these to its chain.

import assert from 'node:assert/strict';
import { crc32, type Entry, entryRowBytes, type LogIndex } from '../../../raft/internal.js';
import { type ArchiveSource, logPieceBytes } from '../../group/index.js';
import { mapConcurrently } from '../../object-store/index.js';
import type { SurveyedGroup } from './checkpoints.js';
import { encodeLogObject } from './log-object.js';
import type { Chain, LogRef } from './manifest.js';
import { type Objects, objectBytes, padded } from './objects.js';
import { fromAnyReplica } from './replicas.js';

/** No replica has given the next entries, and at least one has compacted or damaged them. */
export class LostLogError extends Error {
  /** No replica is left that might give them later. */
  isCertain = false;
}

const uploadsMax = 3;
/** Keeps the manifest small. */
const logsPerPage = 128;
const termChangesMax = 16;

/** Uploads up to the surveyed position, or until `isLate`. What is done stays in `chain`. */
export async function uploadLog(
  objects: Objects,
  chain: Chain,
  group: SurveyedGroup,
  isLate: () => boolean,
): Promise<void> {
  const { last, sample } = group.second;
  let failure: unknown;
  async function* batches(): AsyncIterable<Entry[]> {
    for (let { index } = chain.last; index < last.index && failure === undefined;) {
      const batch: Entry[] = [];
      try {
        for (let bytes = 0; index < last.index && bytes < objectBytes;) {
          for (const entry of await readFromAny(group, index)) {
            batch.push(entry);
            bytes += entryRowBytes + entry.byteLength;
            index += 1;
          }
        }
      } catch (error) {
        failure = error;
      }
      if (batch.length > 0) yield batch;
      if (isLate()) return;
    }
  }
  const upload = async (entries: Entry[]) => {
    const [{ index: firstIndex, stamp: firstStamp }] = entries as [Entry];
    const lastIndex = entries.at(-1)!.index;
    const bytes = encodeLogObject({ entries, ...(lastIndex === last.index && { sample }) });
    const stored = await objects.putData(`group-${chain.group}/log-${padded(lastIndex)}`, bytes);
    const ref = { ...stored, firstIndex, lastIndex, firstStamp, byteLength: bytes.length };
    return { ref, entries };
  };
  for await (const { ref, entries } of mapConcurrently(batches(), uploadsMax, upload)) {
    if (chain.logs.length >= logsPerPage) await writePage(objects, chain);
    append(chain, ref, entries);
  }
  if (failure !== undefined) throw failure;
}

function append(chain: Chain, ref: LogRef, entries: readonly Entry[]): void {
  assert.equal(ref.firstIndex, chain.last.index + 1, 'Log objects follow each other');
  chain.logs.push(ref);
  chain.logBytes += ref.byteLength;
  for (const { index, term, stamp } of entries) {
    const id = { index, term, stamp };
    if (term !== chain.last.term) chain.termChanges.push(chain.last, id);
    chain.last = id;
  }
  chain.termChanges = chain.termChanges.slice(-termChangesMax);
}

async function writePage(objects: Objects, chain: Chain): Promise<void> {
  const { group, logs, previous } = chain;
  const { lastIndex } = logs.at(-1)!;
  const ref = await objects.putJson(`group-${group}/page-${padded(lastIndex)}`, { logs, previous });
  chain.previous = { ...ref, lastIndex };
  chain.logs = [];
}

async function readFromAny(group: SurveyedGroup, index: LogIndex): Promise<Entry[]> {
  let lostCount = 0;
  try {
    return await fromAnyReplica(group, async ({ source }) => {
      const entries = await readEntries(source, index, group.second.last.index);
      if (entries.length > 0) return entries;
      lostCount += 1;
      throw new Error(`entry ${index + 1} is compacted or damaged`);
    });
  } catch (error) {
    if (lostCount === 0) throw error;
    const isCertain = lostCount === group.replicas.length;
    throw Object.assign(new LostLogError((error as Error).message), { isCertain });
  }
}

/** Some entries after `index`, up to the first one that is not intact. */
async function readEntries(
  source: ArchiveSource,
  index: LogIndex,
  lastIndex: LogIndex,
): Promise<Entry[]> {
  const locations = await source.locate(index, lastIndex);
  if (locations.length === 0) return [];
  const { segmentNumber, offset: start } = locations[0]!;
  const end = locations.at(-1)!.offset + locations.at(-1)!.byteLength;
  const pieces: Buffer[] = [];
  for (let at = start; at < end; at += logPieceBytes) {
    pieces.push(await source.readLog(segmentNumber, at, end - at));
  }
  const bytes = pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces);
  // Short entries are far apart, and would keep all the padding between them in memory.
  const isSparse = 2 * locations.reduce((sum, it) => sum + it.byteLength, 0) < bytes.length;
  const entries: Entry[] = [];
  for (const { offset, term, kind, stamp, byteLength, checksum } of locations) {
    const found = bytes.subarray(offset - start, offset - start + byteLength);
    if (crc32(found) !== checksum) break;
    const payload = isSparse ? Buffer.from(found) : found;
    index += 1;
    entries.push({ index, term, kind, stamp, byteLength, checksum, payload });
  }
  return entries;
}

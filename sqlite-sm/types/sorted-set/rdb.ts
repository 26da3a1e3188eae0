// Sorted sets in RDB files and in payloads of DUMP.

import type { Buffer } from 'node:buffer';
import { parseDouble } from '../../base/doubles.js';
import { firstVersions } from '../../rdb/file-parts.js';
import { MalformedRdbError } from '../../rdb/rdb-errors.js';
import { valueTypes } from '../../rdb/value-types.js';
import type { RdbWriter } from '../../rdb/writer.js';
import { ZiplistTexts } from '../../rdb/ziplist-texts.js';
import { exportCounted } from '../shared/export.js';
import { assertElements, assertNew, type ValueReader } from '../shared/value-reader.js';
import { type SortedSet, sortedSetType } from './sorted-set.js';

export const sortedSetRdbTypes = [
  valueTypes.sortedSetOfTexts,
  valueTypes.sortedSet,
  valueTypes.sortedSetZiplist,
  valueTypes.sortedSetListpack,
];

export function loadSortedSet(reader: ValueReader, type: number): SortedSet {
  const set = reader.create(sortedSetType);
  if (type === valueTypes.sortedSet || type === valueTypes.sortedSetOfTexts) {
    for (let left = reader.count(); left > 0; left--) {
      const member = reader.string();
      const score =
        type === valueTypes.sortedSet ? reader.double() : parseDouble(reader.doubleText());
      addScored(set, member, score);
    }
  } else {
    const isZiplist = type === valueTypes.sortedSetZiplist;
    const texts = isZiplist ? new ZiplistTexts(reader.string()) : reader.listpack();
    while (!texts.isAtEnd) addScored(set, texts.next(), parseDouble(texts.next()));
  }
  assertElements(set.count);
  return set;
}

function addScored(set: SortedSet, member: Buffer, score: number | undefined): void {
  if (score === undefined || Number.isNaN(score)) {
    throw new MalformedRdbError('A score is not a number');
  }
  assertNew(set.set(member, score) === undefined);
}

export function dumpSortedSet(writer: RdbWriter, set: SortedSet): number {
  writer.byte(valueTypes.sortedSet);
  writer.unsigned(set.count);
  set.visit(0, set.count, (score, member) => {
    writer.string(member);
    writer.double(score);
    return true;
  });
  return firstVersions.sortedSets;
}

export const exportSortedSets = exportCounted<[member: Buffer, score: number]>(
  sortedSetType.code,
  { rdbType: valueTypes.sortedSet, version: firstVersions.sortedSets },
  (writer, [member, score]) => {
    writer.string(member);
    writer.double(score);
  },
);

// Sets in RDB files and in payloads of DUMP.

import type { Buffer } from 'node:buffer';
import { firstVersions } from '../../rdb/file-parts.js';
import { IntsetTexts } from '../../rdb/intset-texts.js';
import { PlainTexts, type Texts } from '../../rdb/texts.js';
import { valueTypes } from '../../rdb/value-types.js';
import type { RdbWriter } from '../../rdb/writer.js';
import { exportCounted } from '../shared/export.js';
import { assertElements, assertNew, type ValueReader } from '../shared/value-reader.js';
import { type PlainSet, setType } from './set.js';

export const setRdbTypes = [valueTypes.set, valueTypes.setIntset, valueTypes.setListpack];

export function loadSet(reader: ValueReader, type: number): PlainSet {
  const set = reader.create(setType);
  const members = membersOf(reader, type);
  while (!members.isAtEnd) assertNew(set.add(members.next()));
  assertElements(set.count);
  return set;
}

function membersOf(reader: ValueReader, type: number): Texts {
  if (type === valueTypes.set) return new PlainTexts(reader, reader.count());
  return type === valueTypes.setIntset ? new IntsetTexts(reader.string()) : reader.listpack();
}

export function dumpSet(writer: RdbWriter, set: PlainSet): number {
  writer.byte(valueTypes.set);
  writer.unsigned(set.count);
  set.walk(Number.NEGATIVE_INFINITY, ({ name }) => {
    writer.string(name);
    return true;
  });
  return firstVersions.keys;
}

export const exportSets = exportCounted<[member: Buffer]>(
  setType.code,
  { rdbType: valueTypes.set, version: firstVersions.keys },
  (writer, [member]) => writer.string(member),
);

// Sets in RDB files and in payloads of DUMP.

import { featuresAt } from '../../base/versions.js';
import { firstVersions } from '../../rdb/file-parts.js';
import { IntsetTexts } from '../../rdb/intset-texts.js';
import { MalformedRdbError } from '../../rdb/rdb-errors.js';
import { PlainTexts, type Texts } from '../../rdb/texts.js';
import { holtTimedSet, valueTypes } from '../../rdb/value-types.js';
import type { RdbWriter } from '../../rdb/writer.js';
import type { DumpStyle } from '../definition.js';
import { expiresMsMax } from '../shared/expiry-commands.js';
import { assertElements, assertNew, type ValueReader } from '../shared/value-reader.js';
import { type PlainSet, setType } from './set.js';

export const setRdbTypes = [
  valueTypes.set,
  valueTypes.setIntset,
  valueTypes.setListpack,
  holtTimedSet,
];

export function loadSet(reader: ValueReader, type: number): PlainSet {
  if (type === holtTimedSet) return loadTimedSet(reader);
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

/** All members may have expired on the way: then there will be no key. */
function loadTimedSet(reader: ValueReader): PlainSet {
  if (!featuresAt(reader.applyVersion).memberExpiry) {
    throw new MalformedRdbError('There is no such type of value');
  }
  const set = reader.create(setType);
  const count = reader.count();
  assertElements(count);
  for (let left = count; left > 0; left--) {
    const [member, expiresMs] = [reader.string(), reader.milliseconds()];
    if (expiresMs < 0 || expiresMs > expiresMsMax) {
      throw new MalformedRdbError('A member has no such time');
    }
    assertNew(set.add(member, expiresMs === 0 ? undefined : expiresMs));
  }
  return set;
}

/** A `reduced` dump, which Redis loads, lacks the expiry times of members. */
export function dumpSet(writer: RdbWriter, set: PlainSet, style: DumpStyle): number {
  const hasTimes = style !== 'reduced' && hasLiveTime(set);
  writer.byte(hasTimes ? holtTimedSet : valueTypes.set);
  writer.unsigned(set.count);
  set.walkLive(({ name, detail: expiresMs }) => {
    writer.string(name);
    if (hasTimes) writer.milliseconds(expiresMs ?? 0);
    return true;
  });
  return firstVersions.keys;
}

function hasLiveTime(set: PlainSet): boolean {
  if (set.expiring?.firstDueMs === undefined) return false;
  let isFound = false;
  set.walkLive(({ detail }) => {
    isFound = detail !== undefined;
    return !isFound;
  });
  return isFound;
}

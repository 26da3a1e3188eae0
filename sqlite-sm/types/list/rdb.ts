// Lists in RDB files and in payloads of DUMP.

import type { Buffer } from 'node:buffer';
import { type OnElement, readElement } from '../../memory/listpack.js';
import { firstVersions } from '../../rdb/file-parts.js';
import { MalformedRdbError } from '../../rdb/rdb-errors.js';
import { PlainTexts, type Texts } from '../../rdb/texts.js';
import { valueTypes } from '../../rdb/value-types.js';
import type { RdbWriter } from '../../rdb/writer.js';
import { ZiplistTexts } from '../../rdb/ziplist-texts.js';
import { exportCounted } from '../shared/export.js';
import { assertElements, type ValueReader } from '../shared/value-reader.js';
import { type List, listType } from './list.js';

export const listRdbTypes = [
  valueTypes.list,
  valueTypes.listZiplist,
  valueTypes.listOfZiplists,
  valueTypes.listOfListpacks,
];

/** How many elements a list gets at a time. */
const itemsAtOnce = 1024;

/** How the elements of a node are packed. */
const plainNode = 1;
const packedNode = 2;

export function loadList(reader: ValueReader, type: number): List {
  const list = reader.create(listType);
  if (type === valueTypes.list) append(list, new PlainTexts(reader, reader.count()));
  else if (type === valueTypes.listZiplist) append(list, new ZiplistTexts(reader.string()));
  else loadNodes(list, reader, type);
  assertElements(list.count);
  list.chooseForm();
  return list;
}

function loadNodes(list: List, reader: ValueReader, type: number): void {
  for (let left = reader.count(); left > 0; left--) {
    if (type === valueTypes.listOfZiplists) {
      append(list, new ZiplistTexts(reader.string()));
      continue;
    }
    const container = reader.unsigned();
    if (container === plainNode) list.push([reader.string()], false);
    else if (container === packedNode) append(list, reader.listpack());
    else throw new MalformedRdbError('There is no such node of a list');
  }
}

function append(list: List, texts: Texts): void {
  while (!texts.isAtEnd) {
    const items: Buffer[] = [];
    while (items.length < itemsAtOnce && !texts.isAtEnd) items.push(texts.next());
    list.push(items, false);
  }
}

export function dumpList(writer: RdbWriter, list: List): number {
  writer.byte(valueTypes.list);
  writer.unsigned(list.count);
  const onElement: OnElement = (bytes, start) => {
    writer.string(readElement(bytes, start));
    return true;
  };
  list.visit(0, false, onElement, list.count);
  return firstVersions.keys;
}

export const exportLists = exportCounted<[item: Buffer]>(
  listType.code,
  { rdbType: valueTypes.list, version: firstVersions.keys },
  (writer, [item]) => writer.string(item),
);

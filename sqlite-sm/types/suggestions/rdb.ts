// Suggestion dictionaries in RDB files and in payloads of DUMP, as values of a module:
//
//   │ count │ string │ weight │ payload │ string │ …
//
// Strings and payloads end with a zero byte.

import type { Buffer } from 'node:buffer';
import { suggestionPrices } from '../../base/prices/types.js';
import { firstVersions } from '../../rdb/file-parts.js';
import { ModuleReader, ModuleWriter } from '../../rdb/module-values.js';
import { MalformedRdbError, UnsupportedRdbError } from '../../rdb/rdb-errors.js';
import { valueTypes } from '../../rdb/value-types.js';
import type { RdbWriter } from '../../rdb/writer.js';
import { type ExportedValue, type ExportSource, StoredElements } from '../shared/export.js';
import { assertElements, assertNew, type ValueReader } from '../shared/value-reader.js';
import { type Dictionary, dictionaryType } from './dictionary.js';
import { isValidText, textOf, textRule, weightOf } from './rows.js';

type Row = readonly [name: Uint8Array, payload: Uint8Array, detail: number];

const moduleType = { name: dictionaryType.name, version: 1 };
const damaged = 'A suggestion dictionary is damaged';

export function loadDictionary(source: ValueReader, version: number): Dictionary {
  if (version !== moduleType.version)
    throw new UnsupportedRdbError(`Suggestions with encoding version ${version} are not supported`);
  const reader = new ModuleReader(source);
  const count = reader.unsigned();
  assertElements(count);
  const dictionary = source.create(dictionaryType);
  for (let at = 0; at < count; at++) {
    const [text, weight, payload] = [readString(reader), reader.double(), readString(reader)];
    if (!isValidText(text)) throw new UnsupportedRdbError(textRule);
    if (!dictionary.add(text, weight, payload)) throw new MalformedRdbError(damaged);
    assertNew(dictionary.count > at);
  }
  reader.end();
  return dictionary;
}

function readString(reader: ModuleReader): Buffer {
  const bytes = reader.string();
  if (bytes.length === 0) throw new MalformedRdbError(damaged);
  return bytes.subarray(0, -1);
}

export function dumpDictionary(target: RdbWriter, dictionary: Dictionary): number {
  dictionary.data.owner.budget.spend(suggestionPrices.dumpedElement * dictionary.count);
  target.byte(valueTypes.module);
  const writer = new ModuleWriter(target, moduleType);
  writer.unsigned(dictionary.count);
  dictionary.walk(0, ({ name, value, detail }) => {
    writeRow(target, writer, [name, value!, detail!]);
    return true;
  });
  writer.end();
  return firstVersions.modules;
}

export function exportDictionaries({
  database,
}: ExportSource): (dictionary: number) => ExportedValue {
  const elements = new StoredElements<Row>(database, dictionaryType.code);
  return (dictionary) => ({
    rdbType: valueTypes.module,
    version: firstVersions.modules,
    *write(target) {
      const writer = new ModuleWriter(target, moduleType);
      writer.unsigned(elements.count(dictionary));
      for (const row of elements.rows(dictionary)) yield writeRow(target, writer, row);
      writer.end();
    },
  });
}

function writeRow(target: RdbWriter, writer: ModuleWriter, [name, payload, detail]: Row): void {
  const writeString = (bytes: Uint8Array): void => {
    writer.beginString(bytes.length + 1);
    target.raw(bytes);
    target.byte(0);
  };
  writeString(textOf(name));
  writer.double(weightOf(detail));
  writeString(payload);
}

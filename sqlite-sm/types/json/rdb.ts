// Documents in RDB files and in payloads of DUMP: a value of a module with one string. That is JSON
// text in encoding 3, which Holt writes, and CBOR in encoding 4, which Redis writes since 8.8.

import type { Buffer } from 'node:buffer';
import { firstVersions } from '../../rdb/file-parts.js';
import { sealPayload } from '../../rdb/footer.js';
import { ModuleReader, ModuleWriter } from '../../rdb/module-values.js';
import { MalformedRdbError, UnsupportedRdbError } from '../../rdb/rdb-errors.js';
import { valueTypes } from '../../rdb/value-types.js';
import { RdbWriter } from '../../rdb/writer.js';
import type { ExportedValue, ExportSource } from '../shared/export.js';
import type { ValueReader } from '../shared/value-reader.js';
import { jsonOfCbor } from './cbor.js';
import { type JsonDocument, jsonType } from './document.js';
import { JsonError, tooDeepText, tooLargeText } from './errors.js';
import { parseJson } from './text/parser.js';

const textVersion = 3;
const cborVersion = 4;

export function loadDocument(source: ValueReader, version: number): JsonDocument {
  if (version !== textVersion && version !== cborVersion) {
    throw new UnsupportedRdbError(
      `JSON documents with encoding version ${version} are not supported`,
    );
  }
  const reader = new ModuleReader(source);
  const bytes = reader.string();
  reader.end();
  const document = source.create(jsonType);
  const { budget } = document.text;
  try {
    document.set(
      parseJson(version === cborVersion ? jsonOfCbor(bytes, budget) : bytes, budget).text,
    );
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    if (error.message === tooLargeText)
      throw new UnsupportedRdbError('JSON documents of more than 64 MiB are not supported');
    if (error.message === tooDeepText)
      throw new UnsupportedRdbError('JSON documents with more than 128 levels are not supported');
    throw new MalformedRdbError('A JSON document is damaged');
  }
  document.store();
  return document;
}

export function dumpDocument(writer: RdbWriter, { text }: JsonDocument): number {
  writer.byte(valueTypes.module);
  const texts = text.sequence.pieces.values();
  Array.from(writeText(writer, text.length, texts, (piece) => text.textOf(piece)));
  return firstVersions.modules;
}

export function payloadOfText(text: Buffer): Buffer {
  const writer = new RdbWriter();
  writer.byte(valueTypes.module);
  Array.from(writeText(writer, text.length, [text], (part) => part));
  return sealPayload(writer.written, firstVersions.modules);
}

export function exportDocuments({ database }: ExportSource): (document: number) => ExportedValue {
  const from = 'FROM elements WHERE collection = ?';
  const lengths = database.prepareColumn<number>(`SELECT sum(length(name)) ${from}`);
  const rows = database.prepareRow<[text: Buffer]>(`SELECT name ${from} ORDER BY number`);
  return (document) => ({
    rdbType: valueTypes.module,
    version: firstVersions.modules,
    write: (writer) =>
      writeText(writer, lengths.get(document)!, rows.iterate(document), ([text]) => text),
  });
}

function* writeText<Part>(
  target: RdbWriter,
  length: number,
  parts: Iterable<Part>,
  textOf: (part: Part) => Buffer,
): Generator<void, void, void> {
  const writer = new ModuleWriter(target, { name: jsonType.name, version: textVersion });
  writer.beginString(length);
  for (const part of parts) yield target.raw(textOf(part));
  writer.end();
}

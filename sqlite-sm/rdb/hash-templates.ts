// In Redis 8.10, hashes with the same field names can share them as a template. A payload of DUMP
// contains the names. A file defines each template once, and its hashes refer to it by id:
//
//   names                  0 │ listpack      or      1 │ count │ names …
//   hash in a listpack     names │ listpack with an id and the values
//   hash                   names │ values …
//
//   template in a file     opcode │ id │ count │ names …
//   by id, in a listpack   listpack with the id and the values
//   by id                  id │ values …
//
// Holt stores them as ordinary hashes.

import { Buffer } from 'node:buffer';
import { ListpackTexts } from './listpack-texts.js';
import { MalformedRdbError } from './rdb-errors.js';
import { RdbReader } from './reader.js';
import { PlainTexts, type Texts } from './texts.js';
import { valueTypes } from './value-types.js';
import { RdbWriter } from './writer.js';

const namesInListpack = 0;
const plainNames = 1;

export interface HashTemplate {
  readonly kind: 'template';
  readonly id: number | bigint;
  readonly names: readonly Buffer[];
}

export type HashTemplates = ReadonlyMap<HashTemplate['id'], HashTemplate>;

/** The fields and values of a hash that contains its names. */
export function* fieldsOfTemplateHash(
  reader: RdbReader,
  type: number,
): IterableIterator<[Buffer, Buffer]> {
  // The names are read again beside the values: millions of them would be too many objects.
  const start = reader.at;
  const count = skipNames(reader);
  const names = namesOf(new RdbReader(reader.since(start)));
  const values = valuesOf(reader, type, count);
  while (!names.isAtEnd) yield [names.next(), values.next()];
  assertNoMore(values);
}

export function skipTemplateHash(reader: RdbReader, type: number): void {
  const count = skipNames(reader);
  for (let left = type === valueTypes.templateHash ? count : 1; left > 0; left--) {
    reader.skipString();
  }
}

/** Reads what follows the opcode. */
export function readHashTemplate(reader: RdbReader): HashTemplate {
  const id = reader.unsigned();
  const names: Buffer[] = [];
  // Copies, because views would keep chunks of the file in memory.
  for (let left = reader.count(); left > 0; left--) names.push(Buffer.from(reader.string()));
  if (names.length === 0) throw new MalformedRdbError('A hash template has no fields');
  return { kind: 'template', id, names };
}

export function refersToTemplate(type: number): boolean {
  return type === valueTypes.templateHashById || type === valueTypes.templateHashListpackById;
}

/** Reads a hash that refers to a template, and returns the type and bytes of an ordinary hash. */
export function expandTemplateHash(
  reader: RdbReader,
  type: number,
  templates: HashTemplates,
): Buffer {
  const packed =
    type === valueTypes.templateHashById ? undefined : new ListpackTexts(reader.string());
  const id = packed?.nextInteger() ?? reader.unsigned();
  const names = templates.get(id)?.names;
  if (names === undefined) throw new MalformedRdbError(`There is no hash template ${id}`);
  const values = packed ?? new PlainTexts(reader, names.length);
  const writer = new RdbWriter();
  writer.byte(valueTypes.hash);
  writer.unsigned(names.length);
  for (const name of names) {
    writer.string(name);
    writer.string(values.next());
  }
  assertNoMore(values);
  return writer.written;
}

function namesOf(reader: RdbReader): Texts {
  const form = reader.unsigned();
  if (form === namesInListpack) return new ListpackTexts(reader.string());
  if (form === plainNames) return new PlainTexts(reader, reader.count());
  throw new MalformedRdbError('The field names of a hash are damaged');
}

/** Returns their number. */
function skipNames(reader: RdbReader): number {
  let count = 0;
  for (const names = namesOf(reader); !names.isAtEnd; names.next()) count++;
  return count;
}

function valuesOf(reader: RdbReader, type: number, count: number): Texts {
  if (type === valueTypes.templateHash) return new PlainTexts(reader, count);
  const values = new ListpackTexts(reader.string());
  // The id of the template at the server that wrote it.
  values.nextInteger();
  return values;
}

function assertNoMore(values: Texts): void {
  if (!values.isAtEnd) throw new MalformedRdbError('A hash has more values than fields');
}

// Makes a value from bytes that some Redis has written, of any version.

import type { Buffer } from 'node:buffer';
import type { Collection } from '../keyspace/containers/collection-type.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { keyMetadataOpcode, skipKeyMetadata } from '../rdb/key-metadata.js';
import { readModuleType } from '../rdb/module-values.js';
import { MalformedRdbError, UnsupportedRdbError } from '../rdb/rdb-errors.js';
import { holtTimedSet, isRedis8Version, valueTypeOf, valueTypes } from '../rdb/value-types.js';
import type { TypeDefinition } from './definition.js';
import { definitionOfModuleValue, definitions } from './registry.js';
import { ValueReader } from './shared/value-reader.js';

const byRdbType = new Map(definitions.flatMap((each) => each.rdbTypes.map((type) => [type, each])));

/**
 * `contents`: the type of the value, and its bytes, in this version of the format. Throws one of
 * the errors in rdb-errors.ts, and then nothing has changed. A string may be a view of `contents`.
 * A collection is not a key yet: it is to be saved or discarded.
 */
export function loadValue(
  keyspace: Keyspace,
  name: Buffer,
  contents: Buffer,
  version: number,
): Buffer | Collection {
  const reader = new ValueReader(contents, keyspace, name);
  const [definition, type] = readType(reader, version);
  try {
    const value = definition.load(reader, type);
    if (!reader.isAtEnd) throw new MalformedRdbError('More follows than the value');
    const { budget } = keyspace;
    if (reader.created !== undefined)
      budget.spend(budget.prices.loadedElement * reader.created.count);
    return value;
  } catch (error) {
    if (reader.created !== undefined) keyspace.discard(reader.created);
    throw error;
  }
}

function readType(reader: ValueReader, version: number): readonly [TypeDefinition, number] {
  let byte = reader.byte();
  if (isRedis8Version(version) && byte === keyMetadataOpcode) {
    if (!skipKeyMetadata(reader)) {
      throw new UnsupportedRdbError('Keys with metadata of modules are not supported');
    }
    byte = reader.byte();
  }
  if (byte === valueTypes.module) {
    const definition = definitionOfModuleValue(reader.from(reader.at - 1));
    if (definition !== undefined && definition.module!.applyVersion <= reader.applyVersion)
      return [definition, readModuleType(reader).version];
    if (isRedis8Version(version))
      throw new UnsupportedRdbError('Values of modules are not supported');
  }
  const type = byte === holtTimedSet ? byte : valueTypeOf(byte, version);
  if (type === valueTypes.array) throw new UnsupportedRdbError('Arrays are not supported');
  const definition = byRdbType.get(type);
  if (definition === undefined) throw new MalformedRdbError('There is no such type of value');
  return [definition, type];
}

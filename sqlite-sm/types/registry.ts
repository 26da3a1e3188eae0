// All data types. A new one is added at the end, because scripts can see the order of commands.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { codeOf, formOf, isLongCode, storedTypeMax, stringType } from '../base/type-codes.js';
import { featureVersions } from '../base/versions.js';
import { readModuleType } from '../rdb/module-values.js';
import { MalformedRdbError } from '../rdb/rdb-errors.js';
import { RdbReader } from '../rdb/reader.js';
import { valueTypes } from '../rdb/value-types.js';
import { bloomDefinition } from './bloom/index.js';
import type { CollectionDefinition, Module, TypeDefinition } from './definition.js';
import { hashDefinition } from './hash/index.js';
import { jsonDefinition } from './json/index.js';
import { listDefinition } from './list/index.js';
import { setDefinition } from './set/index.js';
import { sortedSetDefinition } from './sorted-set/index.js';
import { streamDefinition } from './stream/index.js';
import { stringDefinition } from './string/index.js';
import { suggestionsDefinition } from './suggestions/index.js';
import { vectorSetDefinition } from './vector-set/index.js';

export const collectionDefinitions: readonly CollectionDefinition[] = [
  hashDefinition,
  setDefinition,
  sortedSetDefinition,
  listDefinition,
  streamDefinition,
  bloomDefinition,
  jsonDefinition,
  vectorSetDefinition,
  suggestionsDefinition,
];

export const definitions: readonly TypeDefinition[] = [stringDefinition, ...collectionDefinitions];

export const collectionTypes = collectionDefinitions.map(({ type }) => type);

const byCode = new Map(definitions.map((each) => [each.type.code, each]));
assert(byCode.size === definitions.length, 'Each type has a code of its own');
for (const { code, encodings } of collectionTypes) {
  assert(codeOf(code) === code && code <= storedTypeMax, `${code} is not the code of a type`);
  assert(encodings.length <= (isLongCode(code) ? 1 : 4), `The code ${code} has too many forms`);
}

/** As TYPE prints them. */
export const typeNames = definitions.map(({ type }) => type.name);

/** Its indexes are older than its type. */
const searchModule: Module = {
  ...suggestionsDefinition.module!,
  applyVersion: featureVersions.search,
};

/** The modules that a group with this apply version has. */
export function modulesAt(applyVersion: number): readonly Module[] {
  const modules = definitions.flatMap(({ module }) =>
    module?.name === searchModule.name ? searchModule : (module ?? []),
  );
  return modules.filter((each) => each.applyVersion <= applyVersion);
}

/** `contents`: the type and the bytes of a value. Undefined unless it is of a known module. */
export function definitionOfModuleValue(contents: Buffer): TypeDefinition | undefined {
  if (contents[0] !== valueTypes.module) return undefined;
  try {
    const { name } = readModuleType(new RdbReader(contents, 1));
    return definitions.find(({ module, type }) => module !== undefined && type.name === name);
  } catch (error) {
    if (error instanceof MalformedRdbError) return undefined;
    throw error;
  }
}

export function definitionOf(storedType: number): TypeDefinition {
  const definition = byCode.get(codeOf(storedType));
  assert(definition !== undefined, 'The type is known');
  return definition;
}

export function collectionDefinitionOf(storedType: number): CollectionDefinition {
  assert(storedType !== stringType, 'A string has no elements');
  return definitionOf(storedType) as CollectionDefinition;
}

/** The lowest apply version that has this type and form, whatever its elements are. */
export function applyVersionOfType(storedType: number): number {
  if (storedType === stringType) return 1;
  const definition = collectionDefinitionOf(storedType);
  return definition.module?.applyVersion ?? definition.applyVersionOf([], formOf(storedType));
}

/** As TYPE prints it. */
export function typeNameOf(storedType: number): string {
  return definitionOf(storedType).type.name;
}

/** As OBJECT ENCODING prints it, for values other than strings. */
export function encodingOf(storedType: number): string {
  return collectionDefinitionOf(storedType).type.encodings[formOf(storedType)]!;
}

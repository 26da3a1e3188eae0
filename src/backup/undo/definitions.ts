// Compares and writes what a cluster has besides keys: function libraries, indexes, aliases,
// synonyms and dictionaries. Names and values are latin1.

import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import {
  argumentsOfDefinition,
  type CatalogItem,
  withWordRules,
} from '../../../sqlite-sm/internal.js';
import { type Endpoint, isError, type Result } from '../../migration/import/endpoint.js';
import { isIndex, listIndexes, repairIndex } from '../../migration/import/indexes/holt-indexes.js';
import { textsOf } from '../../migration/import/indexes/source-indexes.js';
import {
  addSynonyms,
  changeDictionary,
  readDictionary,
  readSynonyms,
  without,
} from '../../migration/import/indexes/word-lists.js';
import { withRetries } from './conditional-write.js';
import type { Action, Report, Subject } from './report.js';
import type { Scope } from './scope.js';

export interface Definition {
  readonly kind: Exclude<Subject['kind'], 'key'>;
  /** 0 for a library. */
  readonly db: number;
  readonly name: string;
  /** The code of a library, the arguments of FT.CREATE, the name of an alias' index, or words. */
  readonly value: readonly string[];
}

export interface Change {
  readonly action: Action;
  /** The past definition to write, or the present one to delete. */
  readonly definition: Definition;
  /** The definition that the cluster had at the comparison, if any. */
  readonly seen: Definition | undefined;
}

/** By `idOf`. An index comes before its aliases and synonyms. */
type Definitions = ReadonlyMap<string, Definition>;

export function libraryDefinition(name: string, source: string): Definition {
  return { kind: 'library', db: 0, name, value: [source] };
}

export function definitionsOfItem(item: CatalogItem): Definition[] {
  const { db, name } = item;
  if ('words' in item) {
    const kind = item.kind === 'synonyms' ? 'synonym list' : 'dictionary';
    return [{ kind, db, name, value: item.words }];
  }
  return withAliases(db, name, argumentsOfDefinition(JSON.parse(item.definition)), item.aliases);
}

/** Deletions come first, because they free the names of aliases and functions. */
export async function compareDefinitions(
  holt: Endpoint,
  ofPast: readonly Definition[],
  scope: Scope,
  report: Report,
): Promise<Change[]> {
  const past = byId(ofPast);
  const selected = [...past.values()].filter((each) => isInScope(each, scope));
  const present = await readDefinitions(holt, scope, selected);
  const deleted = [...present.values()].filter(
    (each) => scope.deletes && isInScope(each, scope) && !past.has(idOf(each)),
  );
  const changes = deleted.map((seen): Change => ({ action: 'delete', definition: seen, seen }));
  for (const [id, definition] of past) {
    const seen = present.get(id);
    if (!isInScope(definition, scope) || isDeepStrictEqual(seen, definition)) continue;
    // Deleting an index deletes its aliases, so an alias that now points to it has to be restored.
    const willBeMissing = seen === undefined || deleted.some((index) => isAliasOf(seen, index));
    if (willBeMissing) changes.push({ action: 'restore', definition, seen });
    else if (scope.replaces) changes.push({ action: 'replace', definition, seen });
    else report.add('kept', subjectOf(definition));
  }
  for (const { action, definition } of changes) report.add(action, subjectOf(definition));
  return changes;
}

/** Skips what has changed since the comparison. */
export async function writeDefinitions(
  holt: Endpoint,
  changes: readonly Change[],
  report: Report,
): Promise<void> {
  const scope = {
    databases: [...new Set(changes.map(({ definition }) => definition.db))],
    hasLibraries: changes.some(({ definition }) => definition.kind === 'library'),
  };
  const selected = changes.map(({ definition }) => definition);
  const before = await readDefinitions(holt, scope, selected);
  const refusals = new Map<Change, string | undefined>();
  for (const change of changes) {
    if (!isDeepStrictEqual(before.get(idOf(change.definition)), change.seen)) continue;
    await holt.call('SELECT', String(change.definition.db));
    const write = writers[change.definition.kind];
    refusals.set(change, await write(holt, change, report));
  }
  // The outcome is read back instead of taken from the replies. A command that was repeated after
  // an uncertain reply may be refused because its first attempt has succeeded.
  const after = await readDefinitions(holt, scope, selected);
  for (const change of changes) {
    const { action, definition } = change;
    const wanted = action === 'delete' ? undefined : definition;
    const subject = subjectOf(definition);
    const refusal = refusals.get(change);
    if (isDeepStrictEqual(after.get(idOf(definition)), wanted)) report.add(action, subject);
    else report.add(refusal === undefined ? 'changed' : 'failed', subject, refusal);
  }
}

/** Returns the reason if the server refuses. */
type Writer = (holt: Endpoint, change: Change, report: Report) => Promise<string | undefined>;

const writers: Readonly<Record<Definition['kind'], Writer>> = {
  async library(holt, { action, definition: { name, value } }) {
    const words = {
      restore: ['LOAD', ...value],
      replace: ['LOAD', 'REPLACE', ...value],
      delete: ['DELETE', name],
    }[action];
    const command = ['FUNCTION', ...words.map(bytesOf)];
    // In a transaction, the command changes the library in all groups or in none.
    const result = await withRetries(() => holt.transact([command]));
    return refusalOf(result);
  },
  async index(holt, { action, definition: { db, name, value } }, report) {
    const args = withWordRules(value);
    if (action === 'delete') return repairIndex(holt, { db, name, kind: 'extra' });
    if (action === 'restore') return repairIndex(holt, { db, name, args, kind: 'missing' });
    // Replacing an index drops it, and its aliases and synonyms with it. They are read first, and
    // added again afterwards.
    const synonyms = await readSynonyms(holt, { db, name });
    const [, ...aliases] = await readIndex(holt, db, name);
    const refusal = await repairIndex(holt, { db, name, args, kind: 'different value' });
    if (refusal !== undefined) return refusal;
    await holt.callAll(aliases.map((alias) => ['FT.ALIASUPDATE', alias.name, name].map(bytesOf)));
    const loss = await addSynonyms(holt, { db, name }, synonyms);
    if (loss) report.add('failed', subjectOf({ kind: 'synonym list', db, name }), loss);
    return undefined;
  },
  async 'synonym list'(holt, { definition }) {
    if (!(await isIndex(holt, definition))) return 'its index does not exist';
    const missing = without(definition.value, await readSynonyms(holt, definition));
    return addSynonyms(holt, definition, missing);
  },
  dictionary: (holt, { definition, seen }) =>
    changeDictionary(holt, definition, seen?.value ?? [], definition.value),
  async alias(holt, { action, definition: { name, value } }) {
    const words = {
      restore: ['FT.ALIASADD', name, ...value],
      replace: ['FT.ALIASUPDATE', name, ...value],
      delete: ['FT.ALIASDEL', name],
    }[action];
    const [result] = await holt.attempt([words.map(bytesOf)]);
    assert(result !== undefined, 'Each command has a result');
    return refusalOf(result);
  },
};

/**
 * Reads all indexes, aliases and libraries in `scope`, but only those synonym lists and
 * dictionaries that are in `selected`.
 */
async function readDefinitions(
  holt: Endpoint,
  scope: Pick<Scope, 'databases' | 'hasLibraries'>,
  selected: readonly Definition[],
): Promise<Definitions> {
  const all: Definition[] = [];
  for (const { db, name } of await listIndexes(holt, scope.databases)) {
    for (const definition of await readIndex(holt, db, name)) all.push(definition);
  }
  const indexes = byId(all);
  for (const each of selected) {
    if (each.kind === 'dictionary') {
      const value = await readDictionary(holt, each);
      if (value.length > 0) all.push({ ...each, value });
    } else if (each.kind === 'synonym list' && indexes.has(idOf({ ...each, kind: 'index' }))) {
      // Synonyms cannot be removed, so additional ones are ignored. A list that has all selected
      // synonyms counts as unchanged, and any other list as missing.
      const missing = without(each.value, await readSynonyms(holt, each));
      if (missing.length === 0) all.push(each);
    }
  }
  if (!scope.hasLibraries) return byId(all);
  await holt.call('SELECT', '0');
  for (const [name, source] of (await holt.libraries()) ?? []) {
    all.push(libraryDefinition(name, source.toString('latin1')));
  }
  return byId(all);
}

async function readIndex(holt: Endpoint, db: number, name: string): Promise<Definition[]> {
  await holt.call('SELECT', String(db));
  const reply = await holt.call('FT._DEFINITION', bytesOf(name));
  const [, args, , aliases] = textsOf(reply) as [string, string[], string, string[]];
  return withAliases(db, name, args, aliases);
}

function withAliases(
  db: number,
  index: string,
  args: readonly string[],
  aliases: readonly string[],
): Definition[] {
  return [
    { kind: 'index', db, name: index, value: args },
    ...aliases.map((name): Definition => ({ kind: 'alias', db, name, value: [index] })),
  ];
}

/** A pattern that matches an index also selects its aliases. */
function isInScope(definition: Definition, scope: Scope): boolean {
  const { kind, db, name } = definition;
  if (kind === 'library' ? !scope.hasLibraries : !scope.databases.includes(db)) return false;
  if (scope.matches(bytesOf(name))) return true;
  return kind === 'alias' && scope.matches(bytesOf(indexNameOf(definition)));
}

function isAliasOf(definition: Definition, index: Definition): boolean {
  const { kind, db } = definition;
  if (kind !== 'alias') return false;
  return idOf(index) === idOf({ kind: 'index', db, name: indexNameOf(definition) });
}

function indexNameOf(alias: Definition): string {
  const [name] = alias.value;
  assert(name !== undefined, 'The value of an alias is the name of its index');
  return name;
}

function byId(definitions: readonly Definition[]): Definitions {
  return new Map(definitions.map((each) => [idOf(each), each]));
}

function idOf({ kind, db, name }: Omit<Definition, 'value'>): string {
  return `${kind} ${db} ${name}`;
}

function subjectOf({ kind, db, name }: Omit<Definition, 'value'>): Subject {
  return { kind, db, name: bytesOf(name) };
}

function refusalOf(result: Result): string | undefined {
  return isError(result) ? result.message : undefined;
}

function bytesOf(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

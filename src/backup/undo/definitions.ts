// Compares and writes what a cluster has besides keys: function libraries, indexes, aliases,
// synonyms and dictionaries. Names and values are latin1.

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
  /** The one of the past, or the one to delete. */
  readonly definition: Definition;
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
    if (seen === undefined || deleted.some((index) => isAliasOf(seen, index))) {
      changes.push({ action: 'restore', definition, seen });
    } else if (scope.replaces) changes.push({ action: 'replace', definition, seen });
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
    refusals.set(change, await writers[change.definition.kind](holt, change, report));
  }
  // A command that was repeated after an uncertain reply may be refused although it has worked.
  const after = await readDefinitions(holt, scope, selected);
  for (const change of changes) {
    const { action, definition } = change;
    const wanted = action === 'delete' ? undefined : definition;
    const [subject, refusal] = [subjectOf(definition), refusals.get(change)];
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
    // A transaction changes all groups or none.
    return refusalOf(await withRetries(() => holt.transact([['FUNCTION', ...words.map(bytesOf)]])));
  },
  async index(holt, { action, definition: { db, name, value } }, report) {
    const args = withWordRules(value);
    if (action === 'delete') return repairIndex(holt, { db, name, kind: 'extra' });
    if (action === 'restore') return repairIndex(holt, { db, name, args, kind: 'missing' });
    // Dropping an index drops its aliases and synonyms.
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
    return refusalOf((await holt.attempt([words.map(bytesOf)]))[0]!);
  },
};

/** Of synonyms and dictionaries, it reads only the selected ones. */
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
      // Synonyms cannot be removed, so a list is either complete or to be restored.
      if (without(each.value, await readSynonyms(holt, each)).length === 0) all.push(each);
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
function isInScope({ kind, db, name, value }: Definition, scope: Scope): boolean {
  if (kind === 'library' ? !scope.hasLibraries : !scope.databases.includes(db)) return false;
  return scope.matches(bytesOf(name)) || (kind === 'alias' && scope.matches(bytesOf(value[0]!)));
}

function isAliasOf({ kind, db, value }: Definition, index: Definition): boolean {
  return kind === 'alias' && idOf(index) === idOf({ kind: 'index', db, name: value[0]! });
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

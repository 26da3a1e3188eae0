// The commands of search that are in logs or on links. Clients cannot send them.

import { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, okReply, type Reply } from '../../resp/internal.js';
import { singleShardSlot } from '../base/slot.js';
import { internalCommand } from '../keyspace/command-api/rows.js';
import type { DataCommand } from '../keyspace/command-api/table.js';
import {
  applyVersionOfItems,
  type CatalogEntry,
  type FeatureMarks,
  isInAllGroups,
} from '../keyspace/group-state/index-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { changeWords, type WordChange } from './word-changes.js';

/** `id`: the index as its sender has seen it. */
export type CatalogChange =
  | { readonly kind: 'create'; readonly id: string; readonly name: string; definition: string }
  | { readonly kind: 'alter'; readonly id: string; readonly newId: string; definition: string }
  | { readonly kind: 'drop'; readonly id: string; readonly deletesDocuments: boolean }
  | { readonly kind: 'addAlias' | 'moveAlias' | 'removeAlias'; readonly id: string; alias: string };

export type IndexChange = CatalogChange & FeatureMarks;

export const indexExists = errorReply('Index already exists');
export const indexChanged = errorReply('TRYAGAIN The index has changed meanwhile');
export const noSuchAlias = errorReply('Alias does not exist');
const aliasExists = errorReply('Alias already exists');

/** A single-shard database has its own limits, because only its group knows its indexes. */
const sharedLimits = { names: 1000, bytes: 4 * 1024 * 1024 };
const singleShardLimits = { names: 100, bytes: 256 * 1024 };

/**
 * It runs in a two-phase commit that has locked all slots of its database. What has passed the dry
 * run must not be refused at the commit, because the other groups make the change.
 */
function changeCatalog(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { indexes, db, budget } = keyspace;
  const change = JSON.parse(String(args[1])) as IndexChange | WordChange;
  budget.visit(indexes.entries.length + indexes.deletions.length);
  const known = indexes.entries.find((each) => each.db === db && each.id === change.id);
  if ('words' in change) {
    return change.id === known?.id ? changeWords(keyspace, change) : indexChanged;
  }
  const entries = changedEntries(keyspace, change, known);
  if ('kind' in entries) return entries;
  if (change.kind !== 'drop') {
    const refusal = refusalOfSize([...entries, ...indexes.deletions], db);
    if (refusal !== undefined) return refusal;
  } else if (change.deletesDocuments) {
    const deletion = { ...known!, lastVersion: keyspace.numbers.last };
    indexes.replace({ deletions: [...indexes.deletions, deletion] });
  }
  indexes.replace({ entries });
  if (change.kind === 'drop') {
    const synonyms = indexes.findList(db, 'synonyms', known!.name);
    indexes.dropItems((item) => item === synonyms);
    const names = [known!.name];
    keyspace.reportBulkChange({ command: 'ft.dropindex', databases: [db], keyCount: 0, names });
  }
  return okReply;
}

function changedEntries(
  { indexes, db }: Keyspace,
  change: IndexChange,
  known: CatalogEntry | undefined,
): readonly CatalogEntry[] | ErrorReply {
  const { entries } = indexes;
  if (change.kind === 'create') {
    const { id, name, definition } = change;
    if (indexes.find(db, name) !== undefined) return indexExists;
    return [...entries, { id, db, name, aliases: [], definition, ...marksOf(change) }];
  }
  if (known === undefined) return indexChanged;
  if (change.kind === 'drop') return entries.filter((each) => each !== known);
  if (change.kind === 'alter') {
    // The marks get the order that `create` gives them, because a restore compares the JSON.
    const { hasShapesOrPayloads: _shapes, hasUnicodeWords: _words, ...rest } = known;
    const marks = marksOf({ ...known, ...marksOf(change) });
    const altered = { ...rest, id: change.newId, definition: change.definition, ...marks };
    return entries.with(entries.indexOf(known), altered);
  }
  const { kind, alias } = change;
  const holder = indexes.find(db, alias);
  if (kind === 'removeAlias' && !known.aliases.includes(alias)) return noSuchAlias;
  if (holder !== undefined && (kind === 'addAlias' || holder.name === alias)) return aliasExists;
  return entries.map((entry) => {
    if (entry !== known && entry !== holder) return entry;
    const aliases = entry.aliases.filter((each) => each !== alias);
    const isAdded = entry === known && kind !== 'removeAlias';
    return { ...entry, aliases: isAdded ? [...aliases, alias] : aliases };
  });
}

function marksOf({ isExtended, hasShapesOrPayloads, hasUnicodeWords }: FeatureMarks): FeatureMarks {
  return {
    ...(isExtended && { isExtended }),
    ...(hasShapesOrPayloads && { hasShapesOrPayloads }),
    ...(hasUnicodeWords && { hasUnicodeWords }),
  };
}

function refusalOfSize(entries: readonly CatalogEntry[], db: number): ErrorReply | undefined {
  const isShared = singleShardSlot(db) === undefined;
  const limits = isShared ? sharedLimits : singleShardLimits;
  let [names, bytes] = [0, 0];
  for (const entry of entries) {
    if (isShared ? !isInAllGroups(entry) : entry.db !== db) continue;
    names += 1 + entry.aliases.length;
    bytes += entry.definition.length;
  }
  if (names <= limits.names && bytes <= limits.bytes) return undefined;
  return errorReply(
    `There can be at most ${limits.names} indexes and aliases, with ${limits.bytes / 1024} KiB ` +
      'of definitions',
  );
}

export const changeCatalogArgs: (change: CatalogChange) => Buffer[] = argsOfChange;

export function argsOfChange(change: IndexChange | WordChange): Buffer[] {
  return [Buffer.from('holt|change-indexes'), Buffer.from(JSON.stringify(change))];
}

/** Whether it is a change of the catalog that deletes no documents. Any bytes may be given. */
export function changesOnlyCatalog([name, change]: readonly Buffer[]): boolean {
  // Within a name or a definition, these quotes would be escaped.
  return String(name) === 'holt|change-indexes' && !change?.includes('"deletesDocuments":true');
}

/** Id and version, each as a double. */
const keyBytes = 16;

/**
 * For FT.DROPINDEX DD. The leader names the keys, so applying evaluates no FILTER. Without any, the
 * deletion is complete.
 */
function deleteDocuments(keyspace: Keyspace, [, id, keys]: readonly Buffer[]): Reply {
  const { indexes } = keyspace;
  const deletion = indexes.deletions.find((each) => each.id === String(id));
  if (deletion?.db !== keyspace.db) return okReply;
  if (keys!.length === 0) {
    indexes.replace({ deletions: indexes.deletions.filter((each) => each !== deletion) });
  }
  for (let at = 0; at + keyBytes <= keys!.length; at += keyBytes) {
    keyspace.removeUnchanged(keys!.readDoubleLE(at), keys!.readDoubleLE(at + 8));
  }
  return okReply;
}

export function deleteDocumentsArgs(
  id: string,
  keys: readonly (readonly [id: number, version: number])[],
): Buffer[] {
  const packed = Buffer.from(Float64Array.from(keys.flat()).buffer);
  return [Buffer.from('holt|delete-documents'), Buffer.from(id), packed];
}

export const searchRequestName = Buffer.from('holt|search');

const common = { applyVersion: 14, since: '-', complexity: 'O(N) for N indexes or keys' };

/** Frontends send these over links. */
export const searchLinkCommands: readonly DataCommand[] = [
  internalCommand({
    ...common,
    name: 'holt|change-indexes',
    arity: 2,
    concernsDatabase: true,
    applyVersionFor: (args) => applyVersionOfItems(args[1]),
    summary: 'Change an index, an alias, synonyms or a dictionary.',
    run: changeCatalog,
  }),
  internalCommand({
    ...common,
    name: String(searchRequestName),
    arity: -2,
    flags: ['readonly'],
    summary:
      "Run a group's part of a search. The replica's search engine answers it, not the state.",
    run: () => errors.syntax,
  }),
];

export const deleteDocumentsCommand = internalCommand({
  ...common,
  name: 'holt|delete-documents',
  arity: 3,
  summary: 'Delete documents of a dropped index.',
  run: deleteDocuments,
  keyEvents: ({ keys }, tell) => {
    for (const key of keys) tell('del', key);
  },
});

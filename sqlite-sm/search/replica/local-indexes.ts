// The indexers of a replica: one for each entry of the catalog, told of the changes of its keys.

import assert from 'node:assert/strict';
import { PrefixTree } from '../../base/prefix-tree.js';
import { stringType } from '../../base/type-codes.js';
import { type CatalogEntry, isInAllGroups } from '../../keyspace/group-state/index-catalog.js';
import type { ChangeSubscriber, SettledChanges } from '../../keyspace/key-changes.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Keys } from '../../memory/keys.js';
import type { Bytes } from '../base/bytes.js';
import { DocumentSource } from '../documents/document-source.js';
import type { SearchHost } from '../documents/host.js';
import { backlogMax, Indexer, type IndexerOptions } from '../indexing/indexer.js';
import { definitionAt } from '../schema/definition.js';
import { removeOtherFiles } from './set-graphs.js';

/** All backlogs together may have as many keys as so many full ones. */
const fullBacklogsMax = 5;
/**
 * The price of a write covers noting its key once. An entry may note its keys so often for further
 * indexes, which takes about 10 ms. After that, scans find the keys.
 */
const extraNotesMax = 100_000;

export class LocalIndexes implements ChangeSubscriber {
  /** By the id of their entries. */
  readonly indexers = new Map<string, Indexer>();
  readonly #options: IndexerOptions;
  readonly #host: SearchHost;
  /** Each prefix has one list. */
  #prefixes = new Map<Keys, PrefixTree<readonly Indexer[]>>();
  /** Lists whose indexers all have a scan ahead of them, and so need no notes. */
  readonly #scanning = new Set<readonly Indexer[]>();
  /** What the indexers were last made for. */
  #keyspace: Keyspace | undefined;
  #entries: readonly CatalogEntry[] | undefined;
  #databases: readonly Keys[] | undefined;
  #isCorrected = false;
  #isExtended = false;
  #unsubscribe: (() => void) | undefined;
  /** Since the backlogs were counted. */
  #noteCount = 0;
  /** Of the entry after `#appliedIndex`. */
  #extraNoteCount = 0;
  #appliedIndex = -1;

  constructor(host: SearchHost, options: IndexerOptions) {
    this.#host = host;
    const onProgress = (): void => {
      // A scan may have begun.
      if (this.#scanning.size > 0) this.#scanning.clear();
      options.onProgress();
    };
    this.#options = { ...options, onProgress };
  }

  get singleShardCount(): number {
    return this.#entries?.filter((entry) => !isInAllGroups(entry)).length ?? 0;
  }

  /**
   * Starts and stops indexers as the catalog has changed, and replaces all of them when the apply
   * version changes what is indexed. Only between two records.
   */
  follow(keyspace: Keyspace): void {
    assert(!this.#host.isMidTransaction, 'The catalog is read in the middle of a transaction');
    const { entries } = keyspace.indexes;
    const databases = keyspace.databases.all;
    const { correctedSearch, extendedSearch } = keyspace.features;
    const isOutdated = correctedSearch !== this.#isCorrected || extendedSearch !== this.#isExtended;
    if (entries === this.#entries && databases === this.#databases && !isOutdated) return;
    this.#isCorrected = correctedSearch;
    this.#isExtended = extendedSearch;
    if (entries !== this.#entries) removeOtherFiles(keyspace, this.#options.files);
    [this.#keyspace, this.#entries, this.#databases] = [keyspace, entries, databases];
    const wanted = new Map(entries.map((entry) => [entry.id, databases[entry.db]]));
    const gone = [...this.indexers].filter(
      ([id, { source }]) => isOutdated || wanted.get(id) !== source.keys,
    );
    for (const [id] of gone) this.indexers.delete(id);
    for (const entry of entries) if (!this.indexers.has(entry.id)) this.#start(entry);
    this.#prefixes = prefixTreesOf(this.indexers.values());
    // Without a subscriber, writes cost nothing more.
    if (entries.length > 0) this.#unsubscribe ??= keyspace.changes.subscribe(this);
    else this.#leave();
    for (const [, indexer] of gone) indexer.stop();
    if (entries.length + gone.length > 0) this.#options.onProgress();
  }

  stop(): void {
    for (const indexer of this.indexers.values()) indexer.stop();
    this.#leave();
  }

  wants(keys: Keys, entry: number): boolean {
    if (keys.type(entry) === stringType) return false;
    const { memory, start, nameLength } = keys.blocks.view(entry);
    return this.#prefixes.get(keys)?.covers(memory.bytes, start, start + nameLength) === true;
  }

  onChanges({ databases, keys }: SettledChanges): void {
    const { all } = this.#keyspace!.databases;
    if (databases !== undefined) this.#stopOutside(all);
    if (this.#appliedIndex !== this.#host.appliedIndex) this.#extraNoteCount = 0;
    this.#appliedIndex = this.#host.appliedIndex;
    for (const { database, name } of keys) {
      let key: Bytes | undefined;
      this.#prefixes.get(all[database]!)?.visit(name, (indexers) => {
        if (this.#scanning.has(indexers)) return;
        const extraCount = indexers.length - Number(key === undefined);
        this.#extraNoteCount += extraCount;
        if (extraCount > 0 && this.#extraNoteCount > extraNotesMax) return this.#forget(indexers);
        key ??= name.toString('latin1');
        for (const indexer of indexers) indexer.note(key);
        this.#noteCount += indexers.length;
      });
      this.#limitBacklogs();
    }
  }

  #forget(indexers: readonly Indexer[]): void {
    for (const indexer of indexers) indexer.forgetBacklog();
    this.#scanning.add(indexers);
  }

  /** Each key may be in a thousand indexes. */
  #limitBacklogs(): void {
    const fullCount = this.#options.sizes?.backlogMax ?? backlogMax;
    if (this.#noteCount < fullCount) return;
    this.#noteCount = 0;
    const indexers = [...this.indexers.values()];
    const totalMax = fullBacklogsMax * fullCount;
    if (indexers.reduce((sum, { backlogCount }) => sum + backlogCount, 0) <= totalMax) return;
    for (const each of indexers) {
      if (each.backlogCount > totalMax / indexers.length) each.forgetBacklog();
    }
  }

  onReplaced(): void {
    this.#stopOutside([]);
  }

  /** The values of a flushed database cannot be read any more. */
  #stopOutside(databases: readonly Keys[]): void {
    for (const indexer of this.indexers.values()) {
      if (!databases.includes(indexer.source.keys)) indexer.stop();
    }
  }

  #start(entry: CatalogEntry): void {
    const definition = definitionAt(entry, this.#keyspace!.features);
    const source = new DocumentSource(this.#keyspace!, entry.db, definition);
    const indexer = new Indexer(entry, definition, source, this.#options);
    this.indexers.set(entry.id, indexer);
  }

  #leave(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }
}

function prefixTreesOf(indexers: Iterable<Indexer>): Map<Keys, PrefixTree<readonly Indexer[]>> {
  const trees = new Map<Keys, PrefixTree<readonly Indexer[]>>();
  const lists = new Map<Keys, Map<Bytes, Indexer[]>>();
  for (const indexer of indexers) {
    const { keys, prefixes } = indexer.source;
    if (!trees.has(keys)) {
      trees.set(keys, new PrefixTree());
      lists.set(keys, new Map());
    }
    const byPrefix = lists.get(keys)!;
    for (const prefix of prefixes) {
      const list = byPrefix.get(prefix) ?? [];
      if (list.push(indexer) === 1) trees.get(keys)!.add(prefix, list);
      byPrefix.set(prefix, list);
    }
  }
  return trees;
}

// The indexers of a replica: one for each entry of the catalog, told of the changes of its keys.

import { stringType } from '../../base/type-codes.js';
import { type CatalogEntry, isInAllGroups } from '../../keyspace/group-state/index-catalog.js';
import type { ChangeSubscriber, SettledChanges } from '../../keyspace/key-changes.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Keys } from '../../memory/keys.js';
import type { Bytes } from '../base/bytes.js';
import { definitionAt } from '../schema/definition.js';
import { DocumentSource } from './document-source.js';
import { backlogMax, Indexer, type IndexerOptions } from './indexer.js';
import { PrefixTree } from './prefix-tree.js';
import { removeOtherFiles } from './set-graphs.js';

/** All backlogs together may have as many keys as so many full ones. */
const fullBacklogsMax = 5;

export class LocalIndexes implements ChangeSubscriber {
  /** By the id of their entries. */
  readonly indexers = new Map<string, Indexer>();
  readonly #options: IndexerOptions;
  #prefixes = new Map<Keys, PrefixTree<Indexer>>();
  /** What the indexers were last made for. */
  #keyspace: Keyspace | undefined;
  #entries: readonly CatalogEntry[] | undefined;
  #databases: readonly Keys[] | undefined;
  #isCorrected = false;
  #unsubscribe: (() => void) | undefined;
  /** Since the backlogs were counted. */
  #noteCount = 0;

  constructor(options: IndexerOptions) {
    this.#options = options;
  }

  get singleShardCount(): number {
    return this.#entries?.filter((entry) => !isInAllGroups(entry)).length ?? 0;
  }

  /**
   * Starts and stops indexers as the catalog has changed, and replaces all of them when the apply
   * version changes what is indexed. Not while an entry is applied.
   */
  follow(keyspace: Keyspace): void {
    const { entries } = keyspace.indexes;
    const databases = keyspace.databases.all;
    const isOutdated = keyspace.features.correctedSearch !== this.#isCorrected;
    if (entries === this.#entries && databases === this.#databases && !isOutdated) return;
    this.#isCorrected = keyspace.features.correctedSearch;
    if (entries !== this.#entries) removeOtherFiles(keyspace, this.#options.files);
    [this.#keyspace, this.#entries, this.#databases] = [keyspace, entries, databases];
    const wanted = new Map(entries.map((entry) => [entry.id, databases[entry.db]]));
    const gone = [...this.indexers].filter(
      ([id, { source }]) => isOutdated || wanted.get(id) !== source.keys,
    );
    for (const [id] of gone) this.indexers.delete(id);
    this.#prefixes = new Map();
    for (const entry of entries) this.#watch(this.indexers.get(entry.id) ?? this.#start(entry));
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
    for (const { database, name } of keys) {
      let key: Bytes | undefined;
      this.#prefixes.get(all[database]!)?.visit(name, (indexer) => {
        key ??= name.toString('latin1');
        indexer.note(key);
        this.#noteCount++;
      });
      this.#limitBacklogs();
    }
  }

  /** One command can change many keys, each of which is in a thousand indexes. */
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

  #start(entry: CatalogEntry): Indexer {
    const definition = definitionAt(entry, this.#keyspace!.features);
    const source = new DocumentSource(this.#keyspace!, entry.db, definition);
    const indexer = new Indexer(entry, definition, source, this.#options);
    this.indexers.set(entry.id, indexer);
    return indexer;
  }

  #watch(indexer: Indexer): void {
    const { keys, prefixes } = indexer.source;
    if (!this.#prefixes.has(keys)) this.#prefixes.set(keys, new PrefixTree());
    for (const each of prefixes) this.#prefixes.get(keys)!.add(each, indexer);
  }

  #leave(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }
}

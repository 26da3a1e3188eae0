// Writes documents, and often searches as soon as a write is acknowledged.
//
// A write whose outcome is unknown may take effect at any time. So the writer then takes new keys,
// and the old ones stay in the indexes with two possible states.

import assert from 'node:assert/strict';
import type { Document, KeySet } from './checker.js';
import { type Action, isRefused, isUncertain, type Port, type Words } from './client.js';
import { colors, keyPrefix, type SearchContext, vector } from './context.js';
import type { Searcher } from './searcher.js';

const keySetCount = 3;
const keyNames = ['a', 'b', 'c'];
/** Those whose slots move in a run with several groups. */
const tagCount = 6;
const liveMsMax = 40;
/** More than any clock is wrong by. */
const longLiveMs = 36_000_000;

export class Writer {
  readonly #context: SearchContext;
  readonly #searcher: Searcher;
  #keySets: readonly KeySet[];

  constructor(context: SearchContext, searcher: Searcher) {
    this.#context = context;
    this.#searcher = searcher;
    this.#keySets = Array.from({ length: keySetCount }, () => this.#newKeySet());
  }

  *write(): Action {
    const context = this.#context;
    this.#keySets = this.#keySets.map((set) => (set.timeline.isDecided ? set : this.#newKeySet()));
    const keySet = context.pick(this.#keySets);
    const key = context.pick(keySet.keys);
    const port = context.chance(0.5) ? context.anyProxy() : context.leaderPortFor(key);
    let action: Action;
    if (keySet.timeline.latest.has(key) && context.chance(0.15)) {
      action = this.#expire(port, keySet, key);
    } else if (context.chance(0.3)) action = this.#change(context.anyProxy(), this.#keySets, 1);
    else action = this.#change(port, [keySet], context.pick([1, 1, 3]));
    if (!(yield* action)) return false;
    if (context.chance(0.4)) yield* this.#searcher.search(context.replicaPortFor(key), key);
    return true;
  }

  #newKeySet(): KeySet {
    const { world, checker } = this.#context;
    const prefix = `${keyPrefix}{${world.integer(1, tagCount)}}${checker.keySets.length}`;
    return checker.addKeySet(keyNames.map((name) => prefix + name));
  }

  /** Sends `count` commands for each key set, in a transaction if there are several. */
  *#change(port: Port, keySets: readonly KeySet[], count: number): Action {
    const commands: Words[] = [];
    for (const { keys, timeline } of keySets) {
      const documents = new Map(timeline.latest);
      for (let at = 0; at < count; at++) commands.push(this.#drawChange(keys, documents));
      timeline.begin(documents);
    }
    const sent = commands.length === 1 ? commands : [['MULTI'], ...commands, ['EXEC']];
    if (!(yield* send(port, sent, keySets))) return false;
    for (const { timeline } of keySets) timeline.acknowledge();
    return true;
  }

  /** Returns a command, and changes `documents` as it will. */
  #drawChange(keys: readonly string[], documents: Map<string, Document>): Words {
    const context = this.#context;
    const key = context.pick(keys);
    const old = documents.get(key);
    const version = ++context.version;
    const others = ['put', 'put', 'edit', 'edit', 'rename', 'delete', 'delete', 'limit'] as const;
    switch (old === undefined ? 'put' : context.pick(others)) {
      case 'put': {
        const color = context.pick(colors);
        const padding = '_'.repeat(context.world.integer(0, context.plan.paddingMax));
        documents.set(key, { version, color });
        return context.isJson
          ? ['JSON.SET', key, '$', JSON.stringify({ version, color, padding, vector: [1] })]
          : [
              'HSET',
              key,
              'version',
              `${version}`,
              'color',
              color,
              'padding',
              padding,
              'vector',
              vector,
            ];
      }
      case 'edit':
        documents.set(key, { ...old!, version });
        return context.isJson
          ? ['JSON.SET', key, '$.version', `${version}`]
          : ['HSET', key, 'version', `${version}`];
      case 'rename': {
        const target = context.pick(keys.filter((each) => each !== key));
        documents.delete(key);
        documents.set(target, old!);
        return ['RENAME', key, target];
      }
      case 'delete':
        documents.delete(key);
        return ['DEL', key];
      case 'limit':
        return ['PEXPIRE', key, `${longLiveMs}`];
    }
  }

  /**
   * Lets a key or a field expire. The clock of a group may be slow, so the change counts as
   * acknowledged when a read has confirmed it.
   */
  *#expire(port: Port, keySet: KeySet, key: string): Action {
    const context = this.#context;
    const { timeline } = keySet;
    const documents = new Map(timeline.latest);
    const isOfField = !context.isJson && context.chance(0.4);
    if (isOfField) documents.set(key, { ...documents.get(key)!, color: undefined });
    else documents.delete(key);
    timeline.begin(documents);
    const ms = context.world.integer(1, liveMsMax);
    const command = isOfField
      ? ['HPEXPIRE', key, `${ms}`, 'FIELDS', '1', 'color']
      : ['PEXPIRE', key, `${ms}`];
    if (!(yield* send(port, [command], [keySet]))) return false;
    yield 1.5 * ms;
    // Until something asks for a newer stamp, only the clock says that it has expired.
    if (context.chance(0.5)) yield* this.#searcher.search(context.replicaPortFor(key), key);
    const read = isOfField ? ['HEXISTS', key, 'color'] : ['EXISTS', key];
    if ((yield { port, commands: [read] }) !== 0) return false;
    timeline.acknowledge();
    return true;
  }
}

/** Returns whether the write was acknowledged. */
function* send(port: Port, commands: readonly Words[], keySets: readonly KeySet[]): Action {
  const reply = yield { port, commands };
  if (isRefused(reply)) for (const { timeline } of keySets) timeline.refuse();
  if (isRefused(reply) || isUncertain(reply)) return false;
  const hasFailed = [reply].flat().some((each) => each === null || /^-\D/.test(String(each)));
  assert(!hasFailed, `A write of documents has failed: ${JSON.stringify(reply)}`);
  return true;
}

// DEBUG DIGEST and DEBUG DIGEST-VALUE: whether two data sets are the same.
// https://redis.io/docs/latest/commands/debug/
//
// DEBUG itself is a server command, which finds these by their names. An entry would have every
// replica read everything at once, so they only run outside the log.

import type { Buffer } from 'node:buffer';
import { errorReply, type Reply, simpleString } from '../../resp/internal.js';
import { type ColdData, ColdMiss, CopyOutdated } from '../base/cold-data.js';
import * as arg from '../keyspace/command-api/argument-docs.js';
import { commandRows } from '../keyspace/command-api/rows.js';
import { SlicedRead } from '../keyspace/command-api/table.js';
import { copyOfValue } from '../keyspace/frozen-value.js';
import { KeyQueue, QueuedKey } from '../keyspace/key-queue.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { ReadAhead } from '../storage/read-ahead.js';
import { DatasetDigest } from './dataset-digest.js';
import { KeyDigest } from './redis-digest.js';

const inEntry = errorReply('ERR DEBUG DIGEST is not possible here');
const outdated = errorReply('TRYAGAIN entries of a stream were deleted before they were read');
const triesMax = 3;
const noDigest = '0'.repeat(40);
/** Steps of a slice of DEBUG DIGEST-VALUE. */
const stepsOfSlice = 2000;

/** Each slice waits for at most one window of cold values, which is pinned until it ends. */
abstract class FetchingRead extends SlicedRead {
  override readonly mayMiss = true;
  #readAhead: ReadAhead | undefined;
  #hasFetched = false;
  #outdatedCount = 0;
  #keyspace: Keyspace | undefined;

  /** As `step`. After a `ColdMiss` it continues where it was, unless the state `isReplaced`. */
  protected abstract goOn(keyspace: Keyspace, isReplaced: boolean): Reply | undefined;
  /** What it needs after the data of the last `ColdMiss`. */
  protected abstract following(): Iterable<ColdData>;

  override step(keyspace: Keyspace): Reply | undefined {
    const hasFetched = this.#hasFetched;
    const isReplaced = keyspace !== this.#keyspace;
    this.#hasFetched = false;
    this.#keyspace = keyspace;
    try {
      return this.goOn(keyspace, isReplaced);
    } catch (thrown) {
      if (thrown instanceof CopyOutdated) {
        // The next slice begins again, as for a replaced state.
        this.#keyspace = undefined;
        return ++this.#outdatedCount < triesMax ? undefined : outdated;
      }
      if (!(thrown instanceof ColdMiss)) throw thrown;
      if (hasFetched) return undefined;
      this.#hasFetched = true;
      this.#readAhead ??= new ReadAhead(keyspace.cold);
      throw new ColdMiss(this.#readAhead.nextWindow(thrown.needed, this.following()));
    }
  }

  override finish(): Reply {
    return inEntry;
  }
}

/** As of the entry that was applied last when it began. */
class DigestRead extends FetchingRead {
  override readonly commandName = 'debug|digest';
  /** A proxy asks: it gets the sums of the databases, and adds those of other groups. */
  readonly #isPart: boolean;
  #digest: DatasetDigest | undefined;

  constructor(isPart: boolean) {
    super();
    this.#isPart = isPart;
  }

  protected override goOn(keyspace: Keyspace, isReplaced: boolean): Reply | undefined {
    if (this.#digest === undefined || this.#digest.isLost || isReplaced) {
      this.#digest?.end();
      this.#digest = new DatasetDigest(keyspace);
    }
    const sums = this.#digest.step();
    if (sums === undefined) return undefined;
    return this.#isPart ? sums.packed : simpleString(sums.text);
  }

  protected override following(): Iterable<ColdData> {
    return this.#digest!.following();
  }
}

/** As of its first slice. A key that is due has a digest too, as in Redis. */
class ValueDigestRead extends FetchingRead {
  override readonly commandName = 'debug|digest-value';
  readonly #names: readonly Buffer[];
  #keys: (QueuedKey | undefined)[] = [];
  #queue: KeyQueue | undefined;
  #stampMs = 0;
  #digest: KeyDigest | undefined;
  #replies: Reply[] = [];

  constructor(names: readonly Buffer[]) {
    super();
    this.#names = names;
  }

  protected override goOn(keyspace: Keyspace, isReplaced: boolean): Reply | undefined {
    if (this.#queue === undefined || this.#queue.isLost || isReplaced)
      this.#queue = this.#begin(keyspace);
    try {
      return this.#addKeys(keyspace, this.#queue);
    } finally {
      this.#queue.watch();
    }
  }

  protected override following(): Iterable<ColdData> {
    // There is no queue while a cold key is being looked up.
    return this.#digest === undefined ? (this.#queue?.following(true) ?? []) : [];
  }

  #begin(keyspace: Keyspace): KeyQueue {
    const { keys } = keyspace;
    this.#queue?.clear();
    this.#queue = undefined;
    this.#keys = this.#names.map((name) => {
      const entry = keys.find(name);
      return entry < 0 ? undefined : new QueuedKey(keys, keys.entries.id(entry), entry);
    });
    this.#stampMs = keyspace.stampMs;
    this.#digest = undefined;
    this.#replies = [];
    return new KeyQueue(
      keyspace,
      this.#keys.filter((key) => key !== undefined),
    );
  }

  #addKeys(keyspace: Keyspace, queue: KeyQueue): Reply | undefined {
    for (let steps = 0; this.#replies.length < this.#keys.length;) {
      const key = this.#keys[this.#replies.length];
      if (steps >= stepsOfSlice || key?.frozen?.isReady === false) return undefined;
      if (key !== undefined && this.#digest === undefined) {
        this.#digest = this.#digestOf(keyspace, key);
        queue.shift();
      }
      steps += this.#digest?.add(stepsOfSlice) ?? 1;
      if (this.#digest?.isDone === false) continue;
      this.#replies.push(simpleString(this.#digest?.bytes?.toString('hex') ?? noDigest));
      this.#digest = undefined;
    }
    return this.#replies;
  }

  #digestOf(keyspace: Keyspace, key: QueuedKey): KeyDigest {
    const { frozen, keys, entry, expiryMs } = key.load();
    const value = frozen?.open() ?? copyOfValue(keyspace, keys, entry);
    return new KeyDigest({ value, hasExpiry: expiryMs !== 0, stampMs: this.#stampMs });
  }
}

const facts = {
  flags: ['readonly', 'noscript'],
  categories: ['@read', '@slow', '@dangerous'],
  group: 'server',
  applyVersion: 4,
  run: () => inEntry,
} as const;

export const digestCommands = commandRows(facts, [
  {
    name: 'debug|digest',
    // A client gives no arguments.
    arity: -2,
    keySpecs: [],
    tips: ['request_policy:all_shards', 'response_policy:special'],
    since: '1.0.0',
    summary: 'Return a digest of all keys, which is the same for the same data.',
    complexity: 'O(N) for N elements in all keys',
    begin: (args) => new DigestRead(args.length > 2),
  },
  {
    name: 'debug|digest-value',
    arity: -3,
    arguments: [arg.key('key', arg.multiple)],
    keySpecs: [{ flags: ['RO'], beginIndex: 2, lastKey: -1, keyStep: 1, limit: 0 }],
    tips: ['request_policy:multi_shard'],
    since: '5.0.0',
    summary: 'Return a digest of each value.',
    complexity: 'O(N) for N elements in these keys',
    begin: (args) => new ValueDigestRead(args.slice(2)),
  },
]);

// DEBUG DIGEST and DEBUG DIGEST-VALUE: whether two data sets are the same.
// https://redis.io/docs/latest/commands/debug/
//
// DEBUG itself is a server command, which finds these by their names. An entry would have every
// replica read everything at once, so they only run outside the log.

import type { Buffer } from 'node:buffer';
import { errorReply, type Reply, simpleString } from '../../resp/internal.js';
import * as arg from '../keyspace/command-api/argument-docs.js';
import { commandRows } from '../keyspace/command-api/rows.js';
import { SlicedRead } from '../keyspace/command-api/table.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { DatasetDigest, digestedKey, isPrompt } from './dataset-digest.js';
import { KeyDigest } from './redis-digest.js';

const inEntry = errorReply('ERR DEBUG DIGEST is not possible here');
const noDigest = '0'.repeat(40);
/** Steps of a slice of DEBUG DIGEST-VALUE. */
const stepsOfSlice = 2000;

/** As of the entry that was applied last when it began. */
class DigestRead extends SlicedRead {
  override readonly commandName = 'debug|digest';
  /** A proxy asks: it gets the sums of the databases, and adds those of other groups. */
  readonly #isPart: boolean;
  #digest: DatasetDigest | undefined;

  constructor(isPart: boolean) {
    super();
    this.#isPart = isPart;
  }

  override step(keyspace: Keyspace): Reply | undefined {
    if (this.#digest === undefined || this.#digest.isLost) {
      this.#digest?.end();
      this.#digest = new DatasetDigest(keyspace);
    }
    const sums = this.#digest.step();
    if (sums === undefined) return undefined;
    return this.#isPart ? sums.packed : simpleString(sums.text);
  }

  override finish(): Reply {
    return inEntry;
  }
}

class ValueDigestRead extends SlicedRead {
  override readonly commandName = 'debug|digest-value';
  readonly #names: readonly Buffer[];
  #digests: (KeyDigest | undefined)[] | undefined;

  constructor(names: readonly Buffer[]) {
    super();
    this.#names = names;
  }

  override step(keyspace: Keyspace): Reply | undefined {
    this.#digests ??= this.#names.map((name) => begin(keyspace, name));
    for (const digest of this.#digests) {
      if (digest === undefined || digest.isDone) continue;
      digest.add(stepsOfSlice);
      return undefined;
    }
    return this.#digests.map((digest) => {
      return simpleString(digest?.bytes?.toString('hex') ?? noDigest);
    });
  }

  override finish(): Reply {
    return inEntry;
  }
}

/** Also of a key that is due, as in Redis. */
function begin(keyspace: Keyspace, name: Buffer): KeyDigest | undefined {
  const { keys } = keyspace;
  const entry = keys.find(name);
  if (entry < 0) return undefined;
  const key = digestedKey(keyspace, keys, entry);
  const digest = new KeyDigest(key);
  if (isPrompt(key)) digest.add(Number.POSITIVE_INFINITY);
  return digest;
}

function refuse(): Reply {
  return inEntry;
}

export const digestCommands = commandRows({ group: 'server', applyVersion: 4 }, [
  {
    name: 'debug|digest',
    // A client gives no arguments.
    arity: -2,
    flags: ['readonly', 'noscript'],
    categories: ['@read', '@slow', '@dangerous'],
    keySpecs: [],
    tips: ['request_policy:all_shards', 'response_policy:special'],
    since: '1.0.0',
    summary: 'Return a digest of all keys, which is the same for the same data.',
    complexity: 'O(N) for N elements in all keys',
    run: refuse,
    begin: (args) => new DigestRead(args.length > 2),
  },
  {
    name: 'debug|digest-value',
    arity: -3,
    arguments: [arg.key('key', arg.multiple)],
    flags: ['readonly', 'noscript'],
    categories: ['@read', '@slow', '@dangerous'],
    keySpecs: [{ flags: ['RO'], beginIndex: 2, lastKey: -1, keyStep: 1, limit: 0 }],
    tips: ['request_policy:multi_shard'],
    since: '5.0.0',
    summary: 'Return a digest of each value.',
    complexity: 'O(N) for N elements in these keys',
    run: refuse,
    begin: (args) => new ValueDigestRead(args.slice(2)),
  },
]);

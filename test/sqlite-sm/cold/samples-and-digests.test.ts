import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { SlicedRead, type StateSample } from '../../../sqlite-sm/index.js';
import { ColdMiss, compareKeysArgs, type QuickSample } from '../../../sqlite-sm/internal.js';
import { IndexedElements } from '../../../sqlite-sm/keyspace/containers/indexed-elements.js';
import { PagedElements } from '../../../sqlite-sm/keyspace/containers/paged/paged-elements.js';
import {
  encodeBatch,
  removeDirectories,
  type ShownReply,
  show,
  toBuffer,
} from '../machine-fixture.js';
import { ColdMachine } from './fetch-fixture.js';

const long = (at: number) => String(at).padEnd(200, '.');

/** More than one sample has. The hash with the number 30 is large. */
function contents(): string[][] {
  return Array.from({ length: 300 }, (_, at) => {
    const fields = Array.from({ length: at === 30 ? 600 : 3 }, (_, n) => [`f${n}`, long(at + n)]);
    return [
      ['HSET', `hash:${at}`, ...fields.flat()],
      ['SET', `string:${at}`, long(at)],
    ];
  }).flat();
}

describe('Samples and digests of cold data', () => {
  /** Replicas with the same state. */
  let [hot, cold] = [] as unknown as [ColdMachine, ColdMachine];

  beforeEach(() => {
    [hot, cold] = [new ColdMachine(), new ColdMachine()];
    hot.memory.limitBytes = 2 ** 30;
    const items = Array.from({ length: 400 }, (_, at) => long(at).repeat(5));
    for (const each of [hot, cold]) {
      each.run('RPUSH', 'list', ...items);
      for (const [at, item] of items.entries()) each.run('XADD', 'stream', `${at + 1}`, 'f', item);
      each.machine.apply(each.entry(encodeBatch(contents())));
      each.run('PEXPIRE', 'hash:2', '10');
      each.evict();
    }
  });

  afterEach(() => {
    for (const each of [hot, cold]) each.close();
    removeDirectories();
    assert.equal(cold.blockingReads, 0);
    assert.equal(cold.machine.cold.readAheadBytes, 0);
  });

  /** Also in the file, and before the fetches that are under way have read it. */
  function changeKeys(): void {
    cold.nowMs += 20;
    cold.run('DEL', 'hash:0', 'string:0', 'hash:30', 'list');
    cold.run('MSET', 'hash:1', 'x', 'string:1', long(7), 'new', 'x');
    assert.equal(cold.run('SET', 'hash:2', 'x', 'NX'), '+OK');
    cold.runFetched('HSET', 'hash:3', 'f0', 'x');
    cold.runFetched('RENAME', 'hash:4', 'hash:5');
    cold.runFetched('APPEND', 'string:2', 'x');
    cold.runFetched('XADD', 'stream', '*', 'f', 'x');
    cold.evict();
  }

  function finish(replica: ColdMachine): void {
    for (let round = 0; round < 30; round++) {
      replica.deliver();
      replica.stepped.pass(20);
    }
  }

  function samplesOf(replica: ColdMachine): StateSample[] {
    const samples: StateSample[] = [];
    // A replica with cold strings has no `values`.
    const onSample = ({ values: _, ...sample }: StateSample) => samples.push(sample);
    replica.machine.audit.takeSamples({ isWanted: () => true, onSample });
    return samples;
  }

  const names = 'none hash:0 hash:3 string:1 hash:3 list gone hash:30 hash:9 stream hash:2'.split(
    ' ',
  );
  const beginnings = {
    'a range of keys': (replica: ColdMachine) => replica.machine.audit.takeIdleSample(1),
    'named keys': (replica: ColdMachine) =>
      replica.run(...compareKeysArgs(names.map((name) => ({ db: 0, name: toBuffer(name) })))),
  };

  for (const [title, begin] of Object.entries(beginnings)) {
    for (const isChanged of [false, true]) {
      it(`samples ${title}${isChanged ? ' that change during the fetch' : ''} as in memory`, () => {
        const [expected, samples] = [samplesOf(hot), samplesOf(cold)];
        for (const each of [hot, cold]) begin(each);
        assert(cold.steps.length > 4);
        if (isChanged) changeKeys();
        for (const each of [hot, cold]) finish(each);
        assert.equal(typeof expected[0]?.stored, 'number');
        assert.deepEqual(samples, expected);
      });
    }
  }

  it('samples a large set that changes during the fetch, and copies only parts of it', () => {
    const members = Array.from({ length: 40_000 }, (_, at) => `member:${at}`);
    const named = ['hash:0', 'set'].map((name) => ({ db: 0, name: toBuffer(name) }));
    const copies = [IndexedElements, PagedElements].map((it) => mock.method(it.prototype, 'copy'));
    try {
      const [expected, samples] = [samplesOf(hot), samplesOf(cold)];
      for (const each of [hot, cold]) each.run('SADD', 'set', ...members);
      // A command that adds so many takes a checkpoint for its undo.
      for (const copy of copies) copy.mock.resetCalls();
      for (const each of [hot, cold]) each.run(...compareKeysArgs(named));
      assert.equal(cold.run('SREM', 'set', 'member:7', 'member:30000'), 2);
      for (const each of [hot, cold]) finish(each);
      assert.equal(typeof expected[0]?.stored, 'number');
      assert.deepEqual(samples, expected);
      assert.deepEqual(
        copies.map((copy) => copy.mock.callCount()),
        [0, 0],
      );
    } finally {
      mock.restoreAll();
    }
  });

  it('gives up a sample at a flush, and takes the next', () => {
    const samples = samplesOf(cold);
    cold.machine.audit.takeIdleSample(1);
    cold.run('FLUSHALL');
    cold.evict();
    finish(cold);
    cold.machine.audit.takeIdleSample(2);
    assert.deepEqual(
      samples.map(({ period }) => period),
      [2],
    );
  });

  it('gives the archive the hash that a replay has, or none if the disk hangs', () => {
    const samples: (QuickSample | undefined)[] = [];
    const take = () => cold.machine.audit.takeQuickSample((sample) => samples.push(sample));
    take();
    cold.stepped.pass(1100);
    take();
    changeKeys();
    finish(cold);
    const { hash } = hot.machine.audit.quickSample()!;
    assert.deepEqual(
      samples.map((sample) => sample?.hash),
      [undefined, hash],
    );
  });

  /** Runs a sliced read as a replica does. `meanwhile` is called during its first fetch. */
  function read(replica: ColdMachine, args: string[], meanwhile = () => {}): ShownReply {
    const { reader, cold: fetcher } = replica.machine;
    const sliced = reader.read(0, args.map(toBuffer), replica.nowMs);
    assert(sliced instanceof SlicedRead);
    const slice = () => fetcher.attempt(() => reader.readSlice(0, sliced, replica.nowMs));
    for (let fetchCount = 0; ; replica.stepped.deliverAll()) {
      let reply = slice();
      if (reply instanceof ColdMiss) {
        const release = fetcher.fetch(reply.needed, () => {});
        if (++fetchCount === 1) meanwhile();
        replica.deliver();
        reply = slice();
        release();
      }
      assert(!(reply instanceof ColdMiss) && typeof reply !== 'symbol' && fetchCount < 20);
      if (reply !== undefined) return show(reply);
    }
  }

  for (const args of [
    ['debug|digest', 'digest'],
    ['debug|digest-value', 'digest-value', ...names],
  ]) {
    it(`has the ${args[1]} of its beginning, whatever changes during a fetch`, () => {
      const expected = read(hot, args);
      assert.deepEqual(read(cold, args), expected);
      cold.evict();
      assert.deepEqual(read(cold, args, changeKeys), expected);
      assert.notDeepEqual(read(cold, args), expected);
    });

    it(`begins the ${args[1]} anew after a flush`, () => {
      hot.run('FLUSHALL');
      const flush = () => {
        cold.run('FLUSHALL');
        cold.evict();
      };
      assert.deepEqual(read(cold, args, flush), read(hot, args));
    });
  }
});

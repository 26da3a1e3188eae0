import assert from 'node:assert/strict';
import { keySlot, twoPhaseArgs } from '../../../../sqlite-sm/internal.js';
import { EntryPrefetch } from '../../../../src/group/cold/entry-prefetch.js';
import { ColdMachine } from '../../../sqlite-sm/cold/fetch-fixture.js';
import {
  encodeBatch,
  encodeNumberedRecord,
  encodeTransactionRecord,
  removeDirectories,
} from '../../../sqlite-sm/machine-fixture.js';

const value = 'v'.repeat(200);
const command = (line: string) => encodeBatch([line.split(' ')]);

describe('Fetching ahead of apply', () => {
  let cold: ColdMachine;
  let prefetch: EntryPrefetch;
  let log: Buffer[];

  beforeEach(() => {
    cold = new ColdMachine();
    cold.run('MSET', 'a', value, 'b', value, 'c', value);
    cold.run('HSET', 'h', 'f', value);
    cold.evict();
    log = [];
    prefetch = new EntryPrefetch(cold.machine, commit);
  });

  afterEach(() => {
    cold.close();
    removeDirectories();
  });

  /** Applies as many entries as it may. */
  function commit(...payloads: Buffer[]): void {
    log.push(...payloads);
    const entryAt = (index: number) => {
      const payload = log[index - cold.machine.appliedIndex - 1];
      return payload && cold.entry(payload, index);
    };
    while (log.length > 0 && prefetch.prepare(entryAt))
      cold.machine.apply(cold.entry(log.shift()!));
  }

  it('makes a series of cold writes wait for one fetch', () => {
    commit(command('APPEND a 1'), command('APPEND b 1'));
    commit(command('HSET h g 1'), command('APPEND a 2'));
    assert.equal(log.length, 4);
    cold.step();
    cold.step();
    assert.deepEqual([log.length, cold.blockingReads], [0, 0]);
    assert.equal(cold.run('GET', 'a'), `${value}12`);
  });

  it('does not bring back a value that an earlier entry has replaced', () => {
    commit(command('APPEND a 1'), command(`SET b ${'n'.repeat(200)}`), command('APPEND b 1'));
    cold.step();
    cold.steps.shift()!();
    cold.evict();
    cold.deliver();
    assert.equal(cold.run('GET', 'b'), `${'n'.repeat(200)}1`);
  });

  for (const line of [
    'SET a 1 EX 5',
    'MSET a 1 h 2',
    'DEL a h',
    'EXPIRE a 5',
    'EXPIRE h 5',
    'SETNX a 1',
  ]) {
    it(`reads nothing for ${line}`, () => {
      commit(command(line));
      assert.deepEqual([log.length, cold.memory.cold.reads], [0, 0]);
    });
  }

  const transaction = encodeTransactionRecord([command('APPEND a 1'), command('HSET h g 1')]);
  const slots = ['a', 'h'].map((name) => keySlot(Buffer.from(name)));
  const hold = twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots, parts: [transaction] });
  for (const [what, payload, count] of [
    ['SET with GET', command('SET a 1 EX 5 get'), 1],
    ['SET with a comparison', command('SET a 1 IFEQ x'), 1],
    ['a script', command("EVAL redis.call('MGET',unpack(KEYS)) 2 a b"), 2],
    ['a transaction', transaction, 2],
    [
      'a command from a proxy',
      encodeNumberedRecord({ session: 1, number: 1, confirmed: 0 }, transaction),
      2,
    ],
    ['a two-phase commit', encodeBatch([hold]), 2],
    ['a script with a wrong number of keys', command('EVAL x 9 a'), 0],
  ] as const) {
    it(`fetches ${count} values for ${what}`, () => {
      commit(payload);
      assert.equal(cold.steps.length, count);
      cold.deliver();
      assert.deepEqual([log.length, cold.blockingReads], [0, 0]);
    });
  }

  it('reads at once when the threads do not answer', () => {
    commit(command('APPEND a 1'));
    cold.stepped.pass(11_000);
    assert.deepEqual([log.length, cold.run('STRLEN', 'a')], [0, 201]);
    assert(cold.blockingReads > 0);
  });
});

// Databases from 16 on, each of which has one slot for all of its keys.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { databaseCount, slotOf, takeSlotsArgs } from '../../sqlite-sm/index.js';
import { useMachine } from './machine-fixture.js';

const databases = Array.from({ length: databaseCount }, (_, db) => db);

describe('Single-shard databases', () => {
  const harness = useMachine();

  it('have the slots that the documentation names, whatever a key is called', () => {
    const slots = databases.slice(16).map((db) => slotOf(db, Buffer.from('a')));
    assert.deepEqual(
      slots,
      [
        14560, 8302, 2044, 12170, 5912, 16038, 9780, 3522, 13648, 7390, 1132, 11258, 5000, 15126,
        8868, 2610,
      ],
    );
    for (const db of databases.slice(16)) {
      assert.equal(slotOf(db, Buffer.from('{b}c')), slots[db - 16]);
    }
  });

  it('do not exist before all members of the group know them', () => {
    harness().run('SET', 'a', '1');
    for (const command of [
      ['MOVE', 'a', '16'],
      ['COPY', 'a', 'b', 'DB', '16'],
    ]) {
      assert.equal(harness().run(...command), '-ERR DB index is out of range', command[0]);
    }
    harness().raiseVersion();
    assert.equal(harness().run('MOVE', 'a', '16'), 1);
    assert.equal(harness().runIn(16, 'GET', 'a'), '1');
  });

  it('keep their keys apart over a restart, also from those of emptied databases', () => {
    harness().raiseVersion();
    harness().run(...takeSlotsArgs([[0, 16383]]));
    // Their rows get numbers above 15, one after the other.
    for (let db = 0; db < 16; db++) {
      harness().runIn(db, 'SET', 'old', '1');
      harness().runIn(db, 'FLUSHDB');
    }
    for (const db of databases) harness().runIn(db, 'SET', 'a', `${db}`);
    harness().runIn(20, 'FLUSHDB');
    harness().runIn(20, 'SET', 'a', '20');
    const digest = harness().machine.digest();
    harness().reopen();
    assert.equal(harness().machine.digest(), digest);
    for (const db of databases) {
      assert.deepEqual(harness().runIn(db, 'KEYS', '*'), ['a']);
      assert.equal(harness().runIn(db, 'GET', 'a'), `${db}`);
      assert.equal(harness().machine.keysInSlot(db, slotOf(db, Buffer.from('a'))), 1);
    }
  });

  it('take any keys although there are other groups', () => {
    harness().raiseVersion();
    harness().run(...takeSlotsArgs([[14560, 14560]]));
    harness().runIn(16, 'RPUSH', 'list', 'b', 'a');
    harness().runIn(16, 'MSET', 'weight:a', '1', 'weight:b', '2');
    assert.deepEqual(harness().runIn(16, 'SORT', 'list', 'BY', 'weight:*'), ['a', 'b']);
    const script = "return redis.call('EXISTS', 'list', 'weight:a')";
    assert.equal(harness().runIn(16, 'EVAL', script, '0'), 2);
    assert.match(String(harness().run('EVAL', script, '0')), /non local key/);
  });
});

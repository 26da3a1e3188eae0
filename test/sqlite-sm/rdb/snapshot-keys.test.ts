import assert from 'node:assert/strict';
import {
  keySlot,
  type SlotRange,
  SnapshotKeys,
  takeSlotsArgs,
} from '../../../sqlite-sm/internal.js';
import { MachineHarness, removeDirectories } from '../machine-fixture.js';
import { takeSnapshot } from '../snapshot-fixture.js';

const allSlots: readonly SlotRange[] = [[0, 16383]];
const farMs = 4_000_000_000_000;

describe('The keys of a snapshot', () => {
  let harness: MachineHarness;
  let snapshot: SnapshotKeys;

  beforeEach(() => {
    harness = new MachineHarness();
    harness.raiseVersion();
    harness.run(...takeSlotsArgs(allSlots));
  });
  afterEach(() => {
    snapshot.close();
    harness.machine.close();
    removeDirectories();
  });

  async function keysAfter(lines: readonly string[], slots = allSlots, db = 0) {
    for (const line of lines) assert.doesNotMatch(String(harness.run(...line.split(' '))), /^-/);
    snapshot = new SnapshotKeys((await takeSnapshot(harness.machine)).directory, slots, () => 0.5);
    return [...snapshot.keys(db)];
  }

  it('are those of the database and the slots', async () => {
    const slot = keySlot(Buffer.from('a'));
    const lines = ['SET {a}flushed 1', 'FLUSHDB', 'SET a 1', 'SET b 2', 'SWAPDB 0 3', 'SET {a}0 1'];
    const keys = await keysAfter(lines, [[slot, slot]], 3);
    assert.deepEqual(
      keys.map(({ name }) => String(name)),
      ['a'],
    );
  });

  it('end with their expiry time, or that of their last field', async () => {
    const keys = await keysAfter([
      `SET text 1 PXAT ${farMs}`,
      `HSETEX all PXAT ${farMs + 2} FIELDS 1 a 1`,
      `HSETEX all PXAT ${farMs + 1} FIELDS 1 b 1`,
      'COPY all some',
      'HSET some c 1',
      'ZADD scores 1 a',
    ]);
    assert.deepEqual(
      keys.map(({ endMs }) => endMs),
      [farMs, farMs + 2, Infinity, Infinity],
    );
  });

  it('have exact expiry times beyond 2^53', async () => {
    const [key] = await keysAfter(['SET a 1 PXAT 9007199254740993123']);
    assert.equal(snapshot.value(key!.id).expiresMs, '9007199254740993123');
  });

  it('say when a dump would lose a setting', async () => {
    const keys = await keysAfter(['VADD plain VALUES 1 1 a', 'VADD tuned VALUES 1 1 a EF 7']);
    assert.deepEqual(
      keys.map(({ id }) => snapshot.value(id).isDumpExact),
      [true, false],
    );
  });

  it('can be restored and rebuilt when they have many elements', async () => {
    const numbers = Array.from({ length: 1500 }, (_, at) => 7 * at).join(' ');
    const keys = await keysAfter([
      ...['LPUSH', 'SADD', 'HSET', 'ZADD', 'BF.MADD'].map((add) => `${add} ${add} ${numbers}`),
      `JSON.SET json $ [${numbers.replaceAll(' ', ',')}]`,
      'RENAME HSET renamed',
    ]);
    assert.equal(keys.length, 6);
    for (const { id, name } of keys) {
      const value = snapshot.value(id);
      harness.run('DEL', 'restored', 'rebuilt');
      harness.run('RESTORE', 'restored', '0', value.dump()!);
      for (const piece of value.rebuild().elements(Buffer.from('rebuilt'))) {
        for (const command of piece) harness.run(...command);
      }
      for (const copy of ['restored', 'rebuilt']) {
        assert.deepEqual(harness.run('DUMP', copy), harness.run('DUMP', name), `${copy} ${name}`);
      }
    }
  });
});

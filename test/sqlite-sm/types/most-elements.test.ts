// Commands that take many elements out of a large collection at once. When few stay, these are made
// anew.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { Budget } from '../../../sqlite-sm/base/budget.js';
import { noColdData } from '../../../sqlite-sm/base/cold-data.js';
import { type DataCommand, findCommand } from '../../../sqlite-sm/index.js';
import { CollectionData } from '../../../sqlite-sm/keyspace/containers/collection-data.js';
import { halfSipHash } from '../../../sqlite-sm/memory/name-hash.js';
import { Undo } from '../../../sqlite-sm/memory/undo.js';
import { streamType } from '../../../sqlite-sm/types/stream/stream.js';
import { makeId } from '../../../sqlite-sm/types/stream/stream-ids.js';
import { useMachine } from '../machine-fixture.js';

const undone: DataCommand = {
  ...findCommand(Buffer.from('del'))!,
  name: 'undone',
  run(keyspace, args) {
    findCommand(args[1]!)!.run(keyspace, args.slice(1));
    throw new TypeError('a mistake');
  },
};

const count = 3000;
const names = Array.from({ length: count }, (_, i) => `m${String(i).padStart(4, '0')}`);

describe('Many elements of a large collection', () => {
  const harness = useMachine({ commands: [undone] });

  function fillSet(): void {
    harness().raiseVersion();
    harness().run('SADD', 'k', ...names);
    harness().machine.save();
  }

  function fillSortedSet(): void {
    harness().raiseVersion();
    // The members come in another order than their scores.
    const pairs = names.map((name, i) => [String((i * 7) % count), name]);
    harness().run('ZADD', 'k', ...pairs.flat());
    harness().machine.save();
  }

  /** A mistake in the command leaves nothing behind; then it runs. */
  function runTwice(...command: string[]): unknown {
    const before = harness().machine.digest();
    assert.match(String(harness().run('undone', ...command)), /^-ERR internal error/);
    assert.equal(harness().machine.digest(), before);
    return harness().run(...command);
  }

  /** As live.db has them, and as they are after a start. */
  function assertKept(read: readonly string[]): void {
    const reply = harness().run(...read);
    const before = harness().machine.digest();
    harness().reopen({ commands: [undone] });
    assert.deepEqual(harness().run(...read), reply);
    assert.equal(harness().machine.digest(), before);
  }

  it('are popped from a set', () => {
    fillSet();
    const popped = runTwice('SPOP', 'k', '2900') as string[];
    const kept = harness().run('SMEMBERS', 'k') as string[];
    assert.equal(kept.length, 100);
    assert.deepEqual([...popped, ...kept].sort(), names);
    assert.equal(harness().run('SADD', 'k', popped[0]!, kept[0]!), 1);
    assertKept(['SMEMBERS', 'k']);
  });

  it('are popped from a sorted set', () => {
    fillSortedSet();
    const popped = runTwice('ZPOPMAX', 'k', '2990') as string[];
    assert.deepEqual([popped.length, popped[1]], [2 * 2990, ',2999']);
    assert.equal(harness().run('ZCARD', 'k'), 10);
    assertKept(['ZRANGE', 'k', '0', '-1', 'WITHSCORES']);
  });

  it('are removed between others', () => {
    fillSortedSet();
    const all = harness().run('ZRANGE', 'k', '0', '-1') as string[];
    assert.equal(runTwice('ZREMRANGEBYSCORE', 'k', '5', '2996'), 2992);
    const kept = [...all.slice(0, 5), ...all.slice(-3)];
    assert.deepEqual(harness().run('ZRANGE', 'k', '0', '-1'), kept);
    assert.equal(harness().run('ZADD', 'k', '2.5', 'new'), 1);
    assert.equal(harness().run('ZRANK', 'k', 'new'), 3);
    assert.equal(harness().run('ZRANK', 'k', kept[7]!), 8);
    assertKept(['ZRANGE', 'k', '0', '-1', 'WITHSCORES']);
  });

  it('are popped, and most stay', () => {
    fillSortedSet();
    const all = harness().run('ZRANGE', 'k', '0', '-1') as string[];
    const popped = runTwice('ZPOPMIN', 'k', '1000') as string[];
    assert.deepEqual(
      popped.filter((_, i) => i % 2 === 0),
      all.slice(0, 1000),
    );
    assert.equal(harness().run('ZADD', 'k', '-1', popped[0]!), 1);
    assert.deepEqual(harness().run('ZRANGE', 'k', '0', '-1'), [popped[0]!, ...all.slice(1000)]);
    assertKept(['ZRANGE', 'k', '0', '-1', 'WITHSCORES']);
  });

  it('are trimmed from a stream that keeps what is pending', () => {
    harness().raiseVersion();
    for (let i = 1; i <= count; i++) harness().run('XADD', 'k', `${i}-1`, 'f', `${i}`);
    harness().run('XGROUP', 'CREATE', 'k', 'g', '0');
    harness().run('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'k', '>');
    harness().machine.save();
    assert.equal(runTwice('XTRIM', 'k', 'MAXLEN', '2000'), 1000);
    assert.equal(runTwice('XADD', 'k', 'MAXLEN', '2', '9999-1', 'f', 'v'), '9999-1');
    assert.deepEqual(harness().run('XRANGE', 'k', '-', '+'), [
      ['3000-1', ['f', '3000']],
      ['9999-1', ['f', 'v']],
    ]);
    assert.equal((harness().run('XPENDING', 'k', 'g') as unknown[])[0], count);
    assert.equal(runTwice('XGROUP', 'DELCONSUMER', 'k', 'g', 'c'), count);
    assertKept(['XRANGE', 'k', '-', '+']);
  });

  it('are looked for once, and are one row for live.db when they came together', () => {
    const calls = { hash: 0, remove: 0, removeRange: 0 };
    const hash = halfSipHash(1, 2);
    const data = new CollectionData(
      {
        hash(name) {
          calls.hash++;
          return hash(name);
        },
        undo: new Undo(),
        budget: new Budget(),
        elements: {
          put() {},
          remove: () => calls.remove++,
          removeRange: () => calls.removeRange++,
          defer() {},
          drop() {},
          copy() {},
          summarize() {},
          settle() {},
          nextWriteBack: 1,
          savedWriteBack: 0,
        },
        recount() {},
        applyVersion: () => 1,
        drawNumber: () => 1,
        cold: noColdData,
        isDue: () => false,
      },
      streamType.code,
      Buffer.from('k'),
      -1,
      0,
      undefined,
    );
    const stream = streamType.open(data);
    for (let i = 1; i <= count; i++) stream.add(makeId(1000 + i, 0), []);
    calls.hash = 0;
    stream.trim(1000);
    assert.equal(stream.length, 2000);
    // What belongs to the stream itself came after the first entry.
    assert.deepEqual([calls.remove, calls.removeRange], [1, 1]);
    assert(calls.hash < 1100, `${calls.hash}`);
  });

  it('may be all of them', () => {
    fillSortedSet();
    assert.equal(runTwice('ZREMRANGEBYRANK', 'k', '0', '-1'), count);
    assert.equal(harness().run('EXISTS', 'k'), 0);
    harness().run('ZADD', 'k', '1', 'new');
    assertKept(['ZRANGE', 'k', '0', '-1', 'WITHSCORES']);
  });

  it('leave their copies alone', () => {
    fillSortedSet();
    harness().run('COPY', 'k', 'copy');
    harness().run('ZREMRANGEBYRANK', 'k', '0', '-3');
    harness().run('COPY', 'k', 'small');
    harness().run('DEL', 'k');
    assert.deepEqual([harness().run('ZCARD', 'copy'), harness().run('ZCARD', 'small')], [count, 2]);
    assertKept(['ZRANGE', 'copy', '0', '-1', 'WITHSCORES']);
    assert.equal(harness().run('ZCARD', 'small'), 2);
  });
});

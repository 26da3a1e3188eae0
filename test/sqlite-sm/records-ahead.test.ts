import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { RecordsAhead } from '../../sqlite-sm/apply/records-ahead.js';
import { readKind } from '../../sqlite-sm/base/command-codec.js';
import { prefetchedMax } from '../../sqlite-sm/memory/prefetch.js';
import { encodeBatch, encodeTransactionRecord } from './machine-fixture.js';

describe('Records that are decoded ahead', () => {
  let told: string[];
  let ahead: RecordsAhead;

  beforeEach(() => {
    told = [];
    ahead = new RecordsAhead({
      databases: {
        prefetch: (db: number, names: Buffer[]) => {
          if (names.length > 0) told.push(`${db}: ${names.join(' ')}`);
        },
      },
    } as never);
  });

  function takeAll(payload: Buffer, isSilent = false): string[] {
    const names: string[] = [];
    for (let offset = 0; offset < payload.length;) {
      const record = ahead.next(payload, offset, isSilent);
      names.push('args' in record ? record.args.join(' ') : 'transaction');
      offset = record.end;
    }
    return names;
  }

  it('come in their order, and their keys are told before, some at a time', () => {
    const commands = Array.from({ length: prefetchedMax + 2 }, (_, n) => ['SET', `k${n}`, 'v']);
    const payload = encodeBatch(commands);
    assert.deepEqual(
      takeAll(payload),
      commands.map((words) => words.join(' ')),
    );
    const keys = commands.map(([, key]) => key);
    assert.deepEqual(told, [
      `0: ${keys.slice(0, prefetchedMax).join(' ')}`,
      `0: ${keys.slice(prefetchedMax).join(' ')}`,
    ]);
  });

  it('are told of as far as they run, and are of one database', () => {
    const payload = Buffer.concat([
      encodeBatch([['SET', 'a', '1']], { db: 2 }),
      encodeTransactionRecord([encodeBatch([['SET', 'b', '1']], { db: 2 })]),
      encodeBatch([['GET', 'c']], { db: 2, kind: readKind }),
      encodeBatch([['DEL', 'd']], { db: 2 }),
      encodeBatch([['DEL', 'e']], { db: 3 }),
    ]);
    for (const isSilent of [false, true]) {
      const taken = takeAll(payload, isSilent);
      assert.deepEqual(taken, ['SET a 1', 'transaction', 'GET c', 'DEL d', 'DEL e']);
    }
    assert.deepEqual(told, ['2: a c d', '2: a d']);
  });

  it('fail when it is their turn', () => {
    const good = encodeBatch([
      ['SET', 'a', '1'],
      ['SET', 'b', '1'],
    ]);
    const bad = encodeBatch([['SET', 'c', '1']]);
    bad[4] = 99;
    const payload = Buffer.concat([good, bad]);
    const first = ahead.next(payload, 0, false);
    const second = ahead.next(payload, first.end, false);
    assert.equal(second.end, good.length);
    assert.throws(() => ahead.next(payload, second.end, false), /its kind is 99/);
  });

  it('may be passed over', () => {
    const payload = encodeBatch([
      ['SET', 'a', '1'],
      ['SET', 'b', '1'],
      ['SET', 'c', '1'],
    ]);
    const { end } = ahead.next(payload, 0, false);
    const third = ahead.next(payload, 2 * end, false);
    assert('args' in third && String(third.args[1]) === 'c');
  });
});

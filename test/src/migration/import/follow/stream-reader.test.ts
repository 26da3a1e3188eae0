import assert from 'node:assert/strict';
import { keySlot } from '../../../../../sqlite-sm/index.js';
import { SlotsMovedError } from '../../../../../src/migration/import/endpoint.js';
import { Exclusion } from '../../../../../src/migration/import/exclusion.js';
import {
  CannotImportError,
  NeedsCopyError,
} from '../../../../../src/migration/import/follow/position.js';
import { SourceCommands } from '../../../../../src/migration/import/follow/source-commands.js';
import type { Scope } from '../../../../../src/migration/import/follow/translation.js';
import { MemorySpool, readerOf } from './fixture.js';

function read(lines: string[], scope: Partial<Scope> = {}) {
  const { transactions, positionAfter } = readerOf(new MemorySpool().send(...lines), scope).read();
  const calls = transactions.flat().map(({ args }) => args.join(' '));
  return { calls, stale: positionAfter(transactions.length - 1).stale?.keys };
}

describe('The reader of a replication stream', () => {
  it('leaves a result that depends on an order or on arithmetic to the source', () => {
    for (const line of [
      'GEOSEARCHSTORE d g FROMLONLAT 1 2 BYRADIUS 1 km ASC COUNT 5',
      'GEORADIUS g 1 2 1 km STOREDIST d',
      'GEORADIUSBYMEMBER g m 1 km COUNT 2 ANY STORE d',
      'SORT s BY w* ALPHA STORE d',
      'ZUNIONSTORE d 3 x y z',
      'XTRIM d MINID = 1-0 LIMIT 4 ACKED',
      'XADD d DELREF MINID = 7-0 9-0 f v',
      'ZINTERSTORE d 2 x y WEIGHTS 0.1 0.2',
    ]) {
      assert.deepEqual(read([line, 'SET k v']), { calls: ['SET k v'], stale: ['0 d'] }, line);
    }
    const exact = ['ZUNIONSTORE d 2 x y', 'ZINTERSTORE d 1 x WEIGHTS 0.1', 'SUNIONSTORE d x y z'];
    exact.push('XTRIM d MINID 9 ACKED', 'XTRIM d MINID = 9', 'XTRIM d MAXLEN = 9 ACKED');
    assert.deepEqual(read(exact), { calls: exact, stale: undefined });
  });

  it('skips the deletion of a key on the wrong shard, and stops at other writes', () => {
    const scope = { ownsSlot: (slot: number) => slot === keySlot(Buffer.from('b')) };
    assert.deepEqual(read(['DEL a', 'UNLINK a', 'HDEL a f', 'DEL b'], scope).calls, ['DEL b']);
    assert.throws(() => read(['SET a 1'], scope), SlotsMovedError);
  });

  it('skips the writes to excluded keys, also by commands that Holt lacks', () => {
    const sourceCommands = new SourceCommands([
      [Buffer.from('ARSET'), -4, [], 1, 1, 1],
      [Buffer.from('ts.madd'), -4, [], 1, -1, 3],
    ]);
    const scope = { exclusion: new Exclusion(['x*']), sourceCommands };
    const lines = ['ARSET x 0 v', 'TS.MADD x * 1 x2 * 2', 'INCR x', 'DEL x a', 'SET a x'];
    assert.deepEqual(read(lines, scope), { calls: ['DEL a', 'SET a x'], stale: undefined });
    assert.deepEqual(read(['RENAME x a', 'MSET x 1 b 2', 'SUNIONSTORE x c'], scope), {
      calls: [],
      stale: ['0 a', '0 b'],
    });
    assert.throws(() => read(['TS.MADD x * 1 a * 2'], scope), /sent TS.MADD/);
    assert.throws(() => read(['ARSET a 0 v'], scope), /for "a"\. --exclude PATTERN/);
  });

  it('skips the commands of indexes, and tells of them when their transaction is whole', () => {
    const spool = new MemorySpool();
    const reader = readerOf(spool);
    const changes = (...lines: string[]) => spool.send(...lines) && reader.read().changesIndexes;
    for (const line of [
      'FT.CREATE i SCHEMA f TAG',
      '_FT._CREATEIFNX i SCHEMA f TAG',
      'FT._ALTERIFNX i SCHEMA ADD g TAG',
      'FT._DROPINDEXIFX dd',
      'FT.DROP i KEEPDOCS',
      'FT._ALIASADDIFNX a i',
      'FT.SYNUPDATE i 1 car auto',
      'FT.DICTADD d a',
      'FLUSHDB',
      'FLUSHALL',
      'SWAPDB 0 1',
    ]) {
      assert.deepEqual(read([line]).calls, line.includes('FT.') ? [] : [line]);
      assert.equal(changes('PING', 'SET a 1', 'MULTI', line), false, line);
      assert.equal(changes('EXEC'), true, line);
    }
  });

  it('names the dictionaries that a whole transaction has changed', () => {
    const spool = new MemorySpool().send('FT.DICTADD a x', 'MULTI', '_FT.DICTDEL b x', 'DEL c');
    const reader = readerOf(spool);
    assert.deepEqual([...reader.read().dictionaries], ['a']);
    spool.send('EXEC');
    assert.deepEqual([...reader.read().dictionaries], ['b']);
  });

  it('needs a new copy when a drop deletes documents', () => {
    for (const line of ['FT._DROPINDEXIFX i DD', 'FT.DROP i', 'FT._DROPIFX keepdocs']) {
      assert.throws(() => read([line]), NeedsCopyError, line);
      assert.deepEqual(read([line], { only: { from: 1, to: 1 } }).calls, []);
    }
    assert.throws(() => read(['FT.ADD i key 1 FIELDS f word']), CannotImportError);
    assert.deepEqual(read(['FT.SUGADD key word 1']).calls, ['FT.SUGADD key word 1']);
  });

  it("lowers Valkey's times of fields to the limit, with a note", () => {
    const notes: string[] = [];
    const linesWith = (time: string) => [
      `HPEXPIREAT h ${time} NX FIELDS 1 f`,
      `HSETEX h PXAT ${time} FIELDS 1 f v`,
      'HSETEX h FIELDS 1 PXAT 1798704000000000',
      'HPEXPIREAT h 70368744177662 FIELDS 1 f',
    ];
    const { calls } = read(linesWith('9223372036854775807'), { note: (_, it) => notes.push(it) });
    assert.deepEqual(calls, linesWith('70368744177663'));
    assert.match(notes[0]!, /year 4199.*"h" of database 0/);
  });

  it('refuses bytes that would make its offset wrong', () => {
    for (const text of ['\n', 'PING\r\n', '*0\r\n', '*-1\r\n']) {
      const spool = new MemorySpool();
      spool.bytes = Buffer.from(text);
      assert.throws(() => readerOf(spool.send('INCR a')).read(), CannotImportError, text);
    }
  });
});

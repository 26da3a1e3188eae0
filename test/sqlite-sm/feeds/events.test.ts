import assert from 'node:assert/strict';
import { feedLimits } from '../../../sqlite-sm/feeds/limits.js';
import { findCommand, keySlot, packRelease, twoPhaseArgs } from '../../../sqlite-sm/internal.js';
import { encodeBatch, encodeTransactionRecord, toBuffer } from '../machine-fixture.js';
import { creation, type FeedGroup } from './feed-group.js';
import { useGroups } from './use-groups.js';

const transaction = (...lines: string[]) =>
  encodeTransactionRecord(lines.map((line) => encodeBatch([line.split(' ')])));

describe('The events of a change feed', () => {
  const open = useGroups();
  let group: FeedGroup;
  const expect = (...lines: string[]) => assert.deepEqual(group.lines(), lines);
  beforeEach(() => {
    group = open();
  });

  it('report a write and its expiry, with numbers, times and values', () => {
    group.create('changes PREFIX order: VALUES BOTH');
    group.do('SET order:1 new PX 100', 'SET other 1');
    group.nowMs += 100;
    group.do('holt|expire-due');
    const key = { key: 'order:1', type: 'string' };
    assert.deepEqual(group.take(), [
      {
        seq: '1',
        event: 'set',
        ...key,
        op: 'create',
        time: '1000000',
        expires: '1000100',
        new: 'new',
      },
      { seq: '2', event: 'expired', ...key, op: 'delete', time: '1000100', old: 'new' },
    ]);
  });

  it('include an expiry that a write has found', () => {
    group.do('SET a 1 PX 1');
    group.create('s VALUES BOTH');
    group.nowMs += 1;
    group.do('SET a 2');
    expect('expired a string delete old=1', 'set a string create new=2');
  });

  it('miss no write in a run of similar ones', () => {
    group.do('MSET a 0 b 0');
    group.create('s PREFIX a PREFIX ab VALUES BOTH');
    group.do(...['b', 'b', 'b', 'b', 'a', 'b'].map((key) => `INCR ${key}`));
    group.do(...['b', 'b', 'b', 'b', 'a', 'ab'].map((key) => `SET ${key} 7`));
    expect(
      'incrby a string update old=0 new=1',
      'set a string update old=1 new=7',
      'set ab string create new=7',
    );
  });

  it('are one for each key of a transaction, and none for what was undone', () => {
    group.do('SET a 1', 'HSET h f 1 g 1');
    group.create('s VALUES BOTH');
    const undone = ['SET c 1', 'HSET h g 2', 'DEL a', 'FLUSHALL'].map((line) => `undone ${line}`);
    group.runPayload(transaction('INCR a', 'HSET h f 2', ...undone, 'INCR a', 'SETNX a 5'));
    expect('incrby a string update old=1 new=3', 'hset h hash update partial=1 old:f=1 new:f=2');
  });

  it('come from the commit of each transaction over several groups', () => {
    group.create('s VALUES NEW');
    const parts = [transaction('INCR a', 'INCR a'), transaction('INCR a')];
    const lock = group.run(...twoPhaseArgs.hold(holdOf(parts))) as number;
    expect();
    const release = { lock, parts: [0, 1] };
    group.run(...twoPhaseArgs.release(packRelease(release)));
    expect('incrby a string create new=2', 'incrby a string update new=3');
  });

  it('have the changed fields of a hash, or all when it comes or goes', () => {
    group.create('s VALUES BOTH');
    group.do('HSET h a 1 b 2 c 3', 'HDEL h a', 'HSETNX h b 9', 'HPEXPIRE h 1 FIELDS 1 b');
    group.nowMs += 1;
    group.do('holt|expire-due', 'RENAME h g', 'HDEL g c');
    expect(
      'hset h hash create new:a=1 new:b=2 new:c=3',
      'hdel h hash update partial=1 old:a=1 removed:a=',
      'hexpire h hash update partial=1 old:b=2 new:b=2',
      'hexpired h hash update partial=1 old:b=2 removed:b=',
      'rename_to g hash create new:c=3',
      'rename_from h hash delete old:c=3',
      'del g hash delete old:c=3',
    );
  });

  it('say which values were left out', () => {
    const long = 'x'.repeat(feedLimits.valueBytes + 1);
    group.do(`HSET h long ${long}`, 'SET a 1');
    group.create('s VALUES BOTH');
    group.do('HSET h f 1', 'HSET h long 1', `SET a ${long}`, 'APPEND a x', 'RPUSH l 1');
    group.do('JSON.SET j $ [1]', `JSON.ARRAPPEND j $ "${long}"`);
    expect(
      'hset h hash update partial=1 new:f=1',
      'hset h hash update partial=1 new:long=1 omitted=old',
      'set a string update old=1 omitted=new',
      'append a string update omitted=old,new',
      'rpush l list create omitted=new',
      'json.set j ReJSON-RL create new=[1]',
      'json.arrappend j ReJSON-RL update old=[1] omitted=new',
    );
  });

  it('leave out the further values of a record that has read too many', () => {
    feedLimits.recordValueBytes = 3;
    group.do('MSET a 12 b 34 c 56', 'HSET h f 1');
    group.create('s VALUES OLD');
    group.runPayload(transaction('DEL a b c', 'HSET h f 2'));
    expect(
      'del a string delete old=12',
      'del b string delete old=34',
      'del c string delete omitted=old',
      'hset h hash update partial=1 omitted=old',
    );
  });

  it('leave out long values before the outbox overflows', () => {
    Object.assign(feedLimits, { outboxBytes: 20_000, outboxBytesMin: 20_000 });
    group.do(`SET a ${'x'.repeat(4000)}`);
    group.create('s VALUES BOTH');
    group.do(...Array<string>(5).fill('EXPIRE a 100'));
    const omitted = group.take().map((event) => event.omitted);
    assert.deepEqual(omitted, [undefined, undefined, 'old,new', 'old,new', 'old,new']);
  });

  it('are a gap for a key that only a script can make so long', () => {
    const write = () => group.run('EVAL', "redis.call('INCR', string.rep('k', 65537))", '0');
    write();
    group.create('s INITIAL');
    group.scan();
    write();
    expect('gap reason=overflow', 'initial-done', 'gap reason=overflow');
  });

  it('include an existing key that is replaced before its turn, whichever are chosen', () => {
    group.do('MSET a 1 b 2');
    group.create('s INITIAL EVENTS expired VALUES NEW');
    group.do('RENAME b a');
    group.scan();
    expect('initial a string update new=2', 'initial-done');
  });

  it('include an expiry that a script over several groups has found', () => {
    group.do('SET a 5 PX 1');
    group.create('s VALUES BOTH');
    group.nowMs += 1;
    const lock = group.run(...twoPhaseArgs.hold(holdOf([transaction('EXISTS a')]))) as number;
    const { twoPhase } = group.machine;
    twoPhase.workbench.begin([twoPhase.dryRun(twoPhase.locks[0]!, 0).contents], group.nowMs);
    twoPhase.workbench.run(transaction('INCR a'), [{ db: 0, name: toBuffer('a') }]);
    const contents = twoPhase.workbench.changesBy(() => 1)!.get(1)!;
    group.run(...twoPhaseArgs.release(packRelease({ lock, parts: [], contents })));
    expect('expired a string delete old=5', 'incrby a string create new=1');
  });

  it('can be chosen by any of the names of a change', () => {
    group.create('s EVENTS expire,del');
    group.do('SET a 1', 'SET b 1 PX 5', 'DEL a');
    expect('expire b string create expires=1000005', 'del a string delete');
  });

  it('are of one database, and never of streams of feeds or of staged keys', () => {
    for (const name of ['s', 't']) group.create(name, 1);
    group.do('SET a 1', 'MOVE a 1');
    group.runIn(1, 'SET', 'holt-undo-staging:1', '1');
    assert.deepEqual(group.lines(group.machine.feeds.all[1]), ['move_to a string create']);
    expect('move_to a string create');
  });

  it('name the slots of a flush, and are a gap after a swap or a deleted stream', () => {
    group.create('s VALUES NEW');
    group.runPayload(transaction('SET a 1', 'FLUSHDB', 'SET a 2'));
    group.runIn(1, 'FLUSHDB');
    expect('set a string create new=1', 'flush slots=0-16383', 'set a string create new=2');
    group.do('SWAPDB 0 1', 'XGROUP CREATE s readers 0 MKSTREAM');
    expect('gap reason=stream-deleted', 'gap reason=swapdb');
  });

  for (const line of ['DEL s', 'RENAME s t', 'MOVE s 1', 'PEXPIRE s 1']) {
    it(`begin again with a gap, and keep counting, after ${line}`, () => {
      group.create('s PREFIX a');
      group.do('SET a 1');
      group.deliver();
      group.do(line, 'SET a 2');
      group.nowMs += 2;
      assert.deepEqual(
        group.take().map(({ seq, event, reason }) => `${seq} ${reason ?? event}`),
        ['2 stream-deleted', '3 set'],
      );
    });
  }

  it('end in a gap behind the last lost change when the outbox is full', () => {
    Object.assign(feedLimits, { outboxBytes: 150, outboxBytesMin: 150 });
    group.create('s');
    group.do('SET a 1', 'SET b 1', 'SET c 1');
    group.reopen();
    assert.equal(group.send(), 2);
    group.do('SET d 1');
    expect('set a string create', 'set b string create', 'gap reason=overflow');
    group.do('SET e 1');
    expect('set e string create');
  });

  it('end in a gap when one record changes too much, unless it is undone', () => {
    feedLimits.recordBytes = 500;
    group.create('s');
    group.do('undone MSET a 1 b 1 c 1');
    expect();
    assert.equal(group.do('MSET a 1 b 1 c 1'), '+OK');
    expect('set a string create', 'gap reason=overflow');
  });

  it('make the leader refuse matching writes, if the feed asks for that', () => {
    Object.assign(feedLimits, { outboxBytes: 150, outboxBytesMin: 150 });
    group.create('s PREFIX a OVERFLOW REFUSE');
    group.do('SET a 1');
    const refused = () =>
      ['SET a 1', 'SET b 1', 'DEL a', 'GET a', 'RENAME b a'].filter((line) => {
        const args = line.split(' ').map(toBuffer);
        return group.machine.feeds.refusalOf(findCommand(args[0]!)!, 0, args);
      });
    assert.deepEqual(refused(), ['SET a 1', 'RENAME b a']);
    group.deliver();
    assert.deepEqual(refused(), []);
  });

  it('need a free name, a key that can be a stream, and a free place', () => {
    feedLimits.feeds = 2;
    group.do('SET a 1', 'XADD s * f v');
    group.create('s');
    expect('f=v', 'gap reason=recreated');
    assert.match(String(group.run(...creation('s'))), /already exists/);
    assert.match(String(group.run(...creation('a'))), /WRONGTYPE/);
    group.create('s', 16);
    assert.match(String(group.run(...creation('t'))), /at most 2 feeds/);
  });
});

function holdOf(parts: Buffer[]) {
  return { batchId: 'r', coordinator: 1, slots: [keySlot(toBuffer('a'))], parts };
}

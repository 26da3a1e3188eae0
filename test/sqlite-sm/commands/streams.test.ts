import assert from 'node:assert/strict';
import { useMachine } from '../machine-fixture.js';

describe('Streams', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());

  const run = (...args: string[]) => harness().run(...args);
  /** What it prints: replies have texts as bytes, or maps. */
  const shown = (...args: string[]) => JSON.stringify(plain(run(...args)));
  const add = (...ids: string[]) => {
    for (const id of ids) run('XADD', 's', id, 'f', id);
  };

  it('keep entries by id, with XADD, XLEN, XRANGE, XREVRANGE and XDEL', () => {
    add('1-1', '1-2', '2-0');
    assert.equal(run('XLEN', 's'), 3);
    assert.equal(shown('XRANGE', 's', '1', '1'), '[["1-1",["f","1-1"]],["1-2",["f","1-2"]]]');
    assert.equal(shown('XREVRANGE', 's', '+', '-', 'COUNT', '1'), '[["2-0",["f","2-0"]]]');
    assert.equal(run('XDEL', 's', '1-2', '9-9'), 1);
    assert.equal(run('XLEN', 's'), 2);
    assert.match(shown('XADD', 's', '2-0', 'f', 'v'), /equal or smaller than the target stream/);
  });

  it('remember the highest id that was deleted, in whatever order', () => {
    add('1-0', '2-0', '3-0', '4-0');
    assert.equal(run('XDEL', 's', '3-0', '2-0'), 2);
    assert.equal(run('XDEL', 's', '1-0'), 1);
    assert.match(shown('XINFO', 'STREAM', 's'), /"max-deleted-entry-id","3-0","entries-added",4/);
    harness().reopen();
    assert.match(shown('XINFO', 'STREAM', 's'), /"max-deleted-entry-id","3-0","entries-added",4/);
  });

  it('delete an entry that was added below the id of a deleted one', () => {
    // With so many ids, XDEL works page by page.
    const absent = Array.from({ length: 16 }, (_, at) => `${200 + at}`);
    run('XADD', 's', '1', 'f', 'v'.repeat(17_000));
    add('10', '11', '100');
    run('XDEL', 's', '100');
    run('XSETID', 's', '100', 'MAXDELETEDID', '1');
    run('XSETID', 's', '11');
    add('12');
    assert.equal(run('XDEL', 's', '10', '11', ...absent), 2);
    assert.equal(run('XLEN', 's'), 2);
    assert.equal(run('XDEL', 's', '12', ...absent), 1);
  });

  it('are cut by XTRIM, and go on behind the id of XSETID', () => {
    add('1-0', '2-0', '3-0');
    assert.equal(run('XTRIM', 's', 'MAXLEN', '1'), 2);
    assert.equal(shown('XRANGE', 's', '-', '+'), '[["3-0",["f","3-0"]]]');
    run('XSETID', 's', '9-0');
    assert.match(shown('XADD', 's', '8-0', 'f', 'v'), /equal or smaller/);
    assert.match(shown('XINFO', 'STREAM', 's'), /"last-generated-id","9-0"/);
  });

  it('give each entry to one consumer of a group, until XACK', () => {
    add('1-0', '2-0');
    run('XGROUP', 'CREATE', 's', 'g', '0');
    assert.equal(run('XGROUP', 'CREATECONSUMER', 's', 'g', 'b'), 1);
    const read = (who: string) => {
      return shown('XREADGROUP', 'GROUP', 'g', who, 'COUNT', '1', 'STREAMS', 's', '>');
    };
    assert.match(read('a'), /"1-0"/);
    assert.match(read('b'), /"2-0"/);
    assert.equal(read('a'), '"*-1"');
    assert.match(shown('XREAD', 'STREAMS', 's', '1-0'), /"2-0"/);
    assert.equal(run('XACK', 's', 'g', '1-0', '9-0'), 1);
    assert.equal(shown('XPENDING', 's', 'g'), '[1,"2-0","2-0",[["b","1"]]]');
    assert.equal(shown('XCLAIM', 's', 'g', 'a', '0', '2-0', 'JUSTID'), '["2-0"]');
    assert.equal(shown('XAUTOCLAIM', 's', 'g', 'b', '0', '0', 'JUSTID'), '["0-0",["2-0"],[]]');
    assert.match(shown('XINFO', 'GROUPS', 's'), /"pending",1/);
    assert.match(shown('XINFO', 'CONSUMERS', 's', 'g'), /"name","a","pending",0/);
    assert.equal(run('XGROUP', 'DELCONSUMER', 's', 'g', 'b'), 1);
    run('XGROUP', 'SETID', 's', 'g', '0');
    assert.match(read('a'), /"1-0"/);
    assert.equal(run('XGROUP', 'DESTROY', 's', 'g'), 1);
    assert.match(read('a'), /NOGROUP/);
  });

  it('have every pending entry, however many a consumer has', () => {
    const ids = Array.from({ length: 450 }, (_, at) => `${at + 1}-0`);
    add(...ids);
    run('XGROUP', 'CREATE', 's', 'g', '0');
    // The first one has most of them, the others some in between.
    const read = (who: string, count: number) => {
      run('XREADGROUP', 'GROUP', 'g', who, 'COUNT', `${count}`, 'STREAMS', 's', '>');
    };
    for (let at = 0; at < 3; at++)
      for (const who of ['a', 'b', 'c']) read(who, { a: 130 }[who] ?? 10);
    const listed = run('XPENDING', 's', 'g', '-', '+', '1000') as string[][];
    assert.deepEqual(
      listed.map(([id]) => id),
      ids,
    );
    assert.deepEqual(run('XAUTOCLAIM', 's', 'g', 'b', '0', '0', 'COUNT', '999', 'JUSTID'), [
      '0-0',
      ids,
      [],
    ]);
    assert.equal(shown('XPENDING', 's', 'g'), '[450,"1-0","450-0",[["b","450"]]]');
    run('XDEL', 's', ...ids.slice(0, 200));
    const claimed = run('XAUTOCLAIM', 's', 'g', 'c', '0', '0', 'COUNT', '250', 'JUSTID');
    assert.deepEqual(claimed, ['251-0', ids.slice(200, 250), ids.slice(0, 200)]);
  });
});

/** As RESP2 has it. */
function plain(reply: unknown): unknown {
  if (Buffer.isBuffer(reply)) return reply.toString();
  if (Array.isArray(reply)) return reply.map(plain);
  if (reply === null || typeof reply !== 'object') return reply;
  const { kind, entries, items, message } = reply as Record<string, unknown>;
  if (message !== undefined) return message;
  if (Array.isArray(entries)) {
    const isFlat = kind === 'map';
    return entries.map(plain).flat(isFlat ? 1 : 0);
  }
  return items === undefined ? Object.values(reply).map(plain) : plain(items);
}

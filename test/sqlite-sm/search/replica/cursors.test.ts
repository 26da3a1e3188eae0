import assert from 'node:assert/strict';
import { isErrorReply } from '../../../../resp/index.js';
import { finish } from '../../../../sqlite-sm/base/work.js';
import {
  aggregateReply,
  PackedRows,
  type PagedRows,
  parseCall,
  readQueryAnswer,
} from '../../../../sqlite-sm/index.js';
import { type ShownReply, show, toBuffer } from '../../machine-fixture.js';
import { decoded } from '../decoded.js';
import type { EngineHarness } from '../engine-fixture.js';
import { fill, serve, serveCalls, shownAnswer, useEngines } from '../requests.js';

describe('The cursors of a group', () => {
  const open = useEngines();
  let harness: EngineHarness;
  /** Five rows, with the numbers from 0. */
  let chunks: readonly Buffer[];

  beforeEach(() => {
    harness = open();
    harness.create('index', 'SCHEMA n NUMERIC SORTABLE');
    fill(harness, 5);
    const args = 'FT.AGGREGATE index * SORTBY 1 @n WITHCURSOR'.split(' ');
    const served = serveCalls(harness, [args]);
    harness.settle();
    const { part } = readQueryAnswer(served.answer!).results[0]!;
    const merged = finish(parseCall(args.map(toBuffer), 2).merge([part], 2, () => 0)) as PagedRows;
    chunks = merged.rows.chunks;
  });

  function keep(id: number): ShownReply | undefined {
    const facts = { id, user: 'ann', total: 5, count: 2, idleMs: 1000 };
    const served = serve(harness, { kind: 'keepCursor', ...facts }, chunks);
    harness.settle();
    return shownAnswer(served);
  }

  /** The numbers of the page, and whether more follows. */
  function read(token: string, { id = 1, user = 'ann', count = 0 } = {}): string {
    const request = { kind: 'readCursor', id, user, token, count: count || undefined } as const;
    const answer = serve(harness, request).answer!;
    if (isErrorReply(answer)) return answer.text;
    const [hasMore, total, ...page] = answer as unknown as [number, number, ...Buffer[]];
    const reply = finish(aggregateReply(total, PackedRows.from(page), 2));
    const [, ...rows] = show(decoded(reply)) as string[][];
    return [...rows.map(([, n]) => n), hasMore ? 'more' : 'end'].join(' ');
  }

  it('give each row once, and are gone after a page that is not full', () => {
    const { byteLength } = harness.engine.statistics;
    assert.equal(keep(1), '+OK');
    assert(harness.engine.statistics.byteLength > byteLength);
    const pages = [read('a'), read('b', { count: 3 }), read('c'), read('d')];
    assert.deepEqual(pages, ['0 1 more', '2 3 4 more', 'end', 'Cursor not found']);
    assert.equal(harness.engine.statistics.byteLength, byteLength);
  });

  it('answer a request that a link repeats as before', () => {
    keep(1);
    assert.deepEqual([read('a'), read('a')], ['0 1 more', '0 1 more']);
    assert.deepEqual([keep(1), read('b')], ['+OK', '2 3 more']);
  });

  it('belong to their user', () => {
    keep(1);
    const drop = (user: string) => shownAnswer(serve(harness, { kind: 'dropCursor', id: 1, user }));
    assert.equal(read('a', { user: 'bob' }), 'Cursor not found');
    assert.deepEqual([drop('bob'), drop('ann')], ['-Cursor does not exist', '+OK']);
    assert.equal(read('b'), 'Cursor not found');
  });

  it('expire after their idle time', () => {
    for (const id of [1, 2]) keep(id);
    harness.advance(999);
    read('a');
    harness.advance(999);
    assert.deepEqual([read('b'), read('b', { id: 2 })], ['2 3 more', 'Cursor not found']);
  });

  it('are at most 1024', () => {
    for (let id = 1; id <= 1024; id++) assert.equal(keep(id), '+OK');
    assert.match(String(keep(1025)), /^-Too many cursors/);
    harness.advance(1000);
    assert.equal(keep(1025), '+OK');
  });
});

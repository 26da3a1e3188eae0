import assert from 'node:assert/strict';
import { isErrorReply, type Reply } from '../../../resp/internal.js';
import { Scheduler, type Task, takeSlotsArgs } from '../../../sqlite-sm/internal.js';
import type { SearchClient, SearchContext } from '../../../src/search/context.js';
import { runCursorCommand } from '../../../src/search/cursors.js';
import { Query } from '../../../src/search/query.js';
import { QueryMemory } from '../../../src/search/query-memory.js';
import { seededRandom } from '../../faults/seeded-random.js';
import type { EngineHarness } from '../../sqlite-sm/search/engine-fixture.js';
import { fill, useEngines } from '../../sqlite-sm/search/requests.js';

const mebibyte = 2 ** 20;

describe('The memory of the queries of a port', () => {
  it('refuses large queries beyond the limit, but not the oldest one nor small ones', () => {
    const memory = new QueryMemory();
    const query = () => ({ heldBytes: 0 });
    const [small, first, second, third] = [query(), query(), query(), query()];
    memory.add(small, 1000);
    memory.add(first, 100 * mebibyte);
    memory.add(second, 100 * mebibyte);
    assert.throws(() => memory.add(third, 100 * mebibyte), /TRYAGAIN/);
    memory.release(third);
    memory.add(first, 300 * mebibyte);
    memory.add(small, 1000);
    memory.add(second, -mebibyte);
    assert.throws(() => memory.add(second, 1), /TRYAGAIN/);
    memory.release(first);
    memory.add(third, 100 * mebibyte);
  });
});

describe('A coordinator whose memory is short', () => {
  const open = useEngines();
  const client: SearchClient = {
    isClosed: false,
    isReadonly: false,
    protocol: 2,
    userName: 'default',
    mayUse: () => true,
    readablePrefixes: () => undefined,
  };
  const refusal = /^-TRYAGAIN The running queries of this port/;
  let olderQuery: { heldBytes: number };
  let harness: EngineHarness;
  let context: SearchContext;

  beforeEach(() => {
    olderQuery = { heldBytes: 0 };
    harness = open();
    harness.run(...takeSlotsArgs([[0, 16383]]));
    harness.create('index', 'SCHEMA n NUMERIC');
    fill(harness, 5, () => ['t', 'x'.repeat(200_000), 'w', 'x'.repeat(10_000)]);
    const read = (_: number, args: Buffer[], done: (reply: Reply | undefined) => void) =>
      harness.engine.serve(args, 0, client, done);
    context = {
      access: {
        view: { map: { groups: [{ group: 1 }] }, slotsOf: () => [[0, 16383]] },
        owners: [1],
        read,
        readNearby: (group: number, args: Buffer[], _: SearchClient, done: () => void) =>
          read(group, args, done),
      } as unknown as SearchContext['access'],
      scheduler: new Scheduler({
        timers: { after: () => () => {}, atTurnEnd: () => assert.fail('No slice ends') },
        monotonicMs: () => 0,
      }),
      memory: new QueryMemory(),
      settings: { searchTimeout: 1000, searchDefaultDialect: 2 },
      holdMs: () => 1000,
      monotonicMs: () => 0,
      random: () => 0,
    };
  });

  function* run(line: string): Task<Reply> {
    const call = { db: 0, args: line.split(' ').map((word) => Buffer.from(word)) };
    if (line.startsWith('FT.CURSOR')) return yield* runCursorCommand(context, client, call);
    const result = yield* new Query(context, client).run([call]);
    return 'replies' in result ? result.replies[0]! : result;
  }

  function ask(line: string): string {
    let outcome = 'unanswered';
    context.scheduler.start(
      run(line),
      () => undefined,
      (error, reply = null) => {
        if (error instanceof Error) outcome = `-${error.message}`;
        else outcome = isErrorReply(reply) ? `-${reply.text}` : 'answered';
      },
    );
    harness.settle();
    return outcome;
  }

  it('counts the answers of the groups until the query ends', () => {
    context.memory.add(olderQuery, 255.5 * mebibyte);
    assert.match(ask('FT.SEARCH index *'), refusal);
    for (let at = 0; at < 2; at++) assert.equal(ask('FT.SEARCH index * LIMIT 0 1'), 'answered');
  });

  it('counts what a pipeline makes of small answers', () => {
    context.memory.add(olderQuery, 255.5 * mebibyte);
    const sorted = 'FT.AGGREGATE index * LOAD 1 @w SORTBY 1 @w';
    const longer = `format('${'%s'.repeat(30)}'${',@w'.repeat(30)})`;
    assert.equal(ask(sorted), 'answered');
    assert.match(ask(`${sorted} APPLY ${longer} AS l GROUPBY 1 @w REDUCE TOLIST 1 @l`), refusal);
  });

  it('counts the pages of cursors, and deletes a cursor that would skip rows', () => {
    assert.equal(ask('FT.AGGREGATE index * LOAD 1 @t WITHCURSOR COUNT 1'), 'answered');
    // The cursor has the number 1. Each page needs a token of its own.
    context = { ...context, random: seededRandom(1) };
    context.memory.add(olderQuery, 255.5 * mebibyte);
    for (let at = 0; at < 2; at++) assert.equal(ask('FT.CURSOR READ index 1'), 'answered');
    assert.match(ask('FT.CURSOR READ index 1 COUNT 2'), refusal);
    assert.equal(ask('FT.CURSOR READ index 1'), '-Cursor not found');
  });
});

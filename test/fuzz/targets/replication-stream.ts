// What a source sends to `holt import --follow` after its snapshot.
//
// Checked: the reader throws only its documented errors, every offset is the end of a command, the
// result does not depend on how the bytes were cut, and a reader that resumes at any position finds
// the same transactions after it.

import assert from 'node:assert/strict';
import { SlotsMovedError } from '../../../src/migration/import/endpoint.js';
import { Exclusion } from '../../../src/migration/import/exclusion.js';
import {
  CannotImportError,
  NeedsCopyError,
  type ShardPosition,
} from '../../../src/migration/import/follow/position.js';
import type { Scope } from '../../../src/migration/import/follow/translation.js';
import { randomInteger } from '../../faults/seeded-random.js';
import { MemorySpool, onWire, readerOf, start } from '../../src/migration/import/follow/fixture.js';
import { mutated, pick, type Random } from '../mutate.js';
import type { FuzzTarget, Verdict } from '../target.js';

/** Every form that the importer rewrites or looks into. */
const lines = [
  'PING',
  'REPLCONF GETACK *',
  'SELECT 1',
  'SELECT 0',
  'SET a v PX 100',
  'SET a v IFEQ EX',
  'SETEX a 10 v',
  'PEXPIRE b 5',
  'RESTORE a 100 payload REPLACE',
  'RESTORE a 0 \x16\x01\x01f\x01v\x7f\x7f\x7f\x7f\x7f\x7f\x7f\x7fP\0checksum',
  'HPEXPIREAT b 1798704000000000 FIELDS 1 f',
  'HSETEX b PXAT 1798704000000000 FIELDS 1 f v',
  'XADD b IDMP p i MAXLEN = 5 LIMIT 9 1-1 f v',
  'XADD b NOMKSTREAM IDMPAUTO p 1-1 f v',
  'XTRIM b MINID ~ 5 LIMIT 9',
  'XGROUP CREATE b g 0',
  'FUNCTION LOAD REPLACE code',
  'FUNCTION RESTORE payload FLUSH',
  'FUNCTION DELETE lib',
  'MSET a 1 x 2',
  'MSETEX 2 a 1 b 2 PXAT 5',
  'DEL a b x',
  'RENAME x b',
  'COPY a b DB 2 REPLACE',
  'MOVE a 2',
  'SWAPDB 2 3',
  'SORT a BY w* STORE b',
  'GEORADIUS a 1 2 3 km STORE b',
  'ZUNIONSTORE a 2 b c WEIGHTS 1 2',
  'ZRANGESTORE a b - + BYLEX',
];
const oddWords = ['', '-1', '0', '32', '1e3', 'x', '9'.repeat(30), 'PX', 'DB', 'IDMP', 'MULTI'];
const scopes: Partial<Scope>[] = [
  {},
  { exclusion: new Exclusion(['x*']) },
  { only: { from: 0, to: 5 } },
  { ownsSlot: (slot) => slot < 16300 },
];

function commandOf(random: Random): Buffer {
  const words = pick(random, lines).split(' ');
  const at = randomInteger(random, 1, words.length);
  if (random() < 0.05) words.splice(at, randomInteger(random, 0, 1), pick(random, oddWords));
  if (random() < 0.05) words.length = at;
  return onWire(words.map((word) => Buffer.from(word, 'latin1')));
}

function make(random: Random): Buffer {
  const parts = Array.from({ length: randomInteger(random, 1, 12) }, () => {
    if (random() < 0.8) return [commandOf(random)];
    return [onWire(['MULTI']), commandOf(random), commandOf(random), onWire(['EXEC'])];
  });
  const bytes = Buffer.concat(parts.flat());
  return random() < 0.6 ? bytes : mutated(random, bytes);
}

interface Transaction {
  readonly calls: string[];
  readonly position: ShardPosition;
}

/** Undefined: it was refused. */
function readAll(spool: MemorySpool, scope: Partial<Scope>, from = start) {
  const all: Transaction[] = [];
  try {
    for (const reader = readerOf(spool, scope, from); reader.hasMore;) {
      const { transactions, positionAfter } = reader.read();
      for (const [at, calls] of transactions.entries()) {
        const texts = calls.map(({ command, db, args }) => `${command.name} ${db} ${args}`);
        all.push({ calls: texts, position: positionAfter(at) });
      }
    }
  } catch (error) {
    const expected = [CannotImportError, NeedsCopyError, SlotsMovedError];
    if (expected.some((type) => error instanceof type)) return undefined;
    throw error;
  }
  return all;
}

/** Inside a batch, the stale keys of a position depend on the batch. */
function outline(all: readonly Transaction[] | undefined) {
  return all?.map(({ calls, position: { offset, db } }) => ({ calls, offset, db }));
}

function check(input: Buffer, random: Random): Verdict {
  const scope = pick(random, scopes);
  const spool = new MemorySpool();
  spool.bytes = input;
  const whole = readAll(spool, scope);
  spool.chunkBytes = () => randomInteger(random, 1, 100);
  assert.deepEqual(outline(readAll(spool, scope)), outline(whole));
  spool.chunkBytes = () => 1;
  const exact = readAll(spool, scope);
  assert.deepEqual(outline(exact), outline(whole));
  if (exact === undefined) return 'refused';
  spool.chunkBytes = () => input.length;
  for (const [at, { position }] of exact.entries()) {
    assert(position.offset <= input.length && Number.isSafeInteger(position.db));
    const stored = JSON.parse(JSON.stringify(position));
    assert.deepEqual(outline(readAll(spool, scope, stored)), outline(exact.slice(at + 1)));
  }
  return 'accepted';
}

export const replicationStream: FuzzTarget = {
  name: 'replication-stream',
  runsInTest: 500,
  make,
  check,
};

import assert from 'node:assert/strict';
import { encodeReply } from '../../../../resp/index.js';
import { finish } from '../../../../sqlite-sm/base/work.js';
import { PackedRows } from '../../../../sqlite-sm/search/aggregate/packed-rows.js';
import { aggregateReply } from '../../../../sqlite-sm/search/aggregate/reply.js';
import { EncodedElements } from '../../../../sqlite-sm/search/base/encoded-elements.js';
import { hash } from './documents.js';
import { aggregate, merged, shownRows } from './run.js';

const numbered = (length: number, tag = '') =>
  Array.from({ length }, (_, n) => hash(`${n}`, { n: `${n}`, tag }));

describe('The reply of FT.AGGREGATE', () => {
  function encoded(line: string, protocol: 2 | 3): string {
    const { total, rows } = merged(line, [[hash('k', { tag: '\xff' })]]);
    const bytes = encodeReply(finish(aggregateReply(total, rows, protocol)), protocol);
    return bytes.toString('latin1').replaceAll('\r\n', ' ').trim();
  }
  const withList = 'GROUPBY 1 @n REDUCE TOLIST 1 @tag AS l';

  it('is the total and flat rows in RESP2', () => {
    assert.equal(encoded('LOAD 1 tag', 2), '*2 :1 *2 $3 tag $1 \xff');
    assert.equal(encoded(withList, 2), '*2 :1 *4 $1 n $-1 $1 l *1 $1 \xff');
    assert.equal(encoded('', 2), '*2 :1 *0');
  });

  it('is a map in RESP3', () => {
    const reply = (row: string) =>
      `%5 +attributes *0 +format +STRING +results *1 %2 +extra_attributes ${row} +values *0 ` +
      '+total_results :1 +warning *0';
    assert.equal(encoded('LOAD 1 tag', 3), reply('%1 $3 tag $1 \xff'));
    assert.equal(encoded(withList, 3), reply('%2 $1 n _ $1 l *1 $1 \xff'));
  });

  it('has lists within lists', () => {
    const line = 'APPLY split(@tag) AS l GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @l 5 AS s';
    assert.deepEqual(aggregate(line, [numbered(1, 'a,b')]), [1, { s: [['a', 'b']] }]);
  });

  it('has at most 64 MiB', () => {
    const elements = new EncodedElements(2);
    const mebibyte = Buffer.alloc(2 ** 20);
    for (let count = 0; count < 63; count++) elements.add(mebibyte);
    assert.throws(() => elements.add(mebibyte), /A reply may have at most 64 MiB/);
  });

  it('is encoded in slices, also within a long list', () => {
    const { rows } = merged('GROUPBY 0 REDUCE TOLIST 1 @n AS l', [numbered(3000)]);
    assert([...aggregateReply(1, rows, 3)].length > 10);
  });
});

describe('PackedRows', () => {
  it('are sliced anywhere, and survive a copy of their chunks', () => {
    const { rows } = merged('LOAD 2 n tag', [numbered(40, 'x'.repeat(10_000))]);
    assert(rows.chunks.length > 4);
    const numbers = (some: PackedRows) => shownRows(some).map((row) => Number(Object(row).n));
    const all = Array.from({ length: 40 }, (_, n) => n);
    for (const [start, end] of [
      [0, 40],
      [0, 7],
      [7, 14],
      [3, 5],
      [5, 31],
      [9, 9],
      [38, 1000],
      [40, 50],
    ] as const) {
      const copy = PackedRows.from(rows.slice(start, end).chunks.map((each) => Buffer.from(each)));
      const expected = all.slice(start, end);
      assert.equal(copy.count, expected.length);
      assert.deepEqual(numbers(copy), expected);
      assert.deepEqual(numbers(copy.slice(1, 9)), expected.slice(1, 9));
    }
  });
});

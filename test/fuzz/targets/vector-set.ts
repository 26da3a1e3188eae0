// What vector sets read from outside: their RDB form, and filters with the attributes that they test.
//
// Checked: a payload is refused with a known error and leaves no key, or gives a set whose scores
// are numbers from 0 to 1 and which survives DUMP and RESTORE; a filter is refused, or has a result.

import assert from 'node:assert/strict';
import { isErrorReply, type MapReply, okReply } from '../../../resp/index.js';
import { Budget } from '../../../sqlite-sm/base/budget.js';
import { finish } from '../../../sqlite-sm/base/work.js';
import { openPayload, sealPayload } from '../../../sqlite-sm/rdb/footer.js';
import { Filter } from '../../../sqlite-sm/types/vector-set/filter/filter.js';
import { QueryError } from '../../../sqlite-sm/types/vector-set/query-error.js';
import { mutated, pick } from '../mutate.js';
import type { FuzzTarget } from '../target.js';
import { begin } from './dump-payload.js';

const rdbVersion = 14;
let samples: Buffer[] | undefined;

function makeSamples(): Buffer[] {
  return ['Q8', 'BIN', 'NOQUANT'].flatMap((option) =>
    ['', 'REDUCE 2 '].map((reduce) => {
      const run = begin();
      for (const end of ['1 a', '-2 b SETATTR {"n":1}', '0 c'])
        run(...`VADD k ${reduce}VALUES 3 1 0.5 ${end} ${option}`.split(' '));
      return openPayload(run('DUMP', 'k') as Buffer)!;
    }),
  );
}

export const vectorSetPayload: FuzzTarget = {
  name: 'vector-set-payload',
  runsInTest: 2000,
  make(random) {
    samples ??= makeSamples();
    return sealPayload(mutated(random, pick(random, samples)), rdbVersion);
  },
  check(input) {
    const run = begin();
    const reply = run('RESTORE', 'k', '0', input);
    if (isErrorReply(reply)) {
      assert.match(
        reply.text,
        /^ERR (Bad data format|The value is larger than 512 MiB|.* not supported$)/,
      );
      assert.equal(run('DBSIZE'), 0);
      return 'refused';
    }
    const dimensions = run('VDIM', 'k');
    // The first byte has become that of another type.
    if (typeof dimensions !== 'number') return 'accepted';
    const ones = Array<string>(dimensions).fill('1');
    const { entries } = run(
      'VSIM',
      'k',
      'VALUES',
      `${dimensions}`,
      ...ones,
      'WITHSCORES',
    ) as MapReply;
    assert.equal(entries.length, run('VCARD', 'k'));
    for (const [, score] of entries) {
      const { value } = score as { readonly value: number };
      assert(value >= 0 && value <= 1);
    }
    const payload = run('DUMP', 'k') as Buffer;
    assert.deepEqual(run('RESTORE', 'copy', '0', payload), okReply);
    assert.deepEqual(run('DUMP', 'copy'), payload);
    return 'accepted';
  },
};

const filters = [
  '.n ** 0.3 >= -1.5e2 and not (.s in ["a\\"", \'b\', -3] || .u == null)',
  '!.t&&(.n%2-1)/3*.s<1 or "b" in .s or 1 in .a',
];
const attributes = '{"o":{"x":"}"},"n":1.5e1,"s":"a\\nb","a":[1,"2",[3],null],"t":true,"u":null}';
const separator = '\x01';

export const vectorFilter: FuzzTarget = {
  name: 'vector-filter',
  runsInTest: 5000,
  make: (random) => mutated(random, Buffer.from(pick(random, filters) + separator + attributes)),
  check(input) {
    const end = input.indexOf(separator);
    try {
      const filter = finish(Filter.parse(input.subarray(0, end), new Budget()));
      const given = input.subarray(end + 1);
      const result = filter.matches(given);
      filter.matches(Buffer.from(attributes));
      assert.equal(filter.matches(given), result);
      return 'accepted';
    } catch (error) {
      if (error instanceof QueryError) return 'refused';
      throw error;
    }
  },
};

// Vector sets. test/interop/vector-sets.test.ts proves these cases against Redis 8.8.

import {
  type ConformanceCase,
  error,
  inAnyOrder,
  ok,
  queued,
  simple,
} from '../conformance-case.js';

const wrongType = error('WRONGTYPE Operation against a key holding the wrong kind of value');
const invalidVector = error('ERR invalid vector specification');

const cases: readonly ConformanceCase[] = [
  {
    name: 'VADD, VEMB and VREM: a set has one shape, and goes with its last element',
    steps: [
      ['VADD k VALUES 3 1 2 3 a', 1],
      ['VADD k VALUES 3 1 2 3 a CAS', 0],
      ['TYPE k', simple('vectorset')],
      ['VEMB k a', ['0.992125928401947', '2.007874011993408', '3']],
      ['VEMB k a RAW', [simple('int8'), '*U\x7f', '3.7416574954986572', '0.8017836809158325']],
      ['VEMB k none', null],
      ['VADD k VALUES 2 1 2 b', error('ERR Vector dimension mismatch - got 2 but set has 3')],
      [
        'VADD k VALUES 3 1 2 3 b BIN',
        error('ERR asked quantization mismatch with existing vector set'),
      ],
      ['VADD k VALUES 3 1 2 3 b M 8', error('ERR asked M value mismatch with existing vector set')],
      ['VADD k VALUES 3 1 2 3 b EF 1000001', error('ERR invalid EF')],
      ['VADD k VALUES 3 1 2 nan b', invalidVector],
      ['VADD k FP32 abc b', invalidVector],
      ['VDIM k', 3],
      ['VREM k a', 1],
      ['VCARD k', 0],
      ['VDIM k', error('ERR key does not exist')],
      ['SET k v', ok],
      ['VISMEMBER k a', wrongType],
    ],
  },
  {
    name: 'VADD REDUCE: every vector is projected',
    steps: [
      ['VADD k REDUCE 2 VALUES 4 1 2 3 4 a NOQUANT', 1],
      ['VEMB k a', ['5', '-1']],
      ['VSIM k VALUES 4 1 2 3 4', ['a']],
      ['VSIM k VALUES 2 1 2', ['a']],
      [
        'VSIM k VALUES 3 1 2 3',
        error('ERR Input dimension mismatch for projection - got 3 but projection expects 4'),
      ],
      [
        'VADD k VALUES 2 1 2 b NOQUANT',
        error('ERR Vector dimension mismatch - got 2 but set has 2'),
      ],
      [
        'VADD k REDUCE 2 VALUES 3 1 2 3 b NOQUANT',
        error('ERR Input dimension mismatch for projection - got 3 but projection expects 4'),
      ],
      ['VADD new REDUCE 3 VALUES 2 1 2 a', invalidVector],
      ['VADD new VALUES 2 1 2 a', 1],
      [
        'VADD new REDUCE 1 VALUES 2 1 2 b',
        error('ERR cannot add projection to existing set without projection'),
      ],
      [
        'VADD new REDUCE 2 VALUES 3 1 2 3 b',
        error('ERR Vector dimension mismatch - got 3 but set has 2'),
      ],
    ],
  },
  {
    name: 'VSIM: scores, attributes and filters',
    steps: [
      ['VADD k VALUES 2 1 0 east NOQUANT', 1],
      ['VADD k VALUES 2 0 1 north NOQUANT', 1],
      ['VADD k VALUES 2 -1 0 west NOQUANT', 1],
      [['VSETATTR', 'k', 'north', '{"n":1}'], 1],
      ['VGETATTR k north', '{"n":1}'],
      ['VSIM k ELE east WITHSCORES', ['east', '1', 'north', '0.5', 'west', '0']],
      ['VSIM k ELE east WITHATTRIBS COUNT 2', ['east', null, 'north', '{"n":1}']],
      ['VSIM k ELE east EPSILON 0.5', ['east', 'north']],
      ['VSIM k ELE east FILTER ".n != 2"', ['north']],
      ['VSIM k ELE east FILTER ".n @ 2"', error('ERR syntax error in FILTER expression near: @ 2')],
      ['VSIM k ELE east EF 1000000000', error('ERR invalid EF')],
      ['VSIM k ELE south', error('ERR element not found in set')],
      ['VSIM none ELE south', []],
      ['VLINKS k south', null],
      ['MULTI', ok],
      ['VREM k east', queued],
      ['VSIM k VALUES 2 1 0', queued],
      ['EXEC', [1, ['north', 'west']]],
    ],
  },
  {
    name: 'VRANGE and VRANDMEMBER: names',
    steps: [
      ['VADD k VALUES 1 1 c', 1],
      ['VADD k VALUES 1 1 a', 1],
      ['VADD k VALUES 1 1 b', 1],
      ['VRANGE k - +', ['a', 'b', 'c']],
      ['VRANGE k (a [c 1', ['b']],
      ['VRANGE k a +', error('ERR invalid start range format')],
      ['VRANGE k + -', error("ERR '-' can only be used as first argument, '+' only as second")],
      ['VRANDMEMBER k 5', inAnyOrder('a', 'b', 'c')],
      ['VRANDMEMBER k 0', []],
      ['VRANDMEMBER k x', error('ERR COUNT value is not an integer')],
      ['VRANDMEMBER none', null],
    ],
  },
];

export const vectorSetCases = cases.map((each): ConformanceCase => ({ ...each, since: '8.0' }));

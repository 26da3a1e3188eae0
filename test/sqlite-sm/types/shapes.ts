// The values of each type on which commands cost the most, for the price audit.

import type { Argument } from '../machine-fixture.js';
import type { Shape } from './samples.js';
import { fp32 } from './vector-set-commands.js';

const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at));
const padded = (length: number) => (at: number) => `${at}`.padStart(length, 'e');

/** As many elements as are packed, a large number, and a few long ones. */
function usualShapes(
  type: string,
  size: number,
  add: (key: string, element: string, at: number) => Argument[],
  values?: Shape['values'],
): Shape[] {
  const sizes = [
    ['packed', 500, 6],
    ['large', size, 10],
    ['long-named', 4, 40 * size],
  ] as const;
  return sizes.map(([adjective, count, length]) => {
    const element = padded(length);
    const make = (key: string) => times(count, (at) => add(key, element(at), at));
    return { title: `a ${adjective} ${type}`, count, element, make, values };
  });
}

/** The same shapes after some more commands. */
function followedBy(
  shapes: Shape[],
  what: string,
  more: (key: string, shape: Shape) => string[][],
) {
  return shapes.map((shape) => ({
    ...shape,
    title: `${shape.title} ${what}`,
    make: (key: string) => [...shape.make(key), ...more(key, shape)],
  }));
}

export function stringShapes(size: number): Shape[] {
  const values = {
    'value in bit': '1',
    'key2 in lcs': 'k:0',
    encoding: 'i8',
    offset: `0 ${40 * size} ${400 * size}`,
    'lowerbound upperbound': '5',
    'key in ^(setnx|msetnx)': 'new',
  };
  const shapeOf = (title: string, element: Shape['element'], make: Shape['make']): Shape => {
    return { title, count: 32, element, make, values };
  };
  const sketch = (count: number) => (key: string) => [['PFADD', key, ...times(count, String)]];
  return [
    shapeOf('an integer', String, (key) => [['SET', key, '1']]),
    shapeOf('a long number', padded(10), (key) => [['SET', key, `0.${'3'.repeat(4000)}`]]),
    // A read shares its memory and has paid for one copy, and its capacity grows by a factor.
    {
      ...shapeOf('a long string', padded(2 * size), (key) => [
        ['SET', key, Buffer.alloc(40 * size)],
        ['SET', 'k:0', 'ab'.repeat(10)],
      ]),
      warmUp: ['SETRANGE', 'k', `${40 * size - 1}`, 'xx'],
    },
    shapeOf('a sparse HyperLogLog', padded(10), sketch(1000)),
    shapeOf('a dense HyperLogLog', padded(size), sketch(5000)),
    shapeOf('one of many keys', padded(10), (key) => [
      ['SET', key, '1'],
      ...times(size / 2, (at) => ['SET', `${key}:${at}`, '1', 'EX', '500000']),
    ]),
  ];
}

export function hashShapes(size: number): Shape[] {
  const shapes = usualShapes('hash', size, (key, field) => ['HSET', key, field, '1']);
  const expire = (milliseconds: string) => (key: string, shape: Shape) =>
    times(shape.count - 1, (at) => [
      'HPEXPIRE',
      key,
      milliseconds,
      'FIELDS',
      '1',
      shape.element(at),
    ]);
  const [packed, large] = shapes as [Shape, Shape];
  return [
    ...shapes,
    ...followedBy([packed, large], 'whose fields expire', expire('9000000')),
    ...followedBy([packed, large], 'whose fields have expired', expire('1')),
    ...followedBy([{ ...packed, count: 1, make: () => [] }], 'with a long value', (key) => [
      ['HSET', key, packed.element(0), `0.${'3'.repeat(40 * size)}`],
      // The first change after that builds the index, once.
      ['HSET', key, 'another', '1'],
    ]),
  ];
}

export function setShapes(size: number): Shape[] {
  const element = (at: number) => `${(at * 7919) % 100_003}`;
  const make = (key: string) => [['SADD', key, ...times(500, element)]];
  return [
    ...usualShapes('set', size, (key, member) => ['SADD', key, member]),
    { title: 'a set of integers', count: 500, element, make },
  ];
}

export function timedSetShapes(size: number): Shape[] {
  const shapes = setShapes(size).slice(0, 2);
  const expire = (milliseconds: string) => (key: string, shape: Shape) =>
    times(shape.count - 1, (at) => [
      'SPEXPIRE',
      key,
      milliseconds,
      'MEMBERS',
      '1',
      shape.element(at),
    ]);
  return [
    ...followedBy(shapes, 'whose members expire', expire('9000000')),
    ...followedBy(shapes, 'whose members have expired', expire('1')),
  ];
}

export function sortedSetShapes(size: number): Shape[] {
  const values = {
    'start min in [^a-z]BYLEX|bylex|lexcount': '[$ - +',
    'stop max in [^a-z]BYLEX|bylex|lexcount': '+',
    'start min in BYSCORE|byscore|zcount': '499 -inf +inf',
    'stop max in BYSCORE|byscore|zcount': '499 +inf +inf',
    'radius width height': '1 40000000 0',
    'count in LIMIT': '1 -1 1',
    offset: '0 0 1000000',
    'num-vertices': '2 33 33',
    member2: '$',
  };
  const place = (at: number) => [`${1 + (at % 97) / 100}`, `${1 + (at % 89) / 100}`];
  return [
    ...usualShapes('sorted set', size, (key, member, at) => {
      return ['ZADD', key, `${(at * 7919) % size}`, member];
    }),
    ...usualShapes('sorted set of equal scores', 2 * size, (key, member) => [
      'ZADD',
      key,
      '0',
      member,
    ]),
    ...usualShapes('set of places', size, (key, member, at) => {
      return ['GEOADD', key, ...place(at), member];
    }).slice(0, 2),
  ].map((shape) => ({ ...shape, values }));
}

export function listShapes(size: number): Shape[] {
  const values = { index: '250 0 -1', 'len rank': '1 1000000 -1' };
  const make = (key: string) => [['RPUSH', key, ...times(4000, () => '1')]];
  return [
    ...usualShapes('list', size, (key, element) => ['RPUSH', key, element], values),
    { title: 'a packed list of equal elements', count: 32, element: () => '1', make, values },
  ];
}

export function streamShapes(size: number): Shape[] {
  const values = {
    'id in ^xadd': '9000000-1',
    'id in ^xreadgroup': '> 0 0',
    'id in ^xread': '$ 0 0',
    'last-id': '9000000',
    'entries-added': '9000000',
    'id lastid stream-id max-deleted-id': '$',
    start: '$ - $',
    end: '+',
    'group in create ': 'new',
    group: 'g',
    consumer: 'c c d',
    'pid iid': 'p',
    'min-idle-time': '0 0 1000000000',
    'threshold in MAXLEN': '1000000 0 1',
    count: '1 100000 100',
  };
  const element = (at: number) => `${at + 1}`;
  const shapeOf = (title: string, count: number, value = 'v'): Shape => ({
    title,
    count,
    element,
    values,
    make: (key) => [
      ...times(count, (at) => ['XADD', key, element(at), 'f', value]),
      ['XGROUP', 'CREATE', key, 'g', '0'],
    ],
  });
  const [packed, large] = [shapeOf('a packed stream', 400), shapeOf('a large stream', size)];
  const short = shapeOf('a short stream', 12);
  const read = (key: string) => [['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', key, '>']];
  const many = (make: (key: string, name: string) => string[]) => (key: string) =>
    times(size / 10, (at) => make(key, `n${at}`));
  return [
    packed,
    large,
    shapeOf('a stream of long entries', 4, 'v'.repeat(40 * size)),
    ...followedBy([short, large], 'with pending entries', read),
    ...followedBy(
      [short],
      'with many groups',
      many((key, name) => ['XGROUP', 'CREATE', key, name, '0']),
    ),
    ...followedBy(
      [short],
      'with many consumers',
      many((key, name) => ['XGROUP', 'CREATECONSUMER', key, 'g', name]),
    ),
    ...followedBy(
      [short],
      'with many producers',
      many((key, name) => ['XIDMPRECORD', key, name, 'i', '1']),
    ),
  ];
}

export function bloomShapes(size: number): Shape[] {
  const values = {
    'key in reserve': 'new',
    'error_rate error': '0.01 1e-100 0.5',
    capacity: `1 ${size} 1000000`,
    iterator: '0 1 1',
  };
  const shapeOf = (title: string, count: number, length: number, ...options: string[]): Shape => ({
    title,
    count,
    element: padded(length),
    values,
    make: (key) => [
      ['BF.RESERVE', key, ...options],
      ['BF.MADD', key, ...times(count, padded(length))],
    ],
  });
  return [
    shapeOf('a packed Bloom filter', 100, 10, '0.01', '6000'),
    shapeOf('a large Bloom filter', 32, size, '0.0001', `${40 * size}`),
    shapeOf('a Bloom filter that has grown often', 100, 10, '0.01', '1', 'EXPANSION', '1'),
  ];
}

export function jsonShapes(size: number): Shape[] {
  const shapeOf = (title: string, document: unknown, paths: string, value = '1'): Shape => ({
    title: `a JSON document ${title}`,
    count: 4,
    // It is put in the place of the first `$` of a value.
    element: () => '$',
    make: (key) => [['JSON.SET', key, '$', Buffer.from(JSON.stringify(document))]],
    values: {
      path: paths,
      'value in strappend': '"x"',
      'value in json.num': '1',
      value,
      index: '0',
    },
  });
  const records = times(size / 4, (at) => ({ n: at, s: 'é\n', b: true, a: [at, 0.5] }));
  const floats = times(size, (at) => Math.sin(at));
  const wide = Object.fromEntries(times(size, (at) => [`n${at}`, at]));
  const deep = times(120, String).reduce<unknown>((inner) => [inner], records.slice(0, 20));
  const value = JSON.stringify({ ...wide, floats });
  const longName = 'n'.repeat(size);
  const repeatedNames = `{${times(size, (at) => `"\\u00e9${at % 100}":1`)}}`;
  return [
    shapeOf('that is a string', 'é'.repeat(size), '. $ $.*'),
    shapeOf('of a few values', records[0], '.n $.* .a'),
    shapeOf('of many records', records, '$[-1].a $..* $[?(@.s=~"x+y"||@==$[0])]'),
    shapeOf('of many floats', { floats }, '$.floats $.floats[*] $.floats[500]', '[0.1,1e15]'),
    shapeOf('of many names', { wide, b: false }, '$ $.wide $.wide.missing', value),
    shapeOf(
      'with a long name',
      { [longName]: [] },
      `$.${longName} $ $.${longName}x`,
      repeatedNames,
    ),
    shapeOf('of many members', wide, '$.n7 $.* $..n7'),
    shapeOf('of many levels', deep, '$..a $..*[0] $..[?(@.n==7)]'),
    shapeOf('of a long string', { s: '\\"'.repeat(10 * size), n: 1 }, '$.n $.s $[?(@=~"a")]'),
  ];
}

export function vectorSetShapes(size: number): Shape[] {
  interface Contents {
    readonly count: number;
    readonly dimensions: number;
    readonly option?: string;
    readonly reduced?: number;
    readonly nameLength?: number;
    readonly attributes?: string;
    readonly filter?: string;
  }
  const shapeOf = (title: string, contents: Contents): Shape => {
    const { count, dimensions, option = 'Q8', reduced, nameLength = 10 } = contents;
    const { attributes = '{"s":"text","a":[1,"2"],"n":1}', filter = '.n>0&&2in.a' } = contents;
    const element = padded(nameLength);
    const reduce = reduced === undefined ? [] : ['REDUCE', `${reduced}`];
    return {
      title: `a vector set ${title}`,
      count,
      element,
      // Equal vectors are compared by name, and here each one is nearer than those before it.
      make: (key) =>
        times(count, (at) => [
          ...['VADD', key, ...reduce, 'FP32', fp32(times(dimensions, () => 1))],
          ...[element(count - 1 - at), option, 'SETATTR', attributes],
        ]),
      values: {
        // One value, or so many as there are repetitions, makes a new set.
        'key in ^vadd key (VALUES|REDUCE dim FP32|.*(NOQUANT|BIN))': reduced ? 'k' : 'new',
        vector: '>>>>'.repeat(dimensions),
        dim: `${reduced ?? Math.min(dimensions, 16)}`,
        num: `1 ${Math.min(32, count)} ${Math.min(32, count)}`,
        value: '0.25 1.5e-3',
        numlinks: '16',
        'attributes json': attributes,
        expression: `${filter} ${filter} .missing`,
        start: '[$ - (z',
        end: '+',
      },
    };
  };
  const members = `{${times(size / 4, (at) => `"m${at}":${at}`)},"n":1}`;
  return [
    shapeOf('that is packed', { count: 200, dimensions: 1 }),
    shapeOf('of many elements', { count: size, dimensions: 32 }),
    shapeOf('of long floats', { count: 4, dimensions: 4 * size, option: 'NOQUANT' }),
    shapeOf('of long bits', { count: 4, dimensions: 4 * size, option: 'BIN' }),
    shapeOf('with long names', { count: 4, dimensions: 1, nameLength: 40 * size }),
    shapeOf('with a projection', { count: 4, dimensions: size, reduced: 32 }),
    shapeOf('with many attributes', { count: 4, dimensions: 1, attributes: members, filter: '.n' }),
    shapeOf('with a long list', {
      count: 4,
      dimensions: 1,
      attributes: `{"a":[${times(size / 4, (at) => `"${at}e0"`)}]}`,
      filter: `${'"1"in.a||2**0.3<0||'.repeat(size / 20)}1`,
    }),
  ];
}

export function suggestionShapes(size: number): Shape[] {
  const shapeOf = (
    title: string,
    count: number,
    element: Shape['element'],
    payload = 'p',
  ): Shape => ({
    title: `a dictionary of ${title}`,
    count,
    element,
    values: { prefix: '$ e $', max: '1 1000000 5', payload },
    make: (key) =>
      times(count, (at) => ['FT.SUGADD', key, element(at), `${at}`, 'PAYLOAD', payload]),
  });
  const ideograph = (at: number) =>
    Buffer.from(String.fromCodePoint(0x4e00 + at)).toString('latin1');
  return [
    shapeOf('packed suggestions', 64, (at) => padded(100)((at * 37) % 101)),
    shapeOf('many suggestions', size, padded(10)),
    shapeOf('long suggestions', 250, (at) => `${'E'.repeat(at % 250)}${at}`.padEnd(254, 'E')),
    shapeOf('many initials', size, (at) => `${ideograph(at)}ee`),
    shapeOf('long payloads', 4, padded(10), 'p'.repeat(40 * size)),
  ];
}

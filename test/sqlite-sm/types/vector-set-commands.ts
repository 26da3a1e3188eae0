// Random commands on vector sets, now and then malformed.

import type { SeededRandom } from '../machine-fixture.js';

/** As an argument: a character for each byte. */
export function fp32(values: readonly number[]): string {
  return Buffer.from(Float32Array.from(values).buffer).toString('latin1');
}

const shapes = [
  { dimensions: 3, reduce: [], options: [] },
  { dimensions: 70, reduce: [], options: ['BIN'] },
  { dimensions: 300, reduce: [], options: ['NOQUANT', 'M', '4'] },
  { dimensions: 21, reduce: ['REDUCE', '9'], options: ['Q8'] },
  { dimensions: 530, reduce: [], options: ['EF', '50'] },
];

const attributeTexts = [
  '{"n":5,"s":"abc","t":true,"u":null,"a":[1,"x",true,null]}',
  '{"o":{"n":"}"},"a":[],"n":-1.5e1,"s":"5","t":false,"n":6}',
  ' { "s" : "a\\"b\\n\\u0041", "n" : 0, "a" : ["abc",5,[0]], "u" : {} } ',
  '{"n":2,"s":"","a":"xabcx" junk',
  '[1]',
];

function randomFilter(random: SeededRandom, depth = 2): string {
  const operands = [
    ...'.n .n .s .t .u .a .missing 0 1 5 -15 2.5 "abc" "5" \'\' null'.split(' '),
    ...['[1,"abc"]', '[ -15 , "5", ]', '[]'],
  ];
  if (depth === 0 || random.below(5) === 0) return random.pick(operands);
  const inner = (): string => randomFilter(random, depth - 1);
  if (random.below(30) === 0) return `${inner()} ${random.pick([...'(),@=+"[', 'true', '1e'])}`;
  if (random.below(6) === 0) return `${random.pick(['not ', '!', ''])}(${inner()})`;
  const operator = random.pick('and or && || == == != < <= > >= in in + - * / %'.split(' '));
  return random.below(12) === 0
    ? `${inner()} ** ${random.pick(['2', '-1', '0'])}`
    : [inner(), operator, inner()].join(random.pick([' ', ' ', '']));
}

/** Most commands on a key agree about its shape. */
export function randomVectorSetCommand(random: SeededRandom, key: string): string[] {
  const ofKey = [...Buffer.from(key)].reduce((sum, byte) => sum + byte, 0) % shapes.length;
  const { dimensions, reduce, options } =
    random.below(30) === 0 ? random.pick(shapes) : shapes[ofKey]!;
  const sometimes = (...words: string[]): string[] => (random.below(3) === 0 ? words : []);
  const element = (): string =>
    random.below(12) === 0
      ? random.pick(['', '\xff', '\xffheader', '\xff\xff', '12'])
      : `e${random.below(random.pick([4, 60]))}`;
  const vector = (): string[] => {
    const scale = random.pick([1, 1, 1, 7000, 1e-9, 0]);
    const values = Array.from({ length: dimensions }, () => (scale * (random.below(201) - 90)) / 7);
    if (random.below(40) === 0)
      return random.pick([
        ['FP32', 'abc'],
        ['VALUES', '2', '1', 'x'],
      ]);
    return random.below(3) > 0
      ? ['FP32', fp32(values)]
      : ['VALUES', `${dimensions}`, ...values.map(String)];
  };
  const mistake = (): string[] =>
    random.below(25) > 0
      ? []
      : random.pick([['EF', '0'], ['M', '3'], ['COUNT', 'x'], ['EF'], ['x']]);
  const bound = (open: string): string =>
    random.pick([open, open, `[${element()}`, `(${element()}`, element()]);
  const add = (): string[] => [
    ...['VADD', key, ...reduce, ...vector(), element(), ...options],
    // With both, Redis 8.8 miscounts the attributes.
    ...(random.below(2) === 0 ? ['SETATTR', random.pick(attributeTexts)] : sometimes('CAS')),
    ...mistake(),
  ];
  const search = (): string[] => [
    ...['VSIM', key, ...(random.below(2) === 0 ? ['ELE', element()] : vector()), 'TRUTH'],
    ...sometimes('WITHSCORES'),
    ...sometimes('WITHATTRIBS'),
    ...sometimes('COUNT', random.pick(['1', '3', '1000'])),
    ...sometimes('EPSILON', random.pick(['0.2', '0.47', '1'])),
    ...(random.below(2) === 0 ? ['FILTER', randomFilter(random)] : []),
    ...mistake(),
  ];
  return random.pick([
    ...[add, add, add, add, add, add, search, search, search, search],
    () => ['VREM', key, element()],
    () => ['VREM', key, element()],
    () => ['VSETATTR', key, element(), random.pick(['', ...attributeTexts])],
    () => [random.pick(['VGETATTR', 'VISMEMBER']), key, element()],
    () => ['VEMB', key, element(), ...sometimes('RAW'), ...mistake()],
    () => [random.pick(['VCARD', 'VDIM', 'VINFO']), key],
    () => ['VRANGE', key, bound('-'), bound('+'), ...sometimes(random.pick(['0', '3', '-1']))],
  ])();
}

// Extreme arguments: for each name and type that the command table knows, what a client may give.
//
// Most are such that the command succeeds, because a refused command shows little. What is large is
// rare: a run has thousands of commands, and is to end.

import { pickOne, type Random } from './random.js';

const texts = ['', '0', '-1', '7', '1.5', 'x', 'field', '\0\xff\r\n', 'é'.repeat(20)];

export function text(random: Random): string {
  const draw = random();
  if (draw < 0.5) return `m${Math.floor(random() * 40)}`;
  if (draw < 0.95) return pickOne(random, texts);
  if (draw < 0.99) return 'long '.repeat(pickOne(random, [13, 30, 1000]));
  return 'longer '.repeat(pickOne(random, [10_000, 50_000]));
}

const integers = [
  '0',
  '1',
  '-1',
  '2',
  '10',
  '100',
  '-100',
  '4294967296',
  '2147483647',
  '-2147483648',
  '9007199254740993',
  '9223372036854775807',
  '-9223372036854775808',
  '9223372036854775808',
];

const doubles = ['0', '1', '-1.5', '3', '1e10', '-inf', '+inf', '1e308', '5e-324', '0.1', 'nan'];

/** Numbers by the name of the argument, where others would only be refused or do damage. */
const ofName: Readonly<Record<string, readonly string[]>> = {
  // They wait for so long.
  timeout: ['0.001', '0.01', '0.05'],
  milliseconds: ['1', '60000', '100000000', '9223372036854775807', '0'],
  seconds: ['1', '100', '100000', '9223372036854775807', '-1'],
  'unix-time-seconds': ['4102444800', '1', '9223372036854775', '0'],
  'unix-time-milliseconds': ['4102444800000', '1', '9223372036854775807', '0'],
  cursor: ['0', '0', '0', '17', '18446744073709551615'],
  ttl: ['0', '0', '100000', '4102444800000'],
  bit: ['0', '1'],
  db: ['0', '1', '15', '16', '31', '32'],
  'destination-db': ['0', '1', '15', '16', '-1'],
  encoding: ['u8', 'i64', 'u63', 'i1', 'u1', 'i5', 'u64'],
  type: ['hash', 'stream', 'string', 'zset', 'nosuch'],
  frequency: ['0', '255'],
  longitude: ['13.4', '-180', '180', '0', '13.5', '2.3', '-74', '181'],
  latitude: ['52.5', '-85', '85', '0', '52.4', '48.9', '40.7', '90'],
  radius: ['0', '1', '5000', '1e9', '-1'],
  width: ['0', '1', '5000', '1e9'],
  height: ['0', '1', '5000', '1e9'],
  'min-idle-time': ['0', '0', '0', '0', '0', '1', '9223372036854775807', '-1'],
  threshold: ['0', '3', '100', '1000000', '9-0'],
  'entries-read': ['0', '3', '-1', '9223372036854775807'],
  entriesread: ['0', '3', '-1', '9223372036854775807'],
  'entries-added': ['100000', '9223372036854775807', '0'],
};

/** Into a string: the string is so long afterwards. */
const places = ['0', '1', '7', '100', '10000', '-1', '4294967295'];

export function number(random: Random, name: string, command: string): string {
  const known = ofName[name];
  if (known !== undefined) return pickOne(random, known);
  if (command === 'setbit' && name === 'value') return pickOne(random, ['0', '1']);
  if (/^(?:set(?:range|bit)|bitfield)$/.test(command) && name === 'offset') {
    return random() < 0.01 ? '60000000' : pickOne(random, places);
  }
  return pickOne(random, integers);
}

export function isKnown(name: string): boolean {
  return ofName[name] !== undefined;
}

export function double(random: Random, name: string): string {
  return pickOne(random, ofName[name] ?? doubles);
}

const lexBounds = ['-', '+', '[a', '(m', '[m3', '['];
const scoreBounds = ['-inf', '+inf', '(1', '0', '1e10', '(-inf'];

/** For ZRANGE and its like, which take any of three kinds. */
export function bound(random: Random, command: string): string {
  if (/bylex|lexcount/.test(command)) return pickOne(random, lexBounds);
  if (/byscore|zcount/.test(command)) return pickOne(random, scoreBounds);
  if (random() < 0.7) return pickOne(random, ['0', '-1', '0', '-1', '5', '-9223372036854775808']);
  return pickOne(random, [...lexBounds, ...scoreBounds]);
}

export function pattern(random: Random): string {
  const star = '*'.repeat(30);
  return pickOne(random, ['*', 'm*', '[^a]?', '\\', `${star}a${star}`, 'nosort', '#', 'w_*->f']);
}

/** How many there are of an argument that may be repeated. */
export function count(random: Random): number {
  const draw = random();
  if (draw < 0.85) return 1 + Math.floor(random() * 4);
  if (draw < 0.985) return pickOne(random, [10, 60, 130]);
  return pickOne(random, [520, 2000, 5000]);
}

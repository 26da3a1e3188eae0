// Random commands of hashes, for tests that compare: few fields and many, long values, now and then
// a mistake.

import type { SeededRandom } from '../machine-fixture.js';

const values = [
  '',
  '1',
  '-7',
  'value',
  'v'.repeat(64),
  'v'.repeat(65),
  'v'.repeat(3000),
  '\0\r\n\xff',
];
const integers = ['1', '-1', '100', '9223372036854775807', '-9223372036854775808', '1.5', 'x', ''];
const floats = ['1.5', '-0.1', '3e2', 'inf', '-inf', 'nan', 'x', '', '1e4000', '5'];

function randomField(random: SeededRandom): string {
  const field = `f${random.below(random.pick([5, 40, 400]))}`;
  return random.below(100) === 0 ? field.padEnd(200, '.') : field;
}

/** What answers by chance, or with a cursor of our own, only where all of the hash is meant. */
export function randomHashCommand(random: SeededRandom, key: string): string[] {
  const command = wellFormed(random, key);
  const mischief = random.below(40);
  if (mischief === 0 && command[0] !== 'HRANDFIELD') command.pop();
  else if (mischief === 1) command.push(random.pick(['x', 'MATCH', 'COUNT']));
  return command;
}

function wellFormed(random: SeededRandom, key: string): string[] {
  const field = randomField(random);
  const fields = Array.from({ length: 1 + random.below(random.pick([2, 5, 80])) }, () =>
    randomField(random),
  );
  switch (random.below(24)) {
    case 0:
      return [random.pick(['HGETALL', 'HKEYS', 'HVALS']), key];
    case 1:
      return ['HLEN', key];
    case 2:
    case 3:
    case 4:
      return ['HDEL', key, ...fields];
    case 5:
      return ['HGET', key, field];
    case 6:
      return ['HMGET', key, ...fields];
    case 7:
      return [random.pick(['HEXISTS', 'HSTRLEN']), key, field];
    case 8:
    case 9:
      return ['HSETNX', key, field, random.pick(values)];
    case 10:
    case 11:
      return ['HINCRBY', key, field, random.pick(integers)];
    case 12:
    case 13:
      return ['HINCRBYFLOAT', key, field, random.pick(floats)];
    case 14:
      return ['HSCAN', key, '0', 'COUNT', '5000', ...random.pick([[], ['MATCH', 'f1*']])];
    case 15:
      return ['HMSET', key, ...fields.flatMap((each) => [each, random.pick(values)])];
    case 16:
      return ['HRANDFIELD', key, random.pick(['0', 'x', '']), ...random.pick([[], ['WITHVALUES']])];
    case 17:
      return ['OBJECT', 'ENCODING', key];
    case 18:
      return ['TYPE', key];
    default:
      return ['HSET', key, ...fields.flatMap((each) => [each, random.pick(values)])];
  }
}

export const milliseconds = ['0', '1', '40', '5000', '30000', '-1', '70368744177664', 'x'];
/** Around the stamps of `makeEntries`. */
export const moments = ['1', '1700000400000', '1700001600000', '1700003000000', '99999999999999'];

/** The same, where fields expire: Redis has that since 7.4. */
export function randomExpiringHashCommand(random: SeededRandom, key: string): string[] {
  const fields = Array.from({ length: 1 + random.below(random.pick([2, 5, 80])) }, () =>
    randomField(random),
  );
  const counted = ['FIELDS', `${fields.length}`, ...fields];
  const pairs = fields.flatMap((field) => [field, random.pick(values)]);
  const condition = random.pick([[], [], ['NX'], ['XX'], ['GT'], ['LT']]);
  const time = random.pick([
    ['PX', random.pick(milliseconds)],
    ['PXAT', random.pick(moments)],
  ]);
  switch (random.below(20)) {
    case 0:
    case 1:
      return ['HPEXPIRE', key, random.pick(milliseconds), ...condition, ...counted];
    case 2:
    case 3:
      return ['HPEXPIREAT', key, random.pick(moments), ...condition, ...counted];
    case 4:
      return [random.pick(['HPTTL', 'HTTL', 'HEXPIRETIME', 'HPEXPIRETIME']), key, ...counted];
    case 5:
      return ['HPERSIST', key, ...counted];
    case 6:
      return ['HGETDEL', key, ...counted];
    case 7:
      return ['HGETEX', key, ...random.pick([[], time, ['PERSIST']]), ...counted];
    case 8:
    case 9: {
      const options = random.pick([[], time, time, ['KEEPTTL'], ['FXX'], ['FNX', ...time]]);
      return ['HSETEX', key, ...options, 'FIELDS', `${fields.length}`, ...pairs];
    }
    default:
      return randomHashCommand(random, key);
  }
}

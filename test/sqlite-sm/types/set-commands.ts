// Random commands on sets, now and then malformed. What is chosen by chance is only counted.

import type { SeededRandom } from '../machine-fixture.js';
import { milliseconds, moments } from './hash-commands.js';

const integers = ['0', '1', '2', '-1', '5', '100', 'x', ''];
const oddMembers = ['', '01', '-0', '9223372036854775807', '9223372036854775808', '\0\r\n\xff'];

export function randomSetCommand(random: SeededRandom, keys: readonly string[]): string[] {
  const command = wellFormed(random, keys);
  const mischief = random.below(40);
  if (mischief === 0 && command.length > 1) command.pop();
  else if (mischief === 1) command[0] = (command[0] as string).toLowerCase();
  return command;
}

function wellFormed(random: SeededRandom, keys: readonly string[]): string[] {
  const some = <Item>(make: () => Item, limit: number): Item[] =>
    Array.from({ length: 1 + random.below(limit) }, make);
  const isOfIntegers = random.below(3) > 0;
  const member = (): string => {
    const number = random.below(random.pick([5, 40, 700, 3000]));
    if (random.below(200) === 0) return random.pick([...oddMembers, 'm'.repeat(65)]);
    return isOfIntegers ? String(number - 20) : `m${number}`;
  };
  const key = random.pick(keys);
  const others = (): string[] => some(() => random.pick(keys), 3);
  switch (random.below(20)) {
    case 0:
      return ['SMEMBERS', key];
    case 1:
    case 2:
      return ['SREM', key, ...some(member, 30)];
    case 3:
      return ['SMOVE', key, random.pick(keys), member()];
    case 4:
      return ['SISMEMBER', key, member()];
    case 5:
      return ['SMISMEMBER', key, ...some(member, 4)];
    case 6:
      return ['SCARD', key];
    case 7:
      return [random.pick(['SUNION', 'SINTER', 'SDIFF']), ...others()];
    case 8:
      return [random.pick(['SUNIONSTORE', 'SINTERSTORE', 'SDIFFSTORE']), key, ...others()];
    case 9: {
      const names = others();
      const count = random.below(20) === 0 ? random.pick(integers) : String(names.length);
      const limit = random.pick([[], ['LIMIT', random.pick(integers)]]);
      return ['SINTERCARD', count, ...names, ...limit];
    }
    case 10:
      return ['SSCAN', key, '0', 'COUNT', '5000', ...random.pick([[], ['MATCH', '*1*']])];
    default:
      return ['SADD', key, ...some(member, random.pick([1, 5, 100]))];
  }
}

/** The same, mixed with the commands for members that expire, which Redis 8.8 lacks. */
export function randomExpiringSetCommand(random: SeededRandom, keys: readonly string[]): string[] {
  const key = random.pick(keys);
  const members = Array.from({ length: 1 + random.below(random.pick([2, 5, 80])) }, () =>
    String(random.below(random.pick([5, 40, 700])) - 20),
  );
  const counted = ['MEMBERS', `${members.length}`, ...members];
  const condition = random.pick([[], [], ['NX'], ['XX'], ['GT'], ['LT']]);
  const time = random.pick([
    ['PX', random.pick(milliseconds)],
    ['PXAT', random.pick(moments)],
  ]);
  switch (random.below(16)) {
    case 0:
      return ['SPEXPIRE', key, random.pick(milliseconds), ...condition, ...counted];
    case 1:
      return ['SPEXPIREAT', key, random.pick(moments), ...condition, ...counted];
    case 2:
      return [random.pick(['SPTTL', 'STTL', 'SEXPIRETIME', 'SPEXPIRETIME']), key, ...counted];
    case 3:
      return ['SPERSIST', key, ...counted];
    case 4:
    case 5: {
      const options = random.pick([[], time, time, ['KEEPTTL'], ['MXX'], ['MNX', ...time]]);
      return ['SADDEX', key, ...options, ...counted];
    }
    default:
      return randomSetCommand(random, keys);
  }
}

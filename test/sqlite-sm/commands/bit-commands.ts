// Random commands on bits, for tests that compare: short strings and long ones, now and then a
// mistake.
//
// No amount is near the lowest of 64 bits: with SAT, Redis takes it for too large instead of too
// small.

import type { SeededRandom } from '../machine-fixture.js';

const values = [
  '',
  '\xff',
  '\0',
  'foobar',
  '\xff\xf0\0\x01',
  '12',
  '\xff'.repeat(9),
  'x'.repeat(300),
];
const amounts = [
  '0',
  '1',
  '-1',
  '3',
  '100',
  '-100',
  '255',
  '256',
  '-129',
  '65536',
  '4294967296',
  '9223372036854775807',
  '-4611686018427387904',
];
const mistakes = ['x', '', '-1', '1.5', '9223372036854775808', '4294967296', '#1', '+1'];

export function randomBitCommand(random: SeededRandom, keys: readonly string[]): string[] {
  const command = wellFormed(random, keys);
  const mischief = random.below(40);
  if (mischief === 0 && command.length > 1) command.pop();
  else if (mischief === 1) command.push(random.pick(['x', 'BIT', '0', '']));
  else if (mischief === 2) command[1 + random.below(command.length - 1)] = random.pick(mistakes);
  return command;
}

function wellFormed(random: SeededRandom, keys: readonly string[]): string[] {
  const key = random.pick(keys);
  const offset = (): string => String(random.below(random.pick([16, 100, 3000])));
  const index = (): string => String(random.below(80) - 40);
  const unit = random.pick([[], ['BYTE'], ['bit']]);
  switch (random.below(16)) {
    case 0:
      return ['SET', key, random.pick(values), ...random.pick([[], ['EX', '1000']])];
    case 1:
    case 2:
    case 3:
      return ['SETBIT', key, offset(), random.pick(['0', '1', '1', '1'])];
    case 4:
      return ['GETBIT', key, offset()];
    case 5:
      return ['BITCOUNT', key];
    case 6:
      return ['BITCOUNT', key, index(), index(), ...unit];
    case 7:
      return ['BITPOS', key, random.pick(['0', '1']), ...random.pick([[], [index()]])];
    case 8:
    case 9:
      return ['BITPOS', key, random.pick(['0', '1']), index(), index(), ...unit];
    case 10:
      return ['BITOP', 'NOT', random.pick(keys), key];
    case 11: {
      const sources = Array.from({ length: 1 + random.below(4) }, () => random.pick(keys));
      return ['BITOP', random.pick(['AND', 'OR', 'XOR', 'or']), key, ...sources];
    }
    case 12:
      return ['BITFIELD_RO', key, ...some(random, () => field(random, 'GET'))];
    default:
      return ['BITFIELD', key, ...some(random, () => operation(random))];
  }
}

function some(random: SeededRandom, make: () => string[]): string[] {
  return Array.from({ length: 1 + random.below(4) }, make).flat();
}

function field(random: SeededRandom, word: string): string[] {
  const isSigned = random.below(2) === 0;
  const width = 1 + random.below(random.pick([8, 33, isSigned ? 64 : 63]));
  const offset = `${random.pick(['', '', '#'])}${random.below(random.pick([5, 200]))}`;
  return [word, `${isSigned ? 'i' : 'u'}${width}`, offset];
}

function operation(random: SeededRandom): string[] {
  switch (random.below(5)) {
    case 0:
      return field(random, 'GET');
    case 1:
      return ['OVERFLOW', random.pick(['WRAP', 'SAT', 'SAT', 'FAIL'])];
    default:
      return [...field(random, random.pick(['SET', 'INCRBY', 'INCRBY'])), random.pick(amounts)];
  }
}

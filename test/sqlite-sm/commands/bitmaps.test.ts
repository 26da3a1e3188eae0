import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { SeededRandom, useMachine } from '../machine-fixture.js';
import { undone } from '../types/random-entries.js';
import { randomBitCommand } from './bit-commands.js';

const noOffset = '-ERR bit offset is not an integer or out of range';

describe('Commands on bits', () => {
  const harness = useMachine({ commands: [undone] });
  beforeEach(() => harness().raiseVersion());

  const run = (...args: (string | Buffer)[]) => harness().run(...args);

  it('find, count and combine bits in long strings as in short ones', () => {
    const random = new SeededRandom(1);
    for (let round = 0; round < 200; round++) {
      const bits = Array.from({ length: 8 * (60 + random.below(100)) }, () => random.below(2));
      // Long runs of equal bits.
      const [from, to] = [random.below(bits.length), random.below(bits.length)];
      bits.fill(round % 2, Math.min(from, to), Math.max(from, to));
      const value = Buffer.alloc(bits.length / 8);
      for (const [at, bit] of bits.entries()) value[at >>> 3]! |= bit << (7 - (at & 7));
      // Names of any length move the value in memory.
      const name = 'k'.repeat(1 + (round % 9));
      run('SET', name, value);
      const first = random.below(bits.length);
      const last = first + random.below(bits.length - first);
      const range = [String(first), String(last), 'BIT'];
      const within = bits.slice(first, last + 1);
      const count = within.reduce((sum, bit) => sum + bit, 0);
      assert.equal(run('BITCOUNT', name, ...range), count);
      for (const bit of [0, 1]) {
        const found = within.indexOf(bit);
        const expected = found < 0 ? -1 : first + found;
        assert.equal(run('BITPOS', name, String(bit), ...range), expected);
      }
      run('BITOP', 'XOR', 'to', name, 'other');
      const other = round === 0 ? 0 : Number(run('BITCOUNT', 'other'));
      run('BITOP', 'AND', 'both', name, 'other');
      const both = Number(run('BITCOUNT', 'both'));
      const all = bits.reduce((sum, bit) => sum + bit, 0);
      assert.equal(run('BITCOUNT', 'to'), all + other - 2 * both);
      run('SET', 'other', value);
    }
  });

  it('go as far as the longest string that clients can read', () => {
    const end = 8 * 64 * 1024 * 1024;
    assert.equal(run('SETBIT', 'a', String(end), '1'), noOffset);
    assert.equal(run('BITFIELD', 'a', 'SET', 'u8', String(end - 7), '1'), noOffset);
    assert.deepEqual(run('BITFIELD', 'a', 'GET', 'u8', String(end - 7)), [0]);
    assert.equal(run('EXISTS', 'a'), 0);
    assert.equal(run('SETBIT', 'a', String(end - 1), '1'), 0);
    assert.equal(run('STRLEN', 'a'), end / 8);
    assert.equal(run('BITPOS', 'a', '1'), end - 1);
    assert.equal(run('BITCOUNT', 'a'), 1);
    assert.deepEqual(run('BITFIELD', 'a', 'SET', 'u8', String(end - 8), '3'), [1]);
  });

  it('leave no trace when they are undone', () => {
    const random = new SeededRandom(2);
    const keys = ['a', 'b', 'c'];
    for (let i = 0; i < 3000; i++) {
      const command = randomBitCommand(random, keys);
      const before = harness().machine.digest();
      assert.match(String(run('undone', ...command)), /^-ERR internal error/);
      assert.equal(harness().machine.digest(), before, command.join(' '));
      run(...command);
    }
  });

  it('cost a script what they look at [slow]', () => {
    const source = "for i = 1, 200 do redis.call('BITCOUNT', 'a') end return 'done'";
    run('SETBIT', 'a', '100', '1');
    assert.equal(run('EVAL', source, '1', 'a'), 'done');
    run('SETBIT', 'a', '100000000', '1');
    assert.match(String(run('EVAL', source, '1', 'a')), /^-/);
  });

  it('BITRANGEINTARRAY returns offsets, and ends a page of bytes with a whole byte', () => {
    const ask = (line: string) => harness().run(...line.split(' '));
    for (const offset of [1, 7, 9, 30]) ask(`SETBIT bits ${offset} 1`);
    for (const [range, offsets] of [
      ['0 -1', [1, 7, 9, 30]],
      ['1 -1', [9, 30]],
      ['5 10 BIT', [7, 9]],
      ['-1 -1 BIT ZEROS', [31]],
      ['28 100 ZEROS BIT', [28, 29, 31]],
      ['0 -1 LIMIT 3 BIT', [1, 7, 9]],
      ['0 -1 LIMIT 1', [1, 7]],
      ['0 -1 LIMIT 2', [1, 7]],
      ['0 -1 LIMIT 0', []],
      ['-8 -9', []],
      ['4 9 ZEROS', []],
    ] as const) {
      assert.deepEqual(ask(`BITRANGEINTARRAY bits ${range}`), offsets, range);
    }
    assert.deepEqual(ask('BITRANGEINTARRAY missing 0 -1 ZEROS'), []);
    assert.match(String(ask('BITRANGEINTARRAY missing 0 -1 LIMIT -1')), /^-ERR LIMIT/);
    assert.match(String(ask('BITRANGEINTARRAY missing 0 -1 LIMIT')), /^-ERR syntax/);
  });

  it('BITRANGEINTARRAY refuses a reply of hundreds of millions of offsets [slow]', () => {
    harness().run('SETBIT', 'sparse', String(8 * 60_000_000), '1');
    const reply = harness().run('BITRANGEINTARRAY', 'sparse', '0', '-1', 'ZEROS');
    assert.match(String(reply), /^-ERR This takes more time or memory/);
  });
});

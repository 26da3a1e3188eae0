import assert from 'node:assert/strict';
import { optionRows, parseOption } from '../../../src/options/index.js';
import { secondsOption } from '../../../src/tooling/seconds-option.js';

describe('A duration', () => {
  const parse = (name: string, text: string) => parseOption(optionRows.get(name)!, text);

  it('is converted to the unit of its option', () => {
    assert.equal(parse('backup-every', '1d'), 86_400);
    assert.equal(parse('backup-every', '1.1h'), 3960);
    assert.equal(parse('backup-every', '90'), 90);
    assert.equal(parse('election-timeout-ms', '2.3 s'), 2300);
    assert.equal(parse('slowlog-log-slower-than', '10ms'), 10_000);
    assert.equal(parse('lfu-decay-time', '2h'), 120);
  });

  it('is refused if it would be rounded, is out of range, or has no known unit', () => {
    for (const text of [
      '500ms',
      '1M',
      '1 constructor',
      '-1s',
      's',
      '1h30m',
      `${'9'.repeat(400)}d`,
    ]) {
      assert.throws(() => parse('backup-every', text), /parsed into an integer/, text);
    }
    assert.throws(() => parse('election-timeout-ms', '1h'), /between 100 and 60000/);
    assert.throws(() => parse('maxclients', '1s'), /parsed into an integer/);
  });

  it('is in seconds for a flag of a command', () => {
    const { coerce } = secondsOption(0, '');
    assert.deepEqual(['10m', '500ms', '0.5', 'long'].map(coerce), [600, 0.5, 0.5, Number.NaN]);
  });
});

import assert from 'node:assert/strict';
import { WarningLimit } from '../../raft/warning-limit.js';

describe('WarningLimit', () => {
  let nowMs: number;
  let lines: string[];
  let limit: WarningLimit;
  const warn = (text: string): void => limit.passText(text, (line) => lines.push(line));

  beforeEach(() => {
    nowMs = 0;
    lines = [];
    limit = new WarningLimit(() => nowMs);
  });

  it('passes three of a reason in a minute, and says later how many it did not', () => {
    for (; nowMs <= 60_000; nowMs += 1000) warn('a');
    assert.deepEqual(lines, ['a', 'a', 'a', 'a (57 refusals before it were not logged)']);
  });

  it('does not let one reason hide another', () => {
    for (let count = 0; count < 100; count += 1) warn('a');
    warn('b');
    warn('b');
    assert.deepEqual(lines.slice(3), ['b (97 refusals before it were not logged)', 'b']);
  });

  it('passes twenty in a minute when all reasons differ', () => {
    for (let count = 0; count < 1000; count += 1) warn(`reason ${count}`);
    assert.equal(lines.length, 20);
  });
});

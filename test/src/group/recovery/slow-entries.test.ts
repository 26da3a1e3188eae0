import assert from 'node:assert/strict';
import { raiseVersionArgs, roundsApplyVersion } from '../../../../sqlite-sm/index.js';
import { SlowEntries } from '../../../../src/group/recovery/slow-entries.js';
import {
  encodeBatch,
  encodeTransactionRecord,
  useMachine,
} from '../../../sqlite-sm/machine-fixture.js';

describe('An entry that takes long', () => {
  const harness = useMachine();
  const increments = (count: number) => Array<Buffer>(count).fill(encodeBatch([['INCR', 'n']]));

  /** Each command takes a second. Returns the log lines, and whether a restart would ever wait. */
  function apply(payload: Buffer) {
    const { machine } = harness();
    const lines: { text: string }[] = [];
    let [nowMs, position, wouldWait] = [0, 0, false];
    const slow = new SlowEntries({
      group: 4,
      machine,
      monotonicMs: () => nowMs,
      onWarning: (fields, text) => lines.push({ ...fields, text }),
    });
    machine.onRecord = (next) => {
      position = next;
    };
    const entry = harness().entry(payload);
    machine.begin(entry);
    while (!machine.goOn(() => true)) {
      nowMs += 1000;
      if (slow.onPause(entry.index, position)) wouldWait = true;
    }
    return { lines, wouldWait };
  }

  it('is logged with its progress, and with the way to skip an old transaction', () => {
    harness().run(...raiseVersionArgs(roundsApplyVersion));
    const payload = Buffer.concat([encodeTransactionRecord(increments(100)), ...increments(1)]);
    const { lines, wouldWait } = apply(payload);
    const { text, ...fields } = lines[0]!;
    const progress = { commandsDone: 11, commandCount: 100, secondsLeft: 89 };
    assert.deepEqual(fields, { index: 2, position: 0, seconds: 10, ...progress });
    assert.match(text, /`holt cluster leave-out 4 2`/);
    assert.deepEqual([lines.length, wouldWait], [9, true]);
  });

  it('is only logged when it ends soon, has many records, or has one budget', () => {
    harness().run(...raiseVersionArgs(roundsApplyVersion));
    const results = [encodeTransactionRecord(increments(60)), Buffer.concat(increments(100))].map(
      apply,
    );
    harness().raiseVersion();
    results.push(apply(encodeTransactionRecord(increments(100))));
    for (const { lines, wouldWait } of results) {
      assert(lines.length >= 5 && !wouldWait);
      for (const { text } of lines) assert.doesNotMatch(text, /leave-out/);
    }
  });

  it('is not logged in its first ten seconds', () => {
    assert.deepEqual(apply(encodeTransactionRecord(increments(10))).lines, []);
  });
});

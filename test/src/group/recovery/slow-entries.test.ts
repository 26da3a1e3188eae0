import assert from 'node:assert/strict';
import { applyVersionMax, raiseVersionArgs } from '../../../../sqlite-sm/index.js';
import { SlowEntries } from '../../../../src/group/recovery/slow-entries.js';
import {
  redis88FixesApplyVersion,
  twoPhaseApplyVersion,
} from '../../../sqlite-sm/apply-versions.js';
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
      if (slow.onProgress(entry.index, position)) wouldWait = true;
    }
    return { lines, wouldWait };
  }

  it('is logged with its progress, and with the way to skip an old transaction', () => {
    harness().run(...raiseVersionArgs(twoPhaseApplyVersion));
    const payload = Buffer.concat([encodeTransactionRecord(increments(100)), ...increments(1)]);
    const { lines, wouldWait } = apply(payload);
    const { text, ...fields } = lines[0]!;
    const progress = { commandsDone: 11, commandCount: 100, secondsLeft: 89 };
    assert.deepEqual(fields, { index: 2, position: 0, seconds: 10, ...progress });
    assert.match(text, /`holt cluster leave-out 4 2`/);
    assert.deepEqual([lines.length, wouldWait], [9, true]);
  });

  it('is only logged when it ends soon, or has many records', () => {
    harness().run(...raiseVersionArgs(twoPhaseApplyVersion));
    const results = [encodeTransactionRecord(increments(60)), Buffer.concat(increments(100))].map(
      apply,
    );
    for (const { lines, wouldWait } of results) {
      assert(lines.length >= 5 && !wouldWait);
      for (const { text } of lines) assert.doesNotMatch(text, /leave-out/);
    }
  });

  it('gives the budget of the newest apply version time to end a record', () => {
    harness().raiseVersion();
    const { lines } = apply(encodeTransactionRecord(increments(100)));
    const hasWayOut = lines.map(({ text }) => text.includes('leave-out'));
    assert.deepEqual(hasWayOut.slice(0, 3), [false, false, true]);
  });

  /** The machine never pauses. Each report of its progress takes a second. */
  function applyWithoutPause(...args: string[]): string[] {
    const { machine } = harness();
    const texts: string[] = [];
    let nowMs = 0;
    const slow = new SlowEntries({
      group: 4,
      machine,
      monotonicMs: () => nowMs,
      onWarning: (_, text) => texts.push(text),
    });
    machine.onProgress = () => {
      nowMs += 1000;
      slow.onProgress(machine.appliedIndex + 1, 0);
    };
    harness().run(...args);
    return texts;
  }

  for (const version of [twoPhaseApplyVersion, applyVersionMax - 1, applyVersionMax]) {
    it(`is logged with the way out while a script runs, in apply version ${version}`, () => {
      harness().run(...raiseVersionArgs(version));
      const texts = applyWithoutPause('EVAL', "for i=1,500 do redis.call('get','n') end", '0');
      assert.match(texts.at(-1) ?? '', /`holt cluster leave-out 4 2`/);
    });
  }

  it('is logged while one command skips pending entries that cost nothing', () => {
    harness().run(...raiseVersionArgs(redis88FixesApplyVersion - 1));
    harness().runBatch([
      ...Array.from({ length: 2000 }, () => ['XADD', 's', '*', 'f', 'v']),
      ['XGROUP', 'CREATE', 's', 'g', '0'],
      ['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 's', '>'],
    ]);
    const texts = applyWithoutPause(...'XAUTOCLAIM s g d 1000000000 0 COUNT 1000000'.split(' '));
    assert.match(texts[0] ?? '', /`holt cluster leave-out 4 3`/);
  });

  it('is not logged in its first ten seconds', () => {
    assert.deepEqual(apply(encodeTransactionRecord(increments(10))).lines, []);
  });
});

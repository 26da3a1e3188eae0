// HOLT SET-WORK-BUDGET. The limits on steps are a thousandth of the real ones.

import assert from 'node:assert/strict';
import { recordLimits } from '../../sqlite-sm/base/budget.js';
import { raiseVersionArgs } from '../../sqlite-sm/index.js';
import { scriptLimits } from '../../sqlite-sm/scripts/script-runner.js';
import { encodeBatch, encodeTransactionRecord, useMachine } from './machine-fixture.js';

const setTo = (factor: number | string) => ['HOLT|SET-WORK-BUDGET', 'set-work-budget', `${factor}`];
const shown = ['HOLT|WORK-BUDGET', 'work-budget'];
/** About so many Lua steps. */
const loop = (steps: number) => ['EVAL', `for i = 1, ${steps} do end return 1`, '0'];
const reads = (count: number) => [
  'EVAL',
  `redis.call('incr', 'n') for i = 1, ${count} do redis.call('exists', 'a') end return 1`,
  '0',
];

describe('The work budget of a group', () => {
  const harness = useMachine();
  const real = { record: recordLimits.steps, script: scriptLimits.steps };
  beforeEach(() => {
    recordLimits.steps = real.record / 1000;
    scriptLimits.steps = real.script / 1000;
  });
  afterEach(() => {
    recordLimits.steps = real.record;
    scriptLimits.steps = real.script;
  });

  it('leaves the limits and the errors of apply version 21 as they were released', () => {
    harness().run(...raiseVersionArgs(21));
    assert.match(
      `${harness().run(...loop(60_000))}`,
      /than 50000 steps\. It was undone \S+ \w+\.$/,
    );
    assert.match(`${harness().run(...reads(3000))}`, /transaction may\. It was undone$/);
    assert.match(`${harness().run(...setTo(2))}`, /^-ERR/);
  });

  describe('from apply version 22 on', () => {
    beforeEach(() => harness().raiseVersion());

    describe('lets a script that deletes keys', () => {
      /** Each round costs about as much as a job of BullMQ. */
      const cleanUp = (count: number, before = '') => [
        'EVAL',
        `for i = 1, ${count} do ${before} for j = 1, 250 do end redis.call('del', 'k' .. i) end`,
        '0',
      ];
      const addKeys = () =>
        harness().runBatch(Array.from({ length: 900 }, (_, at) => ['SET', `k${at + 1}`, 'v']));

      it('do more than twice as much, but not without end', () => {
        addKeys();
        assert.match(`${harness().run(...cleanUp(900))}`, /^-ERR .* can allow more time$/);
        assert.equal(harness().run('DBSIZE'), 900);
        assert.equal(harness().run(...cleanUp(550)), null);
        assert.equal(harness().run('DBSIZE'), 350);
      });

      it('do no more if they are missing, or if it has created them itself', () => {
        assert.match(`${harness().run(...cleanUp(300))}`, /^-ERR/);
        const creating = cleanUp(300, "redis.call('set', 'k' .. i, 1)");
        assert.match(`${harness().run(...creating)}`, /^-ERR/);
      });
    });

    it('is named by the errors of scripts that it could let through', () => {
      for (const script of [loop(60_000), reads(3000)]) {
        assert.match(`${harness().run(...script)}`, /^-ERR .* HOLT SET-WORK-BUDGET can allow/);
      }
      assert.equal(harness().run('GET', 'n'), null);
    });

    it('takes effect at its position in an entry', () => {
      const [before] = harness().runBatch([reads(3000), setTo(2)]);
      assert.match(`${before}`, /^-ERR/);
      const replies = harness().runBatch([reads(3000), loop(90_000), setTo(1), reads(3000)]);
      assert.deepEqual(replies.slice(0, 3), [1, 1, '+OK']);
      assert.match(`${replies[3]}`, /^-ERR/);
    });

    it('also applies to transactions, and to scripts that read outside the log', () => {
      const transaction = encodeTransactionRecord([encodeBatch([reads(3000)])]);
      const readOnly = ['EVAL_RO', ...loop(350_000).slice(1)];
      assert.match(`${harness().runPayload(transaction)}`, /^-ERR/);
      assert.match(String(harness().read(...readOnly)), /^-ERR/);
      harness().run(...setTo(8));
      assert.deepEqual(harness().runPayload(transaction), [[1]]);
      assert.equal(harness().read(...readOnly), 1);
    });

    it('is part of the state, and survives a restart', () => {
      for (const factor of [8, 1]) {
        harness().run(...setTo(factor));
        const digest = harness().machine.digest();
        harness().reopen();
        assert.deepEqual(harness().read(...shown), [factor]);
        assert.equal(harness().machine.digest(), digest);
      }
    });

    it('refuses other values than 1 to 8, and stays as it is', () => {
      harness().run(...setTo(3));
      for (const bad of [0, 9, -1, 1.5, '', 'two', '9223372036854775807']) {
        assert.match(`${harness().run(...setTo(bad))}`, /^-ERR .* an integer from 1 to 8$/);
      }
      assert.deepEqual(harness().read(...shown), [3]);
    });
  });
});

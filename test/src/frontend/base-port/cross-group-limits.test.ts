import assert from 'node:assert/strict';
import { recordLimits } from '../../../../sqlite-sm/base/budget.js';
import { raiseVersionArgs } from '../../../../sqlite-sm/index.js';
import { decisionLimits } from '../../../../src/group/two-phase-commit/decision-size.js';
import { twoPhaseApplyVersion } from '../../../sqlite-sm/apply-versions.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

/** Only the coordinator's leader runs these scripts, so the limits need no new apply version. */
describe('The limits of scripts over two groups', () => {
  const { steps } = recordLimits;
  const { bytes } = decisionLimits;
  let proxy: ScriptedProxy;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    for (const { harness } of proxy.groups) harness.run(...raiseVersionArgs(twoPhaseApplyVersion));
    client = proxy.client();
  });
  afterEach(() => {
    recordLimits.steps = steps;
    decisionLimits.bytes = bytes;
    proxy.close();
    removeDirectories();
  });

  const longKey = `{a}${'x'.repeat(65_000)}`;

  it('aborts a script early that writes a long key thousands of times', () => {
    const script = "for i=1,4200 do redis.call('set',KEYS[1],1,'ex',999) end";
    assert.match(client.askWords(['EVAL', script, '2', longKey, 'b']), /^-ERR This takes more/);
    assert.equal(client.ask('DBSIZE'), ':0');
  });

  for (const [calls, tooMany] of [
    ["redis.call('set', KEYS[1], 1, 'ex', 999)", 270],
    ["redis.call('lpush', KEYS[1], 1) redis.call('lpop', KEYS[1])", 180],
  ] as const) {
    it(`counts the key events of ${calls}`, () => {
      const evaluate = (count: number) => {
        const script = `redis.call('incr', KEYS[2]) for i = 1, ${count} do ${calls} end return 1`;
        return client.askWords(['EVAL', script, '2', longKey, 'b']);
      };
      assert.match(evaluate(tooMany), /^-ERR .* Nothing was done/);
      assert.equal(client.ask('DBSIZE'), ':0');
      assert.equal(evaluate(3), ':1');
      assert.equal(client.ask('GET b'), '$1 1');
    });
  }

  it('refuses a decision by its finished bytes, and only the transaction that is too large', () => {
    decisionLimits.bytes = 2000;
    const other = proxy.client();
    const script = (length: number) => `redis.call('set',KEYS[1],('x'):rep(${length}))`;
    client.send(`EVAL ${script(3000)} 2 a b`);
    other.send(`EVAL ${script(100)} 2 d c`);
    proxy.world.run(1000);
    assert.match(client.take(), /^-ERR The changes of this command are too large/);
    assert.equal(other.take(), '$-1');
    assert.equal(client.ask('EXISTS a', 'STRLEN d'), ':0 :100');
    for (const { harness } of proxy.groups) {
      assert.deepEqual(
        [harness.machine.twoPhase.locks, harness.machine.twoPhase.unacknowledged],
        [[], []],
      );
    }
  });

  for (const name of ['EVAL', 'EVAL_RO']) {
    it(`gives a transaction of ${name} one budget`, () => {
      recordLimits.steps = steps / 100;
      client.ask('MULTI', 'SET a 1');
      for (let at = 0; at < 40; at++) {
        client.askWords([name, 'for i = 1, 30000 do end return 7', '2', 'a', 'b']);
      }
      assert.match(client.ask('EXEC'), /^\*41 \+OK :7 :7 (-ERR This takes more [^-]*){38}$/);
    });
  }
});

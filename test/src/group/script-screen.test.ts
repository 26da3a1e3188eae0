import assert from 'node:assert/strict';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import {
  decodeCommand,
  raiseVersionArgs,
  recordBudgetApplyVersion,
} from '../../../sqlite-sm/index.js';
import { GroupVersion } from '../../../src/group/group-version.js';
import { passesDryRun } from '../../../src/group/script-screen.js';
import { twoPhaseApplyVersion } from '../../sqlite-sm/apply-versions.js';
import { encodeBatch, useMachine } from '../../sqlite-sm/machine-fixture.js';

describe('A transaction of scripts at the leader of a group with an old apply version', () => {
  const harness = useMachine();
  const { steps } = recordLimits;
  const repeat = (count: number, ...command: string[]) => Array<string[]>(count).fill(command);
  const endless = repeat(5, 'EVAL', 'while true do end', '1', 'k');

  beforeEach(() => {
    recordLimits.steps = steps / 100;
    harness().run(...raiseVersionArgs(twoPhaseApplyVersion));
  });
  afterEach(() => {
    recordLimits.steps = steps;
  });

  /** `known`: the version that the other member knows. Returns what the leader does. */
  function submit(commands: string[][], known: number | undefined = twoPhaseApplyVersion): string {
    const { machine } = harness();
    const batchBuffer = Buffer.alloc(100);
    const voters = [{ replicaId: 'other', host: 'h', port: 1, attributes: {} }];
    const version = new GroupVersion({
      log: {
        isServing: true,
        nowMs: () => 0,
        term: 1,
        reserve: () => 0,
        batchBuffer,
        membership: { index: 0, voters, learners: [] },
      },
      applied: () => machine.applyVersion,
      passesDryRun: (given) => passesDryRun(machine, given),
      self: 'leader',
      knownTo: () => known,
    });
    const digest = machine.digest();
    const dataCommands = commands.map((command) => decodeCommand(encodeBatch([command]), 0));
    const refusal = version.refusalOfScripts({ dataCommands });
    assert.equal(machine.digest(), digest);
    if (refusal !== undefined) return refusal.text;
    return batchBuffer[0] === 0 ? 'taken' : decodeCommand(batchBuffer, 0).args.join(' ');
  }

  it('raises the version when all members know it', () => {
    assert.equal(submit(endless, recordBudgetApplyVersion), 'holt|raise-version 7');
    assert.equal(submit(endless.slice(1), recordBudgetApplyVersion), 'taken');
  });

  it('is refused otherwise when its scripts do not end', () => {
    const sha1 = harness().run('SCRIPT|LOAD', 'load', 'repeat until false') as string;
    const library = "#!lua name=l\nredis.register_function('f', function() while 1 do end end)";
    harness().run('FUNCTION|LOAD', 'load', library);
    for (const commands of [
      endless,
      repeat(5, 'EVALSHA', sha1, '0'),
      repeat(5, 'EVAL_RO', 'while true do end', '0'),
      [['FUNCTION|FLUSH', 'flush'], ...repeat(5, 'FCALL', 'f', '0')],
    ]) {
      assert.match(submit(commands), /^ERR The scripts of this transaction take too long/);
    }
  });

  it('is taken when its scripts are short, and the dry run leaves nothing', () => {
    const commands = repeat(500, 'EVAL', "return redis.call('incr', KEYS[1])", '1', 'k');
    assert.equal(submit(commands), 'taken');
  });

  it('is not examined once the version has risen', () => {
    harness().raiseVersion();
    assert.equal(submit(endless), 'taken');
  });
});

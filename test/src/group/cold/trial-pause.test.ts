import assert from 'node:assert/strict';
import { errorReply } from '../../../../resp/internal.js';
import { findCommand } from '../../../../sqlite-sm/internal.js';
import { TrialPause } from '../../../../src/group/cold/trial-pause.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { Gate } from '../../frontend/scripted-gate.js';

describe('Trials of searches in cold lists', () => {
  let gate: Gate;
  let turnEnds: (() => void)[];

  beforeEach(() => {
    turnEnds = [];
    const cold = {
      triedBytes: 0,
      mayRefuse: false,
      mayRefuseTransactions: false,
      refusalOfTransaction: () => undefined,
      refusalOf({ name }: { name: string }) {
        if (name !== 'lrem') return undefined;
        cold.triedBytes += 2 * 1024 * 1024;
        return errorReply('OOM');
      },
    };
    const trials = new TrialPause({
      cold,
      timers: { atTurnEnd: (callback) => void turnEnds.push(callback) },
      onEnd: () => gate.clients[0]!.connection.resume(),
    });
    gate = new Gate('', { cold, trials });
  });
  afterEach(() => {
    gate.harness.machine.close();
    removeDirectories();
  });

  it('are spread over several turns if they come in one pipeline', () => {
    const client = gate.connect();
    const turns = [client.send(...Array(5).fill('LREM q 1 x'))];
    while (turnEnds.length > 0) {
      turnEnds.shift()!();
      turns.push(client.take());
    }
    assert.deepEqual(turns, ['-OOM -OOM', '-OOM -OOM', '-OOM']);
  });

  it('make the logged commands of links wait for the next turn, but no reads', () => {
    gate.connect().send('LREM q 1 x', 'LREM q 1 x');
    const { admission } = gate;
    const delays = () => [admission.delayOf(true, false), admission.delayOf(false, false)];
    assert.deepEqual(delays(), ['overload', undefined]);
    assert(!admission.postponesCheckOf(findCommand(Buffer.from('GET'))!));
    turnEnds.shift()!();
    assert.deepEqual(delays(), [undefined, undefined]);
  });
});

import assert from 'node:assert/strict';
import { compareKeysArgs, type StateSample } from '../../sqlite-sm/internal.js';
import { MachineHarness, removeDirectories, useMachine } from './machine-fixture.js';
import { writeCommand } from './write-command.js';

describe('The keys of a command that has thrown', () => {
  const keySpecs = [{ flags: ['RW'], beginIndex: 1, lastKey: -1, keyStep: 1, limit: 0 }] as const;
  const harness = useMachine({
    commands: [{ ...writeCommand, name: 'fail', arity: -2, keySpecs, run: () => assert.fail() }],
  });
  const key = { db: 3, name: Buffer.from('k') };

  after(removeDirectories);

  it('are reported once, up to a limit', () => {
    const { audit } = harness().machine;
    harness().runIn(3, 'FAIL', 'k');
    assert.deepEqual(audit.takeSkippedKeys(), [key]);
    assert.equal(audit.takeSkippedKeys(), undefined);
    for (let at = 0; at < 60; at++) harness().run('FAIL', 'a', 'b', 'c');
    assert.equal(audit.takeSkippedKeys()!.length, 100);
  });

  it('are sampled at the entry that names them', async () => {
    async function sampleOf(value: string, otherValue: string): Promise<StateSample> {
      const replica = new MachineHarness();
      replica.raiseVersion();
      replica.runIn(3, 'MSET', 'k', value, 'other', otherValue);
      const sample = await new Promise<StateSample>((onSample) => {
        replica.machine.audit.takeSamples({ isWanted: () => true, onSample });
        replica.run(...compareKeysArgs([key, { ...key, db: 0 }, { ...key, db: 99 }]));
      });
      replica.machine.close();
      return sample;
    }
    const sample = await sampleOf('a', 'a');
    assert.deepEqual(await sampleOf('a', 'b'), sample);
    assert.notEqual((await sampleOf('b', 'a')).hash, sample.hash);
  });
});

import assert from 'node:assert/strict';
import {
  hastyTimers,
  MachineHarness,
  makeDirectory,
  removeDirectories,
} from './machine-fixture.js';

describe('The count of changes since the last snapshot', () => {
  let harness: MachineHarness;

  beforeEach(() => {
    harness = new MachineHarness({ timers: hastyTimers });
    harness.raiseVersion();
  });
  afterEach(() => {
    harness.machine.close();
    removeDirectories();
  });

  /** Of one entry. */
  function changesOf(...commands: string[]): number {
    const before = harness.machine.changesSinceSnapshot;
    harness.runBatch(commands.map((command) => command.split(' ')));
    return harness.machine.changesSinceSnapshot - before;
  }

  it('has each key that a command writes or deletes, however they share entries', () => {
    assert.equal(changesOf('SET a 1', 'SET a 2', 'SET a 3 EX 100'), 3);
    assert.equal(changesOf('MSET b 1 c 1', 'RPUSH l x', 'RPUSH l y'), 4);
    assert.equal(changesOf('GET a', 'SET a 1 NX', 'DEL missing', 'PERSIST b', 'LPOP a'), 0);
    assert.equal(changesOf('DEL b missing'), 1);
    assert.equal(changesOf('FLUSHALL'), 3);
  });

  it('starts again with a snapshot', async () => {
    changesOf('SET a 1', 'SET b 1');
    const written = new Promise((done) => harness.machine.writeSnapshot(makeDirectory(), done));
    changesOf('SET a 2');
    assert.equal(await written, undefined);
    assert.equal(harness.machine.changesSinceSnapshot, 1);
  });
});

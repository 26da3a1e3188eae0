import assert from 'node:assert/strict';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { ScriptedProxy } from './scripted-groups.js';

describe('HOLT FEED INFO', () => {
  let proxy: ScriptedProxy;

  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  it('waits for the locks of a two-phase commit, and then counts its events', () => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    const [writer, reader] = [proxy.client(), proxy.client()];
    writer.send('HOLT FEED CREATE changes');
    proxy.world.run(1000);
    const { twoPhase } = proxy.groups[1]!.harness.machine;
    writer.send('MSET a 1 b 1');
    for (let ms = 0; twoPhase.locks.length === 0; proxy.world.run(1)) assert(++ms < 1000);
    const coordinator = proxy.groups[0]!.leader!;
    coordinator.isStalled = true;
    reader.send('HOLT FEED INFO changes');
    proxy.world.run(100);
    assert.equal(twoPhase.locks.length, 1);
    coordinator.goOn();
    proxy.world.run(1000);
    assert.match(reader.take(), / backlog :2 /);
  });
});

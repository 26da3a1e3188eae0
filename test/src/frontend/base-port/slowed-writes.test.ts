// A link carries the commands of all clients of a base port, also while the write gate is closed.

import assert from 'node:assert/strict';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { ScriptedProxy } from './scripted-groups.js';

describe('A proxy whose group slows writes', () => {
  let proxy: ScriptedProxy;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 16383]);
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  it('answers the reads of other clients meanwhile, and keeps the order of each client', () => {
    const [writer, reader] = [proxy.client(), proxy.client()];
    writer.send('SET a 1');
    proxy.world.run(100);
    const { leader } = proxy.groups[0]!;
    leader!.holdsWrites = true;
    for (let round = 0; round < 2; round += 1) {
      writer.send('INCR a', 'GET a');
      proxy.world.run(50);
      reader.send('GET a', 'EXISTS b');
      proxy.world.run(50);
      assert.equal(reader.take(), '$1 1 :0');
    }
    assert.equal(writer.take(), '+OK');
    leader!.holdsWrites = false;
    leader!.port.onSpace();
    proxy.world.run(100);
    assert.equal(writer.take(), ':2 $1 2 :3 $1 3');
  });
});

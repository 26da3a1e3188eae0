import assert from 'node:assert/strict';
import type { WriteLimit } from '../../../../sqlite-sm/internal.js';
import { frameHeadBytes } from '../../../../src/link/frames.js';
import { frameKind } from '../../../../src/link/messages.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { ScriptedProxy } from './scripted-groups.js';

describe('A base port whose group has an index that is far behind', () => {
  let proxy: ScriptedProxy;
  const writes = Array.from({ length: 20 }, (_, at) => `HSET doc:${at} n 1`);

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 16383]);
    proxy.groups[0]!.harness.raiseVersion();
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  function limit(given: WriteLimit | undefined): void {
    assert.equal(proxy.client().ask('SET a 1'), '+OK');
    proxy.groups[0]!.leader!.port.limitWrites(given);
    proxy.world.run(5);
  }

  const slow: WriteLimit = { keysPerSecond: 20, prefixes: [[0, false, 'doc:']] };

  /** How many of the commands of a new client are answered in that time. */
  function answered(lines: readonly string[], ms = 30): number {
    const client = proxy.client();
    client.send(...lines);
    proxy.world.run(ms);
    const replies = client.take();
    assert.doesNotMatch(replies, /-/);
    return replies.split(' ').filter(Boolean).length;
  }

  it('paces the writers of its documents, and nobody else', () => {
    limit(slow);
    assert.equal(answered(writes, 510), 11);
    const others = ['SET doc:a 1', 'HSET other n 1', 'DEL doc:0', 'SELECT 1', 'HSET doc:1 n 1'];
    assert.equal(answered(others), others.length);
    assert.equal(answered(['MULTI', 'HSET doc:b n 1', 'EXEC']), 1);
    assert.equal(answered(['HSET doc:c n 1'], 200), 1);
  });

  it('stops when the group says so, or has another leader', () => {
    limit(slow);
    limit(undefined);
    assert.equal(answered(writes), 20);
    limit(slow);
    proxy.groups[0]!.lead(1);
    proxy.world.run(500);
    assert.equal(answered(writes, 300), 20);
  });

  it('is not told if it is of an older release', () => {
    proxy.toGroup = (bytes) => {
      for (let at = 0; at < bytes.length; at += bytes.readUInt32LE(at)) {
        if (bytes[at + 4] === frameKind.ping) bytes[at + frameHeadBytes + 5] = 0;
      }
      return bytes;
    };
    limit(slow);
    assert.equal(answered(writes), 20);
  });
});

// During an upgrade a proxy and the leader of a group may speak different versions of their frames.

import assert from 'node:assert/strict';
import { featureVersions } from '../../../../sqlite-sm/internal.js';
import { frameHeadBytes } from '../../../../src/link/frames.js';
import { frameKind, linkVersion } from '../../../../src/link/messages.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { ScriptedProxy } from './scripted-groups.js';

/** As a proxy greets that speaks the next version, whose greeting is longer. */
function inNextVersion(bytes: Buffer): Buffer {
  if (bytes[4] !== frameKind.open) return bytes;
  const greeting = Buffer.concat([bytes, Buffer.from('news')]);
  greeting.writeUInt32LE(greeting.length, 0);
  greeting.writeUInt32LE(linkVersion + 1, frameHeadBytes);
  return greeting;
}

describe('A proxy that speaks another version than a group', () => {
  let proxy: ScriptedProxy;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 16383]);
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  function warnings(): string[] {
    return proxy.events.filter((text) => text.includes('another version'));
  }

  it('has its clients wait until it is understood, and says why once', () => {
    proxy.toGroup = inNextVersion;
    const client = proxy.client();
    client.send('INCR a', 'GET a');
    proxy.world.run(3000);
    assert.equal(client.take(), '');
    assert.equal(warnings().length, 1, warnings().join('\n'));
    proxy.toGroup = (bytes) => bytes;
    proxy.world.run(500);
    assert.equal(client.take(), ':1 $1 1');
  });

  it('says in the end that there is nobody to ask', () => {
    proxy.toGroup = inNextVersion;
    const client = proxy.client();
    client.send('INCR a');
    proxy.world.run(8000);
    assert.match(client.take(), /^-CLUSTERDOWN /);
    proxy.toGroup = (bytes) => bytes;
    assert.equal(client.ask('GET a'), '$-1');
  });

  it('neither sends again nor guesses what an earlier leader had taken', () => {
    const client = proxy.client();
    assert.equal(client.ask('INCR a'), ':1');
    proxy.toProxy = () => 'cut';
    client.send('INCR a');
    proxy.world.run(5);
    proxy.toProxy = (bytes) => bytes;
    proxy.toGroup = inNextVersion;
    proxy.groups[0]!.lead(1);
    proxy.world.run(3000);
    assert.equal(client.take(), '');
    assert.equal(warnings().length, 1);
    proxy.toGroup = (bytes) => bytes;
    proxy.world.run(500);
    assert.equal(client.take(), ':2');
    assert.equal(client.ask('GET a'), '$1 2');
  });
});

describe('A group with a member that does not know change feeds', () => {
  let proxy: ScriptedProxy;

  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  for (const [older, role] of ['coordinator', 'participant'].entries()) {
    it(`keeps all groups from creating one, as the ${role}`, () => {
      proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
      const client = proxy.client();
      const create = () => {
        client.send('HOLT FEED CREATE changes');
        proxy.world.run(2000);
        return client.take();
      };
      const counts = () => proxy.groups.map(({ harness }) => harness.machine.feeds.all.length);
      proxy.groups[older]!.knownVersion = featureVersions.changeFeeds - 1;
      assert.match(create(), /^-ERR .*until all servers are upgraded/);
      assert.deepEqual(counts(), [0, 0]);
      assert.equal(client.ask('MSET a 1 b 2'), '+OK');
      proxy.groups[older]!.knownVersion = featureVersions.changeFeeds;
      assert.equal(create(), '+OK');
      assert.deepEqual(counts(), [1, 1]);
    });
  }
});

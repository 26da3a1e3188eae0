// Saving at a proxy, against groups whose snapshots end when the test says so.

import assert from 'node:assert/strict';
import type { Reply } from '../../../../resp/index.js';
import { frameHeadBytes } from '../../../../src/link/frames.js';
import {
  frameKind,
  readReply,
  replyFrameLength,
  writeReply,
} from '../../../../src/link/messages.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy, type ScriptedSnapshots } from './scripted-groups.js';

const started = '+Background saving started';

/** As a leader answers that says nothing of its snapshots. */
function asBefore(bytes: Buffer): Buffer {
  if (bytes[4] !== frameKind.reply) return bytes;
  const reply = readReply(bytes.subarray(frameHeadBytes)) as readonly Reply[];
  const answer = reply.slice(0, -6);
  const shorter = Buffer.alloc(replyFrameLength(answer));
  writeReply(shorter, 0, Number(bytes.readBigUInt64LE(8)), answer);
  return shorter;
}

describe('A save at a proxy', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    client = proxy.client();
    for (const { replicas } of proxy.groups) for (const each of replicas) each.shownIndex = 5;
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  function snapshots(): readonly ScriptedSnapshots[] {
    return proxy.groups.map(({ leader }) => leader!.snapshots);
  }

  it('by SAVE is answered when the leaders of all groups have saved', () => {
    const [first, second] = snapshots();
    assert.equal(client.ask('SAVE'), '');
    assert.deepEqual([first!.begun, second!.begun], [1, 1]);
    first!.end(5, 20_000);
    proxy.world.run(200);
    assert.equal(client.take(), '');
    assert.equal(proxy.client().ask('SAVE'), '-ERR Background save already in progress');
    second!.end(5, 30_000);
    proxy.world.run(200);
    assert.equal(client.take(), '+OK');
    assert.deepEqual([first!.begun, second!.begun], [1, 1]);
  });

  it('by BGSAVE or BGREWRITEAOF is answered when all have begun', () => {
    assert.equal(client.ask('LASTSAVE'), ':7');
    assert.equal(client.ask('BGSAVE'), started);
    assert.match(client.ask('INFO persistence'), /rdb_bgsave_in_progress:1/);
    const [first, second] = snapshots();
    first!.end(5, 20_000);
    assert.equal(client.ask('LASTSAVE'), ':7');
    second!.end(5, 30_000);
    assert.equal(client.ask('LASTSAVE'), ':20');
    assert.match(client.ask('INFO persistence'), /rdb_bgsave_in_progress:0/);
    assert.equal(client.ask('BGREWRITEAOF'), '+Background append only file rewriting started');
    assert.deepEqual([first!.begun, second!.begun], [2, 2]);
  });

  it('adds up rdb_changes_since_last_save of the groups', () => {
    for (const [at, each] of snapshots().entries()) each.changeCount = 100 + at;
    assert.match(client.ask('INFO persistence'), /rdb_changes_since_last_save:201\b/);
  });

  it('begins in a transaction as well', () => {
    const saves = ['MULTI', 'BGSAVE', 'BGREWRITEAOF', 'EXEC'];
    assert.equal(
      client.ask(...saves),
      '+OK +QUEUED +QUEUED *2 +Background saving scheduled +Background append only file rewriting scheduled',
    );
    assert.deepEqual(
      snapshots().map(({ begun }) => begun),
      [1, 1],
    );
  });

  it('waits for another snapshot when one lacks what was written before', () => {
    const [first, second] = snapshots();
    first!.take(() => {});
    client.ask('SAVE');
    first!.end(4, 20_000);
    second!.end(5, 20_000);
    proxy.world.run(200);
    assert.equal(client.take(), '');
    assert.deepEqual([first!.begun, second!.begun], [2, 1]);
    first!.end(5, 20_000);
    proxy.world.run(200);
    assert.equal(client.take(), '+OK');
  });

  it('goes on at the next leader of a group', () => {
    client.ask('SAVE');
    snapshots()[1]!.end(5, 20_000);
    proxy.groups[0]!.lead(1);
    proxy.world.run(1000);
    assert.equal(client.take(), '');
    assert.equal(snapshots()[0]!.begun, 1);
    snapshots()[0]!.end(5, 20_000);
    proxy.world.run(200);
    assert.equal(client.take(), '+OK');
  });

  it('tells why a group has not saved', () => {
    client.ask('SAVE');
    snapshots()[1]!.fail('there is no room');
    proxy.world.run(200);
    assert.equal(client.take(), '-ERR group 2 has not saved: there is no room');
  });

  it('names a leader of an earlier release, which says nothing of snapshots', () => {
    for (const group of [1, 2]) proxy.view.hear({ group, term: 1, leaderId: `${group}1` });
    proxy.toProxy = asBefore;
    for (const line of ['BGSAVE', 'SAVE']) {
      assert.match(
        client.ask(line),
        /^-ERR server 1, which leads group \d, is of an earlier release/,
      );
    }
  });
});

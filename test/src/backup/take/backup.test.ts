// `holt backup` and the disk to which it writes.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { encodeManifest } from '../../../../raft/snapshot/manifest.js';
import { encodeReply } from '../../../../resp/index.js';
import {
  readSnapshotSlots,
  type SlotRange,
  slotMoveArgs,
  takeSlotsArgs,
} from '../../../../sqlite-sm/index.js';
import { runBackup } from '../../../../src/backup/take/backup.js';
import { addressText } from '../../../../src/options/address.js';
import { DiskError, onDisk } from '../../../../src/tooling/disk-error.js';
import {
  MachineHarness,
  makeDirectory,
  removeDirectories,
} from '../../../sqlite-sm/machine-fixture.js';
import { ScriptedServer } from '../../cli/scripted-server.js';
import { manifestOf } from './backup-fixture.js';

describe('holt backup', () => {
  let server: ScriptedServer;
  let parent: string;

  beforeEach(async () => {
    server = await ScriptedServer.start();
    parent = fs.mkdtempSync(join(os.tmpdir(), 'holt-backup-'));
  });
  afterEach(async () => {
    await server.stop();
    fs.rmSync(parent, { recursive: true });
    removeDirectories();
  });

  it('names the disk that has no free space, asks no other replica, and leaves nothing', async () => {
    const { host, port } = server.address;
    const node = (role: string) => ['endpoint', host, 'port', port, 'role', role];
    const shards = [['slots', [], 'nodes', [node('master'), node('replica')]]];
    const files = [{ name: 'data.db', byteLength: 2 ** 50, crc32: 0 }];
    const manifest = JSON.stringify({ group: 1, snapshotId: 'a', files });
    server.answer = ([name]) => {
      const reply = name === 'CLUSTER' ? shards : Buffer.from(manifest);
      return encodeReply(reply as never, 2).toString();
    };
    const connect = addressText(server.address);
    await assert.rejects(runBackup({ connect, to: join(parent, 'today') }), (error) => {
      assert(error instanceof DiskError);
      assert.match(error.message, /^Cannot write to ".*holt-backup-.*": 1073741824\.0 MiB are to/);
      return true;
    });
    assert.deepEqual(server.requests, ['CLUSTER SHARDS', 'HOLT BACKUP BEGIN']);
    assert.deepEqual(fs.readdirSync(parent), []);
  });

  it('copies a group again to which slots have moved after it was copied [slow]', async () => {
    const all: SlotRange = [0, 16383];
    const [source, target] = [new MachineHarness(), new MachineHarness()];
    for (const harness of [source, target]) harness.raiseVersion();
    source.run(...takeSlotsArgs([all]));
    source.run('SET', 'a', '1');
    const before = await snapshotOf(target, 2, 'b'.repeat(32));
    const number = target.run(...slotMoveArgs.begin(1, [all])) as number;
    const keys = source.machine.copySlots([all]).next(1000)!;
    target.run(...slotMoveArgs.takeKeys(number, 1, keys));
    source.run(...slotMoveArgs.handOver(2, number, [all]));
    target.run(...slotMoveArgs.finish(number, 1, 0, source.machine.counter + 1));
    source.run(...slotMoveArgs.endHandOver(2, number, true));
    const offered = [
      await snapshotOf(source, 1, 'a'.repeat(32)),
      before,
      await snapshotOf(target, 2, 'c'.repeat(32)),
    ];
    for (const { machine } of [source, target]) machine.close();

    const { host, port } = server.address;
    const shard = (slots: readonly number[], name: string) => {
      return ['slots', slots, 'nodes', [['endpoint', host, 'port', port, 'role', name]]];
    };
    const other = await ScriptedServer.start();
    const nodes = [['endpoint', host, 'port', other.address.port, 'role', 'master']];
    const shards = [shard([], 'master'), ['slots', all, 'nodes', nodes]];
    let begun = 0;
    const answer = ([first, , what, id, name, offset]: readonly string[]): Buffer => {
      if (first === 'CLUSTER') return Buffer.from(encodeReply(shards as never, 2));
      if (what === 'END') return Buffer.from('+OK\r\n');
      // The cluster has none.
      if (what === 'USERS') return Buffer.from(encodeReply(null, 2));
      // As servers that know no cuts.
      if (what === 'BEGIN' && id !== undefined) return Buffer.from('-ERR syntax error\r\n');
      if (what === 'BEGIN') {
        begun += 1;
        return Buffer.from(encodeReply(offered[begun - 1]!.get('manifest.json')!, 2));
      }
      const files = offered.find((each) => String(each.get('id')) === id)!;
      const piece = files.get(name!)!.subarray(Number(offset), Number(offset) + 256 * 1024);
      return Buffer.from(encodeReply(piece, 2));
    };
    server.answer = answer;
    other.answer = answer;
    const to = join(parent, 'today');
    await runBackup({ connect: addressText(server.address), to });
    await other.stop();
    assert.equal(begun, 3);
    assert.deepEqual(fs.readdirSync(to), ['group-1', 'group-2']);
    assert.deepEqual(readSnapshotSlots(join(to, 'group-2')).slots, [all]);
  });

  /** The files by name, as a replica offers them. */
  async function snapshotOf(
    { machine }: MachineHarness,
    group: number,
    snapshotId: string,
  ): Promise<Map<string, Buffer>> {
    const directory = makeDirectory();
    await new Promise((resolve) => machine.writeSnapshot(directory, resolve));
    const data = fs.readFileSync(join(directory, 'data.db'));
    const manifest = encodeManifest(manifestOf(group, snapshotId, data));
    return new Map([
      ['data.db', data],
      ['manifest.json', manifest],
      ['id', Buffer.from(snapshotId)],
    ]);
  }

  it('tells a full disk from a server that does not answer', () => {
    const full = Object.assign(new Error('ENOSPC: no space left on device, write'), {
      code: 'ENOSPC',
      syscall: 'write',
    });
    const database = new Error('Cannot write', { cause: { code: 'SQLITE_FULL' } });
    for (const error of [full, database]) {
      const write = () => {
        throw error;
      };
      assert.throws(
        () => onDisk('/backups', write),
        /^DiskError: .*"\/backups": its disk is full$/,
      );
    }
    const denied = () => fs.openSync('/proc/self/none', 'r');
    assert.throws(() => onDisk('/backups', denied), /^DiskError: .*"\/backups": ENOENT/);
    assert.throws(() => onDisk('/backups', () => assert.fail('ours')), /^AssertionError/);
  });
});

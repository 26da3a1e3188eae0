// `holt backup` against servers of later releases.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import type { SnapshotManifest } from '../../../../raft/index.js';
import { encodeManifest } from '../../../../raft/snapshot/manifest.js';
import { encodeReply, type Reply } from '../../../../resp/index.js';
import { applyVersionMax } from '../../../../sqlite-sm/base/versions.js';
import type { SlotRange } from '../../../../sqlite-sm/index.js';
import { Database } from '../../../../sqlite-sm/storage/database.js';
import { schemaVersion } from '../../../../sqlite-sm/storage/schema.js';
import { runRestore } from '../../../../src/backup/restore/restore.js';
import { runBackup } from '../../../../src/backup/take/backup.js';
import { addressText } from '../../../../src/options/address.js';
import { makeDirectory, removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { ScriptedServer } from '../../cli/scripted-server.js';
import { damagedCopy, databaseOf, manifestOf } from './backup-fixture.js';

const newerCommands = `UPDATE meta SET apply_version = ${applyVersionMax + 1}; UPDATE key_rows SET type = 7`;
const newerSchema = `UPDATE meta SET schema_version = ${schemaVersion + 1}; DROP TABLE owned_slots`;

interface Future {
  readonly sql?: string;
  readonly format?: number;
  readonly users?: string;
  /** What happens to the database before it gets its checksum, and afterwards. */
  readonly before?: (data: Buffer) => Buffer;
  readonly after?: (data: Buffer) => Buffer;
}

describe('A backup of newer servers', () => {
  const servers: ScriptedServer[] = [];
  let to: string;

  afterEach(async () => {
    for (const server of servers.splice(0)) await server.stop();
    removeDirectories();
  });

  async function changed(slots: SlotRange, sql = ''): Promise<Buffer> {
    const path = join(makeDirectory(), 'data.db');
    fs.writeFileSync(path, await databaseOf(slots));
    const database = Database.open(path);
    database.execute(sql);
    database.close();
    return fs.readFileSync(path);
  }

  /** Returns the warnings. */
  async function backUp(future: Future, ...ranges: SlotRange[]): Promise<string> {
    const { before = (data) => data, after = (data) => data } = future;
    const shards: Reply[] = [];
    const databases: Buffer[] = [];
    for (const slots of ranges.length > 0 ? ranges : ([[0, 16_383]] as SlotRange[])) {
      const server = await ScriptedServer.start();
      const group = servers.push(server);
      const data = before(await changed(slots, future.sql));
      const manifest = { ...manifestOf(group, 'a'.repeat(32), data), format: future.format ?? 1 };
      const text = encodeManifest(manifest as SnapshotManifest);
      const { host, port } = server.address;
      shards.push(['slots', [...slots], 'nodes', [['endpoint', host, 'port', port]]]);
      databases.push(data);
      const replyTo = ([first, , what, , name, offset]: readonly string[]): Reply => {
        if (first === 'CLUSTER') return shards;
        if (what === 'USERS') return future.users === undefined ? null : Buffer.from(future.users);
        if (what !== 'READ') return text;
        const file = name === 'data.db' ? after(data) : text;
        return file.subarray(Number(offset), Number(offset) + 256 * 1024);
      };
      server.answer = (words) => Buffer.from(encodeReply(replyTo(words), 2));
    }
    to = join(makeDirectory(), 'backup');
    const [out, err] = [process.stdout.write, process.stderr.write];
    let warnings = '';
    process.stdout.write = () => true;
    process.stderr.write = (text) => {
      warnings += String(text);
      return true;
    };
    try {
      await runBackup({ connect: addressText(servers[0]!.address), to });
    } finally {
      [process.stdout.write, process.stderr.write] = [out, err];
    }
    for (const [at, data] of databases.entries()) {
      assert(fs.readFileSync(join(to, `group-${at + 1}`, 'data.db')).equals(data));
    }
    return warnings;
  }

  const halves: SlotRange[] = [
    [0, 8191],
    [8192, 16_383],
  ];

  it('has no warning if they are not newer', async () => {
    assert.doesNotMatch(await backUp({}), /warning/);
  });

  it('takes a newer apply version, which this program then refuses to restore', async () => {
    const warnings = await backUp({ sql: newerCommands }, ...halves);
    assert.match(warnings, /could not check the types of the keys of group 1, .* group 2\. Verify/);
    assert.doesNotMatch(warnings, /slots/);
    const restoring = runRestore({ from: [to], dir: makeDirectory(), server: ['127.0.0.1:7000'] });
    await assert.rejects(restoring, /a newer release wrote it, so use the holt program of that/);
  });

  it('takes a newer schema, with one group and with two [slow]', async () => {
    assert.match(await backUp({ sql: newerSchema }), /could not check the hash slots of group 1/);
    await servers.pop()!.stop();
    assert.match(await backUp({ sql: newerSchema }, ...halves), /the hash slots of group 2/);
  });

  it('takes a newer format of snapshots, and of users', async () => {
    const users = JSON.stringify({ users: [{ name: 'ada', roles: ['reader'] }] });
    const warnings = await backUp({ format: 2, users, before: () => Buffer.from('not SQLite') });
    assert.match(warnings, /the database of group 1, .*the rules of the users/);
    assert.match(fs.readFileSync(join(to, 'users.json'), 'utf8'), /"roles"/);
  });

  for (const [what, future, refusal] of [
    ['a wrong checksum', { format: 2, after: damagedCopy }, /corrupted in transit/],
    ['a damaged database', { sql: newerCommands, before: damagedCopy }, /is damaged/],
  ] as const) {
    it(`still fails for ${what}`, async () => {
      await assert.rejects(backUp(future), refusal);
      assert(!fs.existsSync(to));
    });
  }
});

// What is as large as it may be: in live.db, in snapshots, and after a start from either.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { defaultRequestLimits } from '../../resp/index.js';
import { Sqlite } from '../../sqlite-sm/storage/driver.js';
import { stringBytesMax } from '../../sqlite-sm/types/string/commands/values.js';
import { MachineHarness, removeDirectories } from '../sqlite-sm/machine-fixture.js';
import { readSnapshot, takeSnapshot } from '../sqlite-sm/snapshot-fixture.js';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';

const MiB = 1024 * 1024;

describe('A large state', () => {
  let cluster: ClusterUnderTest;
  let server: ServerUnderTest;

  beforeEach(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1 });
    server = cluster.server(1);
  });
  afterEach(() => cluster.dispose());

  const snapshots = (): string => join(server.groupDirectory, 'snapshots');

  /** Paths of the databases in snapshots whose names begin so. */
  function copies(prefix: string): string[] {
    const names = fs.readdirSync(snapshots()).filter((name) => name.startsWith(prefix));
    return names.map((name) => join(snapshots(), name, 'data.db')).filter(fs.existsSync);
  }

  it('is whole in a snapshot during whose copy it is flushed, and then gives back its space', async () => {
    const keyCount = 1_000_000;
    const connection = await server.connect();
    for (let begin = 0; begin < keyCount; begin += 10_000) {
      const words = Array.from({ length: 10_000 }, (_, at) => [`{k}${begin + at}`, '1234567890']);
      assert.equal(await connection.call('MSET', ...words.flat()), 'OK');
    }
    assert.match(String(await connection.call('BGSAVE')), /^Background saving started/);
    await eventually('a copy begins', () => {
      return copies('tmp-').some((path) => fs.statSync(path).size > 0);
    });
    assert.equal(await connection.call('FLUSHALL'), 'OK');
    assert.equal(copies('snapshot-').length, 0, 'The copy was still under way');
    assert.equal(await connection.call('SET', 'later', '1'), 'OK');
    assert.equal(await connection.call('DBSIZE'), 1);
    const [copy] = await eventually('a snapshot', () => {
      const found = copies('snapshot-');
      return found.length > 0 ? found : undefined;
    });
    const database = new Sqlite(copy, { readonly: true });
    assert.equal(database.pragma('integrity_check', { simple: true }), 'ok');
    assert.equal(database.prepare('SELECT count(*) FROM keys').pluck().get(), keyCount);
    database.close();
    await eventually('live.db is small again', () => {
      return fs.statSync(join(server.groupDirectory, 'live.db')).size < MiB;
    });
    connection.close();
    await server.kill9();
    await server.start();
    await cluster.leader();
    assert.equal(await server.call('DBSIZE'), 1);
  });

  it('has the longest string that a client may write, and empty ones', async () => {
    const byteLength = defaultRequestLimits.commandBytesMax;
    const connection = await server.connect();
    const set = await connection.call('SETRANGE', 'long', byteLength - 4, 'last');
    assert.equal(set, byteLength);
    assert.match(String(await connection.call('APPEND', 'long', 'x')), /exceeds maximum/);
    assert.equal(await connection.call('SET', 'empty', ''), 'OK');
    connection.close();
    const assertThere = async (): Promise<void> => {
      assert((await server.call('GET', 'long')) === 'last'.padStart(byteLength, '\0'));
      assert.equal(await server.call('GET', 'empty'), '');
    };
    await assertThere();
    assert.equal(await server.call('SAVE'), 'OK');
    await server.kill9();
    await server.start();
    await cluster.leader();
    await assertThere();
    await server.kill9();
    // As after a loss of power: the state is that of the snapshot.
    fs.rmSync(join(server.groupDirectory, 'live.db.marker'));
    await server.start();
    await cluster.leader();
    await assertThere();
  });
});

describe('The longest string that there may be', () => {
  after(removeDirectories);

  it('is kept in live.db and in snapshots, and grows no more', async () => {
    const machine = new MachineHarness();
    const last = stringBytesMax - 4;
    assert.equal(machine.run('SETRANGE', 'long', String(last), 'last'), stringBytesMax);
    assert.match(String(machine.run('APPEND', 'long', 'x')), /exceeds maximum/);
    const assertThere = (holder: MachineHarness): void => {
      assert.equal(holder.run('STRLEN', 'long'), stringBytesMax);
      assert.equal(holder.run('GETRANGE', 'long', String(last - 1), '-1'), '\0last');
    };
    const { directory } = await takeSnapshot(machine.machine);
    machine.reopen();
    assertThere(machine);
    machine.machine.close();
    const other = new MachineHarness();
    await readSnapshot(other.machine, directory);
    assertThere(other);
    other.machine.close();
  });
});

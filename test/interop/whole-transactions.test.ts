// Money moves between groups while data leaves the cluster, and while the coordinator is lost.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { readSnapshotCommits } from '../../sqlite-sm/internal.js';
import type { LockList } from '../../src/transactions/lock-administration.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually, within } from './eventually.js';
import { withRedis } from './export-data.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

/** In the first, the second and the last third of the slots. */
const accounts = ['b', 'c', 'a'];

/** Each transfer takes from the first account what it gives to each of the others. */
class Transfers {
  count = 0;
  #isStopped = false;
  readonly #running: Promise<unknown>;

  constructor(port: number, keys: readonly string[], clientCount: number) {
    const amounts = keys.map((key, at) => ['INCRBY', key, at === 0 ? 1 - keys.length : 1]);
    const run = async (): Promise<void> => {
      const client = await RespConnection.open(port);
      try {
        do {
          const replies = await client.pipeline([['MULTI'], ...amounts, ['EXEC']]);
          if (Array.isArray(replies.at(-1))) this.count += 1;
        } while (!this.#isStopped);
      } finally {
        client.close();
      }
    };
    this.#running = Promise.allSettled(Array.from({ length: clientCount }, run));
  }

  async more(): Promise<void> {
    const { count } = this;
    await eventually('money moves', () => this.count > count + 3);
  }

  stop(): Promise<unknown> {
    this.#isStopped = true;
    return this.#running;
  }
}

async function holt(...args: string[]) {
  const result = await runHolt(args);
  assert.equal(result.code, 0, result.stderr);
  return result;
}

function assertWhole(balances: unknown, least: number): void {
  const [first, ...others] = (balances as unknown[]).map(Number);
  assert.deepEqual(
    others.map((each) => each * others.length),
    others.map(() => -first!),
  );
  assert.ok(others[0]! >= least, `${others[0]} of ${least} transfers`);
}

describe('Transactions over several groups', () => {
  let directory: string;
  let cluster: ClusterUnderTest | undefined;
  let transfers: Transfers | undefined;
  let pathCount = 0;

  before(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-whole-'));
  });
  after(() => fs.rmSync(directory, { recursive: true, force: true }));

  function newPath(): string {
    pathCount += 1;
    return join(directory, `${pathCount}.rdb`);
  }

  async function dispose(): Promise<void> {
    const stopping = transfers?.stop();
    cluster?.dispose();
    await stopping;
  }

  /** It writes the keys, so that a slot that stays held is noticed. */
  async function balancesAt(server: ServerUnderTest, keys: readonly string[]): Promise<unknown[]> {
    const client = await RespConnection.open(server.basePort);
    try {
      return await client.pipeline(keys.map((key) => ['INCRBY', key, 0]));
    } finally {
      client.close();
    }
  }

  async function restored(keys: readonly string[], ...args: string[]): Promise<unknown[]> {
    const [path, ports] = [newPath(), await freeBasePorts(1)];
    await holt('restore', '--dir', path, '--server', `127.0.0.1:${ports[0]}`, ...args);
    const other = ClusterUnderTest.existing(path, ports, {});
    try {
      await other.server(1).start();
      return await eventually('the restored groups serve', async () => {
        const balances = await balancesAt(other.server(1), keys);
        return balances.every((each) => typeof each === 'number') && balances;
      });
    } finally {
      other.dispose();
    }
  }

  const inFile = (file: string) => withRedis(file, (redis) => redis.call('MGET', ...accounts));

  describe('are whole', () => {
    let server: ServerUnderTest;

    before(async () => {
      cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3 });
      // A leader change can leave a prepared transaction in a snapshot
      // (docs/decisions/backups.md#consistent-cuts).
      await cluster.spreadLeaders();
      server = cluster.server(1);
      transfers = new Transfers(server.basePort, accounts, 4);
      await transfers.more();
    });
    after(dispose);

    it('in a backup', async () => {
      const [path, least] = [newPath(), transfers!.count];
      const { stderr } = await holt('backup', '--connect', server.address, '--to', path);
      assert.equal(stderr, '');
      await transfers!.more();
      for (const group of cluster!.groups) {
        const { areKnown, locks } = readSnapshotCommits(join(path, `group-${group}`));
        assert.deepEqual([areKnown, locks], [true, []]);
      }
      assertWhole(await restored(accounts, '--from', path), least);
    });

    it('at the very end of the history of the running cluster', async () => {
      const from = ['--connect', server.baseAddress, '--until', '0s'];
      assertWhole(await restored(accounts, ...from), 1);
    });

    it('in the file of redis-cli --rdb', async () => {
      for (let count = 0; count < 3; count += 1) {
        const [file, least] = [newPath(), transfers!.count];
        const result = await runProgram('redis-cli', ['-p', `${server.basePort}`, '--rdb', file]);
        assert.equal(result.code, 0, result.stderr);
        assertWhole(await inFile(file), least);
      }
    });

    it('in a scheduled backup', async () => {
      const [backups, file, least] = [newPath(), newPath(), transfers!.count];
      await cluster!.server(3).stop();
      await cluster!.server(3).start(['--backup-dir', backups, '--backup-every', '3600']);
      const name = await eventually('there is a backup', () =>
        fs.readdirSync(backups).find((each) => each.startsWith('backup-')),
      );
      await holt('export', '--from', join(backups, name), '--to', file);
      assertWhole(await inFile(file), least);
    });

    it('at an earlier time, and after a recovery from a server that was killed', async () => {
      await transfers!.more();
      const until = new Date().toISOString();
      const { count } = transfers!;
      await eventually('the server has later entries', async () => {
        const port = await server.replica(1).connect();
        const [, balance] = await port.pipeline([['READONLY'], ['GET', accounts[0]!]]);
        port.close();
        return -Number(balance) / 2 > count + 20;
      });
      for (const each of cluster!.servers) each.killIfRunning();
      await Promise.all([transfers!.stop(), eventually('it ends', () => !server.isRunning)]);
      assertWhole(await restored(accounts, '--from', server.directory, '--until', until), 1);
      await holt('recover', '--dir', server.directory, '--yes');
      await server.start();
      await Promise.all(cluster!.groups.map((group) => cluster!.leaderOf(group)));
      assertWhole(await balancesAt(server, accounts), count);
    });
  });

  describe('whose coordinator is lost for good', () => {
    const keys = ['b', 'a'];
    let participant: ServerUnderTest;
    const admin = (...words: string[]) => [
      'cluster',
      ...words,
      '--connect',
      participant.baseAddress,
    ];
    const listAt = async (server: ServerUnderTest, group: number): Promise<LockList> =>
      JSON.parse(String(await server.replica(group).call('HOLT', 'LOANS', 'LIST')));
    const locksAt = async (server: ServerUnderTest, group: number) =>
      (await listAt(server, group)).loans;

    beforeEach(async () => {
      cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 2 });
      participant = cluster.server(2);
      for (const place of ['1 2', '2 1', '2 3']) {
        await holt(...admin('remove-replica', ...place.split(' ')));
      }
    });
    afterEach(dispose);

    /** Some commits, so that all links are open. `left` leads group 1, and `lost` follows. */
    async function afterSomeCommits() {
      // Not `leaderOf`: at server 2 the port of group 1 may now belong to group 2.
      const isFirst = (await listAt(cluster!.server(1), 1)).isLeading;
      const [left, lost] = [cluster!.server(isFirst ? 1 : 3), cluster!.server(isFirst ? 3 : 1)];
      transfers = new Transfers(left.basePort, keys, 1);
      await transfers.more();
      await transfers.stop();
      return { left, lost, balances: await balancesAt(left, keys) };
    }

    it('take no effect when no replica that answers has a decision, with a warning', async () => {
      // Group 1 cannot commit the lock of its own slot, so it does not come to decide.
      const { lost, balances } = await eventually('a lock is stranded', async () => {
        const found = await afterSomeCommits();
        found.lost.pause();
        try {
          transfers = new Transfers(found.left.basePort, keys, 1);
          void transfers.stop();
          await within(
            5000,
            'group 2 holds',
            async () => (await locksAt(participant, 2)).length > 0,
          );
          return found;
        } catch (error) {
          found.lost.resume();
          throw error;
        }
      });
      lost.killIfRunning();
      const { stdout } = await eventually('group 1 has no leader', () =>
        holt(...admin('free-slots', '1')),
      );
      assert.match(stdout, /group 2: freed 1 slot. UNCERTAIN: .*\n.*"a"\n/);
      assert.deepEqual(await balancesAt(participant, ['a']), [balances[1]]);
    });

    it('take effect as a replica that is left has stored it', async () => {
      const refused = await runHolt(admin('free-slots', '1'));
      assert.match(refused.stderr, /Group 1 has a leader/);
      // The leader of group 1 stores a decision that its only follower never confirms.
      const { lost, left, lock } = await eventually('a decided lock is stranded', async () => {
        const { left, lost } = await afterSomeCommits();
        participant.pause();
        try {
          transfers = new Transfers(left.basePort, keys, 1);
          void transfers.stop();
          await within(5000, 'group 1 holds', async () => (await locksAt(left, 1)).length > 0);
          lost.pause();
          participant.resume();
          return await within(5000, 'it has decided', async () => {
            const lock = (await locksAt(participant, 2))[0]?.number ?? 0;
            const decision = await left.replica(1).call('HOLT', 'LOANS', 'DECISION', 2, lock);
            assert.doesNotMatch(String(decision), /^-/);
            return String(decision) !== '' && { lost, left, lock };
          });
        } catch (error) {
          for (const each of [participant, lost]) each.resume();
          throw error;
        }
      });
      lost.killIfRunning();
      await eventually('the status shows it', async () => {
        const { stdout } = await holt(...admin('status'));
        return stdout.includes('Group 2 does not serve 1 of its slots: group 1 has locked them');
      });
      await eventually('a wrong decision is refused', async () => {
        const reply = await participant
          .replica(2)
          .call('HOLT', 'LOANS', 'RELEASE', lock, 'nonsense');
        assert.match(String(reply), /no decision about this loan/);
        return true;
      });

      const planned = await holt(...admin('free-slots', '1', '--dry-run'));
      assert.match(
        planned.stdout,
        /group 2: would free 1 slot. The transaction was decided.*\n.*"a"\n/,
      );
      assert.match((await holt(...admin('free-slots', '1'))).stdout, /group 2: freed 1 slot/);
      const [balance] = await balancesAt(participant, ['a']);
      for (const each of [left, participant]) await each.stop();
      const from = ['--from', left.directory, '--from', participant.directory, '--replicas', '1'];
      assert.deepEqual(await restored(keys, ...from), [-Number(balance), balance]);
    });
  });
});

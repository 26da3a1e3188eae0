// Slots move between groups of real servers while plain clients count, and leaders are killed.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import type { ClusterStatus } from '../../src/metadata/status.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { countsDuring } from './uninterrupted.js';

describe('Slots of a cluster under load', function () {
  this.timeout(300_000);

  let cluster: ClusterUnderTest;
  const connections: RespConnection[] = [];

  beforeEach(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, serverCount: 3, groupCount: 1 });
  });
  afterEach(() => {
    for (const connection of connections.splice(0)) connection.close();
    cluster.dispose();
  });

  async function holt(...words: (string | number)[]): Promise<string> {
    const connection = await RespConnection.open(cluster.server(1).basePort);
    try {
      return String(await connection.call('HOLT', 'CLUSTER', ...words));
    } finally {
      connection.close();
    }
  }

  const status = async (): Promise<ClusterStatus> => JSON.parse(await holt('STATUS'));

  /** The metadata group may not know its cluster yet: then nothing has been added. */
  function addGroup(): Promise<unknown> {
    return eventually('a group is added', async () => {
      const answer = await holt('ADD-GROUP', 3);
      if (answer.includes('revision')) return true;
      throw new Error(answer);
    });
  }

  /** Sends them to a group, and waits until the map has it. */
  async function move(group: number, first: number, last: number): Promise<void> {
    await ask(group, first, last);
    await arrived(group, first, last);
  }

  /** The leader of the metadata group may have been killed just now. */
  function ask(group: number, first: number, last: number): Promise<unknown> {
    return eventually('the move is recorded', async () => {
      const answer = await holt('MOVE-SLOTS', group, first, last);
      if (answer.includes('revision')) return true;
      throw new Error(answer);
    });
  }

  async function arrived(group: number, first: number, last: number): Promise<void> {
    await eventually(`group ${group} owns ${first}-${last}`, async () => {
      const found = (await status()).groups.find((each) => each.group === group)!;
      if (found.slots.some(([from, to]) => from <= first && to >= last)) return true;
      throw new Error(JSON.stringify(found.slots));
    });
  }

  async function countsWhile(harm: () => Promise<void>, name: string): Promise<void> {
    const proxies = await Promise.all(
      Array.from({ length: 10 }, () => RespConnection.open(cluster.server(1).basePort)),
    );
    connections.push(...proxies);
    let next = 0;
    await countsDuring(harm, name, async (key) => {
      next += 1;
      const reply = await proxies[next % proxies.length]!.call('INCR', key);
      assert(typeof reply === 'number', String(reply));
      return reply;
    });
  }

  it('move to two new groups and back, and every command counts once', async () => {
    await countsWhile(async () => {
      for (const group of [2, 3]) {
        await addGroup();
        await eventually(`group ${group} has a leader`, async () => {
          const found = (await status()).groups.find((each) => each.group === group);
          return found !== undefined && found.leader !== null;
        });
      }
      await holt('SPREAD-SLOTS');
      await eventually('all groups have the same number of slots', async () => {
        const { groups, moves } = await status();
        const counts = groups.map(({ slots }) => {
          return slots.reduce((sum, [first, last]) => sum + last - first + 1, 0);
        });
        if (moves === undefined && counts.every((count) => count >= 5461)) return true;
        throw new Error(String(counts));
      });
      await move(2, 0, 5000);
      await move(3, 5001, 10_000);
      await move(2, 8000, 10_000);
      await move(1, 0, 16383);
      assert.match(await holt('REMOVE-GROUP', 3), /revision/);
    }, 'calm');
  });

  /**
   * Keys that take a moment to move, and a second group without slots. Leaderships have been spread
   * over the servers.
   */
  async function addKeysAndGroup(): Promise<void> {
    const connection = await RespConnection.open(cluster.server(1).basePort);
    connections.push(connection);
    const value = 'x'.repeat(1000);
    for (let from = 0; from < 40_000; from += 1000) {
      const pairs = Array.from({ length: 1000 }, (_, at) => [`data:${from + at}`, value]);
      assert.equal(await connection.call('MSET', ...pairs.flat()), 'OK');
    }
    await addGroup();
    // It gets its share of the slots.
    await move(1, 0, 16383);
    await eventually('two servers lead one group each', async () => {
      const { groups, moves } = await status();
      const [one, other] = groups.map(({ leader }) => leader);
      if (one === other)
        await (await cluster.leaderOf(2)).call('HOLT', 'MEMBERS', 'TRANSFER-LEADER');
      return moves === undefined && one !== null && other !== null && one !== other;
    });
  }

  /** The leader of a group, on another server than that of the clients. */
  function victimOf(group: number): Promise<ServerUnderTest> {
    return eventually(`group ${group} is led by server 2 or 3`, async () => {
      const leader = await cluster.leaderOf(group);
      if (leader.server.number !== 1) return leader.server;
      await leader.call('HOLT', 'MEMBERS', 'TRANSFER-LEADER', 2);
      return undefined;
    });
  }

  it('arrive although leaders of both groups are killed [slow]', async () => {
    await addKeysAndGroup();
    await countsWhile(async () => {
      for (const [group, killed] of [
        [2, 1],
        [1, 1],
        [2, 2],
        [1, 2],
      ] as const) {
        const victim = await victimOf(killed);
        await ask(group, 1, 9000);
        await eventually('keys are on their way, or have arrived', async () => {
          const { moves } = await status();
          return moves?.some(({ progress }) => progress !== undefined) ?? true;
        });
        await victim.kill9();
        await victim.start();
        await arrived(group, 1, 9000);
      }
    }, 'killed');
  });

  it('are in backups that are taken meanwhile [slow]', async () => {
    await addKeysAndGroup();
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-backup-'));
    try {
      for (const group of [2, 1]) {
        await ask(group, 0, 16383);
        for (const name of ['early', 'late']) {
          const to = join(directory, `${name}-${group}`);
          const { baseAddress } = cluster.server(1);
          const taken = await runHolt(['backup', '--connect', baseAddress, '--to', to]);
          assert.equal(taken.code, 0, taken.stderr);
          const place = ['--dir', `${to}-restored`, '--server', '127.0.0.1:9000'];
          const restored = await runHolt(['restore', '--from', to, ...place]);
          assert.equal(restored.code, 0, restored.stderr);
        }
        await arrived(group, 0, 16383);
      }
    } finally {
      fs.rmSync(directory, { recursive: true, force: true });
    }
  });

  it('take clients along that wait for their keys [slow]', async () => {
    await addKeysAndGroup();
    const [pop, read] = [
      ['BLPOP', '{a}list', '0'],
      ['XREAD', 'BLOCK', '0', 'STREAMS', '{a}stream', '$'],
    ] as const;
    const { clientPort } = (await cluster.leaderOf(1)).server;
    const ask = async (port: number, words: readonly string[]): Promise<unknown> => {
      const connection = await RespConnection.open(port);
      connections.push(connection);
      return connection.call(...words);
    };
    const { basePort } = cluster.server(1);
    const direct = [ask(clientPort, pop), ask(clientPort, read)];
    const plain = [ask(basePort, pop), ask(basePort, read)];
    for (const port of [clientPort, basePort]) {
      await eventually('two clients are blocked', async () => {
        const list = await ask(port, ['CLIENT', 'LIST']);
        return String(list).match(/ flags=b/g)?.length === 2;
      });
    }
    await move(2, 0, 16383);
    for (const reply of direct) assert.match(String(await reply), /MOVED 15495 /);
    await ask(basePort, ['RPUSH', '{a}list', 'x']);
    await ask(basePort, ['XADD', '{a}stream', '1', 'y', 'z']);
    assert.deepEqual(await Promise.all(plain), [
      ['{a}list', 'x'],
      [['{a}stream', [['1-0', ['y', 'z']]]]],
    ]);
  });

  it('are shown where clients are sent', async () => {
    await addGroup();
    await move(1, 0, 16383);
    const { clientPort } = (await cluster.leaderOf(1)).server;
    const [writer, subscriber] = [
      await RespConnection.open(clientPort),
      await RespConnection.open(clientPort),
    ];
    connections.push(writer, subscriber);
    await subscriber.call('HELLO', '3');
    await subscriber.call('SSUBSCRIBE', '{a}channel');
    const portIn = (slots: unknown): number => {
      const ranges = slots as [number, number, [string, number]][];
      return ranges.find(([first, last]) => first <= 15495 && 15495 <= last)![2][1];
    };
    const unsubscribed = subscriber.next();
    await ask(2, 0, 16383);
    let moved: RegExpExecArray | null = null;
    while (moved === null) {
      const [reply, slots] = await writer.pipeline([
        ['SET', '{a}key', 'x'],
        ['CLUSTER', 'SLOTS'],
      ]);
      moved = /^-MOVED 15495 .*:(\d+)$/.exec(String(reply));
      assert.equal(portIn(slots), moved === null ? clientPort : Number(moved[1]));
    }
    assert.equal(String(((await unsubscribed) as unknown[])[0]), 'sunsubscribe');
    assert.equal(portIn(await subscriber.call('CLUSTER', 'SLOTS')), Number(moved[1]));
  });
});

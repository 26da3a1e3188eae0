// Clients that wait for elements of lists, at a leader and at base ports.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { ConnectionLost, RespConnection } from './resp-connection.js';

const ports = {
  'the port of the leader': async (cluster: ClusterUnderTest) =>
    (await cluster.leader()).clientPort,
  'the base port of a leader': async (cluster: ClusterUnderTest) =>
    (await cluster.leader()).basePort,
  'the base port of another server': async (cluster: ClusterUnderTest) =>
    (await cluster.followers())[0]!.basePort,
};

for (const [place, portOf] of Object.entries(ports)) {
  describe(`Blocked pops at ${place}`, () => {
    let cluster: ClusterUnderTest;
    let port: number;
    let client: RespConnection;
    const connections: RespConnection[] = [];

    const connect = async (): Promise<RespConnection> => {
      const connection = await RespConnection.open(port);
      connections.push(connection);
      return connection;
    };
    /** Returns when the server says that so many clients wait. */
    const blocked = async (count: number): Promise<void> => {
      await eventually(`${count} clients are blocked`, async () => {
        const info = String(await client.call('INFO', 'clients'));
        return info.includes(`blocked_clients:${count}\r\n`);
      });
    };
    /** Sends the command of a client of its own, and returns when it is blocked. */
    const block = async (count: number, ...args: string[]): Promise<Promise<unknown>[]> => {
      const answers: Promise<unknown>[] = [];
      for (let i = 0; i < count; i++) {
        answers.push((await connect()).call(...args));
        await blocked(answers.length);
      }
      return answers;
    };

    before(async () => {
      cluster = await ClusterUnderTest.start();
      port = await portOf(cluster);
    });
    beforeEach(async () => {
      client = await connect();
      await client.call('FLUSHALL');
    });
    afterEach(() => {
      for (const connection of connections.splice(0)) connection.close();
    });
    after(() => cluster.dispose());

    it('get what is there at once', async () => {
      await client.call('RPUSH', 'k', 'a', 'b', 'c', 'd', 'e', 'f');
      const answers = await client.pipeline([
        ['BLPOP', '{k}none', 'k', '0'],
        ['BRPOP', 'k', '0'],
        ['BLMOVE', 'k', 'k', 'LEFT', 'RIGHT', '0'],
        ['BRPOPLPUSH', 'k', 'k', '0'],
        ['BLMPOP', '0', '1', 'k', 'RIGHT', 'COUNT', '2'],
        ['LRANGE', 'k', '0', '-1'],
      ]);
      assert.deepEqual(answers, [['k', 'a'], ['k', 'f'], 'b', 'b', ['k', ['e', 'd']], ['b', 'c']]);
    });

    it('are served in the order in which they came', async () => {
      const answers = await block(4, 'BLPOP', 'k', '0');
      assert.equal(await client.call('RPUSH', 'k', '1', '2'), 2);
      assert.deepEqual(await Promise.all(answers.slice(0, 2)), [
        ['k', '1'],
        ['k', '2'],
      ]);
      await client.pipeline([['MULTI'], ['RPUSH', 'k', '3'], ['RPUSH', 'k', '4'], ['EXEC']]);
      assert.deepEqual(await Promise.all(answers.slice(2)), [
        ['k', '3'],
        ['k', '4'],
      ]);
      assert.equal(await client.call('EXISTS', 'k'), 0);
    });

    it('are counted by the keys for which they wait', async () => {
      await client.call('XGROUP', 'CREATE', '{k}s', 'g', '$', 'MKSTREAM');
      for (const command of [
        'BLPOP {k}a {k}b 0',
        'BRPOP {k}b 0',
        'BRPOP {k}b 0',
        'XREAD BLOCK 0 STREAMS {k}t $',
        'XREADGROUP GROUP g c BLOCK 0 STREAMS {k}s >',
      ]) {
        (await connect()).call(...command.split(' ')).catch(() => 'gone');
      }
      await blocked(5);
      const counts = async (): Promise<string[]> =>
        [...String(await client.call('INFO', 'clients')).matchAll(/total_blocking_keys\S*/g)].map(
          ([line]) => line,
        );
      assert.deepEqual(await counts(), ['total_blocking_keys:4', 'total_blocking_keys_on_nokey:1']);
      await client.call('RPUSH', '{k}b', '1', '2', '3');
      await blocked(2);
      assert.deepEqual(await counts(), ['total_blocking_keys:2', 'total_blocking_keys_on_nokey:1']);
    });

    it('are hundreds of one key: the earlier ones get all, and the others leave at once', async () => {
      const each = 200;
      const join = async (): Promise<Promise<unknown>[]> => {
        const answers: Promise<unknown>[] = [];
        for (let i = 0; i < each; i++) {
          const connection = await connect();
          answers.push(connection.call('BLPOP', 'k', '0').catch(() => 'gone'));
        }
        return answers;
      };
      const early = await join();
      await blocked(each);
      const late = await join();
      await blocked(2 * each);
      const values = Array.from({ length: each }, (_, i) => `${i}`);
      await client.call('RPUSH', 'k', ...values);
      const got = (await Promise.all(early)).map((answer) => (answer as string[])[1]);
      assert.deepEqual(got.toSorted(), values.toSorted());
      for (const connection of connections.splice(-each)) connection.close();
      assert.deepEqual(new Set(await Promise.all(late)), new Set(['gone']));
      await blocked(0);
      await client.call('RPUSH', 'k', 'left over');
      assert.deepEqual(await client.call('LPOP', 'k'), 'left over');
    });

    it('do not begin before the commands in front of them are done, and hold up those behind', async () => {
      const waiting = await connect();
      const answers = waiting.pipeline([
        ['RPUSH', 'k', 'own'],
        ['BLPOP', 'k', '0'],
        ['BLPOP', 'k', '0'],
        ['RPUSH', '{k}after', 'x'],
      ]);
      await blocked(1);
      assert.equal(await client.call('EXISTS', '{k}after'), 0);
      await client.call('RPUSH', 'k', 'another');
      assert.deepEqual(await answers, [1, ['k', 'own'], ['k', 'another'], 1]);
    });

    it('end when their time is up', async () => {
      const answers = await client.pipeline([
        ['BLPOP', 'k', '0.05'],
        ['BLMOVE', 'k', 'k', 'LEFT', 'LEFT', '0.05'],
        ['PING'],
      ]);
      assert.deepEqual(answers, [null, null, 'PONG']);
      await client.call('RPUSH', 'k', 'x');
      assert.equal(await client.call('LLEN', 'k'), 1);
    });

    it('end by CLIENT UNBLOCK, and when their client leaves', async () => {
      const waiting = await connect();
      const id = String(await waiting.call('CLIENT', 'ID'));
      const first = waiting.call('BLPOP', 'k', '0');
      await blocked(1);
      assert.equal(await client.call('CLIENT', 'UNBLOCK', id), 1);
      assert.equal(await first, null);
      const second = waiting.call('BLPOP', 'k', '0');
      await blocked(1);
      assert.equal(await client.call('CLIENT', 'UNBLOCK', id, 'ERROR'), 1);
      assert.equal(await second, '-UNBLOCKED client unblocked via CLIENT UNBLOCK');
      const third = waiting.call('BLPOP', 'k', '0').catch(() => undefined);
      await blocked(1);
      waiting.close();
      await third;
      await blocked(0);
      const [answer] = await block(1, 'BLPOP', 'k', '0');
      await client.call('RPUSH', 'k', 'x');
      assert.deepEqual(await answer, ['k', 'x']);
    });

    it('take nothing when their client has left directly before the push', async () => {
      const pusher = await connect();
      const server = cluster.servers.find((each) =>
        [each.basePort, each.clientPort].includes(port),
      )!;
      for (const command of ['BRPOP k 0', 'BLMPOP 0 1 k LEFT', 'BLMOVE k {k}b LEFT LEFT 0']) {
        const leaver = await connect();
        await leaver.call('PING');
        // The server then finds the command, the close and the push in the same turn.
        await pusher.call('PING');
        server.pause();
        await new Promise<void>((resolve) => leaver.socket.end(`${command}\r\n`, resolve));
        const pushed = pusher.call('LPUSH', 'k', 'job');
        await pause(10);
        server.resume();
        await pushed;
        assert.deepEqual(await client.call('LPOP', 'k'), 'job', command);
      }
    });

    it('take nothing that is pushed after their client has seen the close', async () => {
      const pusher = await RespConnection.open((await cluster.leader()).clientPort);
      connections.push(pusher);
      for (let round = 0; round < 50; round++) {
        const leaver = await connect();
        leaver.socket.write('BZPOPMIN k 0\r\n');
        await blocked(1);
        await new Promise((resolve) => leaver.socket.end().once('close', resolve));
        await pusher.call('ZADD', 'k', '1', 'job');
        assert.equal(await pusher.call('ZREM', 'k', 'job'), 1);
      }
    });

    it('do not wait in a transaction', async () => {
      const answers = await client.pipeline([
        ['MULTI'],
        ['BLPOP', 'k', '0'],
        ['BLMOVE', 'k', 'k', 'LEFT', 'LEFT', '0'],
        ['RPUSH', 'k', 'x'],
        ['BLPOP', 'k', '0'],
        ['EXEC'],
      ]);
      assert.deepEqual(answers.at(-1), [null, null, 1, ['k', 'x']]);
    });

    it('are told of wrong types and arguments', async () => {
      await client.call('SET', 's', 'x');
      const answers = await client.pipeline([
        ['BLPOP', 's', '0'],
        ['BLPOP', 'k', 'soon'],
        ['BLPOP', 'k', '-1'],
        ['BLMPOP', '0', '0', 'k', 'LEFT'],
      ]);
      assert.deepEqual(answers, [
        '-WRONGTYPE Operation against a key holding the wrong kind of value',
        '-ERR timeout is not a float or out of range',
        '-ERR timeout is negative',
        '-ERR numkeys should be greater than 0',
      ]);
      // A key of another type is not what they wait for.
      const [answer] = await block(1, 'BLPOP', 'k', '0');
      await client.call('SET', 'k', 'x');
      await blocked(1);
      await client.pipeline([
        ['DEL', 'k'],
        ['RPUSH', '{k}other', 'y'],
        ['RENAME', '{k}other', 'k'],
      ]);
      assert.deepEqual(await answer, ['k', 'y']);
    });

    it('get one element each, hundreds of them on one key', async () => {
      const count = 300;
      const waiting = await Promise.all(Array.from({ length: count }, connect));
      const answers = waiting.map((connection) => connection.call('BLPOP', 'k', '0'));
      await blocked(count);
      const elements = Array.from({ length: count }, (_, i) => `${i}`);
      assert.equal(await client.call('RPUSH', 'k', ...elements), count);
      const got = (await Promise.all(answers)).map((answer) => (answer as string[])[1]!);
      assert.deepEqual(
        got.toSorted((a, b) => Number(a) - Number(b)),
        elements,
      );
      assert.equal(await client.call('EXISTS', 'k'), 0);
    });

    it('wait for sorted sets, too, and for nothing of another type', async () => {
      const [list] = await block(1, 'BLPOP', 'k', '0');
      const set = (await connect()).call('BZPOPMIN', 'k', '0');
      await blocked(2);
      await client.call('ZADD', 'k', '2', 'b', '1', 'a');
      assert.deepEqual(await set, ['k', 'a', '1']);
      await client.call('DEL', 'k');
      await client.call('RPUSH', 'k', 'x');
      assert.deepEqual(await list, ['k', 'x']);
    });

    it('feed each other', async () => {
      const [last] = await block(1, 'BLPOP', '{k}c', '0');
      const middle = (await connect()).call('BLMOVE', '{k}b', '{k}c', 'LEFT', 'RIGHT', '0');
      await blocked(2);
      const first = (await connect()).call('BRPOPLPUSH', '{k}a', '{k}b', '0');
      await blocked(3);
      await client.call('LPUSH', '{k}a', 'x');
      assert.deepEqual(await Promise.all([first, middle, last]), ['x', 'x', ['{k}c', 'x']]);
      assert.equal(await client.call('DBSIZE'), 0);
    });
  });
}

describe('Blocked pops when leaders are killed', () => {
  let cluster: ClusterUnderTest;
  let isOver = false;

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true });
  });
  after(() => {
    isOver = true;
    cluster.dispose();
  });

  it('go on at base ports, and every element comes to one client', async () => {
    const got: string[] = [];
    const read = async (basePort: number): Promise<void> => {
      while (!isOver) {
        const client = await RespConnection.open(basePort).catch(() => undefined);
        if (client === undefined) {
          await pause(50);
          continue;
        }
        try {
          while (!isOver) {
            const answer: unknown = await client.call('BLPOP', 'queue', 'none', '0.5');
            if (Array.isArray(answer)) got.push(answer[1] as string);
            else assert.equal(answer, null);
          }
          client.close();
        } catch (error) {
          // The proxy itself was killed, perhaps with an answer on its way.
          if (!(error instanceof ConnectionLost)) throw error;
        }
      }
    };
    const survivor = (await cluster.followers())[0]!;
    const readers = Array.from({ length: 20 }, () => read(survivor.basePort));
    const writer = await RespConnection.open(survivor.basePort);
    const pushed: string[] = [];
    for (let round = 0; round < 3; round += 1) {
      const leader = await cluster.leader();
      for (let i = 0; i < 100; i += 1) {
        const element = `${round}-${i}`;
        assert.equal(typeof (await writer.call('RPUSH', 'queue', element)), 'number');
        pushed.push(element);
        if (i === 50 && leader !== survivor) await leader.kill9();
      }
      if (!leader.isRunning) await leader.restart();
    }
    await eventually('all elements have come', async () => got.length >= pushed.length);
    isOver = true;
    await Promise.all(readers);
    assert.deepEqual(got.toSorted(), pushed.toSorted());
    assert.equal(await writer.call('EXISTS', 'queue'), 0);
    writer.close();
  });
});

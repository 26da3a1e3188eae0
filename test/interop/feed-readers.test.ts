// Client libraries read a change feed with consumer groups while the servers are killed in turn.

import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { Redis } from 'ioredis';
import { eventsOf } from '../sqlite-sm/feeds/feed-group.js';
import { eventually, pause } from './eventually.js';
import { during, Moving } from './moving/fixture.js';
import { StartedProgram } from './started-program.js';

const pythonReader = fileURLToPath(
  new URL('../../../test/interop/programs/feed_reader.py', import.meta.url),
);
/** One in each group. */
const keys = ['n:{a}', 'n:{b}', 'n:{c}'];

describe('Consumer groups of a change feed', () => {
  const fixture = new Moving({ groupCount: 3, hasElections: true });

  /** Returns a function that tries `work` once, and goes to the next server if it fails. */
  function attempts(work: (client: Redis) => Promise<unknown>): () => Promise<void> {
    const clients = fixture.cluster.servers.map(({ basePort }) =>
      new Redis(basePort, '127.0.0.1', { maxRetriesPerRequest: 0 }).on('error', () => {}),
    );
    for (const client of clients) fixture.atEnd(() => client.disconnect());
    return async () => {
      await work(clients[0]!).catch(() => clients.push(clients.shift()!));
      await pause(20);
    };
  }

  it('of ioredis and redis-py get every change, in order, through kill -9 of each server', async () => {
    const { cluster } = fixture;
    await fixture.replies('HOLT FEED CREATE changes PREFIX n: VALUES NEW', 'OK');
    for (const group of ['ioredis', 'redis-py']) {
      await fixture.replies(`XGROUP CREATE changes ${group} 0 MKSTREAM`, 'OK');
    }
    const ports = cluster.servers.map(({ basePort }) => `${basePort}`);
    const python = new StartedProgram(['/usr/bin/python3', pythonReader, ...ports], {});
    fixture.atEnd(() => python.stop());
    // A consumer group repeats an entry whose acknowledgement was lost, with the same `seq`.
    const ofPython = () => new Set(python.output.match(/(?<=^event ).*(?=\n)/gm));
    const ofIoredis = new Set<string>();
    const read = attempts(async (client) => {
      for (const from of ['0', '>']) {
        const reply = await client.xreadgroup(
          'GROUP',
          'ioredis',
          'reader',
          'BLOCK',
          500,
          'STREAMS',
          'changes',
          from,
        );
        const entries = (reply as [string, [string, string[]][]][] | null)?.[0]?.[1] ?? [];
        for (const each of eventsOf(entries)) ofIoredis.add(`${each.seq} ${each.key} ${each.new}`);
        if (entries.length > 0)
          await client.xack('changes', 'ioredis', ...entries.map(([id]) => id));
      }
    });
    const write = attempts((client) => Promise.all(keys.map((key) => client.incr(key))));
    const readCount = () => Math.min(ofIoredis.size, ofPython().size);
    const readersAdvance = () => {
      const count = readCount();
      return eventually('both readers advance', () => readCount() > count + 30);
    };

    await during(read, async () => {
      await during(write, async () => {
        for (const server of cluster.servers) {
          await readersAdvance();
          await server.kill9();
          await readersAdvance();
          await server.start();
        }
      });
      await fixture.connect();
      await eventually('both readers have each increment once', async () => {
        const events = [...ofIoredis].map((line) => line.split(' '));
        const upTo = (length: number) => Array.from({ length }, (_, at) => `${at + 1}`);
        assert.deepEqual(
          events.map(([seq]) => seq),
          upTo(Number(await fixture.holt.call('XLEN', 'changes'))),
        );
        for (const key of keys) {
          const values = events.filter((each) => each[1] === key).map((each) => each[2]);
          assert.deepEqual(values, upTo(Number(await fixture.holt.call('GET', key))));
        }
        assert.deepEqual([...ofPython()], [...ofIoredis]);
        return true;
      });
    });
    assert(!python.output.includes('None'), 'There was a gap');
  });
});

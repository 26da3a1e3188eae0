// The memory of a real process under pipelined writes, and after deletes.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { within } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const MiB = 1024 * 1024;

function memoryMiB({ pid }: ServerUnderTest): number {
  const status = fs.readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(/^RssAnon:\s+(\d+) kB$/m.exec(status)![1]) / 1024;
}

async function pipeline(
  port: number,
  count: number,
  commandOf: (at: number) => (string | Buffer)[],
): Promise<string[]> {
  const client = await RespConnection.open(port);
  try {
    const commands = Array.from({ length: count }, (_, at) => commandOf(at));
    return (await client.pipeline(commands)).map(String);
  } finally {
    client.close();
  }
}

describe('A server with a memory limit of 256 MiB', () => {
  let cluster: ClusterUnderTest;
  let server: ServerUnderTest;
  let idleMiB: number;
  const ports = (): number[] => [server.basePort, server.replica(1).clientPort];

  before(async () => {
    // A test cannot make a control group, so Node.js is made to report one.
    const preload = `data:text/javascript,process.constrainedMemory=()=>${256 * MiB}`;
    const environment = { NODE_OPTIONS: `--import=${preload}` };
    cluster = await ClusterUnderTest.start({ serverCount: 1, environment });
    server = await cluster.leader();
    idleMiB = memoryMiB(server);
  });
  after(() => cluster?.dispose());

  it('keeps a pipeline within maxmemory, at both kinds of ports', async () => {
    await server.call('CONFIG', 'SET', 'maxmemory', '1mb');
    for (const port of ports()) {
      const replies = await pipeline(port, 25_000, (at) => ['SET', `key:${at}`, 'v'.repeat(64)]);
      assert.match(replies.at(-1)!, /^-OOM /);
      const dataBytes = Number((await server.info('memory')).get('used_memory_dataset'));
      assert(dataBytes > 0.9 * MiB && dataBytes < 1.02 * MiB, `${dataBytes} bytes at ${port}`);
      await server.call('FLUSHALL');
    }
    await server.call('CONFIG', 'SET', 'maxmemory', '0');
  });

  it('stays below it while many clients write more than that in values of 1 MiB', async () => {
    const value = Buffer.alloc(MiB, 'v');
    let peakMiB = 0;
    const sampler = setInterval(() => {
      peakMiB = Math.max(peakMiB, memoryMiB(server));
    }, 5);
    try {
      const writers = Array.from({ length: 60 }, (_, client) =>
        pipeline(ports()[client % 2]!, 5, (at) => ['SET', `${client}:${at}`, value]),
      );
      assert.deepEqual(new Set((await Promise.all(writers)).flat()), new Set(['OK']));
    } finally {
      clearInterval(sampler);
    }
    assert(peakMiB < 256, `${peakMiB} MiB`);
    assert.equal(await server.call('DBSIZE'), 300);
  });

  it('returns the memory when the keys are deleted', async () => {
    await pipeline(server.basePort, 300, (at) => ['DEL', `${at % 60}:${Math.floor(at / 60)}`]);
    assert.equal(await server.call('DBSIZE'), 0);
    await within(90_000, 'the process shrinks', async () => memoryMiB(server) < idleMiB + 30);
  });
});

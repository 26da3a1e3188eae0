// How much memory collections take in Holt's state machine and in Redis.
//
//   node --expose-gc dist/bench/collection-memory.bench.js [share of the usual size] [base port]
//
// For Redis the figure is `used_memory`. For Holt it is V8's heap and the memory outside of it,
// after a garbage collection, and with all of the state in live.db.

import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { applyVersionMax, raiseVersionArgs } from '../sqlite-sm/internal.js';
import { applyNext, inTemporaryDirectory, openMachine, payloadOf } from './lone-machine.js';
import { redis } from './peers/redis.js';

const share = Number(process.argv[2] ?? 1);
const basePort = Number(process.argv[3] ?? 29_500);
const commandsPerEntry = 500;
const MiB = 2 ** 20;

interface Contents {
  readonly name: string;
  readonly count: number;
  readonly command: (i: number) => string[];
}

const contents: readonly Contents[] = [
  {
    name: 'hashes of 10 fields',
    count: 1e6 * share,
    command: (i) => {
      const fields = Array.from({ length: 10 }, (_, at) => [`field ${at}`, `value ${i + at}`]);
      return ['HSET', `hash:${i}`, ...fields.flat()];
    },
  },
  {
    name: 'members of a sorted set',
    count: 5e6 * share,
    command: (i) => ['ZADD', 'sorted', String((i * 2_654_435_761) % 2 ** 32), `member ${i}`],
  },
  {
    name: 'items of a list',
    count: 1e7 * share,
    command: (i) => ['RPUSH', 'list', `value ${i}`],
  },
];

/** Lists of `commandsPerEntry` commands. */
function* entriesOf({ count, command }: Contents): Generator<Buffer[][]> {
  for (let first = 0; first < count; first += commandsPerEntry) {
    const length = Math.min(commandsPerEntry, count - first);
    yield Array.from({ length }, (_, i) => command(first + i).map((word) => Buffer.from(word)));
  }
}

function usedBytes(): number {
  globalThis.gc?.();
  const { heapUsed, external, arrayBuffers } = process.memoryUsage();
  return heapUsed + Math.max(external, arrayBuffers);
}

function bytesInHolt(which: Contents): number {
  let bytes = 0;
  inTemporaryDirectory((directory) => {
    const machine = openMachine(directory, { after: () => () => {} });
    applyNext(machine, payloadOf([raiseVersionArgs(applyVersionMax)]));
    const before = usedBytes();
    let entries = 0;
    for (const commands of entriesOf(which)) {
      applyNext(machine, payloadOf(commands));
      entries += 1;
      if (entries % 200 === 0) machine.save();
    }
    machine.save();
    bytes = usedBytes() - before;
    machine.close();
  });
  return bytes;
}

async function bytesInRedis(which: Contents): Promise<number> {
  const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-bench-'));
  const running = await redis.start(directory, basePort, {});
  const socket = net.connect(running.port, '127.0.0.1');
  try {
    const ask = async (...commands: Buffer[][]): Promise<string> => {
      socket.write(Buffer.concat([...commands, [Buffer.from('PING')]].map(requestOf)));
      let reply = '';
      while (!reply.endsWith('+PONG\r\n')) reply += String((await once(socket, 'data'))[0]);
      return reply;
    };
    const used = async (): Promise<number> => {
      const info = await ask([Buffer.from('INFO'), Buffer.from('memory')]);
      return Number(/used_memory:(\d+)/.exec(info)![1]);
    };
    const before = await used();
    for (const commands of entriesOf(which)) await ask(...commands);
    return (await used()) - before;
  } finally {
    socket.destroy();
    await running.dispose();
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

function requestOf(args: readonly Buffer[]): Buffer {
  const parts = args.flatMap((arg) => [
    Buffer.from(`$${arg.length}\r\n`),
    arg,
    Buffer.from('\r\n'),
  ]);
  return Buffer.concat([Buffer.from(`*${args.length}\r\n`), ...parts]);
}

for (const which of contents) {
  const inHolt = bytesInHolt(which);
  const inRedis = await bytesInRedis(which);
  const texts = [inHolt, inRedis].map((bytes) => `${(bytes / MiB).toFixed(0)} MiB`);
  const ratio = (inHolt / inRedis).toFixed(2);
  console.log(
    `${which.count} ${which.name}: Holt ${texts[0]}, Redis ${texts[1]}: ` +
      `${ratio} times (wanted ≤ 1.5)`,
  );
}

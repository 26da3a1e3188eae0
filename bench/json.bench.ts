// Measures the processor time of a server for JSON commands in pipelines, and its memory for
// documents. It uses servers that are running on this machine, and deletes all their keys.
//
//   node dist/bench/json.bench.js PORT [PORT of another server, such as Kvrocks]
//
// The loads of each size run in turn, five times, and a figure is the median.

import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeReply } from '../resp/internal.js';
import { ownCpuSeconds } from './cpu-time.js';
import { ReplyScanner } from './load/reply-scanner.js';
import { median } from './median.js';

const ports = process.argv.slice(2).map(Number);
if (ports.length === 0 || ports.length > 2 || !ports.every((port) => port > 0)) {
  console.error('usage: json.bench.js PORT [PORT of another server]');
  process.exit(2);
}

const runCount = 5;
const runMs = 500;

/** The number, the array and the string that the loads use come last, where they cost the most. */
function documentOf(byteLength: number): string {
  const item = (at: number) => ({
    sku: `sku-${at}`,
    title: 'A lamp of brass',
    price: 12.5,
    stock: at,
  });
  const items = Array.from({ length: byteLength / 72 }, (_, at) => [`item${at}`, item(at)]);
  return JSON.stringify({ ...Object.fromEntries(items), count: 0, log: [], owner: 'somebody' });
}

const sizes = { '1 KB': documentOf(950), '1 MB': documentOf(860_000) };

interface Load {
  readonly title: string;
  readonly text: string;
  readonly command: (key: string) => string[];
}

const loads: Load[] = Object.entries(sizes).flatMap(([size, text]) => {
  const commands: Record<string, Load['command']> = {
    'JSON.GET': (key) => ['JSON.GET', key],
    'JSON.SET': (key) => ['JSON.SET', key, '$', text],
    'JSON.GET of a field': (key) => ['JSON.GET', key, '$.owner'],
    'JSON.NUMINCRBY': (key) => ['JSON.NUMINCRBY', key, '$.count', '1'],
    'JSON.ARRAPPEND': (key) => ['JSON.ARRAPPEND', key, '$.log', '1'],
    GET: (key) => ['GET', `text:${key}`],
    SET: (key) => ['SET', `text:${key}`, text],
  };
  return Object.entries(commands).map(([name, command]) => ({
    title: `${name}, ${size}`,
    text,
    command,
  }));
});

class Server {
  readonly #socket: net.Socket;

  constructor(port: number) {
    this.#socket = net.connect(port, '127.0.0.1');
  }

  /** Returns the last bytes of the replies. */
  send(commands: readonly string[][]): Promise<string> {
    const scanner = new ReplyScanner();
    let left = commands.length;
    this.#socket.write(Buffer.concat(commands.map((command) => encodeReply(command, 2))));
    return new Promise((resolve, reject) => {
      this.#socket.on('data', (bytes: Buffer) => {
        for (
          let at = scanner.next(bytes, 0, bytes.length);
          at >= 0;
          at = scanner.next(bytes, at, bytes.length)
        ) {
          if (scanner.errorText !== undefined) reject(new Error(scanner.errorText));
          left--;
        }
        if (left > 0) return;
        this.#socket.removeAllListeners('data');
        resolve(bytes.toString('latin1'));
      });
    });
  }

  async info(section: string, field: string): Promise<number> {
    return Number(
      new RegExp(`^${field}:(\\d+)`, 'm').exec(await this.send([['INFO', section]]))![1],
    );
  }

  /** Microseconds of all threads for each command. */
  async measure({ text, command }: Load): Promise<number> {
    const keys = Array.from({ length: text.length < 10_000 ? 1000 : 8 }, (_, at) => `key${at}`);
    await this.send(
      keys.flatMap((key) => [
        ['JSON.SET', key, '$', text],
        ['SET', `text:${key}`, text],
      ]),
    );
    const pid = await this.info('server', 'process_id');
    const before = ownCpuSeconds(pid);
    let [count, length] = [0, 8];
    for (const end = performance.now() + runMs; performance.now() < end; ) {
      const start = performance.now();
      await this.send(
        Array.from({ length }, (_, at) => command(keys[(count + at) % keys.length]!)),
      );
      count += length;
      if (performance.now() - start < 10 && length < 1000) length *= 2;
    }
    return (1e6 * (ownCpuSeconds(pid) - before)) / count;
  }

  /** For each of so many keys. */
  async bytesOf(count: number, command: (key: string) => string[]): Promise<number> {
    const usedBytes = async (): Promise<number> => {
      await sleep(3000);
      return this.info('memory', 'used_memory_dataset');
    };
    await this.send([['FLUSHALL']]);
    const before = await usedBytes();
    for (let done = 0; done < count; done += 100) {
      await this.send(Array.from({ length: 100 }, (_, at) => command(`key${done + at}`)));
    }
    return ((await usedBytes()) - before) / count;
  }
}

const servers = ports.map((port) => new Server(port));
const times = loads.map(() => servers.map((): number[] => []));
// The write-backs and snapshots of the large documents would count for the small ones.
for (const text of Object.values(sizes)) {
  for (let run = 0; run < runCount; run++) {
    for (const [row, load] of loads.entries()) {
      for (const [at, server] of servers.entries()) {
        const isMeasured = load.text === text && (at === 0 || load.title.startsWith('JSON'));
        if (isMeasured) times[row]![at]!.push(await server.measure(load));
      }
    }
  }
}
console.log(`µs for each command at port ${ports.join(', and at ')}`);
for (const [row, { title }] of loads.entries()) {
  const medians = times[row]!.filter((each) => each.length > 0).map(median);
  console.log(title.padEnd(28), ...medians.map((each) => each.toFixed(1).padStart(9)));
}

const [first] = servers as [Server];
const floats = JSON.stringify(Array.from({ length: 1536 }, (_, at) => Math.sin(at + 1) / 10));
const strings = await first.bytesOf(100_000, (key) => ['SET', key, sizes['1 KB']]);
const documents = await first.bytesOf(100_000, (key) => ['JSON.SET', key, '$', sizes['1 KB']]);
const arrays = await first.bytesOf(5000, (key) => ['JSON.SET', key, '$', floats]);
console.log(
  `bytes of a string of 1 KB ${strings.toFixed(0)}, and of a document ${documents.toFixed(0)}`,
);
console.log(`bytes of a float in an array of 1536: ${(arrays / 1536).toFixed(2)}`);
await first.send([['FLUSHALL']]);
process.exit();

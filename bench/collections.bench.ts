// How long commands take in one large collection, and how much memory collections take.
//
//   node --expose-gc dist/bench/collections.bench.js hash|list|set|zset [millions of elements]
//
// Fills one key with 1 million elements by default and runs each command 20,000 times, in entries
// of its own: the median, the 99th percentile and the longest, in microseconds, on the clock and in
// processor time, which other programs disturb less. The first row is that of the entries which
// fill the key. COPY, RENAME and DEL of the whole key run a few times. Then come 300,000 small keys
// of ten elements each. `live.db` is written between the measurements. The goal for changes of Holt
// is a 99th percentile of 50 µs of processor time.

import { Buffer } from 'node:buffer';
import {
  applyVersionMax,
  raiseVersionArgs,
  type SqliteStateMachine,
} from '../sqlite-sm/internal.js';
import { inTemporaryDirectory, openMachine, payloadOf } from './lone-machine.js';

interface Bench {
  /** Adds element `i` to a key. */
  readonly add: (key: string, i: number) => string[];
  /** By what the table calls them; `i` is an element that is there. */
  readonly commands: Readonly<Record<string, (key: string, i: number) => string[]>>;
}

const kinds: Readonly<Record<string, Bench>> = {
  hash: {
    add: (key, i) => ['HSET', key, `field ${i}`, `value ${i}`],
    commands: {
      HGET: (key, i) => ['HGET', key, `field ${i}`],
      'HSET, old field': (key, i) => ['HSET', key, `field ${i}`, `value ${i + 1}`],
      'HSET, new field': (key, i) => ['HSET', key, `new field ${i}`, 'value'],
      HINCRBY: (key, i) => ['HINCRBY', key, `number ${i}`, '1'],
      HDEL: (key, i) => ['HDEL', key, `new field ${i}`],
      HRANDFIELD: (key) => ['HRANDFIELD', key],
      HSCAN: (key, i) => ['HSCAN', key, String(i), 'COUNT', '10'],
    },
  },
  list: {
    add: (key, i) => ['RPUSH', key, `value ${i}`],
    commands: {
      LINDEX: (key, i) => ['LINDEX', key, String(i)],
      'LRANGE of 10': (key, i) => ['LRANGE', key, String(i), String(i + 9)],
      LSET: (key, i) => ['LSET', key, String(i), `new value ${i}`],
      LPUSH: (key, i) => ['LPUSH', key, `value ${i}`],
      RPOP: (key) => ['RPOP', key],
    },
  },
  set: {
    add: (key, i) => ['SADD', key, `member ${i}`],
    commands: {
      SISMEMBER: (key, i) => ['SISMEMBER', key, `member ${i}`],
      SADD: (key, i) => ['SADD', key, `new member ${i}`],
      SRANDMEMBER: (key) => ['SRANDMEMBER', key],
      SPOP: (key) => ['SPOP', key],
      SREM: (key, i) => ['SREM', key, `member ${i}`],
    },
  },
  zset: {
    add: (key, i) => ['ZADD', key, scoreOf(i), `member ${i}`],
    commands: {
      ZSCORE: (key, i) => ['ZSCORE', key, `member ${i}`],
      ZRANK: (key, i) => ['ZRANK', key, `member ${i}`],
      'ZRANGE by rank': (key, i) => ['ZRANGE', key, String(i), String(i + 9)],
      'ZRANGE by score': (key, i) => {
        return ['ZRANGE', key, scoreOf(i), 'inf', 'BYSCORE', 'LIMIT', '0', '10'];
      },
      'ZADD, old member': (key, i) => ['ZADD', key, scoreOf(i + 1), `member ${i}`],
      'ZADD, new member': (key, i) => ['ZADD', key, scoreOf(i), `new member ${i}`],
      ZPOPMIN: (key) => ['ZPOPMIN', key],
    },
  },
};

/** In no order, so that members are added everywhere. */
function scoreOf(i: number): string {
  return String((i * 2_654_435_761) % 2 ** 32);
}

const runs = 20_000;
const smallKeys = 300_000;
const elementsOfSmall = 10;
const commandsPerEntry = 500;

/** Microseconds. */
interface Taken {
  readonly clock: number;
  readonly processor: number;
}

class Store {
  readonly machine: SqliteStateMachine;

  /** live.db is written only when it is asked to. */
  constructor(directory: string) {
    this.machine = openMachine(directory, { after: () => () => {} });
  }

  run(...commands: readonly string[][]): Taken {
    const payload = payloadOf(commands.map((args) => args.map((word) => Buffer.from(word))));
    const index = this.machine.appliedIndex + 1;
    const entry = { index, term: 1, stamp: 1_000_000, kind: 'command' as const, payload };
    const before = process.cpuUsage();
    const begin = performance.now();
    this.machine.apply(entry, { reply: () => {} });
    const clock = 1000 * (performance.now() - begin);
    const { user, system } = process.cpuUsage(before);
    return { clock, processor: user + system };
  }

  /** Returns the times of the entries. */
  fill(count: number, command: (i: number) => string[]): Taken[] {
    const times: Taken[] = [];
    for (let first = 0; first < count; first += commandsPerEntry) {
      const length = Math.min(commandsPerEntry, count - first);
      times.push(this.run(...Array.from({ length }, (_, i) => command(first + i))));
      if (first % (100 * commandsPerEntry) === 0) this.machine.save();
    }
    this.machine.save();
    return times;
  }
}

function report(name: string, times: readonly Taken[]): void {
  const columns = (['clock', 'processor'] as const).flatMap((which) => {
    const sorted = times.map((taken) => taken[which]).sort((a, b) => a - b);
    return [0.5, 0.99, 1].map((share) => sorted[Math.floor(share * (sorted.length - 1))]!);
  });
  console.log(name.padEnd(20) + columns.map((each) => each.toFixed(1).padStart(12)).join(''));
}

/** Outside V8's heap and in it, after a collection. MiB. */
function usedMiB(): number {
  globalThis.gc?.();
  const { heapUsed, external, arrayBuffers } = process.memoryUsage();
  return (heapUsed + Math.max(external, arrayBuffers)) / 2 ** 20;
}

const [, , kindName = 'hash', millions = '1'] = process.argv;
const kind = kinds[kindName];
if (kind === undefined) throw new Error(`One of: ${Object.keys(kinds).join(', ')}`);
const count = Number(millions) * 1_000_000;
inTemporaryDirectory((directory) => {
  const store = new Store(directory);
  store.run(raiseVersionArgs(applyVersionMax).map(String));
  const idle = usedMiB();
  const fillTimes = store.fill(count, (i) => kind.add('large', i));
  console.log(`${count} elements take ${(usedMiB() - idle).toFixed(0)} MiB`);
  console.log('wanted for each command: at most 50 µs of CPU at p99');
  const head = ['median', 'p99', 'max µs', 'CPU median', 'p99', 'max µs'];
  console.log(''.padEnd(20) + head.map((each) => each.padStart(12)).join(''));
  report(`${commandsPerEntry} additions`, fillTimes);
  for (const [name, command] of Object.entries(kind.commands)) {
    const times: Taken[] = [];
    for (let i = 0; i < runs; i++) {
      times.push(store.run(command('large', Math.floor(Math.random() * count))));
    }
    report(name, times);
    store.machine.save();
  }
  const whole = new Map<string, Taken[]>([
    ['COPY', []],
    ['add after COPY', []],
    ['RENAME', []],
    ['DEL', []],
  ]);
  for (let i = 0; i < 5; i++) {
    whole.get('COPY')?.push(store.run(['COPY', 'large', `copy ${i}`]));
    whole.get('add after COPY')?.push(store.run(kind.add('large', count + i)));
    whole.get('RENAME')?.push(store.run(['RENAME', `copy ${i}`, 'renamed']));
    whole.get('DEL')?.push(store.run(['DEL', 'renamed']));
    store.machine.save();
  }
  for (const [name, times] of whole) report(name, times);
  store.machine.close();
});
inTemporaryDirectory((directory) => {
  const store = new Store(directory);
  store.run(raiseVersionArgs(applyVersionMax).map(String));
  const before = usedMiB();
  store.fill(smallKeys * elementsOfSmall, (i) => {
    return kind.add(`key:${Math.floor(i / elementsOfSmall)}`, i % elementsOfSmall);
  });
  const each = ((usedMiB() - before) * 2 ** 20) / smallKeys;
  console.log(
    `${smallKeys} keys of ${elementsOfSmall} elements take ${each.toFixed(0)} bytes each`,
  );
  store.machine.close();
});

// How long operations block the event loop when there are many keys: the longest single step of
// each.
//
//   node dist/bench/keyspace-stalls.bench.js [millions of keys]
//
// Fills a state machine (5 million keys by default, a fifth of them due at one moment) and runs
// every operation that might visit all keys. The columns show the number of steps, the mean and the
// longest, as elapsed time and as processor time (which other programs disturb less), and the
// longest write to live.db between steps, which a server leaves to another thread. Expiry pauses
// between steps as a server does. No row takes longer than a minute. Needs about 500 MB per million
// keys in the system's directory for temporary files, and removes it at the end.

import { Buffer } from 'node:buffer';
import * as fs from 'node:fs';
import * as os from 'node:os';
import type { Reply } from '../resp/internal.js';
import {
  expireDueCommand,
  SlicedRead,
  type SqliteStateMachine,
  writeKind,
} from '../sqlite-sm/internal.js';
import {
  applyNext,
  BenchTimer,
  inTemporaryDirectory,
  openMachine,
  payloadOf,
} from './lone-machine.js';

const keyCount = Number(process.argv[2] ?? 5) * 1_000_000;
const commandsPerEntry = 500;
const freeBytesMin = 20 * 1024 ** 3;
const startMs = 1_000_000_000_000;
/** When a fifth of the keys are due. */
const dueMs = startMs + 1_000_000;
const value = 'a value of twenty b.';
const rowMsMax = 60_000;
/** As in src/group/expiry/housekeeping.ts. */
const pauseMs = 5;
const longValue = Buffer.alloc(64 * 1024 * 1024, 'v');

class Bench {
  readonly #directory: string;
  readonly #timer = new BenchTimer();
  #machine: SqliteStateMachine;
  #nowMs = startMs;

  constructor(directory: string) {
    this.#directory = directory;
    this.#machine = openMachine(this.#directory, this.#timer);
  }

  run(): void {
    const begin = performance.now();
    this.#fill(0, keyCount);
    console.log(`filled with ${keyCount} keys in ${seconds(begin)} s`);
    this.#reopen();

    console.log(`${' '.repeat(53)}longest ms     longest write`);
    console.log(`${'operation'.padEnd(34)}   steps    mean ms   clock     CPU     clock     CPU`);
    this.#measure('DBSIZE', 1000, () => this.#read(0, 'DBSIZE'));
    this.#measure('keys of a slot, 100', 1000, (i) => this.#machine.keys.namesInSlot(0, i, 100));
    this.#measure('RANDOMKEY', 2000, () => this.#read(0, 'RANDOMKEY'));
    this.#measureScan('SCAN', 0, 2000);
    this.#measureScan('SCAN COUNT 10000', 0, 100, 'COUNT', '10000');
    this.#measureScan('SCAN MATCH nothing', 0, 2000, 'MATCH', 'none*');
    this.#measureScan('SCAN TYPE list COUNT 1000', 0, 500, 'TYPE', 'list', 'COUNT', '1000');
    for (let i = 0; i < 3; i++) this.#apply(1, ['SET', `few:${i}`, value]);
    this.#measureScan('SCAN of 3 keys in db 1', 1, 100);
    this.#measure('RANDOMKEY of 3 keys in db 1', 1000, () => this.#read(1, 'RANDOMKEY'));
    this.#measure('DEL', 2000, (i) => this.#apply(0, ['DEL', `key:${5 * i + 1}`]));
    this.#measure('SET of 64 MiB', 3, () => this.#apply(0, ['SET', 'long', longValue]));
    this.#measure('DEL of 64 MiB', 1, () => this.#apply(0, ['DEL', 'long']));

    this.#nowMs = dueMs;
    const expires = this.#machine.keys.expiresCount(0);
    const expireDue = () => this.#apply(0, [expireDueCommand.name]);
    this.#measureWhile(`expiry of ${expires} keys at once`, () => expireDue() !== 0, pauseMs);
    const keys = this.#machine.reader.read(
      0,
      [Buffer.from('KEYS'), Buffer.from('none*')],
      this.#nowMs,
    );
    if (!(keys instanceof SlicedRead)) throw new Error('KEYS comes in slices');
    this.#measureWhile('KEYS, a slice', () => {
      return this.#machine.reader.readSlice(0, keys, this.#nowMs) === undefined;
    });

    this.#measure('FLUSHDB', 1, () => this.#apply(0, ['FLUSHDB']));
    this.#fill(0, keyCount / 10);
    this.#measure('FLUSHALL', 1, () => this.#apply(0, ['FLUSHALL']));
    this.#machine.close();
  }

  /** A start reads all keys. */
  #reopen(): void {
    this.#machine.close();
    const begin = performance.now();
    this.#machine = openMachine(this.#directory, this.#timer);
    console.log(`opened in ${seconds(begin)} s`);
  }

  #fill(db: number, count: number): void {
    for (let first = 0; first < count; first += commandsPerEntry) {
      const commands = Array.from({ length: commandsPerEntry }, (_, i) => {
        const n = first + i;
        const isDue = n % 5 === 0;
        return ['SET', `key:${n}`, value, ...(isDue ? ['PXAT', String(dueMs)] : [])];
      });
      this.#apply(db, ...commands);
      this.#timer.fireIfDue();
      if (first % 1_000_000 === 0 && first > 0) console.log(`  ${first} keys`);
    }
  }

  #measure(title: string, count: number, step: (i: number) => unknown): void {
    let i = 0;
    this.#measureWhile(title, () => {
      step(i);
      i++;
      return i < count;
    });
  }

  #measureScan(title: string, db: number, count: number, ...options: string[]): void {
    let cursor = '0';
    this.#measure(title, count, () => {
      [cursor] = this.#read(db, 'SCAN', cursor, ...options) as [string];
    });
  }

  /** Takes steps until one returns false. */
  #measureWhile(title: string, step: () => boolean, pauseMs = 0): void {
    const commit = { longestMs: 0, longestCpuMs: 0 };
    let longestMs = 0;
    let longestCpuMs = 0;
    let totalMs = 0;
    let steps = 0;
    const end = performance.now() + rowMsMax;
    for (let goesOn = true; goesOn && performance.now() < end; steps++) {
      const taken = timed(() => {
        goesOn = step();
      });
      longestCpuMs = Math.max(longestCpuMs, taken.cpuMs);
      longestMs = Math.max(longestMs, taken.ms);
      totalMs += taken.ms;
      if (pauseMs > 0) Atomics.wait(sleeper, 0, 0, pauseMs);
      const { ms, cpuMs } = timed(() => this.#timer.fireIfDue());
      commit.longestMs = Math.max(commit.longestMs, ms);
      commit.longestCpuMs = Math.max(commit.longestCpuMs, cpuMs);
    }
    const columns = [
      title.padEnd(34),
      String(steps).padStart(8),
      (totalMs / steps).toFixed(3).padStart(11),
      longestMs.toFixed(1).padStart(8),
      longestCpuMs.toFixed(1).padStart(8),
      commit.longestMs.toFixed(1).padStart(10),
      commit.longestCpuMs.toFixed(1).padStart(8),
    ];
    console.log(columns.join(''));
  }

  #read(db: number, ...args: string[]): Reply {
    const reply = this.#machine.reader.read(
      db,
      args.map((arg) => Buffer.from(arg)),
      this.#nowMs,
    );
    if (typeof reply === 'symbol' || reply instanceof SlicedRead) {
      throw new Error('Nothing here needs a tick or slices');
    }
    return reply;
  }

  /** One entry; returns the last reply. */
  #apply(db: number, ...commands: (string | Buffer)[][]): Reply {
    const batch = commands.map((args) => args.map((arg) => Buffer.from(arg)));
    let last: Reply = null;
    applyNext(this.#machine, payloadOf(batch, writeKind, db), this.#nowMs, {
      reply: (_position, reply) => {
        last = reply;
      },
    });
    return last;
  }
}

const sleeper = new Int32Array(new SharedArrayBuffer(4));

/** On the clock, and in processor time. */
function timed(work: () => void): { readonly ms: number; readonly cpuMs: number } {
  const begin = performance.now();
  const cpuBegin = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(cpuBegin);
  return { ms: performance.now() - begin, cpuMs: (user + system) / 1000 };
}

function seconds(begin: number): string {
  return ((performance.now() - begin) / 1000).toFixed(1);
}

const { bavail, bsize } = fs.statfsSync(os.tmpdir());
if (bavail * bsize < freeBytesMin) {
  console.error(`Less than 20 GiB are free in ${os.tmpdir()}: not filling it`);
  process.exit(1);
}
inTemporaryDirectory((directory) => new Bench(directory).run());

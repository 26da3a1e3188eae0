// The cost of one command in the state machine: decode, run, SQLite, commit as in production.
//
//   node dist/bench/sqlite-apply.bench.js [seconds per row]
//
// 100,000 random keys; entries of 200 commands; the transaction is committed after 4 MiB or 25 ms,
// whichever comes first. A row shows the mean over everything, commits and checkpoints included, on
// the clock and in processor time (which other programs disturb less), and the longest single
// entry. The data is in the system's directory for temporary files, and is removed at the end.

import { Buffer } from 'node:buffer';
import * as fs from 'node:fs';
import { readKind, type SqliteStateMachine, writeKind } from '../sqlite-sm/internal.js';
import {
  applyNext,
  BenchTimer,
  inTemporaryDirectory,
  openMachine,
  payloadOf,
} from './lone-machine.js';

const keyCount = 100_000;
const commandsPerEntry = 200;
/** So many that most keys of a run are different. */
const distinctEntries = 250;
const secondsPerRow = Number(process.argv[2] ?? 3);

interface Row {
  readonly title: string;
  readonly command: (key: Buffer, value: Buffer, n: number) => Buffer[];
  /** The number of keys that the commands use; by default all. */
  readonly keys?: number;
  readonly isRead?: boolean;
  /** Writes all keys once in order, instead of random ones for some seconds. */
  readonly isFill?: boolean;
}

const rows: readonly Row[] = [
  { title: 'SET, new key', command: (key, value) => [set, key, value], isFill: true },
  { title: 'SET', command: (key, value) => [set, key, value] },
  { title: 'SET, 1,000 keys', command: (key, value) => [set, key, value], keys: 1000 },
  { title: 'GET', command: (key) => [get, key], isRead: true },
  { title: 'GET, 1,000 keys', command: (key) => [get, key], isRead: true, keys: 1000 },
  { title: 'INCR', command: (_key, _value, n) => [incr, counterKeys[mix(n) % 1000] as Buffer] },
  { title: 'SET EX', command: (key, value) => [set, key, value, ex, hour] },
  { title: 'DEL', command: (key) => [del, key] },
];

const set = Buffer.from('SET');
const get = Buffer.from('GET');
const del = Buffer.from('DEL');
const ex = Buffer.from('EX');
const hour = Buffer.from('3600');
const incr = Buffer.from('INCR');

const keys = Array.from({ length: keyCount }, (_, i) => Buffer.from(`key:${mix(i)}`));
const counterKeys = Array.from({ length: 1000 }, (_, i) => Buffer.from(`counter:${i}`));

function main(directory: string): void {
  console.log('values    command            µs/command    of CPU    commands/s   longest entry ms');
  for (const valueBytes of [64, 4096]) {
    fs.mkdirSync(`${directory}/${valueBytes}`);
    const timer = new BenchTimer();
    const machine = openMachine(`${directory}/${valueBytes}`, timer);
    for (const row of rows) measure(machine, timer, row, valueBytes);
    machine.close();
  }
}

function measure(
  machine: SqliteStateMachine,
  timer: BenchTimer,
  row: Row,
  valueBytes: number,
): void {
  const entryCount = row.isFill ? keyCount / commandsPerEntry : distinctEntries;
  const payloads = Array.from({ length: entryCount }, (_, i) => makePayload(row, i, valueBytes));
  const cpuBegin = process.cpuUsage();
  const begin = performance.now();
  const end = begin + secondsPerRow * 1000;
  let longestMs = 0;
  let entries = 0;
  while (row.isFill ? entries < entryCount : performance.now() < end) {
    const payload = payloads[entries % entryCount] as Buffer;
    const start = performance.now();
    applyNext(machine, payload);
    timer.fireIfDue();
    longestMs = Math.max(longestMs, performance.now() - start);
    entries++;
  }
  const seconds = (performance.now() - begin) / 1000;
  const cpu = process.cpuUsage(cpuBegin);
  const commands = entries * commandsPerEntry;
  const columns = [
    `${valueBytes} B`.padEnd(10) + row.title.padEnd(20),
    ((seconds * 1e6) / commands).toFixed(2).padStart(9),
    ((cpu.user + cpu.system) / commands).toFixed(2).padStart(10),
    String(Math.round(commands / seconds)).padStart(14),
    longestMs.toFixed(1).padStart(19),
  ];
  console.log(columns.join(''));
}

function makePayload(row: Row, entry: number, valueBytes: number): Buffer {
  const value = Buffer.alloc(valueBytes, 'v');
  const commands = Array.from({ length: commandsPerEntry }, (_, i) => {
    const n = entry * commandsPerEntry + i;
    const key = keys[row.isFill ? n : mix(n) % (row.keys ?? keyCount)] as Buffer;
    return row.command(key, value, n);
  });
  return payloadOf(commands, row.isRead ? readKind : writeKind);
}

/** Spreads consecutive numbers, the same in every run. */
function mix(n: number): number {
  let x = Math.imul(n + 1, 0x9e3779b1);
  x = Math.imul(x ^ (x >>> 15), 0x85ebca77);
  return (x ^ (x >>> 13)) >>> 0;
}

inTemporaryDirectory(main);

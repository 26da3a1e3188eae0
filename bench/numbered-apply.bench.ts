// The cost of numbered commands: each reply is kept until its proxy confirms it, and all replies
// that are kept are written with each commit (sqlite-sm/keyspace/group-state/proxy-sessions.ts).
//
//   node dist/bench/numbered-apply.bench.js [rounds]
//
// The same SETs go to two machines in turns, numbered to one and plain to the other. There are 500
// between two commits, as at 20,000 a second, and the replies of the last 500 are not confirmed.
// The output shows medians over the rounds.

import { Buffer } from 'node:buffer';
import * as fs from 'node:fs';
import {
  encodeNumbered,
  numberedByteLength,
  openSessionArgs,
  type SqliteStateMachine,
} from '../sqlite-sm/internal.js';
import { applyNext, inTemporaryDirectory, openMachine, payloadOf } from './lone-machine.js';
import { median } from './median.js';

const commandsPerEntry = 50;
const entriesPerCommit = 10;
const commandsPerCommit = commandsPerEntry * entriesPerCommit;
const rounds = Number(process.argv[2] ?? 4000);

const value = Buffer.alloc(64, 'v');
const keys = Array.from({ length: 1000 }, (_, i) => Buffer.from(`key:${i}`));

/** One of the two machines, and how long its rounds took. */
class Side {
  readonly title: string;
  readonly applyMs: number[] = [];
  readonly commitMs: number[] = [];
  readonly #machine: SqliteStateMachine;
  readonly #record: (n: number) => Buffer;

  constructor(directory: string, title: string, record: (n: number) => Buffer) {
    this.title = title;
    this.#record = record;
    fs.mkdirSync(`${directory}/${title}`);
    this.#machine = openMachine(`${directory}/${title}`, { after: () => () => {} });
    // Its session has the first number that the machine draws: 1.
    applyNext(
      this.#machine,
      payloadOf([openSessionArgs(Buffer.alloc(16, 1), Buffer.alloc(16, 2))]),
    );
  }

  round(firstNumber: number): void {
    const payloads = Array.from({ length: entriesPerCommit }, (_, entry) =>
      Buffer.concat(
        Array.from({ length: commandsPerEntry }, (_, i) =>
          this.#record(firstNumber + entry * commandsPerEntry + i),
        ),
      ),
    );
    const begin = performance.now();
    for (const payload of payloads) applyNext(this.#machine, payload);
    const applied = performance.now();
    this.#machine.save();
    this.applyMs.push(applied - begin);
    this.commitMs.push(performance.now() - applied);
  }

  close(): void {
    this.#machine.close();
  }
}

function plain(n: number): Buffer {
  return payloadOf([[Buffer.from('SET'), keys[n % keys.length]!, value]]);
}

function numbered(n: number): Buffer {
  const record = plain(n);
  const bytes = Buffer.alloc(numberedByteLength(record.length));
  const confirmed = Math.max(0, n - commandsPerCommit);
  encodeNumbered(bytes, 0, { session: 1, number: n, confirmed }, record);
  return bytes;
}

inTemporaryDirectory((directory) => {
  const sides = [new Side(directory, 'plain', plain), new Side(directory, 'numbered', numbered)];
  for (let round = 0; round < rounds; round++) {
    for (const side of sides) side.round(1 + round * commandsPerCommit);
  }
  console.log('             apply µs/command   commit µs');
  for (const { title, applyMs, commitMs } of sides) {
    const microseconds = (median(applyMs) * 1000) / commandsPerCommit;
    const columns = [
      title.padEnd(13),
      microseconds.toFixed(2).padStart(16),
      (median(commitMs) * 1000).toFixed(0).padStart(12),
    ];
    console.log(columns.join(''));
  }
  for (const side of sides) side.close();
});

// The cost of live.db: writing changed rows to it, and reading all rows at a start.
//
//   node dist/bench/disk.bench.js [share of the sizes below, default 1]
//
// Each write-back has a part of all keys, chosen at random; the first one has all keys in the order
// of their creation. The processor time includes rows, WAL, commits and checkpoints. The data, 5
// GiB at most, is in the system's directory for temporary files, and is removed at the end.

import { Buffer } from 'node:buffer';
import * as fs from 'node:fs';
import * as path from 'node:path';
import {
  insertKind,
  keySlot,
  RowPacker,
  rowByteLength,
  SqliteDisk,
  updateKind,
} from '../sqlite-sm/internal.js';
import { benchFiles, inTemporaryDirectory } from './lone-machine.js';

const share = Number(process.argv[2] ?? 1);
/** As the keyspace hands them over. */
const sliceBytes = 1024 * 1024;

interface Load {
  readonly valueBytes: number;
  readonly keyCount: number;
  /** Changed rows of one write-back, for each line of the output. */
  readonly changes: readonly number[];
}

const loads: readonly Load[] = [
  { valueBytes: 64, keyCount: 5_000_000 * share, changes: [20_000, 200_000, 1_000_000] },
  { valueBytes: 4096, keyCount: 500_000 * share, changes: [2_000, 20_000, 100_000] },
];

const noTimers = { after: () => () => {} };

class Bench {
  readonly #load: Load;
  readonly #directory: string;
  readonly #disk: SqliteDisk;
  #index = 0;

  constructor(load: Load, directory: string) {
    this.#load = load;
    this.#directory = directory;
    this.#disk = this.#open();
  }

  run(): void {
    const { keyCount, changes } = this.#load;
    const perBatch = Math.ceil(keyCount / 10);
    this.#measure('new', perBatch, 10, (batch, i) => batch * perBatch + i + 1, false);
    for (const count of changes) {
      const rows = Math.ceil(count * share);
      const batches = Math.min(Math.max(2, Math.ceil((keyCount * 0.2) / rows)), 20);
      const pick = (batch: number, i: number): number => scattered(batch * rows + i, keyCount) + 1;
      this.#measure('changed', rows, batches, pick, true);
    }
    for (let i = 0; i < 2; i++) this.#loadAll();
    this.#disk.close();
  }

  #open(): SqliteDisk {
    return SqliteDisk.open({
      directory: this.#directory,
      bootId: 'bench',
      files: benchFiles,
      timers: noTimers,
      clock: { monotonicMs: () => performance.now() },
    }).disk;
  }

  #measure(
    title: string,
    rowCount: number,
    batches: number,
    idAt: (batch: number, i: number) => number,
    isUpdate: boolean,
  ): void {
    let cpu = 0;
    let ms = 0;
    let longestMs = 0;
    for (let batch = 0; batch < batches; batch++) {
      const ids = new Set(Array.from({ length: rowCount }, (_, i) => idAt(batch, i)));
      const slices = this.#pack([...ids], isUpdate);
      const cpuBegin = process.cpuUsage();
      const begin = performance.now();
      this.#begin();
      for (const slice of slices) this.#disk.write(slice);
      this.#disk.commit(() => {});
      const took = performance.now() - begin;
      const { user, system } = process.cpuUsage(cpuBegin);
      cpu += user + system;
      ms += took;
      longestMs = Math.max(longestMs, took);
    }
    const rows = rowCount * batches;
    this.#print(`${title}, ${rowCount} a write-back`, cpu / rows, (ms * 1000) / rows, longestMs);
  }

  #begin(): void {
    this.#index += 1;
    const numbers = { index: this.#index, term: 1, stamp: 1, counter: 1, applyVersion: 1 };
    const spaces = Array.from({ length: 16 }, (_, db) => db);
    const nothing = { generation: undefined, deleted: [], sessions: [] };
    const noRows = { closedSessions: [], scripts: [], removedScripts: [] };
    this.#disk.begin({ ...numbers, ...nothing, spaces, ownedSlots: [], ...noRows });
  }

  #pack(ids: readonly number[], isUpdate: boolean): Buffer[] {
    const slices: Buffer[] = [];
    let slice = new RowPacker(sliceBytes);
    const value = Buffer.alloc(this.#load.valueBytes);
    for (const id of ids) {
      const name = Buffer.from(`key:${id.toString().padStart(12, '0')}`);
      value.writeDoubleLE(Math.random(), 0);
      value.fill(value.subarray(0, 8), 8);
      if (!slice.hasRoom(rowByteLength(name.length, value.length))) {
        slices.push(slice.take());
        slice = new RowPacker(sliceBytes);
      }
      slice.add({
        kind: isUpdate ? updateKind : insertKind,
        type: 1,
        slot: keySlot(name),
        id,
        version: this.#index,
        expiry: 0,
        space: 0,
        nameLength: name.length,
        valueLength: value.length,
        isValueApart: false,
      });
      slice.addData(name, 0, name.length);
      slice.addData(value, 0, value.length);
    }
    slices.push(slice.take());
    return slices;
  }

  #loadAll(): void {
    const cpuBegin = process.cpuUsage();
    const begin = performance.now();
    let longestMs = 0;
    let last = begin;
    this.#disk.loadNow(Number.POSITIVE_INFINITY, () => {
      const now = performance.now();
      longestMs = Math.max(longestMs, now - last);
      last = now;
    });
    const { user, system } = process.cpuUsage(cpuBegin);
    const rows = this.#load.keyCount;
    const us = ((performance.now() - begin) * 1000) / rows;
    this.#print('load', (user + system) / rows, us, longestMs);
  }

  #print(title: string, cpuUs: number, us: number, longestMs: number): void {
    const columns = [
      `${this.#load.valueBytes} B`.padEnd(8),
      title.padEnd(32),
      cpuUs.toFixed(2).padStart(10),
      us.toFixed(2).padStart(10),
      longestMs.toFixed(0).padStart(12),
    ];
    console.log(columns.join(''));
  }
}

/** Spreads consecutive numbers over all keys. */
function scattered(n: number, keyCount: number): number {
  let x = Math.imul(n + 1, 0x9e3779b1);
  x = Math.imul(x ^ (x >>> 15), 0x85ebca77);
  return ((x ^ (x >>> 13)) >>> 0) % keyCount;
}

inTemporaryDirectory((directory) => {
  console.log('values  rows                            µs of CPU        µs   longest ms');
  for (const load of loads) {
    const place = path.join(directory, String(load.valueBytes));
    fs.mkdirSync(place);
    new Bench(load, place).run();
    fs.rmSync(place, { recursive: true });
  }
});

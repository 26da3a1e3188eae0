// A disk, and a plain model of the state that is written behind to it.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { SlotRange } from '../../../sqlite-sm/base/slot-ranges.js';
import { databaseCount, keySlot, type MachineTimers } from '../../../sqlite-sm/index.js';
import type {
  Disk,
  SessionRow,
  StoredState,
  WriteBackHead,
} from '../../../sqlite-sm/storage/disk/disk.js';
import {
  expiresFlag,
  insertKind,
  noValueFlag,
  rowByteLength,
  rowHeadBytes,
  updateHeadKind,
  updateKind,
} from '../../../sqlite-sm/storage/disk/row-codec.js';
import { RowPacker } from '../../../sqlite-sm/storage/disk/row-packer.js';
import {
  type DiskOptions,
  type OpenedDisk,
  SqliteDisk,
} from '../../../sqlite-sm/storage/disk/sqlite-disk.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { firstSpaceOf } from '../../../sqlite-sm/storage/schema.js';
import { bootId, realFiles, type SeededRandom, trustAsAfterKill } from '../machine-fixture.js';

/** Any number of timers, fired by hand in the order of their times. */
export class ManualTimers {
  readonly #due = new Set<{ readonly ms: number; readonly callback: () => void }>();
  nowMs = 0;

  after(milliseconds: number, callback: () => void): () => void {
    const timer = { ms: this.nowMs + milliseconds, callback };
    this.#due.add(timer);
    return () => this.#due.delete(timer);
  }

  /** Time goes by a little whenever it is asked for, or nothing that has a budget would end. */
  monotonicMs(): number {
    this.nowMs += 0.1;
    return this.nowMs;
  }

  get pending(): number {
    return this.#due.size;
  }

  /** The next one. */
  fire(): void {
    const [next] = [...this.#due].sort((a, b) => a.ms - b.ms);
    assert(next !== undefined, 'No timer is pending');
    this.#due.delete(next);
    this.nowMs = Math.max(this.nowMs, next.ms);
    next.callback();
  }

  fireAll(): void {
    while (this.pending > 0) this.fire();
  }
}

export const realTimers: MachineTimers = {
  after(milliseconds, callback) {
    const timer = setTimeout(callback, milliseconds);
    return () => clearTimeout(timer);
  },
};

export function openDisk(directory: string, options: Partial<DiskOptions> = {}): OpenedDisk {
  const timers = new ManualTimers();
  return SqliteDisk.open({
    directory,
    bootId,
    files: realFiles,
    timers,
    clock: timers,
    cacheBytes: 256 * 1024,
    ...options,
  });
}

/** On a database that is closed. */
export function querySql(directory: string, sql: string): unknown[] {
  const database = new Sqlite(`${directory}/live.db`, { readonly: true });
  try {
    return database.prepare(sql).raw().all();
  } finally {
    database.close();
  }
}

export function executeSql(directory: string, sql: string): void {
  const database = new Sqlite(`${directory}/live.db`);
  database.exec(sql);
  database.close();
  trustAsAfterKill(directory);
}

/** As it stands in the table. */
export interface StoredRow {
  readonly id: number;
  readonly space: number;
  readonly slot: number;
  readonly name: Buffer;
  readonly type: number;
  /** A bigint only beyond 2^53. */
  readonly expiresMs: bigint | number | null;
  readonly version: number;
  /** The bytes, or how many they are: then they stay in the file. */
  readonly value: Buffer | number | null;
}

export interface ModelRow extends Omit<StoredRow, 'value'> {
  readonly value: Buffer | null;
}

interface ModelState {
  readonly rows: Map<number, ModelRow>;
  readonly spaces: number[];
  readonly sessions: Map<number, SessionRow>;
  readonly ownedSlots: readonly SlotRange[];
  readonly index: number;
  readonly counter: number;
  readonly applyVersion: number;
}

/** What the keyspace in memory does with a disk, done as simply as possible. */
export class StateModel {
  rows = new Map<number, ModelRow>();
  spaces = Array.from({ length: databaseCount }, (_, db) => firstSpaceOf(db));
  sessions = new Map<number, SessionRow>();
  ownedSlots: readonly SlotRange[] = [];
  index = 0;
  counter = 0;
  applyVersion = 1;
  /** What the file has. */
  #stored: ModelState;
  /** After each write-back, by its index. */
  readonly #history = new Map<number, ModelState>();
  /** By space and name. */
  readonly #ids = new Map<string, number>();
  #generation: number | undefined;

  constructor() {
    this.#stored = this.#keep();
  }

  #keep(): ModelState {
    const state = this.#copy();
    this.#history.set(state.index, state);
    return state;
  }

  /** The file has this already. `flushed`: a database, and its space. */
  begin(
    rows: readonly ModelRow[],
    options: {
      readonly index: number;
      readonly counter: number;
      readonly flushed: readonly [db: number, space: number];
    },
  ): void {
    for (const row of rows) {
      this.rows.set(row.id, row);
      this.#ids.set(placeOf(row.space, row.name), row.id);
    }
    this.index = options.index;
    this.counter = options.counter;
    this.spaces[options.flushed[0]] = options.flushed[1];
    this.#stored = this.#keep();
  }

  /** Keys that the file has. */
  get storedCount(): number {
    return this.#stored.rows.size;
  }

  #copy(): ModelState {
    const { ownedSlots, index, counter, applyVersion } = this;
    const rows = new Map(this.rows);
    const sessions = new Map(this.sessions);
    const spaces = [...this.spaces];
    return { rows, spaces, sessions, ownedSlots, index, counter, applyVersion };
  }

  /** Back to what the file has, as after a kill. */
  forget(): void {
    const { rows, spaces, sessions, ...numbers } = this.#stored;
    this.rows = new Map(rows);
    this.spaces = [...spaces];
    this.sessions = new Map(sessions);
    Object.assign(this, numbers);
    this.#generation = undefined;
    for (const row of rows.values()) this.#ids.set(placeOf(row.space, row.name), row.id);
  }

  draw(): number {
    this.counter += 1;
    return this.counter;
  }

  set(name: string, value: Buffer | null, expiresMs: ModelRow['expiresMs'] = null, db = 0): void {
    const space = this.spaces[db]!;
    const bytes = Buffer.from(name);
    const old = this.#find(space, bytes);
    const version = this.draw();
    const row = old ?? { id: version, space, slot: keySlot(bytes), name: bytes, type: 1 };
    this.#ids.set(placeOf(space, bytes), row.id);
    this.rows.set(row.id, { ...row, value, expiresMs, version });
  }

  delete(name: string, db = 0): void {
    const row = this.#find(this.spaces[db]!, Buffer.from(name));
    if (row !== undefined) this.rows.delete(row.id);
  }

  flushDatabase(db: number): void {
    const space = this.spaces[db]!;
    for (const row of [...this.rows.values()]) if (row.space === space) this.rows.delete(row.id);
    this.spaces[db] = databaseCount + this.draw();
  }

  flushAll(): void {
    this.rows.clear();
    this.#generation = this.draw();
  }

  /** Writes back what has changed since the last time, in slices, in no particular order. */
  writeBack(disk: Disk, random: SeededRandom, done: () => void = () => {}): void {
    this.index += 1 + random.below(5);
    const stored = this.#stored;
    disk.begin(this.#head());
    const before = this.#generation === undefined ? stored.rows : new Map<number, ModelRow>();
    const changed = [...this.rows.values()].filter((row) => before.get(row.id) !== row);
    changed.sort(() => random.below(3) - 1);
    while (changed.length > 0) {
      const slice = changed.splice(0, 1 + random.below(50));
      const long = slice.filter(({ value }) => (value?.length ?? 0) > 5000);
      const short = slice.filter((row) => !long.includes(row));
      disk.write(Buffer.concat(short.map((row) => packChange(row, before.get(row.id)))));
      for (const row of long) {
        const packed = packChange({ ...row, value: null }, before.get(row.id));
        disk.writeLong(packed, row.value!);
      }
    }
    disk.commit(done);
    this.#stored = this.#keep();
    this.#generation = undefined;
  }

  #head(): WriteBackHead {
    const stored = this.#stored;
    const { index, counter, applyVersion, spaces, ownedSlots, sessions } = this;
    const deleted = [...stored.rows.values()]
      .filter(({ id, space }) => !this.rows.has(id) && spaces.includes(space))
      .map(({ id }) => id);
    return {
      index,
      term: 1,
      stamp: 1_000_000 + index,
      counter,
      applyVersion,
      spaces: [...spaces],
      ownedSlots,
      scripts: [],
      removedScripts: [],
      generation: this.#generation,
      deleted: [Float64Array.from(this.#generation === undefined ? deleted : [])],
      sessions: [...sessions.values()].filter((row) => stored.sessions.get(row.session) !== row),
      closedSessions: [...stored.sessions.keys()].filter((session) => !sessions.has(session)),
    };
  }

  /** The disk holds this, as of the last write-back or of an earlier one. */
  assertStored(
    state: StoredState,
    disk: Pick<SqliteDisk, 'loadNow'>,
    index = this.#stored.index,
  ): void {
    const stored = this.#history.get(index);
    assert(stored !== undefined, `There was no write-back of index ${index}`);
    assert.deepEqual(state, {
      index: stored.index,
      term: stored.index === 0 ? 0 : 1,
      stamp: stored.index === 0 ? 0 : 1_000_000 + stored.index,
      counter: stored.counter,
      applyVersion: stored.applyVersion,
      spaces: stored.spaces,
      ownedSlots: stored.ownedSlots,
      scripts: [],
      libraries: [],
      sessions: [...stored.sessions.values()],
    });
    const rows: StoredRow[] = [];
    disk.loadNow(Number.POSITIVE_INFINITY, (slice) => rows.push(...unpackRows(slice)));
    assert.deepEqual(
      rows,
      [...stored.rows.values()].sort((a, b) => a.id - b.id),
    );
  }

  #find(space: number, name: Buffer): ModelRow | undefined {
    return this.rows.get(this.#ids.get(placeOf(space, name)) ?? 0);
  }
}

function placeOf(space: number, name: Uint8Array): string {
  return `${space} ${Buffer.from(name).toString('latin1')}`;
}

/** `before` is what the file has of it. */
export function packChange(row: ModelRow, before: ModelRow | undefined): Buffer {
  const { name, value, expiresMs } = row;
  const nameLength = name.length;
  const valueLength = value?.length ?? 0;
  const isSameValue = before?.value === value && value !== null;
  const packer = new RowPacker(rowByteLength(nameLength, valueLength));
  packer.add({
    ...row,
    kind: before === undefined ? insertKind : isSameValue ? updateHeadKind : updateKind,
    // When the file has the row already, only its kind says what is new.
    ...(before === undefined ? {} : { slot: 0xffff, space: -1 }),
    expiry: expiresMs ?? 0,
    nameLength,
    valueLength,
    isValueApart: value === null,
  });
  packer.addData(name, 0, nameLength);
  if (value !== null) packer.addData(value, 0, valueLength);
  return packer.take();
}

/** What `load` gives. Of a value that stayed in the file, the length. */
export function unpackRows(slice: Buffer): StoredRow[] {
  const rows: StoredRow[] = [];
  for (let offset = 0; offset < slice.length;) {
    assert.equal(slice.readUInt8(offset), insertKind);
    const nameEnd = offset + rowHeadBytes + slice.readUInt32LE(offset + 4);
    const valueLength = slice.readUInt32LE(offset + 8);
    const flags = slice.readUInt32LE(offset + 12);
    const isWhole = (flags & noValueFlag) === 0;
    const expiresMs = slice.readBigInt64LE(offset + 32);
    const isExact = expiresMs <= BigInt(Number.MAX_SAFE_INTEGER);
    rows.push({
      id: slice.readDoubleLE(offset + 16),
      space: slice.readDoubleLE(offset + 40),
      slot: slice.readUInt16LE(offset + 2),
      name: Buffer.from(slice.subarray(offset + rowHeadBytes, nameEnd)),
      type: slice.readUInt8(offset + 1),
      expiresMs: (flags & expiresFlag) === 0 ? null : isExact ? Number(expiresMs) : expiresMs,
      version: slice.readDoubleLE(offset + 24),
      value: isWhole
        ? Buffer.from(slice.subarray(nameEnd, nameEnd + valueLength))
        : valueLength || null,
    });
    offset += rowByteLength(nameEnd - offset - rowHeadBytes, isWhole ? valueLength : 0);
    assert.equal(offset % 8, 0);
  }
  return rows;
}

/** Everything that a state can go through between two write-backs. */
export function change(model: StateModel, random: SeededRandom): void {
  const db = random.pick([0, 0, 0, 3]);
  for (let i = random.below(200); i >= 0; i--) {
    const name = `key:${random.below(300)}`;
    const expiresMs = random.pick([null, null, 1000 + i, 2n ** 60n + BigInt(i)]);
    const chance = random.below(10);
    if (chance === 0) model.delete(name, db);
    else if (chance === 1) model.set(name, null, expiresMs, db);
    else model.set(name, Buffer.alloc(random.below(40) ** 2 * 5, `${i} `), expiresMs, db);
  }
  if (random.below(8) === 0) model.flushDatabase(db);
  if (random.below(12) === 0) {
    model.flushAll();
    if (random.below(2) === 0) model.set('key:1', Buffer.from('after it'));
  }
  if (random.below(3) === 0) {
    const session = random.below(4);
    if (!model.sessions.delete(session)) {
      const bytes = Buffer.alloc(16, `${random.below(100)}`);
      const replies = Buffer.alloc(random.below(3000), 'r');
      const numbers = { lastTaken: random.below(9), confirmed: 0 };
      const ids = { session, incarnation: bytes, server: bytes };
      model.sessions.set(session, { ...ids, ...numbers, replies });
    }
    const sorted = [...model.sessions].sort(([a], [b]) => a - b);
    model.sessions = new Map(sorted);
  }
  if (random.below(5) === 0) model.ownedSlots = [[random.below(50), 100 + random.below(50)]];
}

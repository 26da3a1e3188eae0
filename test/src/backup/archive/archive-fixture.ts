// Groups with a real state machine and a log in memory, their uploader, and a clock that tests move.

import fs from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { Entry, SnapshotManifest } from '../../../../raft/internal.js';
import { type RecordPlace, takeSlotsArgs } from '../../../../sqlite-sm/internal.js';
import { Objects, replayArchive } from '../../../../src/backup/archive/index.js';
import { openNewest } from '../../../../src/backup/archive/opening.js';
import { Uploader } from '../../../../src/backup/archive/uploader.js';
import { type Bound, unheard } from '../../../../src/backup/offline/index.js';
import { type ArchiveSource, LogSource } from '../../../../src/group/index.js';
import { encodeBatch, makeDirectory, openMachine } from '../../../sqlite-sm/machine-fixture.js';
import { MemoryStore } from '../../object-store/memory-store.js';

export const hourMs = 3_600_000;
export const dayMs = 24 * hourMs;

export class Group {
  readonly machine = openMachine(makeDirectory());
  /** Each is in a segment of its own. */
  readonly entries: Entry[] = [];
  readonly backlog = { archivedIndex: 0 };
  readonly source: ArchiveSource;
  leftOut: RecordPlace[] = [];
  baseIndex = 0;
  term = 1;
  isLed = true;

  constructor() {
    const { entries, machine, backlog } = this;
    const baseIndex = () => this.baseIndex;
    const log = new LogSource({
      journal: {
        at: (index: number) => ({ ...entries[index - 1]!, segmentNumber: index, offset: 0 }),
        get baseIndex() {
          return baseIndex();
        },
        get lastIndex() {
          return entries.length;
        },
      },
      machine,
      backlog,
      confirmState: async () => this.isLed,
      events: () => [],
    } as never);
    let file: Buffer;
    this.source = {
      position: log.position.bind(log),
      locate: log.locate.bind(log),
      release: log.release.bind(log),
      readLog: async (index, at) => entries[index - 1]!.payload.subarray(at, at + 1024 * 1024),
      async beginBase() {
        const path = makeDirectory();
        const at = await new Promise((done) => machine.writeSnapshot(path, (_, it) => done(it)));
        file = fs.readFileSync(join(path, 'data.db'));
        const files = [{ name: 'data.db', byteLength: file.length, crc32: crc32(file) }];
        return { leaseId: '', manifest: { ...(at as SnapshotManifest), files } };
      },
      readBase: async (_pin, _name, offset) => file.subarray(offset),
      renewBase: async () => {},
      endBase: async () => {},
    };
  }

  append(stamp: number, command: readonly (string | Buffer)[], isCommitted = true): void {
    const payload = encodeBatch([[...command]]);
    const head = {
      index: this.entries.length + 1,
      term: this.term,
      stamp,
      kind: 'command',
    } as const;
    this.entries.push({ ...head, payload, byteLength: payload.length, checksum: crc32(payload) });
    if (isCommitted) this.machine.apply({ ...head, payload });
  }
}

/** The key `b` is in group 1, and `a` in group 2. */
export class Site {
  readonly store: MemoryStore;
  readonly objects: Objects;
  readonly groups = new Map([1, 2].map((number) => [number, new Group()]));
  removedGroups: number[] = [];
  users: string | undefined;
  encryptTo: string | undefined;
  keepMsOfOthers = 0;
  wallOffsetMs = 0;
  uploader: Uploader | undefined;

  constructor(store = new MemoryStore()) {
    const firstMs = Date.parse('2026-03-01T00:00:00Z');
    this.store = store;
    this.objects = new Objects(store, '');
    store.nowMs ||= firstMs;
    this.group(1).append(firstMs, takeSlotsArgs([[0, 8191]]));
    this.group(2).append(firstMs, takeSlotsArgs([[8192, 16_383]]));
  }

  group(number: number): Group {
    return this.groups.get(number)!;
  }

  /** Sets both keys a second later, and returns that time. */
  write(value: string): number {
    this.store.nowMs += 1000;
    this.group(1).append(this.store.nowMs, ['SET', 'b', value]);
    this.group(2).append(this.store.nowMs, ['SET', 'a', value]);
    return this.store.nowMs;
  }

  /** One upload after `ms`, by a new uploader if there is none. */
  async upload(ms = 5000): Promise<void> {
    const { store } = this;
    store.nowMs += ms;
    this.uploader ??= await Uploader.open({
      objects: this.objects,
      clusterId: 'c',
      encryptTo: this.encryptTo,
      keepMs: 7 * dayMs,
      cluster: async () => ({
        groups: [...this.groups]
          .filter(([group]) => !this.removedGroups.includes(group))
          .map(([group, { source, leftOut }]) => {
            return { group, leftOut, replicas: [{ serverNumber: 1, source }] };
          }),
        removedGroups: this.removedGroups,
        users: this.users,
        keepMs: this.keepMsOfOthers,
      }),
      clock: { wallMs: () => store.nowMs + this.wallOffsetMs, monotonicMs: () => store.nowMs },
      timers: { every: () => () => {} },
      random: () => 0,
      log() {},
    });
    await this.uploader.upload();
  }

  /** With maintenance, and the upload that saves its results. */
  async settle(ms = 5000): Promise<void> {
    await this.upload(ms);
    await this.uploader!.maintenance.run();
    await this.upload();
  }

  get work() {
    return { scratch: makeDirectory, checkFreeSpace() {}, progress: unheard };
  }

  async restore(ms?: number, salvages = false) {
    const bound: Bound = ms === undefined ? { kind: 'all' } : { kind: 'time', ms };
    const archive = await openNewest(this.objects);
    const moment = await replayArchive(archive, bound, { ...this.work, salvages });
    const values = ['b', 'a'].map((key, at) => {
      const machine = openMachine(makeDirectory(), { restoreFrom: () => moment.groups[at]!.files });
      const value = String(machine.read(0, [Buffer.from('GET'), Buffer.from(key)], 0));
      machine.close();
      return value;
    });
    return { ...moment, values: values.join() };
  }

  async valuesAt(ms?: number): Promise<string> {
    return (await this.restore(ms)).values;
  }

  close(): void {
    for (const { machine } of this.groups.values()) machine.close();
  }
}

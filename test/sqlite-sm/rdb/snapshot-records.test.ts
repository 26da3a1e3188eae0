// The records that are written from a snapshot: what they have, and in which form.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import {
  Crc64,
  fileEnd,
  fileHead,
  keySlot,
  type RdbKey,
  type RecordOptions,
  readRdbFile,
  type SlotRange,
  SnapshotRecords,
  sealPayload,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import { MachineHarness, removeDirectories } from '../machine-fixture.js';
import { takeSnapshot } from '../snapshot-fixture.js';

const allSlots: readonly SlotRange[] = [[0, 16383]];

describe('Records of a snapshot', () => {
  let harness: MachineHarness;

  beforeEach(() => {
    harness = new MachineHarness();
    harness.raiseVersion();
    harness.run(...takeSlotsArgs(allSlots));
  });
  afterEach(() => {
    harness.machine.close();
    removeDirectories();
  });

  async function exported(options: Partial<RecordOptions> = {}, slots = allSlots) {
    const { directory } = await takeSnapshot(harness.machine);
    const usual = { format: 'redis-7.2', nowMs: 0, isOnlyLibraries: false } as const;
    const records = new SnapshotRecords(directory, { ...usual, ...options });
    const { version } = records.survey();
    const chunks = [fileHead(version)];
    const steps = records.records({ slots, libraries: [] });
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) chunks.push(step.value);
    records.close();
    chunks.push(fileEnd(new Crc64().add(Buffer.concat(chunks))));
    const keys = new Map<string, RdbKey>();
    for await (const record of readRdbFile(inTurn(chunks))) {
      if (record.kind === 'key') keys.set(String(record.name), record);
    }
    return { version, chunks, keys, counts: step.value };
  }

  async function* inTurn(chunks: readonly Buffer[]): AsyncIterable<Buffer> {
    yield* chunks;
  }

  function restore(name: string, { contents, version }: RdbKey): void {
    assert.equal(harness.run('RESTORE', name, '0', sealPayload(contents, version)), '+OK');
  }

  it('have the lowest version that holds them', async () => {
    for (const [version, ...command] of [
      [6, 'HSET', 'hash', 'field', 'value'],
      [8, 'ZADD', 'scores', '1', 'member'],
      [9, 'XADD', 'events', '1-1', 'field', 'value'],
      [10, 'XDEL', 'events', '1-1'],
      [10, 'XGROUP', 'CREATE', 'events', 'group', '0'],
      [11, 'XGROUP', 'CREATECONSUMER', 'events', 'group', 'never active'],
      [6, 'FLUSHDB'],
    ] as const) {
      harness.run(...command);
      assert.equal((await exported()).version, version, command.join(' '));
    }
  });

  it('lack what has expired, was flushed, or is in other slots', async () => {
    harness.runIn(3, 'SET', 'flushed', 'value');
    harness.runIn(3, 'FLUSHDB');
    harness.runIn(3, 'SET', 'stays', 'value', 'PX', '2001');
    harness.run('SET', 'due', 'value', 'PX', '2000');
    harness.run('HSETEX', 'all due', 'PX', '2000', 'FIELDS', '1', 'field', 'value');
    harness.run('SET', 'elsewhere', 'value');
    const slot = keySlot(Buffer.from('elsewhere'));
    const others: SlotRange[] = [
      [0, slot - 1],
      [slot + 1, 16383],
    ];
    const { keys, counts } = await exported({ nowMs: harness.nowMs + 2000 }, others);
    const found = [...keys].map(([name, { db, expiresMs }]) => [name, db, expiresMs]);
    assert.deepEqual(found, [['stays', 3, harness.nowMs + 2001]]);
    assert.deepEqual([counts.keys, counts.databaseMax], [1, 3]);
  });

  it('have times beyond 53 bits exactly, and the file can be read', async () => {
    harness.run('SET', 'key', 'value', 'PXAT', '9223372036854775807');
    const { chunks, keys } = await exported();
    assert.equal(keys.get('key')!.expiresMs, Number.MAX_SAFE_INTEGER);
    assert(Buffer.concat(chunks).includes(Buffer.from('fcffffffffffffff7f', 'hex')));
  });

  it('give a hash for Redis 7.2 the time of its last field, when all have one', async () => {
    const { nowMs } = harness;
    for (const key of ['all', 'some', 'sooner']) {
      harness.run('HSETEX', key, 'PX', '10', 'FIELDS', '1', 'due', '0');
      harness.run('HSETEX', key, 'PX', '5000', 'FIELDS', '1', 'first', '1');
      harness.run('HSETEX', key, 'PX', '9000', 'FIELDS', '1', 'last', '2');
    }
    harness.run('HSET', 'some', 'never', '3');
    harness.run('PEXPIRE', 'sooner', '7000');
    const { version, keys, counts } = await exported({ nowMs: nowMs + 10 });
    const times = ['all', 'some', 'sooner'].map((name) => keys.get(name)!.expiresMs);
    assert.deepEqual(times, [nowMs + 9000, undefined, nowMs + 7000]);
    assert.deepEqual([version, counts.untimedFields, counts.untimedHashes], [7, 6, 3]);
    restore('copy', keys.get('some')!);
    assert.deepEqual(harness.run('HKEYS', 'copy'), ['first', 'last', 'never']);
  });

  for (const [format, wanted] of [
    ['redis-7.4', 12],
    ['valkey-9', 80],
  ] as const) {
    it(`keep the times of fields for ${format}`, async () => {
      harness.run('HSET', 'hash', 'never', '0');
      harness.run('HSETEX', 'hash', 'PX', '9000', 'FIELDS', '1', 'last', '2');
      harness.run('HSETEX', 'hash', 'PX', '5000', 'FIELDS', '1', 'first', '1');
      const { version, keys, counts } = await exported({ format });
      assert.deepEqual([version, counts.untimedFields], [wanted, 0]);
      restore('copy', keys.get('hash')!);
      const times = harness.run('HPTTL', 'copy', 'FIELDS', '3', 'never', 'first', 'last');
      assert.deepEqual(times, [-1, 5000, 9000]);
    });
  }

  it('keep the pending entries of many groups and consumers apart', async () => {
    for (let id = 1; id <= 120; id++) harness.run('XADD', 'events', `${id}-0`, 'n', `${id}`);
    // Their numbers have one digit and two, and the consumers of groups alternate.
    const groups = Array.from({ length: 12 }, (_, at) => `group ${12 - at}`);
    for (const group of groups) harness.run('XGROUP', 'CREATE', 'events', group, '0');
    for (const consumer of ['b', 'a', 'b', 'c']) {
      for (const [at, group] of groups.entries()) {
        const count = ['COUNT', `${at + 1}`];
        harness.run('XREADGROUP', 'GROUP', group, consumer, ...count, 'STREAMS', 'events', '>');
      }
    }
    harness.run('XCLAIM', 'events', 'group 3', 'c', '0', '2-0', 'RETRYCOUNT', '7');
    restore('copy', (await exported()).keys.get('events')!);
    const [original, copy] = ['events', 'copy'].map((key) =>
      harness.run('XINFO', 'STREAM', key, 'FULL', 'COUNT', '0'),
    );
    assert.deepEqual(copy, original);
  });

  it('come in short chunks, also of large values', async () => {
    const items = Array.from({ length: 3000 }, (_, at) => `${at}`.padEnd(1000));
    harness.run('RPUSH', 'list', ...items);
    harness.run('SETRANGE', 'string', '1000000', 'end');
    const { chunks, keys } = await exported();
    // A chunk is a view of what was made at one time.
    const ofList = chunks.slice(1, 8).map(({ buffer }) => buffer.byteLength);
    assert(Math.max(...ofList) < 300_000, String(ofList));
    assert(chunks.every(({ length }) => length <= 256 * 1024));
    restore('copy', keys.get('list')!);
    assert.deepEqual(harness.run('LRANGE', 'copy', '0', '-1'), items);
  });
});

import assert from 'node:assert/strict';
import fs from 'node:fs';
import {
  applyVersionMax,
  isDamage,
  raiseVersionArgs,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import { ElementRows } from '../../../sqlite-sm/storage/disk/element-rows.js';
import {
  findLargeSnapshotDamage,
  findSnapshotDamage,
} from '../../../sqlite-sm/storage/disk/integrity.js';
import { LiveDatabase } from '../../../sqlite-sm/storage/disk/live-database.js';
import { RowReader } from '../../../sqlite-sm/storage/disk/row-reader.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { elementTablesAt } from '../../../sqlite-sm/storage/element-schema.js';
import { machineFiles } from '../../../src/disk/files.js';
import {
  type Argument,
  encodeBatch,
  MachineHarness,
  removeDirectories,
  SeededRandom,
} from '../machine-fixture.js';
import { compareWithPagedOut, compareWithRestless, pageOut } from '../restless-machine.js';
import { takeSnapshot } from '../snapshot-fixture.js';

const tables =
  'elements hash_fields list_items set_members sorted_set_members stream_entries'.split(' ');
const lengths = [
  0, 5, 512, 513, 975, 976, 1009, 1010, 1349, 1900, 2048, 3000, 4058, 9000, 65_536, 65_537,
];

/** Zeros and invalid UTF-8, because SQLite joins the parts as text. */
const bytesOf = (length: number, mark = 1) =>
  Buffer.alloc(length, Buffer.of(0, 255, mark, 0xc3, 7));

function additions(length: number, mark = 1): Argument[][] {
  const bytes = bytesOf(length, mark);
  return [
    ['HSET', '{t}hash', `f${mark}`, bytes, bytes, mark % 2 === 0 ? '' : bytes],
    ['RPUSH', '{t}list', bytes, 'short'],
    ['SADD', '{t}set', bytes],
    ['ZADD', '{t}zset', `${mark}.5`, bytes],
    ['XADD', '{t}stream', '*', 'f', bytes],
    ['JSON.SET', '{t}json', '$', JSON.stringify(Array(length >> 1).fill(mark))],
  ];
}

function randomCommand(random: SeededRandom): Argument[] {
  const [length, mark] = [random.pick(lengths), random.below(6)];
  const added = random.pick(additions(length, mark));
  if (random.below(2) === 0) return added;
  if (random.below(20) === 0) return random.pick([['DEL', added[1]!], ['FLUSHDB'], ['FLUSHALL']]);
  return random.pick([
    ['COPY', added[1]!, `{t}copy${mark}`, 'REPLACE'],
    ['HDEL', '{t}hash', `f${mark}`],
    ['LSET', '{t}list', `${mark}`, bytesOf(length)],
    ['LTRIM', '{t}list', '1', '-2'],
    ['SPOP', '{t}set'],
    ['ZPOPMIN', '{t}zset'],
    ['XTRIM', '{t}stream', 'MAXLEN', `${mark}`],
    ['JSON.ARRINSERT', '{t}json', '$', '0', `${mark}`],
  ]);
}

describe('Long elements', () => {
  let harness: MachineHarness;
  beforeEach(() => {
    harness = new MachineHarness();
  });
  afterEach(() => {
    harness.machine.close();
    removeDirectories();
  });

  async function query(...statements: string[]): Promise<unknown[][]> {
    const file = new Sqlite(`${(await takeSnapshot(harness.machine)).directory}/data.db`);
    const results = statements.map((sql) => file.prepare(sql).all());
    file.close();
    return results;
  }

  it('look the same in a snapshot with and without tails', async () => {
    const results: unknown[] = [];
    for (const version of [17, 18]) {
      harness.machine.close();
      harness = new MachineHarness();
      harness.run(...raiseVersionArgs(version));
      for (const [mark, length] of lengths.entries())
        for (const args of additions(length, mark)) harness.run(...args);
      const [views, ...rows] = await query(
        `SELECT name FROM sqlite_schema WHERE type = 'view' AND name != 'keys' ORDER BY name`,
        ...tables.map((table) => `SELECT * FROM ${table}`),
      );
      assert.deepEqual(views, version === 17 ? [] : tables.map((name) => ({ name })));
      results.push(rows);
    }
    assert.deepEqual(results[0], results[1]);
  });

  for (const length of [1000, 1500, 2048, 4096]) {
    it(`take little more than their ${length} bytes`, async () => {
      harness.raiseVersion();
      for (let i = 0; i < 1000; i++) harness.run('XADD', 's', '*', 'f', bytesOf(length));
      const { size } = fs.statSync(`${(await takeSnapshot(harness.machine)).directory}/data.db`);
      assert(size < 1.2 * 1000 * length, `${size} bytes`);
    });
  }

  it('take no more space after scattered overwrites', async () => {
    const sizeNow = async () =>
      fs.statSync(`${(await takeSnapshot(harness.machine)).directory}/data.db`).size;
    const write = (field: number, mark: number) =>
      harness.run('HSET', 'h', `f${field}`, bytesOf(1024, mark));
    harness.raiseVersion();
    for (let field = 0; field < 1000; field++) write(field, 1);
    const before = await sizeNow();
    for (let field = 0; field < 1000; field += 4) write(field, 2);
    assert.equal(await sizeNow(), before);
  });

  for (const compare of [compareWithRestless, compareWithPagedOut]) {
    it(`survive an upgrade, restarts and snapshots (${compare.name}) [slow]`, async () => {
      const random = new SeededRandom(1);
      const some = (length: number) => Array.from({ length }, () => randomCommand(random));
      const commands = [
        raiseVersionArgs(17),
        takeSlotsArgs([[0, 16383]]),
        ...some(150),
        raiseVersionArgs(applyVersionMax),
        ...some(500),
      ];
      const entries = commands.map((args, at) => ({
        index: at + 1,
        term: 1,
        stamp: 1000 + at,
        kind: 'command' as const,
        payload: encodeBatch([args]),
      }));
      await compare(entries, random);
    });
  }

  it('leave no tails behind, and share none [slow]', async () => {
    const random = new SeededRandom(2);
    harness.raiseVersion();
    for (const args of additions(2000)) harness.run(...args);
    harness.run('RPUSH', '{t}list', ...Array(2500).fill(bytesOf(1000)));
    for (let i = 0; i < 400; i++) {
      if (i % 3 === 0) await pageOut(harness.machine);
      harness.run(...randomCommand(random));
    }
    assert.deepEqual(
      await query(...tables.map((table) => `SELECT tail_id AS tail FROM ${table}_tails`)),
      await query(...tables.map((table) => `SELECT tail FROM ${table}_rows WHERE tail ORDER BY 1`)),
    );
  });

  for (const order of ['before', 'after']) {
    it(`of sets keep their times if the table got tails ${order} that column`, async () => {
      const long = bytesOf(2000);
      harness.run(...raiseVersionArgs(21));
      harness.run('SADD', 'old', 'a', order === 'before' ? long : 'b');
      // The rows are written while the table lacks the column.
      assert.deepEqual(await query('SELECT count(*) AS n FROM set_members'), [[{ n: 2 }]]);
      harness.raiseVersion();
      harness.run('SADDEX', 'old', 'PXAT', '5000000', 'MEMBERS', '1', 'c');
      await query();
      harness.run('SADDEX', 'old', 'PXAT', '6000000', 'MEMBERS', '1', bytesOf(3000, 2));
      harness.run('SADD', 'old', ...Array.from({ length: 600 }, (_, at) => `m${at}`));
      await query();
      harness.run('COPY', 'old', 'copy');
      const digest = harness.machine.digest();
      harness.reopen();
      assert.equal(harness.machine.digest(), digest);
      const members = ['MEMBERS', '3', 'a', 'c', bytesOf(3000, 2)];
      assert.deepEqual(harness.run('SPEXPIRETIME', 'copy', ...members), [-1, 5_000_000, 6_000_000]);
      const [rows] = await query(
        'SELECT DISTINCT length(member) AS bytes, expires_ms FROM set_members WHERE expires_ms > 0',
      );
      assert.deepEqual(rows, [
        { bytes: 1, expires_ms: 5_000_000 },
        { bytes: 3000, expires_ms: 6_000_000 },
      ]);
    });
  }

  it('are damaged without their tail', async () => {
    harness.raiseVersion();
    harness.run('RPUSH', 'list', bytesOf(2000));
    const { directory } = await takeSnapshot(harness.machine);
    harness.machine.close();
    for (const path of [`${directory}/data.db`, `${harness.directory}/live.db`])
      new Sqlite(path).exec('DELETE FROM list_items_tails').close();
    const bytes = fs.readFileSync(`${directory}/data.db`);
    const file = { readSync: (target: Uint8Array, at: number) => bytes.copy(target, 0, at) };
    for (const found of [findSnapshotDamage(directory), findLargeSnapshotDamage(directory, file)])
      assert.match(found ?? '', /tail 1 of an element is missing/);
    const live = LiveDatabase.open(machineFiles, `${harness.directory}/live.db`, {});
    const rows = new ElementRows(live.database, live.file, elementTablesAt(applyVersionMax));
    assert.throws(() => new RowReader(rows).next(), isDamage);
    live.close();
  });
});

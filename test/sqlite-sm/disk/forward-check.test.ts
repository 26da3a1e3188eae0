import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import { convertToSnapshot } from '../../../sqlite-sm/machine/inspect.js';
import { pageBytes } from '../../../sqlite-sm/storage/database.js';
import { findLargeSnapshotDamage } from '../../../sqlite-sm/storage/disk/integrity.js';
import { makeDirectory, removeDirectories, SeededRandom } from '../machine-fixture.js';
import { openDisk, querySql, StateModel } from './disk-fixture.js';

describe('The check of a snapshot that is larger than the page cache', () => {
  let directory: string;
  let intact: Buffer;

  before(() => {
    directory = makeDirectory();
    const { disk } = openDisk(directory);
    const model = new StateModel();
    model.applyVersion = 17;
    for (let at = 0; at < 12; at++) model.set(`${at}`, Buffer.alloc(at * 1000, `${at}`));
    model.writeBack(disk, new SeededRandom(1));
    for (const name of ['9', '10']) model.delete(name);
    model.writeBack(disk, new SeededRandom(1));
    disk.close();
    convertToSnapshot(`${directory}/live.db`);
    intact = fs.readFileSync(`${directory}/live.db`);
  });
  after(removeDirectories);

  function check(damage: (bytes: Buffer) => void): string | undefined {
    const bytes = Buffer.from(intact);
    damage(bytes);
    fs.writeFileSync(`${directory}/data.db`, bytes);
    const readSync = (target: Buffer, position: number) => bytes.copy(target, 0, position);
    return findLargeSnapshotDamage(directory, { readSync });
  }

  const pages = (where: string) =>
    querySql(directory, `SELECT pageno FROM dbstat WHERE ${where}`).flat() as number[];
  const startOf = (page: number): number => (page - 1) * pageBytes;

  it('accepts an intact file with free pages', () => {
    assert.equal(
      check(() => {}),
      undefined,
    );
  });

  it('finds any used page that was overwritten', () => {
    for (const page of pages('pageno > 1')) {
      assert(
        check((bytes) => bytes.fill(0xa5, startOf(page), startOf(page + 1))),
        `page ${page}`,
      );
    }
  });

  it('finds a page of strings that is also in the free list', () => {
    const used = pages("name = 'string_tails'").at(-1)!;
    const found = check((bytes) => bytes.writeUInt32BE(used, startOf(bytes.readUInt32BE(32)) + 8));
    assert.match(found ?? '', /is used twice/);
  });

  it('finds pages that the free list has lost', () => {
    assert.match(check((bytes) => bytes.fill(0, 32, 40)) ?? '', /is never used/);
  });
});

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { keySlot } from '../../../../../sqlite-sm/index.js';
import { Exclusion } from '../../../../../src/migration/import/exclusion.js';
import { loadCopy } from '../../../../../src/migration/import/follow/first-copy.js';
import type { Scope } from '../../../../../src/migration/import/follow/translation.js';
import { removeDirectories } from '../../../../sqlite-sm/machine-fixture.js';
import { FakeHolt, scopeOf } from './fixture.js';

const text = (value: string) => `${String.fromCharCode(value.length)}${value}`;
const stringKey = (name: string, value: string) => `\0${text(name)}${text(value)}`;
/** The module's number, and no data. */
const moduleKey = (name: string) => `\x07${text(name)}\x81${'\x01'.repeat(8)}\0`;

describe('The first copy of an import', () => {
  let holt: FakeHolt;
  let notes: string[];

  async function load(records: string[], given: Partial<Scope>) {
    const file = Buffer.from(`VALKEY080${records.join('')}\xff${'\0'.repeat(8)}`, 'latin1');
    const scope = scopeOf({ note: (_, note) => notes.push(note), ...given });
    const counts = { copied: 0, excluded: 0, foreign: 0 };
    await loadCopy(Readable.from([file]), scope, await holt.writer(), counts);
    return counts;
  }

  beforeEach(() => {
    holt = new FakeHolt(2);
    notes = [];
  });

  afterEach(() => {
    holt.close();
    removeDirectories();
  });

  it('skips the keys of slots that the shard does not own', async () => {
    await load([stringKey('a', 'live')], {});
    const records = [stringKey('a', 'old'), stringKey('b', 'own'), moduleKey('c')];
    const counts = await load(records, { ownsSlot: (slot) => slot === keySlot(Buffer.from('b')) });
    assert.deepEqual(counts, { copied: 1, excluded: 0, foreign: 2 });
    assert.deepEqual([holt.ask('get a'), holt.ask('get b')], ['live', 'own']);
    assert.match(notes[0]!, /abandoned migration.*"a" of database 0/);
  });

  it('names --exclude for a key of a module, and skips it with that', async () => {
    const records = [moduleKey('v:1'), stringKey('v:2', 'x'), stringKey('a', 'x')];
    await assert.rejects(load(records, {}), /"v:1" of database 0 belongs to a module.*--exclude/);
    const counts = await load(records, { exclusion: new Exclusion(['v:*']) });
    assert.deepEqual(counts, { copied: 1, excluded: 2, foreign: 0 });
    assert.deepEqual([holt.ask('get v:2'), holt.ask('get a')], [null, 'x']);
  });

  it("lowers Valkey's times of fields to the limit", async () => {
    const fields = [2n ** 63n - 1n, 2n ** 47n, 2n ** 45n, -1n].map((ms, at) => {
      const time = Buffer.alloc(8);
      time.writeBigInt64LE(ms);
      return `${text(`f${at}`)}${text('v')}${time.toString('latin1')}`;
    });
    await load([`\x16${text('h')}\x04${fields.join('')}`], {});
    const limit = 2 ** 46 - 1;
    assert.deepEqual(holt.ask('hpexpiretime h fields 4 f0 f1 f2 f3'), [limit, limit, 2 ** 45, -1]);
    assert.match(notes[0]!, /year 4199/);
  });
});

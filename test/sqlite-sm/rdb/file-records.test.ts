import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { MalformedRdbError, type RdbRecord, readRdbFile } from '../../../sqlite-sm/index.js';
import { preamble, rdbFile } from './rdb-file.js';
import { listpack, redisForms } from './redis-forms.js';

async function* inChunks(bytes: Buffer, chunkBytes: number): AsyncGenerator<Buffer, void, void> {
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
}

async function read(bytes: Buffer, chunkBytes = bytes.length): Promise<RdbRecord[]> {
  const records: RdbRecord[] = [];
  for await (const record of readRdbFile(inChunks(bytes, chunkBytes))) records.push(record);
  return records;
}

const milliseconds = Buffer.alloc(8);
milliseconds.writeBigInt64LE(4_102_444_800_000n);
const library = '#!lua name=lib\nredis.register_function("f", function() return 1 end)';

describe('RDB files', () => {
  for (const [server, head, version] of [
    ['Redis 7.2 and Valkey 8', 'REDIS0011', 11],
    ['Redis 7.4', 'REDIS0012', 12],
    ['Redis 8.10', 'REDIS0015', 15],
    ['Valkey 9', 'VALKEY080', 80],
    ['Valkey 9.2', 'VALKEY081', 81],
    ['Valkey 10', 'VALKEY082', 82],
  ] as const) {
    it(`of ${server} are read, with every form of value that it knows`, async () => {
      const forms = redisForms.filter((form) => {
        const isOfCandidate = form.name.endsWith('release candidate');
        const isOfOneFamily = isOfCandidate || form.version > 12;
        // Valkey has given their numbers to types of its own.
        if (version > 80 && form.version === 12) return false;
        return isOfOneFamily ? Math.min(version, 80) === form.version : form.version <= version;
      });
      const keys = forms.flatMap(({ name, contents }) => {
        // The type stands before the name of the key.
        return [contents[0]!, name, { raw: contents.subarray(1) }];
      });
      const bytes = rdbFile(head, ...preamble, 0xf5, library, ...keys);
      for (const chunkBytes of [bytes.length, 7]) {
        const [functions, ...records] = await read(bytes, chunkBytes);
        assert.deepEqual(functions, { kind: 'functions', source: Buffer.from(library) });
        assert.deepEqual(
          records.map((record) => record.kind === 'key' && [`${record.name}`, record.contents]),
          forms.map(({ name, contents }) => [name, contents]),
        );
      }
    });
  }

  it('say when keys expire, how they were used, and in which database they are', async () => {
    const bytes = rdbFile(
      'REDIS0012',
      ...preamble,
      0xfc,
      { raw: milliseconds },
      0xf8,
      5,
      0,
      'a',
      'first',
      0xfe,
      3,
      0xfb,
      1,
      0,
      0xf4,
      1,
      1,
      0,
      0xf9,
      200,
      0,
      'b',
      'second',
    );
    const [first, second] = await read(bytes);
    assert.ok(first?.kind === 'key' && second?.kind === 'key');
    assert.deepEqual([first.db, first.expiresMs, first.idleSeconds], [0, 4_102_444_800_000, 5]);
    assert.deepEqual([second.db, second.expiresMs, second.frequency], [3, undefined, 200]);
  });

  it('have hashes that refer to templates, which become ordinary hashes', async () => {
    const templates = [0xf2, 0, 1, 'unused', 0xf2, 5, 2, 'age', 'name'];
    const packed = (...texts: string[]) => {
      const bytes = listpack(texts);
      return [bytes.length, { raw: bytes }];
    };
    const file = (...keys: Parameters<typeof rdbFile>[1][]) =>
      rdbFile('REDIS0015', ...templates, ...preamble, ...keys);
    const bytes = file(30, 'packed', ...packed('5', 'old', 'Ada'), 32, 'plain', 5, 'old', 'Ada');
    const hash = Buffer.from('\x04\x02\x03age\x03old\x04name\x03Ada');
    for (const chunkBytes of [bytes.length, 1]) {
      const records = await read(bytes, chunkBytes);
      assert.deepEqual(
        records.map((record) => record.kind === 'key' && record.contents),
        [hash, hash],
      );
    }
    for (const [wrong, reason] of [
      [file(32, 'k', 4, 'a'), /no hash template 4/],
      [file(30, 'k', ...packed('5', 'old')), /listpack is damaged/],
      [file(30, 'k', ...packed('5', 'a', 'b', 'c')), /more values than fields/],
      [file(0xf2, 5, 1, 'a'), /template 5 is defined twice/],
      [file(0xf2, 6, 0), /template has no fields/],
    ] as const) {
      await assert.rejects(read(wrong), { name: 'MalformedRdbError', message: reason });
    }
  });

  it('have metadata of modules, which is dropped only if the module allows that', async () => {
    const metadata = (flags: number) => Buffer.of(0xf3, 1, flags, 0, 0, 0, 2, 9, 0);
    const [optional, required] = await read(
      rdbFile(
        'REDIS0013',
        0xfc,
        { raw: milliseconds },
        { raw: metadata(1) },
        0,
        'a',
        'x',
        { raw: metadata(0) },
        0,
        'b',
        'x',
      ),
    );
    assert.ok(optional?.kind === 'key' && required?.kind === 'key');
    const value = Buffer.from('\x00\x01x');
    assert.deepEqual([optional.contents, optional.expiresMs], [value, 4_102_444_800_000]);
    assert.deepEqual(required.contents, Buffer.concat([metadata(0), value]));
    await assert.rejects(read(rdbFile('VALKEY080', 0xf3, 'job', 0)), /while hash slots moved/);
  });

  it('of a newer Valkey are refused with the name of a key that Holt cannot store', async () => {
    await assert.rejects(read(rdbFile('VALKEY081', 23, 'tree', 0)), /"tree" is a path hash/);
    await assert.rejects(
      read(rdbFile('VALKEY082', 24, 'tags', 0)),
      /"tags" is a set whose members/,
    );
    await assert.rejects(read(rdbFile('VALKEY083', 0, 'a', 'b')), /version 83 .* too new/);
  });

  it('of Redis Enterprise are read, and an unknown opcode is named', async () => {
    const number = { raw: Buffer.of(0x80, 0, 0x12, 0x34, 0x56) };
    const fileWith = (opcode: number) => rdbFile('REDIS0011', opcode, number, 0, 'a', 'first');
    const plain = await read(rdbFile('REDIS0011', 0, 'a', 'first'));
    for (const opcode of [107, 121]) assert.deepEqual(await read(fileWith(opcode), 3), plain);
    await assert.rejects(read(fileWith(108)), /unknown type or opcode 108/);
  });

  it('are refused when they are damaged, or newer than what is known', async () => {
    const bytes = rdbFile('REDIS0011', ...preamble, 0, 'a', 'first');
    const altered = Buffer.from(bytes);
    altered[altered.length - 1]! ^= 1;
    for (const [wrong, reason] of [
      [altered, /its checksum is wrong/],
      [bytes.subarray(0, -9), /ends too early/],
      [rdbFile('REDIS0079'), /has version 79 of the format, which is too new/],
    ] as const) {
      await assert.rejects(read(wrong), (error) => {
        return error instanceof MalformedRdbError && reason.test(error.message);
      });
    }
  });
});

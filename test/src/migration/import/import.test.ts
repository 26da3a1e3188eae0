// `holt import`, and what it asks of the cluster.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { ModuleWriter } from '../../../../sqlite-sm/rdb/module-values.js';
import { RdbWriter } from '../../../../sqlite-sm/rdb/writer.js';
import { runImport } from '../../../../src/migration/import/import.js';
import { addressText } from '../../../../src/options/address.js';
import { preamble, rdbFile } from '../../../sqlite-sm/rdb/rdb-file.js';
import { ScriptedServer } from '../../cli/scripted-server.js';

const library = '#!lua name=lib\nredis.register_function("f", function() return 1 end)';

describe('holt import', () => {
  let server: ScriptedServer;
  let directory: string;

  beforeEach(async () => {
    server = await ScriptedServer.start();
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-import-'));
  });
  afterEach(async () => {
    await server.stop();
    fs.rmSync(directory, { recursive: true });
  });

  /** Imports a library, and returns what was asked about functions. */
  async function importLibrary(replace: boolean): Promise<string[]> {
    const file = join(directory, 'dump.rdb');
    fs.writeFileSync(file, rdbFile('REDIS0012', ...preamble, 0xf5, library));
    await runImport({ file, to: addressText(server.address), replace });
    return server.requests.filter((request) => request.startsWith('FUNCTION'));
  }

  /** Returns the output and the exit code. */
  async function importShown(file: string) {
    const { exitCode } = process;
    const { write } = process.stdout;
    let text = '';
    process.exitCode = 0;
    process.stdout.write = (piece) => {
      text += String(piece);
      return true;
    };
    try {
      await runImport({ file, to: addressText(server.address), replace: false });
      return { text, code: process.exitCode };
    } finally {
      process.stdout.write = write;
      process.exitCode = exitCode;
    }
  }

  function saved(name: string, ...pieces: (Buffer | string)[]): string {
    const file = join(directory, name);
    fs.writeFileSync(file, Buffer.concat(pieces.map((piece) => Buffer.from(piece))));
    return file;
  }

  const oneKey = rdbFile('REDIS0012', ...preamble, 0, 'a', 'first');
  const command = '*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$1\r\n1\r\n';
  const list = 'FUNCTION LIST LIBRARYNAME lib';
  const load = `FUNCTION LOAD REPLACE ${library}`;

  it('loads libraries of functions, again when the group has no leader', async () => {
    let tries = 0;
    server.answer = ([, subcommand]) => {
      if (subcommand === 'LIST') return '*0\r\n';
      tries += 1;
      return tries === 1 ? '-UNCERTAIN The leadership was lost\r\n' : '$3\r\nlib\r\n';
    };
    assert.deepEqual(await importLibrary(false), [list, load, load]);
  });

  it('brings the keys to another database, if the file has only one', async () => {
    const file = join(directory, 'dump.rdb');
    const run = () =>
      runImport({ file, to: addressText(server.address), replace: false, database: 16 });
    fs.writeFileSync(file, rdbFile('REDIS0012', ...preamble, 0, 'a', 'first'));
    await run();
    assert.deepEqual(server.requests.slice(0, 1), ['SELECT 16']);
    assert.match(server.requests[1]!, /^RESTORE a 0 /);
    fs.writeFileSync(file, rdbFile('REDIS0012', ...preamble, 0, 'a', 'x', 0xfe, 3, 0, 'b', 'x'));
    await assert.rejects(
      run(),
      /has keys in databases 0, 3: --database needs a file with keys of one/,
    );
  });

  it('goes on behind keys that cannot come, and lists them at the end [slow]', async () => {
    const file = join(directory, 'dump.rdb');
    const large = 'x'.repeat(65 * 1024 * 1024);
    const keys = [
      0,
      'bad',
      'x',
      1,
      'empty',
      { raw: Buffer.of(0) },
      0,
      'large',
      large,
      0,
      'good',
      'x',
    ];
    fs.writeFileSync(file, rdbFile('REDIS0012', ...preamble, ...keys));
    server.answer = ([, name]) => {
      if (name === 'bad') return '-ERR key is longer than the limit\r\n';
      return name === 'empty' ? '-ERR Bad data format\r\n' : '+OK\r\n';
    };
    const { text, code } = await importShown(file);
    assert.equal(code, 1);
    const names = server.requests.map((request) => request.split(' ')[1]);
    assert.deepEqual(names, ['bad', 'empty', 'good']);
    assert.match(text, /^imported 1 keys/);
    assert.match(text, /\nleft out 1 empty collections/);
    assert.match(text, /\nleft out the key "bad" of database 0: key is longer than the limit\n/);
    assert.match(text, /\nleft out the key "large" of database 0: it has \d+ bytes/);
  });

  it('refuses every form of an append-only file before it sends anything', async () => {
    saved('appendonly.aof.2.incr.aof', command);
    const manifest = 'file appendonly.aof.2.base.rdb seq 2 type b\n';
    const withoutChecksum = rdbFile('REDIS0004', 0, 'a', 'first').subarray(0, -8);
    const long = rdbFile('REDIS0012', 0, 'a', 'x'.repeat(1_500_000), 0, 'b', 'x'.repeat(900_000));
    for (const file of [
      saved('preamble.aof', oneKey, command),
      saved('annotated.aof', oneKey, '#TS:1754000000\r\n', command),
      saved('old.aof', withoutChecksum, command),
      saved('long.aof', long, command),
      saved('plain.aof', command),
      saved('appendonly.aof.2.base.rdb', oneKey),
      saved('appendonly.aof.manifest', manifest),
      directory,
    ]) {
      await assert.rejects(importShown(file), /append-only file.*redis-cli --rdb/, file);
    }
    assert.deepEqual(server.requests, []);
  });

  it('refuses other bytes behind the RDB data', async () => {
    for (const trailer of [oneKey, '*', `${'\0'.repeat(2_000_000)}${command}`]) {
      await assert.rejects(
        importShown(saved('dump.rdb', oneKey, trailer)),
        new RegExp(`${trailer.length} unknown bytes follow .* first ${oneKey.length} bytes`),
      );
    }
    assert.deepEqual(server.requests, []);
  });

  it('accepts padding, the end mark of redis-cli, and a base that nothing continues', async () => {
    saved('appendonly.aof.2.incr.aof');
    for (const file of [
      saved('padded.rdb', oneKey, Buffer.alloc(500)),
      saved('piped.rdb', oneKey, '0123456789abcdef0123456789abcdef01234567'),
      saved('appendonly.aof.2.base.rdb', oneKey),
    ]) {
      const { text, code } = await importShown(file);
      assert.match(text, /^imported 1 keys/);
      assert.equal(code, 0);
    }
  });

  it('exits with 1 when a key of a module or a library is left out', async () => {
    const ofModule = [1, 2, 9, 0];
    const key = await importShown(saved('key.rdb', rdbFile('REDIS0012', 7, 'json', ...ofModule)));
    assert.match(key.text, /left out the key "json" of database 0: Values of modules/);
    const own = await importShown(saved('own.rdb', rdbFile('REDIS0012', 0xf7, ...ofModule)));
    assert.match(own.text, /left out 1 records of modules/);
    server.answer = ([, subcommand]) => (subcommand === 'LIST' ? '*0\r\n' : '-ERR no engine\r\n');
    const refused = await importShown(saved('lib.rdb', rdbFile('REDIS0012', 0xf5, library)));
    assert.match(refused.text, /left out the library "lib": no engine/);
    assert.deepEqual([key.code, own.code, refused.code], [1, 0, 1]);
  });

  it('says that the search indexes of a file are left out', async () => {
    const writer = new RdbWriter();
    new ModuleWriter(writer, { name: 'ft_index0', version: 25 }).end();
    const file = saved('search.rdb', rdbFile('REDIS0012', 0xf7, ...writer.take()));
    const { text, code } = await importShown(file);
    assert.match(text, /\nleft out the definitions of search indexes.*running server\n$/);
    assert.equal(code, 0);
  });

  it('leaves a library that is there as it is, unless it is to be replaced', async () => {
    server.answer = ([, subcommand]) => (subcommand === 'LIST' ? '*1\r\n$3\r\nlib\r\n' : '+OK\r\n');
    assert.deepEqual(await importLibrary(false), [list]);
    assert.deepEqual(await importLibrary(true), [list, list, load]);
  });
});

// `holt import` of CSV and JSON files, and `holt export --format jsonl`, with a real server.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { mainPath, runHolt } from './cluster-under-test.js';
import { library, lines, Moving } from './moving/fixture.js';
import { runProgram } from './run-program.js';

describe('Loading files', () => {
  const moving = new Moving({
    serverCount: 1,
    groupCount: 2,
    serverArguments: ['--enable-debug-command', 'yes'],
  });
  const address = () => `127.0.0.1:${moving.port}`;
  const call = (line: string) => moving.holt.call(...line.split(' '));
  const argumentsOf = (options: string) => [
    mainPath,
    ...`import - --key-template k:{id} --to ${address()} ${options}`.trim().split(' '),
  ];
  async function load(input: string | Buffer, options: string, expected: number): Promise<string> {
    const { code, stdout, stderr } = await runProgram(process.execPath, argumentsOf(options), {
      input,
    });
    assert.equal(code, expected, stdout + stderr);
    return stdout + stderr;
  }
  const books = 'id,Titre "é",year\n007,The Time Machine,1895\n8,Émile,1762\n9,Emma,1815\n';
  const numbered = (count: number) =>
    `id,n\n${Array.from({ length: count }, (_, at) => `${at},${at}\n`).join('')}`;

  for (const [type, mark, read, value] of [
    ['json', '', 'JSON.GET k:8', '{"id":"8","Titre \\"é\\"":"Émile","year":1762}'],
    ['hash', ' [slow]', 'HGETALL k:8', ['id', '8', 'Titre "é"', 'Émile', 'year', '1762']],
  ] as const) {
    it(`stores and indexes rows as ${type}, and replaces keys only on request${mark}`, async () => {
      await moving.holt.pipeline(lines('HSET k:8 old 1', 'JSON.SET k:9 $ {}'));
      const options = `--as ${type} --index books`;
      assert.match(await load(gzipSync(books), options, 0), /imported 1 key .*\nleft 2 existing/);
      assert.deepEqual(await call('HGETALL k:8'), ['old', '1']);
      assert.equal(await call('JSON.GET k:9'), '{}');
      const query = '@Titre_é:machine @year:[1800 1900] @id:{007}';
      assert.deepEqual(await moving.holt.call('FT.SEARCH', 'books', query, 'NOCONTENT'), [
        1,
        'k:007',
      ]);
      assert.match(
        await load(books, `${options} --replace`, 0),
        /imported 3 .*\n.*has 3 documents/,
      );
      assert.deepEqual(await call(read), value);
    });
  }

  it('writes nothing in a dry run, or if the index is for other keys [slow]', async () => {
    assert.match(await load(books, '--index i --dry-run', 0), /would import 3 keys/);
    assert.equal(await call('FT.CREATE i ON JSON PREFIX 1 other: SCHEMA $.a TAG'), 'OK');
    assert.match(await load(books, '--index i', 1), /is for other keys/);
    assert.equal(await call('DBSIZE'), 0);
  });

  it('keeps a value that does not fit the sample, and says that the index lacks it [slow]', async () => {
    const output = await load(`${numbered(10_000)}10000,007`, '--index i', 1);
    assert.match(output, /line 10002: "007" stays text.*--text n.*--decimal\n/);
    assert.match(output, /leaves out 1 document, such as "k:10000": Invalid/);
    assert.equal(await call('JSON.GET k:10000'), '{"id":10000,"n":"007"}');
  });

  it('reports what the server refuses [slow]', async () => {
    const deep = `{"id":1,"a":${'['.repeat(5000)}${']'.repeat(5000)}}\n{"id":2}`;
    assert.match(await load(deep, '--database 3', 1), /imported 1 key.*line 1: .*nested deeper/s);
    const path = join(moving.cluster.directory, 'refused.jsonl');
    fs.writeFileSync(path, '{"key":"s","type":"string","value":"x"}\n{"library":"none"}\n');
    await moving.run(`import ${path}`, 1, /left out the library .*metadata/);
    assert.match(String(await call('INFO keyspace')), /db3:keys=1,/);
    assert.equal(await call('ACL SETUSER few on nopass +json.set ~k:0*'), 'OK');
    assert.match(await load(books, '--user few', 1), /line 3: NOPERM.*The import stopped/);
  });

  it('exports all types as lines that load again [slow]', async () => {
    const binary = Buffer.of(0xff, 0);
    const document = '{"2":1.0,"1":18446744073709551615}';
    await moving.holt.pipeline([
      ...lines(
        `JSON.SET doc $ ${document}`,
        'SET text é\r\n PXAT 4000000000000',
        'HSET hash __proto__ null 1 007',
        'RPUSH list 1 1 b',
        'SADD set a b',
        'ZADD scores 0.1 a 1e300 b',
        'ZADD endless inf a',
        'HSETEX timed PXAT 4000000000000 FIELDS 1 a b',
        'XADD stream 1-1 a b',
        'BF.ADD bloom a',
        'VADD vectors VALUES 2 1 2 a',
        'COPY hash hash DB 17',
      ),
      ['SET', binary, binary],
      library(7),
    ]);
    const state = lines(
      'DEBUG DIGEST',
      'PEXPIRETIME text',
      'HPEXPIRETIME timed FIELDS 1 a',
      'FCALL f 0',
    );
    const before = await moving.holt.pipeline(state);
    assert.match(String(before), /^[\da-f]{40},4000000000000,4000000000000,7$/);
    const exported = async (name: string, ...options: string[]): Promise<string> => {
      const path = join(moving.cluster.directory, name);
      const result = await runHolt([
        'export',
        '--connect',
        address(),
        '--to',
        path,
        '--format',
        'jsonl',
        ...options,
      ]);
      assert.deepEqual([result.code, result.stderr], [0, '']);
      return path;
    };
    const some = await exported('some', '--match', 'doc', '--match', 'te*');
    assert.deepEqual(fs.readFileSync(some, 'utf8').trim().split('\n').sort(), [
      `{"key":"doc","type":"json","value":${document}}`,
      '{"key":"text","type":"string","expiresAt":4000000000000,"value":"é\\r\\n"}',
    ]);
    const all = await exported('all');
    assert.equal(fs.readFileSync(all, 'utf8').match(/"type":"dump"/g)!.length, 6);
    await moving.holt.pipeline(lines('FLUSHALL', 'FUNCTION FLUSH'));
    await moving.run(`import ${all}`, 0, /imported 13 keys/);
    assert.deepEqual(await moving.holt.pipeline(state), before);
  });

  it('exports a table, in which formulas stay text [slow]', async () => {
    await moving.holt.pipeline([
      ['HSET', 'row:1', 'name', '=SUM(A1)', 'n', '-5'],
      ['JSON.SET', 'row:2', '$', '{"name":"Kim, Jo","tags":["a"]}'],
      ['RPUSH', 'row:3', 'x'],
      ['SET', 'other', '1'],
    ]);
    const path = join(moving.cluster.directory, 'table.csv');
    const options = ['--to', path, '--format', 'csv', '--match', 'row:*'];
    const { code, stdout, stderr } = await runHolt(['export', '--connect', address(), ...options]);
    assert.equal(code, 0, stderr);
    assert.match(stdout + stderr, /exported 2 keys.*as CSV/);
    assert.match(stdout + stderr, /left out 1 key, such as .*row:3/);
    const [head, ...rows] = fs.readFileSync(path, 'utf8').trim().split('\r\n');
    assert.deepEqual(head!.split(',').sort(), ['key', 'n', 'name', 'tags']);
    assert.match(rows.sort()[0]!, /^row:1,(?=.*'=SUM\(A1\))(?=.*(?<!')-5)/);
    assert.match(rows[1]!, /^row:2,"Kim, Jo",.*"\[""a""]"/);
  });

  it('says how far it got when the server dies, and can be run again [slow]', async () => {
    const file = numbered(30_000);
    const loading = promisify(execFile)(process.execPath, argumentsOf(''));
    const failure = loading.catch((error) => error);
    moving.atEnd(() => loading.child.kill());
    const input = loading.child.stdin!;
    input.on('error', () => input.destroy());
    input.write(file.slice(0, -100));
    await moving.replies('EXISTS k:20000', 1);
    await moving.cluster.server(1).kill9();
    input.end(file.slice(-100));
    const { code, stderr } = await failure;
    await moving.cluster.server(1).start();
    await moving.connect();
    assert.equal(code, 1);
    const [, line] =
      /no answer.*stopped after line (\d+)\. Run it again/.exec(stderr) ?? assert.fail(stderr);
    const keys = Array.from({ length: Number(line) - 1 }, (_, at) => `k:${at}`);
    await moving.replies(`EXISTS ${keys.join(' ')}`, keys.length);
    await load(file, '', 0);
    assert.equal(await call('DBSIZE'), 30_000);
  });
});

// How the loader reads CSV and JSON. test/interop/loading.test.ts has the server and the program.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { CsvSplitter } from '../../../../src/migration/load/csv/records.js';
import { decode } from '../../../../src/migration/load/encoding.js';
import { splitLines, splitValues } from '../../../../src/migration/load/json/records.js';
import { loadFile } from '../../../../src/migration/load/load.js';
import { isForLoader, type LoadArguments } from '../../../../src/migration/load/options.js';
import { Report } from '../../../../src/migration/load/report.js';
import { SeenKeys } from '../../../../src/migration/load/seen-keys.js';
import { lineOf } from '../../../../src/migration/load/write-csv.js';

function recording() {
  const output: string[] = [];
  const errors: string[] = [];
  const into = (lines: string[]) =>
    ({ write: (text: string) => lines.push(text.trimEnd()) }) as never;
  return { output, errors, report: new Report(into(output), into(errors)) };
}

async function* streamOf<Chunk>(chunks: Iterable<Chunk>): AsyncGenerator<Chunk, void, void> {
  yield* chunks;
}

async function collect<Chunk>(chunks: AsyncIterable<Chunk>): Promise<Chunk[]> {
  const all: Chunk[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return all;
}

describe('The loader', () => {
  let directory: string;
  before(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-load-'));
  });
  after(() => fs.rmSync(directory, { recursive: true }));

  async function dryRun(contents: string | Buffer, args: Partial<LoadArguments> = {}) {
    const file = join(directory, 'data');
    fs.writeFileSync(file, contents);
    const { output, errors, report } = recording();
    const isComplete = await loadFile(
      { file, keyTemplate: 'k:{id}', dryRun: true, ...args },
      report,
    );
    const rows = output.filter((line) => line.startsWith('k:'));
    return { isComplete, rows, output, errors: errors.join('\n') };
  }
  const rowsOf = async (...args: Parameters<typeof dryRun>) => (await dryRun(...args)).rows;

  const csv = 'id,title,price\n007,"Café ""€""\nII",12.5\n8,Emma,\n';
  const documents = [
    '{"id":"007","title":"Café \\"€\\"\\nII","price":12.5}',
    '{"id":"8","title":"Emma"}',
  ];
  for (const [name, contents] of Object.entries({
    CSV: csv,
    semicolons: csv.replaceAll(',', ';'),
    tabs: csv.replaceAll(',', '\t'),
    'spaces after commas': csv.replaceAll(',', ', '),
    'commas after rows': csv.replace('12.5', '12.5,').replace('Emma', 'Emma,'),
    'a BOM': `\ufeff${csv}`,
    'UTF-16LE': Buffer.from(`\ufeff${csv}`, 'utf16le'),
    'UTF-16BE without a BOM': Buffer.from(csv, 'utf16le').swap16(),
    'Windows-1252': Buffer.from(csv.replace('€', '\x80'), 'latin1'),
    CRLF: csv.replaceAll('\n', '\r\n'),
    'no last line end': csv.trimEnd(),
    'empty rows': `\n${csv},,\n \n`,
    'a title': `Books,,\nAs of May, 2020\n\n${csv}`,
    gzip: gzipSync(csv),
    'JSON Lines': documents.join('\n\n'),
    'a JSON array': `[\n${documents.join(',\n')}\n]`,
    'an array in an object': `{"count":2,"items":[${documents}],"next":null}`,
    'indented objects': documents.join('\n').replaceAll('{', '{\n  '),
  })) {
    it(`reads ${name}`, async () => {
      const { rows, isComplete } = await dryRun(contents);
      assert.deepEqual(rows, [`k:007 ${documents[0]}`, `k:8 ${documents[1]}`]);
      assert(isComplete);
    });
  }

  it('does not depend on where chunks end', async () => {
    const { report } = recording();
    for (const encoding of ['utf8', 'utf16le'] as const) {
      const bytes = [...Buffer.from('abcd€\r\né😀\r', encoding)].map((byte) => Buffer.of(byte));
      const texts = await collect(decode(streamOf(bytes), undefined, report));
      assert.equal(texts.join(''), 'abcd€\né😀\n');
    }
    const array = streamOf('[{"a":"\\"]\\\\"\n},\n{}]');
    assert.deepEqual((await collect(splitValues(array, { start: 1, depth: 0 }, report))).flat(), [
      { line: 1, text: '{"a":"\\"]\\\\"\n}' },
      { line: 3, text: '{}' },
    ]);
    const splitter = new CsvSplitter(',', true);
    const expected = Array.from({ length: 60 }, (_, at) => ({
      line: 2 * at + 1,
      lastLine: 2 * at + 2,
      cells: [`${at}`, '"\n,'],
    }));
    const text = expected.map((_, at) => `${at},"""\n,"\n`).join('');
    assert.deepEqual(
      [...text, ''].flatMap((each) => [...splitter.add(each, each === '')].flat()),
      expected,
    );
  });

  it('keeps the digits of long numbers', async () => {
    const id = '98765432109876543210';
    assert.deepEqual(await rowsOf(`id,phone,n,ok\n${id},+49,-.5,TRUE`), [
      `k:${id} {"id":"${id}","phone":"+49","n":-0.5,"ok":true}`,
    ]);
    const rest = `"max":18446744073709551615,"text":"\\" ${id}","float":1.0}`;
    const { rows, errors } = await dryRun(`{"id":${id},${rest}`);
    assert.deepEqual(rows, [`k:${id} {"id":"${id}",${rest}`]);
    assert.match(errors, /line 1: an integer beyond 64 bits/);
    assert.deepEqual(await rowsOf(`{"id":${id},"a":null,"b":[1]}`, { as: 'hash' }), [
      `k:${id} ["id","${id}","b","[1]"]`,
    ]);
  });

  it('asks for the decimal mark', async () => {
    for (const value of ['1,234', '1.234']) {
      await assert.rejects(dryRun(`id;n\n1;${value}`), /line 2: .*--decimal comma.*--text n$/);
    }
    const file = 'id;n\n1;1,234';
    assert.deepEqual(await rowsOf(file, { decimal: 'comma' }), ['k:1 {"id":1,"n":1.234}']);
    assert.deepEqual(await rowsOf(file, { decimal: 'point' }), ['k:1 {"id":1,"n":1234}']);
    assert.deepEqual(await rowsOf(file, { text: ['n'] }), ['k:1 {"id":1,"n":"1,234"}']);
  });

  it('needs no flag for commas that cannot separate thousands, except between commas', async () => {
    assert.deepEqual(await rowsOf('id;preis\n1;24,5\n2;1349,99\n3;1.234,5'), [
      'k:1 {"id":1,"preis":24.5}',
      'k:2 {"id":2,"preis":1349.99}',
      'k:3 {"id":3,"preis":1234.5}',
    ]);
    await assert.rejects(dryRun('id,n\n1,"1,5"'), /ambiguous/);
  });

  it('warns when quotes join lines that look like rows', async () => {
    const file = 'id\ttitle\n1\t"Heroes\n2\tLow\n3\tBlue Monday 12"\n4\tx';
    assert.match((await dryRun(file)).errors, /line 2: .*lines 2 to 4.*--unquoted/);
    assert.equal((await dryRun(file, { unquoted: true })).errors, '');
    assert.equal((await dryRun('id,text\n1,"one, two\nthree, four"')).errors, '');
  });

  it('warns of a quote behind a blank, which protects nothing', async () => {
    const { errors } = await dryRun('id,name,city\n1,Ann,Oslo\n2, "Kim, Jo"\n3,Bo,Rome');
    assert.match(errors, /line 3: " \\"Kim" keeps its quote/);
  });

  it('takes no comment for a row among numbers, and warns of one elsewhere', async () => {
    const { rows, errors } = await dryRun('id,name\n1,Ann\n# checked by Kim, 2026\n2,Bo');
    assert.deepEqual(rows, ['k:1 {"id":1,"name":"Ann"}', 'k:2 {"id":2,"name":"Bo"}']);
    assert.equal(errors, 'line 3: it looks like a comment');
    assert.match((await dryRun('id,n\na,1\n#1 Record,2')).errors, /line 3: "#1 Record" looks like/);
    assert.equal((await dryRun('id,n\n#fff,1\n#000,2')).errors, '');
  });

  it('finds the rows by a nested key, or by --rows', async () => {
    const user = '{"user":{"id":7},"friends":[{"user":{"id":8}}]}';
    assert.deepEqual(await rowsOf(user, { keyTemplate: 'k:{user.id}' }), [`k:7 ${user}`]);
    const page = '{"links":[{"id":0}],"data":{"items":[{"id":1},{"id":2}]\n},"more":[{"id":3}]}';
    assert.deepEqual(await rowsOf(page, { rows: 'data.items' }), ['k:1 {"id":1}', 'k:2 {"id":2}']);
    await assert.rejects(dryRun('{"data":{"items":[{"id":1}]}}'), /--rows data.items/);
    await assert.rejects(dryRun(page, { rows: 'data' }), /no array "data"/);
  });

  it('decodes all Korean syllables, by any name of their code page', async () => {
    const file = Buffer.concat([Buffer.from('id\n'), Buffer.from('8c63b9e6b0a2c7cf', 'hex')]);
    for (const encoding of ['windows-949', 'cp949', 'euc-kr']) {
      assert.deepEqual(await rowsOf(file, { encoding }), ['k:똠방각하 {"id":"똠방각하"}']);
    }
  });

  it('refuses in a dry run what a server would refuse', async () => {
    const nested = (depth: number) => `{"id":1,"x":${'['.repeat(depth)}${']'.repeat(depth)}}`;
    for (const row of ['{"id":1,"x":1e400}', nested(128), `{"id":"${'x'.repeat(70_000)}"}`]) {
      assert.equal((await dryRun(row)).isComplete, false, row.slice(0, 20));
    }
    for (const row of [nested(127), `{"id":1,"x":${'9'.repeat(400)}}`]) {
      assert.equal((await dryRun(row)).isComplete, true, row.slice(0, 20));
    }
  });

  it('gives an index the language of Japanese texts, or the one that is named', async () => {
    const command = async (text: string, args = {}) =>
      (await dryRun(`id,text\n1,${text}`, { index: 'i', ...args })).output[0]!;
    assert.match(
      await command('東京は2026年も晴れです。'),
      /LANGUAGE japanese SCHEMA .* text TEXT$/,
    );
    assert.match(await command('北京欢迎你'), /LANGUAGE chinese /);
    assert.doesNotMatch(await command('red wine'), /LANGUAGE/);
    assert.match(await command('roter Wein', { language: 'german' }), /LANGUAGE german /);
    await assert.rejects(command('x', { language: 'klingon' }), /"klingon" is unknown/);
  });

  it('writes cells of CSV that no spreadsheet runs', () => {
    assert.equal(
      lineOf(['=1+1', ' @x', '+49 30', '-5.5', '-2+3', 'a;=b', 'say "hi"\n', '']),
      `'=1+1,' @x,'+49 30,-5.5,'-2+3,"a;=b","say ""hi""\n",\r\n`,
    );
  });

  it('needs no flag for a column with 1,200.50', async () => {
    assert.deepEqual(await rowsOf('id,n\n1,"1,200.50"\n2,"3,000"'), [
      'k:1 {"id":1,"n":1200.50}',
      'k:2 {"id":2,"n":3000}',
    ]);
  });

  it('warns about 1.234 after the sample, and between tabs', async () => {
    const sample = `id;n;m;text\n1;999;0.5;${'x'.repeat(2_000_000)}\n`;
    const { rows, errors } = await dryRun(`${sample}2;1.234;1.234;x`);
    assert.equal(rows[1], 'k:2 {"id":2,"n":"1.234","m":1.234,"text":"x"}');
    assert.match(errors, /line 3: "1.234" stays text.*--decimal/);
    assert.match((await dryRun('id\tn\n1\t1.234')).errors, /line 2: .*--decimal comma/);
    assert.equal((await dryRun('id\tn\n1\t1.234\n2\t1.5')).errors, '');
  });

  it('keeps codes that look like numbers', async () => {
    assert.deepEqual(await rowsOf('id,a,b,c,d\n1.10,12E3,9007199254740993.0,1E+3,1.5e3'), [
      'k:1.10 {"id":"1.10","a":"12E3","b":"9007199254740993.0","c":1E+3,"d":1.5e3}',
    ]);
  });

  it('reports what it could store only in part', async () => {
    const lines = ['\\ud83d\\ude00', '\\\\ud83d', '\\ud83d'].map((id) => `{"id":"${id}"}`);
    const hashes = await dryRun(lines.join('\n'), { as: 'hash' });
    assert.equal(hashes.errors, 'line 3: it has the unpaired surrogate \\ud83d');
    const line = '{"key":"a","type":"string","value":"x","ttl":60}';
    assert.match((await dryRun(line, { keyTemplate: undefined })).errors, /^line 1: .*"ttl"/);
  });

  it('follows the template and the options', async () => {
    for (const [contents, args, row] of [
      ['ID\nx', { keyTemplate: 'k:{{{id}}}:{#}' }, 'k:{x}:1 {"ID":"x"}'],
      ['{"a":{"b":2}}', { keyTemplate: 'k:{a.b}' }, 'k:2 {"a":{"b":2}}'],
      ['{"id":1,"a":[{"id":2}]}', {}, 'k:1 {"id":1,"a":[{"id":2}]}'],
      ['1;NA', { columns: 'id,a', null: ['NA'] }, 'k:1 {"id":1}'],
      ['"id\nid:a\n1:2', { headerLine: 2, delimiter: ':' }, 'k:1 {"id":1,"a":2}'],
      ['id\ta\n1\t"x', { unquoted: true }, 'k:1 {"id":1,"a":"\\"x"}'],
      [',id,id\n0,1,2', {}, 'k:1 {"column_1":0,"id":1,"id_3":2}'],
      ['id\n1\n2', { exclude: ['*1'] }, 'k:2 {"id":2}'],
      [Buffer.from('id\n\xb3', 'latin1'), { encoding: 'windows-1250' }, 'k:ł {"id":"ł"}'],
    ] as const) {
      assert.deepEqual(await rowsOf(contents, args), [row]);
    }
  });

  it('reports bad rows with their lines, and goes on', async () => {
    const table = await dryRun('id,a\n1,"x\ny"\n\n2,x,y\n,x\n3,"x"y\n1,z\nid,a\nEnd\n4,"z"');
    assert.deepEqual(table.rows, ['k:1 {"id":1,"a":"x\\ny"}', 'k:4 {"id":4,"a":"z"}']);
    for (const text of [
      '5: it has 3 fields',
      '6: it has no "id"',
      '7: text follows',
      '8: it repeats the key "k:1" of line 2',
      '9: it repeats the header',
      '10: it has 1 field',
    ]) {
      assert(table.errors.includes(`line ${text}`), table.errors);
    }
    assert.equal(table.output.at(-1), 'left out 6 bad rows');
    assert(!table.isComplete);
    for (const start of ['{"id":1}\n{"id":"2\n', '{"id":"2\n{"id":1}\n']) {
      const { rows, errors } = await dryRun(`${start}[]\n{"id":null}\n{"id":5}`);
      assert.deepEqual(rows, ['k:1 {"id":1}', 'k:5 {"id":5}']);
      assert.match(errors, /^line [12]: it is not valid JSON.*\nline 3: .*object\nline 4: .*"id"/);
    }
  });

  it('warns about what may be misread', async () => {
    assert.match((await dryRun('1,a\n2,b', { keyTemplate: 'k:{#}' })).errors, /give --columns/);
    const { errors } = await dryRun('Sales\nid,a,b\nx,1,$2\ny,N/A,$3\nTotal,1');
    assert.match(
      errors,
      /skipped 1 line.*\n.*line 4 has "N\/A".*--null\n.*"\$2"\n.*line 5.*total.*\n.*2 fields/,
    );
  });

  it('refuses what it cannot read, and says why', async () => {
    for (const [contents, args, message] of [
      ['id,a\n1,x\n2,"y\n3,z\n', {}, /line 3: a quote is never closed/],
      ['id,a\n1,"x\n2,"y"\n', {}, /line 2: a quote is never closed/],
      ['[{"id":1},\n{"id":"2},\n{}]', {}, /line 2: a quote is never closed/],
      ['[{"id":1}', {}, /ends too early/],
      ['{"a":[{"id":1}],"b":[{"id":2}]}', {}, /more data follows/],
      [Buffer.from('id\n\xc3\xa9\n\xff\nmore', 'latin1'), {}, /line 3: .*UTF-8.*--encoding/],
      [gzipSync(csv).subarray(0, -9), {}, /unexpected end of file/],
      ['PK\x03\x04', {}, /Save it as CSV/],
      ['REDIS0011', { keyTemplate: undefined }, /RDB file/],
      ['', {}, /no rows/],
      [csv, { keyTemplate: undefined }, /Give --key-template.*"id", "title", "price"/],
      [csv, { keyTemplate: 'k:{isbn}' }, /"isbn" of --key-template is not in the file/],
      [csv, { keyTemplate: 'k:{id' }, /stray/],
      [csv, { keyTemplate: '{id}', index: 'i' }, /prefix/],
      [csv, { file: 'redis://127.0.0.1:1' }, /is for CSV and JSON files/],
      ['{"id":1}', { decimal: 'comma' }, /--decimal is for CSV/],
    ] as const) {
      await assert.rejects(dryRun(contents, args), message);
    }
  });

  it('stops reading an endless file after a quote that never closes', async () => {
    function* endless(start: string, filler: string) {
      yield start;
      for (let mebibytes = 0; mebibytes < 10; mebibytes++) yield filler.padEnd(2 ** 20, 'x');
      assert.fail('It has read too far');
    }
    const splitter = new CsvSplitter(',', true);
    assert.throws(() => {
      for (const text of endless('a\n"', '\n')) Array.from(splitter.add(text, false));
    }, /line 2: a quote is never closed/);
    const json = () => streamOf(endless('\n{"', ''));
    await assert.rejects(
      collect(splitValues(json(), undefined, recording().report)),
      /line 2: a quote/,
    );
    await assert.rejects(collect(splitLines(json(), 2 ** 21)), /line 2: it is longer than 2 MiB/);
  });

  it('prints no control characters of the file', async () => {
    const evil = '\x1b[2J\x9b\u202e';
    const table = await dryRun(`id,${evil}\n${evil},1\n${evil},2`, { index: evil });
    const json = await dryRun(`{"id":1}\n${evil}`, { format: 'jsonl' });
    const refusal = await dryRun(`id;${evil}\n1;1,500`).catch(String);
    for (const text of [table.output.join(), table.errors, json.errors, String(refusal)]) {
      assert.match(text, /^[ -~]*\\u009b[ -~]*$/);
    }
  });

  it('finds repeated keys, also beyond its table', () => {
    const seen = new SeenKeys(2048);
    for (let line = 1; line <= 2000; line++) assert.equal(seen.add(`k\0${line}`, line), undefined);
    for (let line = 1; line <= 2000; line++) assert.equal(seen.add(`k\0${line}`, 2001), line);
    seen.close();
  });

  it('infers a schema', async () => {
    const rows = ['Ada', 'Bob'].map((name, id) => ({
      id,
      by: { name },
      'the kind': 'novel',
      tags: ['a b'],
      vector: Array(32).fill(1),
      mixed: id || 'x',
    }));
    const { output, errors } = await dryRun(JSON.stringify(rows), { index: 'i' });
    assert.equal(
      output[0],
      'FT.CREATE i ON JSON PREFIX 1 k: SCHEMA $.id AS id NUMERIC $.by.name AS by_name TEXT ' +
        `'$["the kind"]' AS the_kind TAG '$.tags[*]' AS tags TAG ` +
        '$.vector AS vector VECTOR HNSW 6 TYPE FLOAT32 DIM 32 DISTANCE_METRIC COSINE',
    );
    assert.match(errors, /not indexed.*: "mixed"$/);
  });

  it('checks the lines of an export', async () => {
    const good = { key: 'a', type: 'string', value: 'x' };
    const changes = [
      {},
      { db: 1 },
      {},
      { db: 32 },
      { expiresAt: 0 },
      { type: 'dump' },
      { type: 'set' },
      { key: 1 },
    ];
    const lines = changes.map((change) => JSON.stringify({ ...good, ...change }));
    const { errors } = await dryRun(lines.join('\n'), { keyTemplate: undefined });
    assert.match(
      errors,
      /^line 3: it repeats.*\n.*"db".*\n.*"expiresAt".*\n.*"dump"\n.*"set"\n.*"key"$/,
    );
  });

  it('leaves an RDB file of any name to the RDB importer', () => {
    const file = join(directory, 'dump.json');
    fs.writeFileSync(file, 'REDIS0011');
    assert(!isForLoader({ file }));
    fs.writeFileSync(file, '[]');
    assert(isForLoader({ file }));
  });
});

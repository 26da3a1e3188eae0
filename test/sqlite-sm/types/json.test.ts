import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { encodeReply, packedReply, RequestParser, unpackReply } from '../../../resp/index.js';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import { EffectLog, keyEventsOf, sealPayload } from '../../../sqlite-sm/index.js';
import { ModuleWriter } from '../../../sqlite-sm/rdb/module-values.js';
import { RdbWriter } from '../../../sqlite-sm/rdb/writer.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { ElementLog } from '../../../sqlite-sm/storage/element-log.js';
import { numberPieces } from '../../../sqlite-sm/types/json/pieces/numbering.js';
import { pieceOf } from '../../../sqlite-sm/types/json/pieces/piece.js';
import {
  type Argument,
  readWhole,
  SeededRandom,
  type ShownReply,
  toBuffer,
  useMachine,
} from '../machine-fixture.js';
import { takeSnapshot } from '../snapshot-fixture.js';
import { JsonModel } from './json-model.js';

const utf8 = (text: string): string => Buffer.from(text).toString('latin1');
const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);
const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at));
const embedding = times(1536, (at) => Math.sin(at + 1) / 10);
const tooMuch = /^-ERR This takes more time or memory/;

describe('JSON documents', () => {
  const harness = useMachine();
  const run = (...args: Argument[]): ShownReply => harness().run(...args);
  const set = (text: string, ...options: string[]) => run('JSON.SET', 'k', '$', text, ...options);
  const { steps } = recordLimits;
  beforeEach(() => harness().raiseVersion());
  afterEach(() => Object.assign(recordLimits, { steps }));

  function assertReplies(cases: Record<string, ShownReply | RegExp>): void {
    for (const [line, expected] of Object.entries(cases)) {
      const reply = run(...utf8(line).split(' '));
      if (expected instanceof RegExp) assert.match(String(reply), expected, line);
      else assert.deepEqual(reply, expected, line);
    }
  }

  for (const seed of [1, 2, 3, 4, 5, 6]) {
    it(`agree with a tree, through restarts (seed ${seed})${seed > 1 ? ' [slow]' : ''}`, () => {
      const random = new SeededRandom(seed + Number(process.env.HOLT_SEED ?? 0));
      const model = new JsonModel();
      for (let count = 1; count <= 1500; count++) {
        const { args, reply } = model.next(random, 'k');
        const given = run(...args);
        const message = `${count}: ${args.join(' ').slice(0, 200)}`;
        assert.deepEqual(reply === '-' ? String(given)[0] : given, reply, message);
        if (random.below(150) === 0) harness().reopen();
        assert(run('JSON.GET', 'k') === model.text, message);
      }
    });
  }

  it('are stored as Redis prints them', () => {
    const cases = {
      ' { "b" : [ 1 , true ] ,\r\n\t"2":null, "__proto__":{ } } ':
        '{"b":[1,true],"2":null,"__proto__":{}}',
      '[1.0,1.50,1e2,-0,-0.0,0.00001,0.000001,1e15,1E16,1.5e-300,0.10000000000000001]':
        '[1.0,1.5,100.0,-0.0,-0.0,0.00001,1e-6,1000000000000000.0,1e16,1.5e-300,0.1]',
      '[1798704560396083500,-9223372036854775808,18446744073709551615,18446744073709551616]':
        '[1798704560396083500,-9223372036854775808,18446744073709551615,1.8446744073709552e19]',
      '"\\u00e9é\\ud83d\\ude00\\/\\u0022\\u000A\\u001F\\b"': '"éé😀/\\"\\n\\u001f\\b"',
      '{"a":1,"b":{"c":1,"\\u0063":[2]},"a":"last"}': '{"a":"last","b":{"c":[2]}}',
      [`{${times(100, (at) => `"${at % 60}":${at}`)}}`]: `{${times(60, (at) => `"${at}":${at < 40 ? at + 60 : at}`)}}`,
      [nested(128)]: nested(128),
    };
    for (const [given, stored] of Object.entries(cases)) {
      assert.equal(set(utf8(given)), '+OK');
      assert.equal(run('JSON.GET', 'k'), utf8(stored));
    }
  });

  it('refuse bad input, and change nothing', () => {
    const document = `{"n":9223372036854775807,"f":1e308,"a":[[]],"deep":${nested(127)},"s":"x"}`;
    set(document);
    run('SET', 'string', '1');
    const innermost = `$.deep${'[0]'.repeat(126)}`;
    assertReplies({
      'JSON.SET k $ {"a":1,}': '-ERR key must be a string at line 1 column 8',
      'JSON.SET k $ [1,\n\nx]': '-ERR expected value at line 3 column 1',
      'JSON.SET k $ "abc': '-ERR EOF while parsing a value at line 1 column 4',
      'JSON.SET k $ 01': /invalid number/,
      'JSON.SET k $ 1e999': /number out of range/,
      'JSON.SET k $ "\\ud800"': /lone surrogate/,
      'JSON.SET k $ "\\udc00\\udc00"': /lone surrogate/,
      'JSON.SET k $ 1 NX XX': '-ERR syntax error',
      [`JSON.SET k $ ${nested(129)}`]: '-ERR recursion limit exceeded',
      [`JSON.SET k $.a[0] ${nested(127)}`]: '-ERR recursion limit exceeded',
      [`JSON.SET k $.new ${nested(128)}`]: '-ERR recursion limit exceeded',
      [`JSON.ARRAPPEND k ${innermost} []`]: '-ERR recursion limit exceeded',
      [`JSON.MERGE k ${innermost} {"a":{}}`]: '-ERR recursion limit exceeded',
      'JSON.SET missing $.a 1': '-ERR new objects must be created at the root',
      'JSON.SET k $.a[*].b 1': '-ERR wrong static path',
      'JSON.SET k $.a[7] 1': '-ERR array index out of range',
      'JSON.SET k $.no.b 1': null,
      'JSON.SET string $ 1': /^-WRONGTYPE/,
      'JSON.MSET other $ 1 k $.s 2 k $.no.b 3': "-ERR Path '$.no.b' does not exist",
      'JSON.MSET other $ 1 string $ 1': /^-WRONGTYPE/,
      'JSON.NUMINCRBY k $.* 1': '-ERR numeric overflow',
      'JSON.NUMMULTBY k $.f 10': '-ERR result is not a number',
      'JSON.NUMINCRBY k $.f "1"': '-ERR bad input number',
      'JSON.NUMINCRBY k s 1': "-ERR Path '$.s' does not exist or does not contains a number",
      'JSON.ARRINSERT k $..* 1 1': '-ERR index out of bounds',
      'JSON.ARRLEN k .s': '-WRONGTYPE wrong type of path value - expected array but found string',
      'JSON.TOGGLE missing $': "-ERR could not perform this operation on a key that doesn't exist",
      'JSON.GET k $.a[?(!@.b)]': /^-ERR invalid path/,
      'JSON.GET k $.a[?(@.b+1>2)]': /^-ERR invalid path/,
      'JSON.GET k $.a.length()': /^-ERR invalid path/,
      'JSON.GET k $.a[::0]': /^-ERR invalid path/,
      [`JSON.GET k $[?${'('.repeat(200)}@${')'.repeat(200)}]`]: '-ERR recursion limit exceeded',
      [`JSON.GET k $${'.a'.repeat(500_000)}`]: '-ERR a path can have at most 64 KiB',
      [`JSON.GET k $.deep${'..*'.repeat(6)}`]: '-ERR the path selects too many values',
    });
    const paths = times(3, (at) => `$${`.${at}`.repeat(15_000)}`);
    assert.match(String(run('JSON.GET', 'k', ...paths)), /64 KiB together/);
    assert.match(String(set('"\xff"')), /not valid UTF-8/);
    assert.equal(run('JSON.GET', 'k'), document);
    assert.equal(run('DBSIZE'), 2);
  });

  it('have at most 64 MiB [slow]', () => {
    const tooLarge = '-ERR a JSON document can have at most 64 MiB';
    const longest = 'x'.repeat(64 * 1024 * 1024 - 2);
    assert.equal(set(`"${longest}y"`), tooLarge);
    assert.equal(set(`"${longest}"`), '+OK');
    assert.equal(run('JSON.STRAPPEND', 'k', '"y"'), tooLarge);
    assert.equal(set(`[${times(1_000_000, () => 1)}]`), '+OK');
    assert.equal(run('JSON.SET', 'k', '$[*]', `"${'x'.repeat(100)}"`), tooLarge);
    assert.equal(run('JSON.SET', 'k', '$[*]', '22'), '+OK');
    assert.equal(run('JSON.GET', 'k', '$[-2:]'), '[22,22]');
  });

  it('answer a legacy path with one value, and format their text', () => {
    set('{"a":{"b":[1,{}],"c":"é"},"b":[true]}'.replace('é', utf8('é')));
    assertReplies({
      'JSON.GET k a.b': '[1,{}]',
      'JSON.GET k ..b': '[true]',
      'JSON.GET k .a.b[0] b b': '{".a.b[0]":1,"b":[true]}',
      'JSON.GET k b $.no': '{"b":[[true]],"$.no":[]}',
      'JSON.GET k .no': "-ERR Path '$.no' does not exist",
      'JSON.GET k INDENT _ NEWLINE / SPACE ~ NOESCAPE a': utf8(
        '{/_"b":~[/__1,/__{}/_],/_"c":~"é"/}',
      ),
      'JSON.MGET k missing k b[0]': ['true', null, 'true'],
      'JSON.STRLEN k a.c': 2,
      'JSON.OBJLEN k no': null,
      'JSON.ARRLEN missing': null,
      'JSON.RESP k': [
        '+{',
        'a',
        ['+{', 'b', ['+[', 1, ['+{']], 'c', utf8('é')],
        'b',
        ['+[', '+true'],
      ],
      'JSON.ARRINDEX k $ 1': [null],
      'JSON.TOGGLE k b[0]': 'false',
      'JSON.ARRAPPEND k ..b {"y":1,"x":2}': 3,
      'JSON.ARRINDEX k b {"x":2,"y":1}': 1,
      'JSON.DEBUG MEMORY k b': 21,
      'JSON.DEBUG MEMORY missing': 0,
      'JSON.OBJKEYS k a': ['b', 'c'],
      'JSON.ARRPOP k b': '{"y":1,"x":2}',
      'JSON.ARRTRIM k a.b -1 9': 1,
      'JSON.CLEAR k a': 1,
      'JSON.DEBUG HELP': /^MEMORY <key>/,
      'JSON.FORGET k': 1,
    });
  });

  it('are filtered', () => {
    set(
      utf8(
        '{"limit":2,"r":[{"n":1,"s":"Éva"},{"n":2.0,"s":"bob","p":"^b"},{"n":"3","t":{"a":1,"b":2},"u":{"b":2,"a":1}}]}',
      ),
    );
    const cases = {
      '@.n==2': '[2.0]',
      '@.n!=2': '[1,"3"]',
      '@.n <= $.limit && (@.s == "x" || @.s > \'c\')': '[1]',
      '@.t': '["3"]',
      '@.t == @.u': '["3"]',
      '@.s =~ "(?i)^é"': '[1]',
      '@.s =~ @.p': '[2.0]',
      '@.s =~ "("': '[]',
    };
    for (const [condition, expected] of Object.entries(cases)) {
      assert.equal(run('JSON.GET', 'k', utf8(`$.r[?(${condition})].n`)), expected, condition);
    }
    assert.equal(run('JSON.GET', 'k', utf8(`$.r[?(@.s=~"(?i)${'-'.repeat(100)}€")]`)), '[]');
    set(`["${'a'.repeat(100_000)}b"]`);
    assert.equal(run('JSON.GET', 'k', '$[?(@=~"^(a+)+$")]'), '[]');
    recordLimits.steps = 10_000_000;
    assert.match(String(run('JSON.GET', 'k', `$[?(@=~"${'a{1000}'.repeat(11)}")]`)), tooMuch);
  });

  it('have other replies in RESP3, also after a link and in scripts', () => {
    set('{"n":1,"f":0.5}');
    const encoded = (protocol: 2 | 3, ...args: string[]) => {
      const reply = readWhole(harness().machine, args.map(toBuffer), harness().nowMs);
      return String(encodeReply(unpackReply(packedReply(reply as never)), protocol));
    };
    assert.equal(encoded(2, 'JSON.TYPE', 'k', 'n'), '$7\r\ninteger\r\n');
    assert.equal(encoded(3, 'JSON.TYPE', 'k', 'n'), '*1\r\n$7\r\ninteger\r\n');
    const call = "return redis.call('JSON.NUMINCRBY', 'k', '$.*', 1)";
    assert.equal(run('EVAL', call, '0'), '[2,1.5]');
    assert.deepEqual(run('EVAL', `redis.setresp(3) ${call}`, '0'), [3, ',2.5']);
  });

  it('round arrays of numbers with FPHA, which a Redis replica does not get', () => {
    const log = new EffectLog(
      { format: 'redis-8.8', hasAllDatabases: true, hasModules: true },
      { onEntry() {}, onLoss: assert.fail, onFailure: assert.fail },
    );
    const rounded = { FP16: '0.1235', BF16: '0.1235', FP32: '0.12345679', FP64: '0.123456789' };
    for (const [format, text] of Object.entries(rounded)) {
      set('{"v":[0.123456789,-1],"w":[1,"a"]}', 'FPHA', format);
      assert.equal(run('JSON.GET', 'k'), `{"v":[${text},-1.0],"w":[1,"a"]}`);
    }
    assert.equal(
      set('[70000]', 'FPHA', 'FP16'),
      '-ERR value out of range for F16 at line 1 column 7',
    );
    harness().machine.propagateTo(log);
    set('[2049,2051]', 'FPHA', 'FP16', 'XX');
    const parser = new RequestParser();
    parser.feed(log.take().bytes);
    assert.equal(String(parser.next()), 'SELECT,0');
    assert.equal(parser.next()!.join(' '), 'JSON.SET k $ [2048.0,2052.0] xx');
  });

  it('keep their expiry, and have events of their own', () => {
    set('{"a":1}');
    run('EXPIRE', 'k', '100');
    const events: string[] = [];
    harness().machine.onKeyChanges = (executed) => {
      for (const { eventClass, event } of keyEventsOf(executed))
        events.push(`${eventClass} ${event}`);
    };
    set('{"a":2}');
    assert.equal(run('TTL', 'k'), 100);
    assertReplies({ 'JSON.NUMINCRBY k $.no 1': '[]', 'JSON.DEL k $.no': 0, 'JSON.FORGET k $': 1 });
    assert.deepEqual(events, ['d json.set', 'd json.del']);
  });

  it('keep a float in little more than 8 bytes', () => {
    const text = JSON.stringify(embedding);
    set(text);
    assert(Number(run('JSON.DEBUG', 'MEMORY', 'k')) < 8.4 * embedding.length);
    harness().reopen();
    assert.deepEqual(JSON.parse(String(run('JSON.GET', 'k'))), embedding);
  });

  it('take about the memory of their text if they have many short arrays of floats', () => {
    for (const row of [times(17, () => 1.5), embedding.slice(0, 18), embedding.slice(0, 40)]) {
      const text = JSON.stringify(times(2000, () => row));
      set(text);
      assert(Number(run('JSON.DEBUG', 'MEMORY', 'k')) < 1.1 * text.length);
    }
  });

  it('are told apart by JSON.MSET if one key is the hash of another', () => {
    const long = 'x'.repeat(2000);
    const short = createHash('sha256').update(long).digest('hex');
    run('JSON.MSET', long, '$', '1', short, '$', '2');
    assert.deepEqual(run('JSON.MGET', long, short, '.'), ['1', '2']);
  });

  it('read and write back little of a large document for one field', () => {
    const members = times(50_000, (at) => `"name${at}":${at}`);
    set(`{"list":[${members.map((each) => `{${each}}`)}],${members}}`);
    harness().machine.save();
    const { put } = ElementLog.prototype;
    let written = 0;
    ElementLog.prototype.put = function (...args) {
      written += args[2].name.length;
      put.apply(this, args);
    };
    try {
      // Reading all of it would take 400,000.
      recordLimits.steps = 20_000;
      for (let count = 1; count <= 100; count++) {
        assert.equal(run('JSON.NUMINCRBY', 'k', '.name49000', '1'), `${49_000 + count}`);
        assert.equal(run('JSON.ARRAPPEND', 'k', '.list', '1'), 50_000 + count);
      }
      assert.equal(run('JSON.GET', 'k', '.list[40000].name40000'), '40000');
      harness().machine.save();
    } finally {
      ElementLog.prototype.put = put;
    }
    assert(written > 0 && written < 10_000, `${written} bytes`);
  });

  it('behave as the manual shows, also in a snapshot', async () => {
    const page = ['docs/json.md', 'sqlite-sm/types/README.md']
      .map((path) => fs.readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8'))
      .join('\n');
    const examples = [...page.matchAll(/^> (.*)\n(.*)/gm)];
    assert(examples.length > 0);
    for (const [, line, reply] of examples) {
      const words = line!.match(/'.*?'|\S+/g)!.map((word) => word.replaceAll("'", ''));
      assert.equal(String(run(...words)).replace('+OK', 'OK'), reply);
    }
    const name = 'é'.repeat(5000);
    set(utf8(JSON.stringify({ embedding, name, visits: 9 })));
    run('JSON.SET', 'once', '$', '{"visits":1}');
    const { directory } = await takeSnapshot(harness().machine);
    const snapshot = new Sqlite(`${directory}/data.db`, { readonly: true });
    const rows = snapshot.prepare(/```sql\n(.*?)```/s.exec(page)![1]!).all();
    snapshot.close();
    assert.deepEqual(
      new Set(rows),
      new Set([
        { key: 'user', name: 'Ada Lovelace' },
        { key: 'k', name },
      ]),
    );
  });

  describe('in the CBOR of Redis 8.8', () => {
    function restore(hex: string, version = 4): ShownReply {
      const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex');
      const writer = new RdbWriter();
      writer.byte(7);
      const module = new ModuleWriter(writer, { name: 'ReJSON-RL', version });
      module.beginString(bytes.length);
      writer.raw(bytes);
      module.end();
      const reply = run('RESTORE', 'k', '0', sealPayload(writer.written, 13), 'REPLACE');
      return reply === '+OK' ? run('JSON.GET', 'k') : reply;
    }

    it('are read, as the examples of RFC 8949 and as typed arrays', () => {
      const cases = {
        'a2 6161 01 6162 82 02 03': '{"a":1,"b":[2,3]}',
        '86 1bffffffffffffffff 3903e7 f93c00 fa47c35000 fb3ff199999999999a f90001':
          '[18446744073709551615,-1000,1.0,100000.0,1.1,5.960464477539063e-8]',
        '85 f4 f5 f6 62225c 62c3bc': utf8('[false,true,null,"\\"\\\\","ü"]'),
        '82 d84d 44 ffff0001 d840 40': '[[-1,256],[]]',
        '83 d855 44 cdcccc3d d854 42 662e da00010000 42 c03f': '[[0.1],[0.1],[1.5]]',
        '82 d854 44 00700074 d854 44 0070662e': '[[8192.0,16384.0],[8192.0,0.1]]',
        '82 d854 44 b15c0014 d855 44 0000004f': '[[300.25,0.0009765625],[2147483648.0]]',
      };
      for (const [hex, text] of Object.entries(cases)) assert.equal(restore(hex), text);
    });

    it('are refused if they are damaged or too deep', () => {
      const damaged = ['', '9bffffffffffffffff', 'a10101', 'f97c00', '61ff', 'd855430000', '0101'];
      for (const hex of damaged) assert.equal(restore(hex), '-ERR Bad data format', hex);
      assert.match(String(restore(`${'81'.repeat(129)}00`)), /more than 128 levels/);
      assert.match(String(restore('00', 2)), /encoding version 2/);
      assert.equal(run('DBSIZE'), 0);
    });
  });
});

describe('The numbers of pieces', () => {
  const newPiece = () => pieceOf(Buffer.from('1'), true);

  for (const [where, indexOf] of Object.entries({
    'after the first': () => 1,
    'before the last': (length: number) => length - 1,
    'in the middle': (length: number) => length >> 1,
  })) {
    it(`stay in order, and mostly as they are, with insertions ${where}`, () => {
      const pieces = times(10, newPiece);
      let renumbered = numberPieces(pieces);
      for (let count = 0; count < 3000; count++) {
        pieces.splice(indexOf(pieces.length), 0, newPiece());
        renumbered += numberPieces(pieces);
      }
      assert(pieces.every(({ number }, at) => at === 0 || number > pieces[at - 1]!.number));
      assert(renumbered > 0 && renumbered < 30 * pieces.length, `${renumbered}`);
    });
  }

  it('have smaller gaps when there are millions [slow]', () => {
    const pieces = times(2 ** 20 + 1, newPiece);
    numberPieces(pieces);
    assert(
      pieces.every(
        ({ number }, at) => number < 2 ** 52 && (at === 0 || number > pieces[at - 1]!.number),
      ),
    );
  });

  it('begin again before they become inexact', () => {
    const pieces = times(4, newPiece);
    pieces[0]!.number = 0;
    pieces[1]!.number = 2 ** 52 - 1;
    numberPieces(pieces);
    assert(pieces.every(({ number }, at) => number === at * 2 ** 32));
  });
});

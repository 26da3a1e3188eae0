// Calls that take much longer than the elements and bytes that they touch.

import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { recordLimits } from '../../sqlite-sm/base/budget.js';
import { raiseVersionArgs } from '../../sqlite-sm/index.js';
import { PackedElements } from '../../sqlite-sm/keyspace/containers/packed-elements.js';
import { sealPayload } from '../../sqlite-sm/rdb/footer.js';
import { assertNoLongMapKeys } from './long-map-keys.js';
import { type Argument, useMachine } from './machine-fixture.js';

const loop = (count: number, body: string) => `for i = 1, ${count} do ${body} end`;

describe('Expensive calls', () => {
  const harness = useMachine();
  const { steps } = recordLimits;
  afterEach(() => {
    recordLimits.steps = steps;
    mock.restoreAll();
  });

  /** The command fits into a thousandth of the budget at the older prices, and only at those. */
  function checkPrice(command: Argument[], preparation = '', olderReply = /^null$/): void {
    harness().run(...raiseVersionArgs(15));
    assert.equal(harness().run('EVAL', preparation, '0'), null);
    recordLimits.steps = steps / 1000;
    assert.match(`${harness().run(...command)}`, olderReply);
    harness().raiseVersion();
    assert.match(`${harness().run(...command)}`, /^-ERR This takes more time or memory/);
  }

  const deepPattern = "pcall(string.find, 'a', ('.*'):rep(300))";
  const cases: Record<string, [script: string, preparation?: string]> = {
    'VADD with REDUCE': [
      loop(12, "redis.call('VADD', 'k', 'REDUCE', 256, 'FP32', ('>'):rep(1024), 'e')"),
    ],
    'BF.EXISTS on a long chain': [
      loop(200, "redis.call('BF.EXISTS', 'k', -i)"),
      `redis.call('BF.RESERVE', 'k', 1e-9, 3, 'EXPANSION', 1)
       ${loop(300, "redis.call('BF.ADD', 'k', i)")}`,
    ],
    VSIM: [
      loop(45, "redis.call('VSIM', 'k', 'ELE', 1)"),
      loop(200, "redis.call('VADD', 'k', 'VALUES', 2, 1, i, i)"),
    ],
    'a FILTER that is aborted': [
      loop(2, "redis.pcall('VSIM', 'k', 'ELE', 'e', 'FILTER', '1 in .a')"),
      `local attributes = '{"a":[' .. ('1,'):rep(40000) .. '1]}'
       redis.call('VADD', 'k', 'VALUES', 1, 1, 'e', 'SETATTR', attributes)`,
    ],
    'the operations of BITFIELD': [
      loop(200, `redis.call('BITFIELD_RO', 'k'${", 'GET', 'i64', '1'".repeat(15)})`),
    ],
    'ZUNIONSTORE of small sets': [loop(400, "redis.call('ZUNIONSTORE', 'new', 1, 'k')")],
    'GEOSEARCH in a small set': [
      loop(200, "redis.call('GEOSEARCH', 'k', 'FROMLONLAT', 1, 1, 'BYRADIUS', 1, 'km')"),
      "redis.call('GEOADD', 'k', 1, 1, 'a')",
    ],
    'DUMP of short elements': [
      loop(65, "redis.call('DUMP', 'k')"),
      loop(1000, "redis.call('RPUSH', 'k', 1)"),
    ],
    'tests with an invalid regular expression': [
      `redis.call('JSON.GET', 'k', '$[?(@=~"(")]')`,
      `redis.call('JSON.SET', 'k', '$', '[' .. ('"a",'):rep(9000) .. '1]')`,
    ],
    'scanning a JSON document': [
      loop(30, "redis.call('JSON.GET', 'k', '$[*].a')"),
      `local row = '[' .. ('1,'):rep(250) .. '1],'
       redis.call('JSON.SET', 'k', '$', '[' .. row:rep(100) .. '1]')`,
    ],
    'comparisons in a JSON filter': [
      `redis.call('JSON.GET', 'k', '$[?(${'@==1||'.repeat(29)}@==1)]')`,
      `redis.call('JSON.SET', 'k', '$', '[' .. ('null,'):rep(1000) .. '1]')`,
    ],
    'small hashes whose fields expire': [
      loop(250, "redis.call('HSET', 'k', 'f', i)"),
      loop(500, "redis.call('HSETEX', 'k', 'EX', 1000, 'FIELDS', 1, i, i)"),
    ],
    'counting fields that expire': [
      loop(300, "redis.call('HLEN', 'k')"),
      loop(500, "redis.call('HSETEX', 'k', 'EX', 1000, 'FIELDS', 1, i, i)"),
    ],
    'a random one of fields that expire': [
      loop(200, "redis.call('HRANDFIELD', 'k')"),
      loop(500, "redis.call('HSETEX', 'k', 'EX', 1000, 'FIELDS', 1, i, i)"),
    ],
    'HSETEX NX among fields that expire': [
      loop(300, "redis.call('HSETEX', 'k', 'NX', 'FIELDS', 1, 'f', i)"),
      loop(500, "redis.call('HSETEX', 'k', 'EX', 1000, 'FIELDS', 1, i, i)"),
    ],
    'DUMP of a long Bloom chain': [
      loop(40, "redis.call('DUMP', 'k')"),
      `redis.call('BF.RESERVE', 'k', 1e-9, 3, 'EXPANSION', 1)
       ${loop(300, "redis.call('BF.ADD', 'k', i)")}`,
    ],
    'DUMP of a vector set': [
      "redis.call('DUMP', 'k')",
      loop(100, "redis.call('VADD', 'k', 'VALUES', 2, 1, i, i)"),
    ],
    'attributes that a FILTER skips': [
      loop(8, "redis.call('VSIM', 'k', 'ELE', 'e', 'FILTER', '.b')"),
      `redis.call('VADD', 'k', 'VALUES', 1, 1, 'e', 'SETATTR', '{"a":' .. ('['):rep(100000))`,
    ],
    'repeated names in a JSON path': [
      `redis.call('JSON.RESP', 'k', '$' .. ('[' .. ('"a",'):rep(170) .. '"a"]'):rep(2) .. '.b')`,
      `redis.call('JSON.SET', 'k', '$', '{"a":{"a":1}}')`,
    ],
    'repeated indexes in a JSON path': [
      `redis.call('JSON.RESP', 'k', '$' .. ('[' .. ('0,'):rep(190) .. '0]'):rep(2) .. '.b')`,
      "redis.call('JSON.SET', 'k', '$', '[[1]]')",
    ],
    'compiling a large regular expression': [
      `redis.call('JSON.DEL', 'k', '$[?(@=~"(?:a.){450}(?:b.){450}")]')`,
      `redis.call('JSON.SET', 'k', '$', '["a"]')`,
    ],
    'matching a large regular expression': [
      `redis.call('JSON.DEL', 'k', '$[?(@=~"a{100}!")]')`,
      `redis.call('JSON.SET', 'k', '$', '["' .. ('a'):rep(2000) .. '"]')`,
    ],
    'VSIM with a long element as its query': [
      loop(70, "redis.call('VSIM', 'k', 'ELE', 'e')"),
      "redis.call('VADD', 'k', 'FP32', ('>'):rep(16384), 'e', 'BIN')",
    ],
    'many JSON paths': [loop(50, `redis.call('JSON.GET', 'k'${", '$.a'".repeat(100)})`)],
    'seeking a deeply nested value': [
      loop(70, "redis.call('JSON.ARRINDEX', 'k', '$', ('['):rep(120) .. (']'):rep(120))"),
      "redis.call('JSON.SET', 'k', '$', '[1]')",
    ],
    VRANDMEMBER: [
      loop(700, "redis.call('VRANDMEMBER', 'k', 1)"),
      loop(400, "redis.call('VADD', 'k', 'VALUES', 2, 1, i, i, 'NOQUANT')"),
    ],
    PFMERGE: [loop(80, "redis.call('PFMERGE', i)")],
    'LCS with an empty string': [
      loop(20, "redis.call('LCS', 'k', 'missing')"),
      "redis.call('SETRANGE', 'k', 80000, 'x')",
    ],
    'many keys': [loop(130, `redis.call('EXISTS'${", 'k'".repeat(100)})`)],
    'sorting equal values': [`local t = {} ${loop(1000, 't[i] = 1')} ${loop(20, 'table.sort(t)')}`],
    'many arguments': [
      `local t = {} ${loop(1000, "t[i] = '1'")} ${loop(35, "redis.call('ZADD', 'k', unpack(t))")}`,
    ],
    'long arguments': [
      `local min = ('1'):rep(20000) ${loop(100, "redis.call('ZCOUNT', 'k', min, 1)")}`,
    ],
    'commands that fail': [loop(600, "redis.pcall('JSON.TOGGLE', 'k', '$')")],
    'errors in deep patterns': [loop(30, deepPattern)],
    'errors in nested calls': [
      `local function f() coroutine.wrap(f)() end ${loop(15, 'pcall(f)')}`,
    ],
  };
  for (const [title, [script, preparation]] of Object.entries(cases))
    it(`pay for ${title}`, () => checkPrice(['EVAL', script, '0'], preparation));

  it('do not include math.frexp of a very large or small number', () => {
    harness().raiseVersion();
    const script = `local a, b = math.frexp(-1.5 * 2^1023) local c, d = math.frexp(5e-324)
      return {4 * a, b, 4 * c, d}`;
    const tests = mock.method(Math, 'abs').mock;
    assert.deepEqual(harness().run('EVAL', script, '0'), [-3, 1024, 2, -1073]);
    assert(tests.callCount() < 200, `${tests.callCount()} iterations`);
  });

  it('pay for the names of functions', () => {
    harness().run(...raiseVersionArgs(15));
    const source = `#!lua name=long
      ${loop(60, "redis.register_function(('f'):rep(20000) .. i, function() end)")}`;
    assert.equal(harness().run('function|load', 'LOAD', source), 'long');
    const other = "#!lua name=other\nredis.register_function('f', function() end)";
    checkPrice(['function|load', 'LOAD', 'REPLACE', other], '', /^other$/);
  });

  it('pay for decompressing what turns out to be no library', () => {
    const repeats = 5000;
    const compressed = Buffer.from(`\0a${'\xe0\xff\0'.repeat(repeats)}`, 'latin1');
    // The opcode of a library, and the encoding and both lengths of an LZF string.
    const head = Buffer.from('f5c380000000008000000000', 'hex');
    head.writeUInt32BE(compressed.length, 3);
    head.writeUInt32BE(1 + 264 * repeats, 8);
    const payload = sealPayload(Buffer.concat([head, compressed]), 10);
    checkPrice(['function|restore', 'RESTORE', payload], '', /Missing library metadata/);
  });
});

describe('A search among packed elements', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());
  afterEach(() => mock.restoreAll());

  it('does not move the cursor to the elements that it passes', () => {
    harness().run('SADD', 'k', ...Array.from({ length: 400 }, (_, at) => `m${at}`));
    const moves = mock.method(PackedElements.prototype, 'next').mock;
    assert.equal(harness().run('SREM', 'k', 'm400', 'm399', 'm200'), 2);
    assert(moves.callCount() > 0 && moves.callCount() < 10, `${moves.callCount()} moves`);
  });

  it('tells names apart that differ in any one byte', () => {
    for (const length of [1, 5, 64, 65, 128]) {
      const names = [length - 1, 0, length >> 1].map((at, i) =>
        `${'-'.repeat(at)}${i}`.padEnd(length, '-'),
      );
      names.push('');
      assert.equal(harness().run('HSET', `${length}`, ...names.flatMap((name) => [name, name])), 4);
      assert.deepEqual(harness().run('HMGET', `${length}`, '-'.repeat(length), ...names), [
        null,
        ...names,
      ]);
    }
  });
});

describe('Long arguments', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());
  afterEach(() => mock.restoreAll());

  it('do not reach BigInt as a cursor', () => {
    const converted = mock.method(globalThis, 'BigInt').mock;
    for (const cursor of ['9'.repeat(1000), `${2n ** 64n}`, '+', '-', '0-1', '+-1'])
      assert.equal(harness().run('SCAN', cursor), '-ERR invalid cursor');
    for (const cursor of ['0'.repeat(1000), `-${'0'.repeat(1000)}${2n ** 64n - 1n}`, '+0', ''])
      assert.deepEqual(harness().run('SCAN', cursor), ['0', []]);
    assert.equal(Math.max(...converted.calls.map((call) => `${call.arguments[0]}`.length)), 20);
  });

  it('are not used as keys of maps, where V8 would compare each with all others', () => {
    const [a, b] = ['a', 'b'].map((last) => last.padStart(17_000)) as [string, string];
    harness().runBatch([
      ['SADD', 'both', a, b],
      ['SADD', 'one', a],
      ['MSET', a, a, b, b],
    ]);
    assertNoLongMapKeys(() => {
      assert.equal(harness().run('SUNIONSTORE', 'new', 'both', 'one'), 2);
      assert.equal(harness().run('ZUNIONSTORE', 'new', '2', 'both', 'one'), 2);
      assert.deepEqual(harness().run('SDIFF', 'both', 'one'), [b]);
      assert.deepEqual(harness().run('MGET', a, b, a), [a, b, a]);
      assert.equal(harness().run('BITOP', 'XOR', 'new', a, b, a), b.length);
      assert.equal(harness().run('GET', 'new'), b);
    });
  });

  it('are not used as keys of maps when they name libraries and functions', () => {
    const names = ['a', 'b'].map((last) => last.padStart(17_000, 'x'));
    assertNoLongMapKeys(() => {
      for (const [at, name] of names.entries()) {
        const source = `#!lua name=${name}
          redis.register_function(('x'):rep(16999) .. '${name.at(-1)}', function() return ${at} end)`;
        assert.equal(harness().run('function|load', 'LOAD', source), name);
      }
      assert.deepEqual(
        names.map((name) => harness().run('FCALL', name, '0')),
        [0, 1],
      );
    });
  });

  it('are not used as keys of maps when they are variables or further constants of a script', () => {
    const [a, b] = ['a', 'b'].map((last) => last.padStart(17_000, 'x'));
    const firstConstants = Array.from({ length: 64 }, (_, at) => at).join();
    const script = `local t = {${firstConstants}} local ${a}, ${b} = '${a}', 2 return {#${a}, ${b}}`;
    assertNoLongMapKeys(() => assert.deepEqual(harness().run('EVAL', script, '0'), [17_000, 2]));
  });

  it('are read once by COMMAND LIST, and not for each byte of each name [slow]', () => {
    // That would take longer than a test may.
    const call = "redis.call('COMMAND', 'LIST', 'FILTERBY', 'PATTERN', ARGV[1])";
    const script = `${loop(20, call)} return ${call}`;
    const pattern = `*[${'~'.repeat(4_000_000)}P]FADD`;
    assert.deepEqual(harness().run('EVAL', script, '0', pattern), ['pfadd']);
  });
});

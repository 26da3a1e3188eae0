// Replies that changed with `redis88FixesApplyVersion`. The newer ones are those of Redis 8.8, or of
// Valkey 9.1 where only it accepts the command. Older entries must keep their results.

import assert from 'node:assert/strict';
import {
  findCommand,
  keyEventsOf,
  raiseVersionArgs,
  versionOfCommand,
} from '../../../sqlite-sm/index.js';
import { redis88FixesApplyVersion } from '../apply-versions.js';
import { type ShownReply, toBuffer, useMachine } from '../machine-fixture.js';

type Expected = ShownReply | RegExp;
type Row = readonly [command: string | readonly string[], before: Expected, now: Expected];

const syntax = '-ERR syntax error';
const notInteger = /not an integer/;
const miscounted = /must match the number of arguments/;
const misplaced = /FIELDS is missing or not at the right position/;
const damaged = /^-INVALIDOBJ/;
const script = (source: string): string[] => ['EVAL', source, '0'];
const wordsOf = (command: Row[0]) => (typeof command === 'string' ? command.split(' ') : command);

describe('Replies of Redis 8.8 and Valkey 9.1', () => {
  const [older, newer] = [useMachine(), useMachine()];
  beforeEach(() => {
    older().run(...raiseVersionArgs(redis88FixesApplyVersion - 1));
    newer().raiseVersion();
  });

  function check(setup: readonly string[], ...rows: Row[]): void {
    for (const [at, harness] of [older(), newer()].entries()) {
      for (const line of setup) harness.run(...wordsOf(line));
      for (const [command, ...both] of rows) {
        const [reply, expected] = [harness.run(...wordsOf(command)), both[at]];
        if (expected instanceof RegExp) assert.match(String(reply), expected, String(command));
        else assert.deepEqual(reply, expected, String(command));
      }
    }
  }

  it('hash commands take options after the fields, and repeated ones', () => {
    check(
      ['HSET h f 1 g 2'],
      ['HSETEX h FIELDS 2 f v EX 5 EX 60', /wrong number of arguments/, 1],
      ['HTTL h FIELDS 3 f g EX', [-1, -1, -2], [60, -1, 60]],
      ['HEXPIRE h 70 FIELDS 2 f g NX', miscounted, [0, 1]],
      ['HGETEX h FIELDS 1 g PERSIST', miscounted, ['2']],
      ['HEXPIRE h 9 XX GT FIELDS 2 f g', misplaced, [0, 0]],
      ['HEXPIRE h 9 LT XX FIELDS 2 f g', misplaced, [1, 0]],
      ['HGETEX h EX 1 EX 2 FIELDS 1 g', misplaced, ['2']],
      ['HTTL h FIELDS 2 f g', [-1, -1], [9, 2]],
    );
  });

  it('hash commands still refuse options that contradict each other', () => {
    check(
      ['HSET h f 1'],
      ['HEXPIRE h 9 FIELDS 1 f NX GT', /^-ERR/, /^-ERR/],
      ['HEXPIRE h 9 XX GT LT FIELDS 1 f', /^-ERR/, /^-ERR/],
      ['HGETEX h EX 1 FIELDS 1 f PERSIST', /^-ERR/, /^-ERR/],
      ['HSETEX h FNX FIELDS 1 f v FXX', /^-ERR/, /Only one of FXX or FNX/],
      ['HSETEX h FIELDS 1 f v EX', /^-ERR/, /^-ERR/],
      ['HSETEX h FIELDS 1 f v FIELDS 1 g v', /^-ERR/, /^-ERR/],
      ['HTTL h FIELDS 2 f g', [-1, -2], [-1, -2]],
    );
  });

  it('SET takes NX or XX after a comparison', () => {
    check(
      ['SET a 5', 'RPUSH l x'],
      ['SET a 6 IFEQ 4 XX', syntax, null],
      ['SET a 6 IFEQ 5 NX', syntax, null],
      ['SET a 6 IFEQ 5 XX', syntax, '+OK'],
      ['SET b 6 IFNE 5 XX', syntax, null],
      ['SET l 6 IFEQ 5 NX', syntax, null],
      ['SET a 7 XX IFEQ 6', syntax, syntax],
    );
  });

  it('only the new forms wait for the apply version', () => {
    const versionOf = (line: string): number => {
      const args = line.split(' ').map(toBuffer);
      return versionOfCommand(findCommand(args[0]!)!, 0, args);
    };
    const newForms = [
      'SET a 6 IFEQ 5 XX',
      'HGETEX h FIELDS 1 f EX 1',
      'HEXPIRE h 9 XX LT FIELDS 1 f',
    ];
    for (const line of newForms) assert.equal(versionOf(line), redis88FixesApplyVersion, line);
    const oldForms = ['SET a 6 IFEQ XX', 'HGETEX h FIELDS 2 EX 1', 'HSETEX h NX NX FIELDS 1 f v'];
    for (const line of oldForms) assert(versionOf(line) < redis88FixesApplyVersion, line);
  });

  it('keyspace events do not depend on the order of options', () => {
    const events: string[] = [];
    newer().machine.onKeyChanges = (change) => {
      events.push(...keyEventsOf(change).map(({ event }) => event));
    };
    newer().run('HSET', 'h', 'f', '1');
    events.length = 0;
    for (const line of ['HSETEX h FIELDS 1 f v EX 60', 'HGETEX h FIELDS 1 f PERSIST']) {
      newer().run(...wordsOf(line));
    }
    assert.deepEqual(events, ['hset', 'hexpire', 'hpersist']);
  });

  it('SORT stays unsorted after a BY without *, and a range of ranks ignores LIMIT', () => {
    check(
      ['RPUSH l 1 2', 'MSET w1 9 w2 8', 'ZADD z 1 a 2 b'],
      ['SORT l BY no BY w*', ['2', '1'], ['1', '2']],
      ['ZRANGE z 0 -1 LIMIT 1 -1', ['b'], ['a', 'b']],
    );
  });

  it('a HyperLogLog with too many registers is damaged', () => {
    check(
      ['PFADD h a', 'APPEND h x'],
      ['PFCOUNT h', 1, damaged],
      ['PFCOUNT h other', 1, damaged],
      ['PFMERGE to h', '+OK', damaged],
    );
  });

  it('BITCOUNT and BITPOS check the range before the key', () => {
    check(
      ['SET k v', 'RPUSH l x'],
      ['BITCOUNT missing a b', 0, notInteger],
      ['BITCOUNT missing 1', 0, syntax],
      ['BITCOUNT l a b', /^-WRONGTYPE/, notInteger],
      ['BITCOUNT k -1 -2 x', 0, syntax],
      ['BITPOS missing 1 a', -1, notInteger],
      ['BITPOS missing 1 1 2 x', -1, syntax],
    );
  });

  it('redis.acl_check_cmd checks the number of arguments', () => {
    const wrong = /^-ERR Wrong number of args for redis\.acl_check_cmd\(\)/;
    const calls = ["'get'", "'object','encoding'", "'publish','c'"];
    check([], ...calls.map((it): Row => [script(`return redis.acl_check_cmd(${it})`), 1, wrong]));
  });

  it('a comparison makes the key RW', () => {
    const flags = (words: string) =>
      script(`return redis.call('command','getkeysandflags',${words})[1][2][1]`);
    check(
      [],
      [flags("'set','k','v','ifeq','w'"), '+OW', '+RW'],
      [flags("'set','k','v','nx'"), '+OW', '+OW'],
      [flags("'delex','k','x','w'"), '+RW', '+RM'],
    );
  });

  it('BLOCK in a script returns at once', () => {
    const refused = /not allowed with BLOCK option/;
    const group = "'xreadgroup','group','g','c','block',0,'streams','s','>'";
    check(
      ['XADD s 1-0 f v', 'XGROUP CREATE s g 0'],
      [script("return redis.call('xread','block',0,'streams','s','$')"), refused, null],
      [script(`return redis.call(${group})`), refused, [['s', [['1-0', ['f', 'v']]]]]],
      [script(`return redis.call(${group})`), refused, null],
    );
  });

  it('cjson can keep empty arrays, until the script ends', () => {
    const again = `return cjson.encode(cjson.decode('{"a":[[],{}]}'))`;
    const marked = 'return cjson.encode(setmetatable({x=1}, {__is_cjson_array=true}))';
    const enable = 'cjson.decode_array_with_array_mt(true)';
    check(
      [],
      [script(`${enable} ${again}`), /a nil value/, '{"a":[[],{}]}'],
      [script(again), '{"a":[{},{}]}', '{"a":[{},{}]}'],
      [script(`local cjson = cjson.new() ${enable} ${again}`), /a nil value/, '{"a":[[],{}]}'],
      [script(marked), '{"x":1}', '[]'],
      [script(`${enable} getmetatable(cjson.decode('[]')).x = 1`), /a nil value/, /readonly table/],
    );
  });

  it('os.clock advances with the work of a script, whatever ran before', () => {
    const wait = script(`local start, turns = os.clock(), 0
      while os.clock() - start < 0.01 do turns = turns + 1 redis.call('get', 'k') end
      return turns`);
    assert.match(String(older().run(...wait)), /nonexistent global variable 'os'/);
    const turns = newer().run(...wait);
    assert(Number(turns) > 100, String(turns));
    assert.deepEqual(newer().runBatch([wait, wait]), [turns, turns]);
  });

  it('INFO in a script counts hashes with expiring fields', () => {
    const info = script("return redis.call('info','keyspace')");
    check(
      ['HSETEX h EX 9 FIELDS 2 f 1 g 2', 'HSET plain f 1'],
      [info, /avg_ttl=0\r/, /db0:keys=2,expires=0,avg_ttl=0,subexpiry=1\r/],
      ['HPERSIST h FIELDS 2 f g', [1, 1], [1, 1]],
      [info, /avg_ttl=0\r/, /subexpiry=0\r/],
    );
  });
});

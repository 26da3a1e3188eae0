// What scripts see of the server and of Lua's environments, and from which apply version on.

import assert from 'node:assert/strict';
import { dataCommands, raiseVersionArgs, redisVersion } from '../../sqlite-sm/index.js';
import { type Argument, makeDirectory, openMachine, useMachine } from './machine-fixture.js';

const notAllowed = '-ERR This Redis command is not allowed from script';

describe('Scripts and their server', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());
  const run = (...args: Argument[]) => harness().run(...args);
  const evaluate = (program: string) => run('EVAL', program, '0');

  it('INFO tells what all replicas know', () => {
    run('SET', 'k', 'v');
    run('SET', 'k2', 'v', 'PXAT', '5000');
    assert.equal(
      evaluate(`return redis.call('INFO')`),
      `# Server\r\nredis_version:8.6.0\r\nredis_mode:standalone\r\narch_bits:64\r\n\r\n` +
        '# Replication\r\nrole:master\r\n\r\n# Cluster\r\ncluster_enabled:0\r\n\r\n' +
        '# Keyspace\r\ndb0:keys=2,expires=1,avg_ttl=0,subexpiry=0\r\n',
    );
    const replication = '# Replication\r\nrole:master\r\n';
    assert.equal(evaluate(`return redis.call('info', 'Replication')`), replication);
    assert.equal(evaluate(`return redis.call('info', 'clients')`), '');
    assert.equal(
      evaluate(`redis.setresp(3) return redis.call('info', 'x').verbatim_string.format`),
      'txt',
    );
  });

  it('COMMAND tells of the data commands', () => {
    const count = dataCommands.filter(({ name }) => !name.includes('|')).length;
    assert.equal(evaluate(`return redis.call('COMMAND', 'COUNT')`), count);
    assert.equal(evaluate(`return #redis.call('COMMAND')`), count);
    const known = `local c = redis.call('COMMAND', 'INFO', 'LPOS', 'nosuch')
      return {c[1][1], c[1][2], c[1][3][1].ok, c[2] == false}`;
    assert.deepEqual(evaluate(known), ['lpos', -3, 'readonly', 1]);
    assert.equal(evaluate(`return redis.call('COMMAND', 'DOCS', 'get')[2][4]`), '1.0.0');
    const keys = `return redis.call('COMMAND', 'GETKEYS', 'mset', 'a', '1', 'b', '2')`;
    assert.deepEqual(evaluate(keys), ['a', 'b']);
    const unknown = '-ERR Unknown Redis command called from script';
    assert.equal(evaluate(`return redis.pcall('COMMAND', 'nosuch')`), unknown);
  });

  it('WAIT does not wait', () => {
    assert.equal(evaluate(`return redis.call('WAIT', 2, 0)`), 0);
    const notInteger = '-ERR value is not an integer or out of range';
    assert.equal(evaluate(`return redis.pcall('WAIT', 'x', 0)`), notInteger);
    assert.equal(evaluate(`return redis.pcall('WAIT', 1, -1)`), '-ERR timeout is negative');
  });

  it('the version is that of INFO, but fixed while a library is loaded', () => {
    const version = 'redis.REDIS_VERSION .. redis.REDIS_VERSION_NUM';
    const number = redisVersion.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
    assert.equal(evaluate(`return ${version}`), `8.6.0${0x080600}`);
    const source = `#!lua name=l\nlocal v = ${version}
      redis.register_function('f', function() return v .. ' ' .. ${version} end)`;
    run('function|load', 'LOAD', source);
    assert.equal(run('FCALL', 'f', '0'), `${redisVersion}${number} 8.6.0${0x080600}`);
  });

  it('a first line may end with no flags', () => {
    assert.equal(evaluate('#!lua flags=\nreturn 1'), 1);
    assert.equal(evaluate('#!lua flags= flags=no-writes\nreturn 1'), 1);
    const unexpected = '-ERR Unexpected flag in script shebang: ';
    assert.equal(evaluate('#!lua flags=,\nreturn 1'), unexpected);
  });

  describe('have the results of release 0.1.0 until the group has agreed on others', () => {
    beforeEach(() => {
      harness().machine.close();
      harness().machine = openMachine(makeDirectory());
      run(...raiseVersionArgs(3));
    });

    it('in all that is above', () => {
      for (const call of [`'INFO'`, `'COMMAND'`, `'WAIT', 1, 0`]) {
        assert.equal(evaluate(`return redis.pcall(${call})`), notAllowed);
      }
      assert.equal(evaluate('return redis.REDIS_VERSION'), '7.2.0');
      const unexpected = '-ERR Unexpected flag in script shebang: ';
      assert.equal(evaluate('#!lua flags=\nreturn 1'), unexpected);
      assert.match(String(evaluate('return getfenv')), /nonexistent global variable 'getfenv'/);
      run(...raiseVersionArgs(4));
      assert.equal(evaluate('return redis.REDIS_VERSION'), redisVersion);
      assert.equal(evaluate('#!lua flags=\nreturn 1'), 1);
    });

    it('and in what a library registers', () => {
      const source = `#!lua name=l
        local name = redis.REDIS_VERSION_NUM < 0x070400 and 'old' or 'new'
        redis.register_function(name, function() return name end)`;
      run('function|load', 'LOAD', source);
      assert.equal(run('FCALL', 'old', '0'), 'old');
      run(...raiseVersionArgs(4));
      assert.equal(run('FCALL', 'old', '0'), '-ERR Function not found');
      assert.equal(run('FCALL', 'new', '0'), 'new');
    });
  });

  // The replies of Redis 7.0.15 with `lua-enable-deprecated-api yes`.
  describe('and the environments of their functions', () => {
    const programs: readonly (readonly [string, unknown])[] = [
      ['return tostring(getfenv() == _G and getfenv(0) == _G and getfenv(tostring) == _G)', 'true'],
      ['local f = function() return x end setfenv(f, {x = 7}) return f()', 7],
      [
        `local e = setmetatable({}, {__index = _G}) setfenv(1, e) x = 5 return x .. type(KEYS)`,
        '5table',
      ],
      ['local e = {a = 1} setfenv(1, e) local f = function() return a end return f()', 1],
      ['local function g() setfenv(2, {z = 3}) end g() return z', 3],
      [`setfenv(0, {x = 1}) local f = loadstring('return x') return f()`, 1],
      [
        `coroutine.wrap(function() setfenv(0, {q = 1}) end)() return tostring(getfenv(0) == _G)`,
        'true',
      ],
      ['local _, e = pcall(getfenv, 2) return tostring(e == _G)', 'true'],
      [`local ok, e = pcall(getfenv, 3) return e`, `bad argument #1 to '?' (invalid level)`],
      ['return tostring(pcall(setfenv, 1, {}))', 'false'],
      ['getfenv(redis.call).x = 1', /Attempt to modify a readonly table/],
      ['setfenv(redis.call, {})', /'setfenv' cannot change environment of given object/],
      ['return getfenv(5)', /bad argument #1 to 'getfenv' \(invalid level\)/],
      ['return getfenv(-1)', /bad argument #1 to 'getfenv' \(level must be non-negative\)/],
      [`return getfenv('x')`, /bad argument #1 to 'getfenv' \(number expected, got string\)/],
      ['return setfenv(1, 5)', /bad argument #2 to 'setfenv' \(table expected, got number\)/],
      ['setfenv(1, {}) return x.y', /attempt to index global 'x' \(a nil value\)/],
      [
        `local p = newproxy(true)
         local m = getmetatable(p)
         m.__index = function(_, k) return k end
         m.__len = function() return 5 end
         m.__call = function(_, a) return a end
         m.__eq = function() return true end
         return {p.x, #p, p(4), tostring(newproxy(p) == p), type(p)}`,
        ['x', 5, 4, 'true', 'userdata'],
      ],
      ['return tostring(getmetatable(newproxy()))', 'nil'],
      ['return newproxy().x', /attempt to index a userdata value/],
      ['return newproxy(5)', /bad argument #1 to 'newproxy' \(boolean or proxy expected\)/],
      ['return newproxy(newproxy())', /boolean or proxy expected/],
    ];
    for (const [program, expected] of programs) {
      it(program.split('\n', 1)[0]!, () => {
        const reply = evaluate(program);
        if (expected instanceof RegExp) assert.match(String(reply), expected);
        else assert.deepEqual(reply, expected);
      });
    }

    it('which end with the script, and count as its memory', () => {
      evaluate('setfenv(0, {}) setfenv(1, {})');
      assert.equal(evaluate(`return type(loadstring('return redis')())`), 'table');
      const endless = `
        local e = {} local set, wrap = setfenv, coroutine.wrap
        set(0, e)
        wrap(function() for i = 1, 1e6 do e[i] = ('x'):rep(1000) .. i end end)()`;
      assert.match(String(evaluate(endless)), /needs more than \d+ bytes of memory/);
    });
  });
});

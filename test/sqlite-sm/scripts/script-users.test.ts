// What scripts may do whose users may not do everything.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import {
  encodePermissions,
  type Grant,
  raiseVersionArgs,
  readKind,
  sharePermissions,
} from '../../../sqlite-sm/index.js';
import {
  type Argument,
  encodeBatch,
  encodeNumberedRecord,
  encodeTransactionRecord,
  MachineHarness,
  show,
  toBuffer,
  useMachine,
} from '../machine-fixture.js';

const everything: Grant = { commands: 'all', keys: 'all', channels: 'all', databases: 'all' };

/** The user is called ada. */
function permissionsOf(...grants: readonly Partial<Grant>[]): Buffer {
  const permissions = grants.map((grant) => ({ ...everything, ...grant }));
  return encodePermissions({ name: 'ada', permissions });
}

function key(pattern: string, rights = 'RW') {
  const [mayRead, mayWrite] = [rights.includes('R'), rights.includes('W')];
  return { pattern: Buffer.from(pattern), mayRead, mayWrite };
}

const failure = '-ERR ACL failure in script:';
const noKey = `${failure} No permissions to access a key`;

describe('The script of a user who may not do everything', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());

  function evaluate(permissions: Buffer, script: string, ...others: Argument[]) {
    return harness().runBatch([['EVAL', script, '0', ...others]], { permissions })[0];
  }

  function call(permissions: Buffer, ...args: Argument[]) {
    return evaluate(permissions, 'return redis.pcall(unpack(ARGV))', ...args);
  }

  it('runs the commands that the user may run', () => {
    const ada = permissionsOf({ commands: new Set(['get', 'xgroup|create', 'select|1']) });
    const refused = (name: string) =>
      `${failure} User ada has no permissions to run the '${name}' command`;
    assert.equal(call(ada, 'GET', 'a'), null);
    assert.equal(call(ada, 'set', 'a', 'b'), refused('set'));
    assert.equal(call(ada, 'xgroup', 'create', 'x', 'g', '$', 'MKSTREAM'), '+OK');
    assert.equal(call(ada, 'xgroup', 'destroy', 'x', 'g'), refused('xgroup|destroy'));
    assert.equal(call(ada, 'SELECT', '1'), '+OK');
    assert.equal(call(ada, 'SELECT', '2'), refused('select'));
    assert.equal(call(ada, 'PING'), refused('ping'));
    assert.equal(call(ada, 'COMMAND', 'COUNT'), refused('command|count'));
    assert.equal(harness().run('EXISTS', 'a'), 0);
  });

  it('uses the keys that the user may use, as the user may use them', () => {
    harness().run('MSET', 'r1', '1', 'w1', '2');
    const ada = permissionsOf({ keys: [key('r*', 'R'), key('w*', 'W')] });
    assert.equal(call(ada, 'GET', 'r1'), '1');
    assert.equal(call(ada, 'GET', 'w1'), noKey);
    assert.equal(call(ada, 'SET', 'w1', 'x'), '+OK');
    assert.equal(call(ada, 'SET', 'r1', 'x'), noKey);
    assert.equal(call(ada, 'MGET', 'r1', 'other'), noKey);
    assert.equal(call(ada, 'SORT', 'r1', 'GET', '*'), sortRefusal);
    assert.equal(call(ada, 'DBSIZE'), 2);
  });

  it('publishes on the channels of the user, in the databases of the user', () => {
    const ada = permissionsOf({ channels: [Buffer.from('c*')], databases: new Set([0, 31]) });
    assert.equal(call(ada, 'PUBLISH', 'c1', 'x'), 0);
    assert.equal(call(ada, 'SPUBLISH', 'd', 'x'), `${failure} No permissions to access a channel`);
    assert.equal(call(ada, 'SELECT', '31'), '+OK');
    assert.match(
      String(call(ada, 'SELECT', '1')),
      /ACL failure in script: No permissions .*database/,
    );
  });

  it('is undone when it ends with the refusal, which says where', () => {
    const ada = permissionsOf({ keys: [key('a')] });
    const reply = evaluate(ada, `redis.call('SET', 'a', 1) redis.call('SET', 'b', 1)`);
    assert.match(
      String(reply),
      /^-ERR ACL failure .* a key script: [0-9a-f]{40}, on @user_script:1/,
    );
    assert.equal(harness().run('EXISTS', 'a', 'b'), 0);
  });

  it('is allowed what one of several grants allows as a whole', () => {
    const commands = [new Set(['get']), new Set(['set'])] as const;
    const ada = permissionsOf(
      { commands: commands[0], keys: [key('a')] },
      { commands: commands[1], keys: [key('b')] },
    );
    assert.equal(call(ada, 'GET', 'a'), null);
    assert.equal(call(ada, 'SET', 'b', '1'), '+OK');
    assert.equal(call(ada, 'GET', 'b'), noKey);
    assert.equal(call(ada, 'SET', 'a', '1'), noKey);
  });

  it('may not do anything when what its record says cannot be read', () => {
    const bytes = permissionsOf({ keys: [key('a')] });
    for (const damaged of [Buffer.of(1), bytes.subarray(0, -1), Buffer.from(bytes).fill(0, 0, 6)]) {
      assert.match(
        String(call(damaged, 'GET', 'a')),
        /has no permissions to run the 'get' command/,
      );
    }
  });

  it('can call none of the commands that the group gives itself', () => {
    const notAllowed = '-ERR This Redis command is not allowed from script';
    assert.equal(call(permissionsOf({}), 'holt', 'evict'), notAllowed);
    assert.equal(harness().run('EVAL', `return redis.pcall('holt', 'evict')`, '0'), notAllowed);
  });

  describe('in another form', () => {
    const ada = permissionsOf({ keys: [key('a')] });
    const script = (name: string): Argument[] => [
      'EVAL',
      `return redis.pcall('GET', '${name}')`,
      '0',
    ];

    it('is checked as a function', () => {
      harness().run(
        'function|load',
        'LOAD',
        `#!lua name=l
        redis.register_function{function_name='f', flags={'no-writes'},
          callback=function(keys, args) return redis.pcall('GET', args[1]) end}`,
      );
      for (const name of ['FCALL', 'FCALL_RO']) {
        const calls = [
          [name, 'f', '0', 'a'],
          [name, 'f', '0', 'b'],
        ];
        assert.deepEqual(harness().runBatch(calls, { permissions: ada }), [null, noKey]);
        assert.equal(harness().run(name, 'f', '0', 'b'), null);
      }
    });

    it('is checked in a transaction, whose user counts for all of its scripts', () => {
      const commands = [encodeBatch([script('a')]), encodeBatch([script('b')])];
      const plain = encodeTransactionRecord(commands);
      assert.deepEqual(harness().runPayload(plain), [[null, null]]);
      const limited = encodeTransactionRecord(commands, [], ada);
      assert.deepEqual(harness().runPayload(limited), [[null, noKey]]);
    });

    it('is checked when a proxy sends it', () => {
      const session = harness().run('holt|open-door', Buffer.alloc(16, 1), Buffer.alloc(16, 2));
      const numbers = { session: Number(session), number: 1, confirmed: 0 };
      const record = encodeBatch([script('b')], { permissions: ada });
      const payload = encodeNumberedRecord(numbers, record);
      assert.deepEqual(harness().runPayload(payload), [noKey]);
    });

    it('is checked when it only reads, in an entry and outside the log', () => {
      const args = ['EVAL_RO', `return redis.pcall('GET', 'b')`, '0'].map(toBuffer);
      const { machine, nowMs } = harness();
      const options = { kind: readKind, permissions: ada } as const;
      assert.deepEqual(harness().runBatch([args], options), [noKey]);
      const read = (permissions?: Buffer) => machine.read(0, args, nowMs, false, permissions);
      assert.equal(show(read(ada) as null), noKey);
      // Nothing is left of the user before.
      assert.equal(read(), null);
      const record = encodeTransactionRecord([encodeBatch([args], { kind: readKind })], [], ada);
      assert.deepEqual(show(machine.readTransaction(record, nowMs) as null), [noKey]);
    });

    it('is checked although the permissions are in an earlier record', () => {
      const first = encodeBatch([script('b')], { permissions: ada });
      const second = encodeBatch([script('b')]);
      const payload = Buffer.concat([first, second, Buffer.alloc(8)]);
      const at = first.length - ada.length;
      assert.equal(sharePermissions(payload, first.length, at, ada.length), payload.length);
      assert.deepEqual(harness().runPayload(payload), [noKey, noKey]);
    });
  });

  it('leaves the scripts behind it alone', () => {
    const ada = permissionsOf({ keys: [] });
    const script: Argument[] = ['EVAL', `return redis.pcall('GET', 'a')`, '0'];
    const records = [encodeBatch([script], { permissions: ada }), encodeBatch([script])];
    assert.deepEqual(harness().runPayload(Buffer.concat(records)), [noKey, null]);
  });

  it('does the same on a replica that applies its entry again after a restart', () => {
    const ada = permissionsOf({ keys: [key('a')] });
    const script = `redis.pcall('SET', 'b', 1) redis.call('SET', 'a', 1)`;
    const other = new MachineHarness();
    other.raiseVersion();
    evaluate(ada, script);
    const entry = harness().lastEntry();
    other.reopen();
    other.machine.apply(entry);
    assert.equal(other.run('EXISTS', 'a', 'b'), 1);
    assert.equal(harness().run('EXISTS', 'a', 'b'), 1);
    assert.equal(other.machine.digest(), harness().machine.digest());
    other.machine.close();
  });

  it('pays for the comparison of its keys with many patterns [slow]', () => {
    const patterns = Array.from({ length: 3000 }, (_, at) => key(`${at}:*`));
    const script = `for i = 1, 100000 do redis.call('EXISTS', 'nobody:' .. i) end`;
    const reply = evaluate(permissionsOf({ keys: [...patterns, key('nobody:*')] }), script);
    assert.match(String(reply), /needs more than 50000000 steps/);
  });
});

const sortRefusal = '-ERR GET option of SORT denied due to insufficient ACL permissions.';

describe('redis.acl_check_cmd', () => {
  const harness = useMachine();

  function check(permissions: Buffer | undefined, call: string) {
    const script = `return tostring(redis.acl_check_cmd(${call}))`;
    const options = permissions === undefined ? {} : { permissions };
    return String(harness().runBatch([['EVAL', script, '0']], options)[0]);
  }

  it('tells what the user may do', () => {
    harness().raiseVersion();
    const commands = new Set(['get', 'mget', 'eval', 'publish', 'sort', 'xgroup|create']);
    const ada = permissionsOf({ commands, keys: [key('a*')], channels: [] });
    const cases: [call: string, expected: string][] = [
      [`'get', 'a1'`, 'true'],
      [`'GET', 'b'`, 'false'],
      [`'mget', 'a1', 'b'`, 'false'],
      [`'set', 'a1', 1`, 'false'],
      [`'publish', 'c', 'x'`, 'false'],
      // SORT itself refuses the option.
      [`'sort', 'a1', 'get', '*'`, 'true'],
      [`'xgroup', 'create', 'a1', 'g', '$'`, 'true'],
      [`'xgroup', 'create', 'b', 'g', '$'`, 'false'],
      // Scripts cannot call it.
      [`'eval', 'return 1', 0`, 'false'],
      [`'subscribe', 'c'`, 'false'],
    ];
    for (const [call, expected] of cases) {
      assert.equal(check(ada, call), expected, call);
      assert.equal(check(undefined, call), 'true', call);
    }
  });

  it('checked only the command of an incomplete call in older apply versions', () => {
    harness().run(...raiseVersionArgs(12));
    const ada = permissionsOf({ commands: new Set(['get', 'xgroup|create']), keys: [key('a*')] });
    assert.equal(check(ada, `'get'`), 'true');
    assert.equal(check(ada, `'xgroup'`), 'false');
    assert.equal(check(ada, `'xgroup', 'create'`), 'true');
  });

  it('refuses what is no command', () => {
    harness().raiseVersion();
    const invalid = /^-ERR Invalid command passed to redis\.acl_check_cmd\(\) script: /;
    assert.match(check(undefined, `'nosuch'`), invalid);
    assert.match(check(permissionsOf({}), `'nosuch', 'a'`), invalid);
    assert.match(check(undefined, `'xgroup', 'nosuch'`), invalid);
    assert.match(check(undefined, ''), /^-ERR Please specify at least one argument/);
    assert.match(check(undefined, '{}'), /^-ERR Lua redis lib command arguments must be/);
  });

  it('was always true before the group knew users', () => {
    harness().run(...raiseVersionArgs(4));
    assert.equal(check(undefined, `'nosuch'`), 'true');
  });
});

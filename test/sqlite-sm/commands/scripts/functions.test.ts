import assert from 'node:assert/strict';
import { SqliteStateMachine, slotMoveArgs, takeSlotsArgs } from '../../../../sqlite-sm/index.js';
import { sealPayload } from '../../../../sqlite-sm/rdb/footer.js';
import { Library, libraryLimits } from '../../../../sqlite-sm/script-compiler/library.js';
import { scriptLimits } from '../../../../sqlite-sm/scripts/script-runner.js';
import { SqliteDisk } from '../../../../sqlite-sm/storage/disk/sqlite-disk.js';
import {
  type Argument,
  MachineHarness,
  ManualTimers,
  machineDefaults,
  useMachine,
} from '../../machine-fixture.js';

const counter = `#!lua name=counter
local calls = 0
local seen = {}
redis.register_function('count', function(keys, args)
  calls = calls + 1
  seen[#seen + 1] = args[1]
  return {calls, #seen, redis.call('INCR', keys[1])}
end)`;

function library(name: string, functionName: string): string {
  return `#!lua name=${name}\nredis.register_function('${functionName}', function() return '${name}' end)`;
}

describe('FUNCTION and FCALL', () => {
  const { steps } = scriptLimits;
  // They take seconds otherwise.
  before(() => {
    scriptLimits.steps = steps / 10;
  });
  after(() => {
    scriptLimits.steps = steps;
  });

  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());
  const run = (...args: Argument[]) => harness().run(...args);
  const load = (source: string) => run('function|load', 'LOAD', source);

  it('variables of a library begin anew with each call', () => {
    assert.equal(load(counter), 'counter');
    assert.deepEqual(run('FCALL', 'count', '1', 'k', 'x'), [1, 1, 1]);
    assert.deepEqual(run('FCALL', 'count', '1', 'k', 'x'), [1, 1, 2]);
  });

  it('are state: in the digest, in live.db, and undone with their command', () => {
    const empty = harness().machine.digest();
    load(counter);
    load(library('b', 'g'));
    const before = harness().machine.digest();
    assert.notEqual(before, empty);
    harness().reopen();
    assert.equal(harness().machine.digest(), before);
    assert.deepEqual(run('FCALL', 'Count', '1', 'k'), [1, 0, 1]);
    run('function|delete', 'DELETE', 'counter');
    harness().reopen();
    assert.equal(run('FCALL', 'count', '1', 'k'), '-ERR Function not found');
    assert.equal(run('FCALL', 'g', '0'), 'b');
    run('function|flush', 'FLUSH');
    harness().reopen();
    assert.deepEqual(run('function|list', 'LIST'), []);
  });

  it('are unknown until the group has agreed on them', () => {
    const other = new MachineHarness();
    assert.equal(other.run('FCALL', 'f', '0'), "-ERR unknown command 'fcall'");
    other.machine.close();
  });

  it('an error undoes all that the function has written', () => {
    load(`#!lua name=lib
      redis.register_function('f', function(keys) redis.call('SET', keys[1], 'v') error('no\xc3\xa9') end)`);
    const where = 'script: f, on @user_function:2.';
    assert.equal(run('FCALL', 'f', '1', 'k'), `-ERR user_function:2: noé ${where}`);
    assert.equal(run('EXISTS', 'k'), 0);
  });

  it('end by their steps, while they are loaded and while they run', () => {
    const refusal = load('#!lua name=lib\nwhile true do end');
    assert.match(String(refusal), new RegExp(`needs more than ${libraryLimits.steps} steps$`));
    load(`#!lua name=lib\nredis.register_function('f', function() while true do end end)`);
    const ended = `The script needs more than ${scriptLimits.steps} steps. It was undone script: f. HOLT SET-WORK-BUDGET can allow more time`;
    assert.equal(run('FCALL', 'f', '0'), `-ERR ${ended}`);
  });

  it('FCALL_RO reads outside the log', () => {
    load(`#!lua name=lib
      redis.register_function{function_name = 'get', flags = {'no-writes'},
        callback = function(keys) return redis.call('GET', keys[1]) end}`);
    run('SET', 'k', 'v');
    assert.equal(harness().read('FCALL_RO', 'get', '1', 'k'), 'v');
  });

  it('no-cluster: they run as long as there is one group', () => {
    load(`#!lua name=lib
      redis.register_function{function_name = 'f', flags = {'no-cluster'},
        callback = function() return 1 end}`);
    assert.equal(run('FCALL', 'f', '0'), 1);
    run(...takeSlotsArgs([[0, 16383]]));
    assert.equal(run('FCALL', 'f', '0'), 1);
    const other = new MachineHarness();
    other.raiseVersion();
    other.run(...takeSlotsArgs([[0, 100]]));
    other.run(
      'function|load',
      'LOAD',
      `#!lua name=lib
      redis.register_function{function_name = 'f', flags = {'no-cluster'}, callback = function() end}`,
    );
    const refusal = "-ERR Can not run script on cluster, 'no-cluster' flag is set.";
    assert.equal(other.run('FCALL', 'f', '0'), refusal);
    other.machine.close();
  });

  it('a library may not have two functions whose names differ by their case alone', () => {
    const twice = `#!lua name=lib
      redis.register_function('f', function() end) redis.register_function('F', function() end)`;
    assert.match(String(load(twice)), /Function already exists in the library$/);
  });

  it('FUNCTION RESTORE takes what FUNCTION DUMP has given, whole or not at all', () => {
    load(counter);
    load(library('b', 'g'));
    const dumped = Buffer.from(run('function|dump', 'DUMP') as string, 'latin1');
    const restore = (payload: Buffer, ...policy: string[]) =>
      run('function|restore', 'RESTORE', payload, ...policy);
    assert.equal(restore(dumped), '-ERR Library b already exists');
    assert.equal(restore(dumped, 'REPLACE'), '+OK');
    run('function|flush', 'FLUSH');
    load(library('other', 'count'));
    assert.equal(restore(dumped), '-ERR Function count already exists');
    assert.equal(run('FCALL', 'count', '0'), 'other');
    assert.equal(run('FCALL', 'g', '0'), '-ERR Function not found');
    assert.equal(restore(dumped, 'FLUSH'), '+OK');
    assert.equal(run('FCALL', 'g', '0'), 'b');
    assert.deepEqual(run('FCALL', 'count', '1', 'k'), [1, 0, 1]);
    assert.match(String(restore(dumped, 'NOW')), /^-ERR Wrong restore policy given/);
    const refused = '-ERR DUMP payload version or checksum are wrong';
    for (let length = 0; length < dumped.length; length += 7) {
      assert.equal(restore(dumped.subarray(0, length), 'REPLACE'), refused);
    }
    const contents = dumped.subarray(0, -10);
    const sealed = (bytes: Buffer) => restore(sealPayload(bytes, 10), 'REPLACE');
    const cut = sealed(contents.subarray(0, -5));
    assert.equal(cut, '-ERR Failed loading library payload');
    assert.equal(sealed(Buffer.from([0, 1, 65])), '-ERR given type is not a function');
    assert.equal(sealed(Buffer.from([246])), '-ERR Pre-GA function format not supported');
    assert.equal(sealed(Buffer.concat([contents, contents])), "-ERR Library 'b' already exists");
  });

  it('are ready after a start, and each has run in a turn of its own', () => {
    for (let at = 0; at < 5; at++) load(library(`lib${at}`, `f${at}`));
    harness().machine.close();
    const timers = new ManualTimers();
    const options = { ...machineDefaults(harness().directory), timers };
    const machine = new SqliteStateMachine(options, SqliteDisk.open(options));
    harness().machine = machine;
    let prepared = 0;
    const { prepare } = Library.prototype;
    Library.prototype.prepare = function (this: Library) {
      prepared += 1;
      prepare.call(this);
    };
    try {
      machine.load(() => {
        assert.equal(prepared, 5);
      });
      while (machine.isInstalling) {
        const before = prepared;
        timers.fire();
        assert(prepared <= before + 1, `${prepared - before} libraries have run in one turn`);
      }
    } finally {
      Library.prototype.prepare = prepare;
    }
    assert.equal(run('FCALL', 'f3', '0'), 'lib3');
  });

  it('come with slots to a group that lacks them', () => {
    load(library('new', 'f'));
    const sha1 = run('script|load', 'LOAD', 'return 7') as string;
    const target = new MachineHarness();
    target.raiseVersion();
    target.run('function|load', 'LOAD', library('old', 'f'));
    const move = (first: number, last: number): void => {
      const number = target.run(...slotMoveArgs.begin(1, [[first, last]])) as number;
      const scripts = harness().machine.packScripts();
      assert.equal(target.run(...slotMoveArgs.finish(number, 0, 0, 0, scripts)), 1);
    };
    move(0, 5);
    // What a group without slots has is of long ago.
    assert.equal(target.run('FCALL', 'f', '0'), 'new');
    assert.equal(target.run('EVALSHA', sha1, '0'), 7);
    target.run('function|load', 'LOAD', library('own', 'g'));
    load(library('later', 'h'));
    load(library('twin', 'g'));
    move(6, 10);
    assert.deepEqual(
      ['f', 'g', 'h'].map((name) => target.run('FCALL', name, '0')),
      ['new', 'own', 'later'],
    );
    target.machine.close();
  });
});

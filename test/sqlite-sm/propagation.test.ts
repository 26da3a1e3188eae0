import assert from 'node:assert/strict';
import { RequestParser } from '../../resp/index.js';
import {
  dataCommands,
  EffectLog,
  type FollowerAbilities,
  slotMoveArgs,
  takeSlotsArgs,
} from '../../sqlite-sm/index.js';
import { isVerbatim } from '../../sqlite-sm/redis-interop/effects/rules.js';
import { RandomWrites } from '../interop/moving/writes.js';
import { type MachineHarness, useMachine } from './machine-fixture.js';

function linesOf(bytes: Buffer): string[] {
  const parser = new RequestParser();
  parser.authenticated = true;
  parser.feed(bytes);
  const lines: string[] = [];
  for (let args = parser.next(); args; args = parser.next()) lines.push(args.join(' '));
  return lines;
}

function follow({ machine }: MachineHarness, abilities: Partial<FollowerAbilities> = {}) {
  const failures: string[] = [];
  const log = new EffectLog(
    { format: 'redis-8.8', hasAllDatabases: false, ...abilities },
    { onEntry() {}, onLoss() {}, onFailure: (reason) => failures.push(reason) },
  );
  machine.propagateTo(log);
  const take = () => linesOf(log.take().bytes).filter((line) => line !== 'SELECT 0');
  return { log, take, failures };
}

describe('Effects for followers', () => {
  const [one, other] = [useMachine(), useMachine()];
  const run = (harness: MachineHarness, ...lines: string[]) =>
    harness.runBatch(lines.map((line) => line.split(' ')));
  const all = [[0, 16383]] as const;
  beforeEach(() => {
    for (const each of [one(), other()]) each.raiseVersion();
    one().run(...takeSlotsArgs(all));
  });

  it('change neither the state nor a reply', () => {
    other().run(...takeSlotsArgs(all));
    const { failures } = follow(one());
    const writes = new RandomWrites(1);
    for (let round = 0; round < 30; round++) {
      const commands = writes
        .next()
        .filter(([name]) => !/^(?:MULTI|EXEC|PING|OBJECT)$/i.test(name!));
      assert.deepEqual(one().runBatch(commands), other().runBatch(commands));
      for (const each of [one(), other()]) each.nowMs += 7;
    }
    assert.equal(one().machine.digest(), other().machine.digest());
    assert.deepEqual(failures, []);
  });

  it('has each record of a run', () => {
    const { take } = follow(one());
    for (const make of ['set k# v#', 'incr n#', 'hset h f# v#', 'rpush l v#', 'lpop l']) {
      const lines = Array.from({ length: 1500 }, (_, at) => make.replaceAll('#', `${at}`));
      run(one(), ...lines);
      assert.deepEqual(take(), lines);
    }
    for (const { name, beginRun } of dataCommands)
      assert(!beginRun || isVerbatim(name, Array(3)), name);
  });

  it('has absolute times, deletions for expiry, and nothing of a failed script', () => {
    const { take } = follow(one());
    const dueMs = one().nowMs + 5;
    run(one(), 'set k 7 px 5', 'hset h f v', 'hpexpire h 5 fields 1 f');
    one().nowMs += 5;
    run(one(), "eval redis.call('incr','k')error() 0", 'incr k', 'del none');
    const expiry = `HPEXPIREAT h ${dueMs} FIELDS 1 f`;
    assert.deepEqual(take(), [`SET k 7 PXAT ${dueMs}`, 'hset h f v', expiry, 'DEL k', 'incr k']);
  });

  it('make a field persistent by setting it, which a replica that lags does not ignore', () => {
    run(one(), 'hset h f v', 'hpexpire h 5 fields 1 f');
    const { take } = follow(one());
    run(one(), 'hpersist h fields 1 f');
    assert.deepEqual(take(), ['HSET h f v']);
  });

  it('has no times of set members, but deletes the members when they have expired', () => {
    const { take } = follow(one());
    run(one(), 'saddex s px 5 members 2 a b', 'sadd s c d', 'spexpire s 0 members 2 d none');
    assert.deepEqual(take(), ['SADD s a b', 'sadd s c d', 'SREM s d']);
    run(one(), 'copy s popped', 'copy s emptied');
    take();
    one().nowMs += 5;
    run(one(), 'spop popped', 'smove emptied other c', 'holt|expire-due');
    assert.deepEqual(take(), [
      'SREM popped a b',
      'SREM popped c',
      'smove emptied other c',
      'DEL emptied',
      'SREM s a b',
    ]);
  });

  it('of the newest moves are older commands, which give the same values and expiry times', () => {
    const setup = ['rpush l 1 2 3 4', 'pexpire l 9000', 'zadd z 1 a 2 b inf c', 'zadd y 2 b'];
    for (const each of [one(), other()]) run(each, ...setup);
    const { take } = follow(one());
    const reads = ['lrange l 0 -1', 'lrange m 0 -1', 'pexpiretime l', 'zrange z 0 -1 withscores'];
    reads.push('zrange y 0 -1 withscores');
    for (const line of [
      'lmovem l l left left count 9 obo',
      'lmovem l l right right exactly 3 obo',
      'lmovem l l right left count 3 bulk',
      'blmovem l m left right 0 count 2 bulk',
      'lmovem l m right left exactly 9 obo',
      'lmovem l m left left count 9 obo',
      'zmovemember z y members 2 b none',
      'zmove z y byscore 5 6',
      'bzmove z y max 0 count 9',
    ]) {
      run(one(), line);
      const effects = take();
      assert.deepEqual(
        effects.filter((each) => /^(\w*move|restore)/i.test(each)),
        [],
        line,
      );
      run(other(), ...effects);
      assert.deepEqual(run(other(), ...reads), run(one(), ...reads), line);
    }
  });

  it('are a transaction only within a record, and select their database', () => {
    const { log } = follow(one());
    const script = "eval redis.call('incr','b')redis.call('incr','c') 0";
    const failing = "eval redis.call('incr','b')redis.call('incr','c')error() 0";
    run(one(), 'incr a', 'incr a', script, script, 'del a', failing, 'del b');
    const { entries, bytes } = log.take();
    let end = 0;
    const shown = entries.map(([, ...items]) => {
      const own = bytes.subarray(end, end + (items.at(-1) as number));
      end += own.length;
      return `${items.length === 1 ? 'transaction' : 'separate'}: ${linesOf(own).join(', ')}`;
    });
    assert.deepEqual(shown, [
      'separate: SELECT 0, incr a, incr a',
      'transaction: SELECT 0, incr b, incr c',
      'transaction: SELECT 0, incr b, incr c',
      'separate: SELECT 0, del a, SELECT 0, del b',
    ]);
  });

  describe('of libraries', () => {
    const library = (name: string, api = 'redis', body = '') =>
      `#!lua name=${name}\n${api}.register_function('${name}', function() ${body} end)`;

    it('have restored ones as source text', () => {
      one().run('function|load', 'load', library('a'));
      const payload = Buffer.from(one().run('function|dump', 'dump') as string, 'latin1');
      one().run('function|load', 'load', library('b'));
      const { take } = follow(one());
      const load = `FUNCTION LOAD REPLACE ${library('a')}`;
      one().run('function|restore', 'restore', payload, 'replace');
      assert.deepEqual(take(), ['FUNCTION DELETE a', load]);
      one().run('function|restore', 'restore', payload, 'flush');
      assert.deepEqual(take(), ['FUNCTION FLUSH', load]);
    });

    it('drop and refuse a Redis, but not Valkey, if one uses `server`', () => {
      const [redis, valkey] = [follow(one()), follow(one(), { isValkey: true })];
      one().run('function|load', 'load', library('a', 'redis', "local server = 'server.call'"));
      assert.deepEqual(redis.failures, []);
      one().run('function|load', 'load', library('b', 'redis', "server.call('ping')"));
      assert.match(String(redis.failures), /the library b uses `server`/);
      assert.deepEqual(follow(one()).failures, redis.failures);
      assert.deepEqual(valkey.failures, []);
    });
  });

  it('have the entries of a stream as commands if versions encode them differently', () => {
    const value = 'x'.repeat(16_378);
    run(one(), `xadd s 1-1 f ${value}`);
    const payload = Buffer.from(one().run('dump', 's') as string, 'latin1');
    const { take } = follow(one(), { format: 'valkey-9' });
    one().run('restore', 't', '0', payload);
    const [restore, ...rest] = take();
    assert(restore!.length < 100);
    assert.deepEqual(rest, [
      `XADD t 1-1 f ${value}`,
      'XSETID t 1-1 ENTRIESADDED 1 MAXDELETEDID 0-0',
    ]);
  });

  it('drops the follower when undone effects add up within an entry', () => {
    one().run('set', 'k', Buffer.alloc(2 ** 23));
    const { failures } = follow(one());
    run(one(), ...Array(17).fill("eval redis.call('bitop','or','copy','k')error() 0"));
    assert.match(String(failures), /effects of an entry have over/);
  });

  describe('while slots move', () => {
    const expire = (harness: MachineHarness) => {
      harness.nowMs += 10;
      assert.equal(harness.run('holt|expire-due'), 4);
    };
    beforeEach(() => {
      run(one(), 'set renewed 1 px 5', 'set gone 1 px 5', 'hset h a 1 renewed 1 gone 1');
      run(one(), 'hpexpire h 5 fields 2 renewed gone');
    });

    it('the target deletes only what is still missing when it takes over', () => {
      const { take } = follow(other());
      const copy = one().machine.copySlots(all);
      const move = other().run(...slotMoveArgs.begin(1, all)) as number;
      let count = 0;
      const send = () => {
        for (let keys = copy.next(1e6); keys; keys = copy.next(1e6)) {
          other().run(...slotMoveArgs.takeKeys(move, ++count, keys));
        }
      };
      send();
      run(one(), 'persist renewed', 'hpersist h fields 1 renewed');
      expire(other());
      send();
      assert.deepEqual(take(), []);
      other().run(...slotMoveArgs.finish(move, count, one().nowMs, 1000));
      assert.deepEqual(take(), ['DEL gone', 'HDEL h gone']);
    });

    for (const isTaken of [true, false]) {
      it(`the source deletes ${isTaken ? 'nothing that has left' : 'what comes back'}`, () => {
        const { take } = follow(one());
        one().run(...slotMoveArgs.handOver(2, 1, all));
        expire(one());
        assert.deepEqual(take(), []);
        one().run(...slotMoveArgs.endHandOver(2, 1, isTaken));
        assert.equal(take().length, isTaken ? 0 : 3);
      });
    }
  });
});

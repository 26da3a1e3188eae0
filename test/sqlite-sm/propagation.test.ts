import assert from 'node:assert/strict';
import { RequestParser } from '../../resp/index.js';
import { dataCommands, EffectLog, slotMoveArgs, takeSlotsArgs } from '../../sqlite-sm/index.js';
import { isVerbatim } from '../../sqlite-sm/propagation/rules.js';
import { RandomWrites } from '../interop/moving/writes.js';
import { type MachineHarness, useMachine } from './machine-fixture.js';

function follow({ machine }: MachineHarness) {
  const failures: string[] = [];
  const log = new EffectLog(
    { format: 'redis-8.8', hasAllDatabases: false },
    { onEntry() {}, onLoss() {}, onFailure: (reason) => failures.push(reason) },
  );
  machine.propagateTo(log);
  const take = (): string[] => {
    const parser = new RequestParser();
    parser.authenticated = true;
    parser.feed(log.take().bytes);
    const lines: string[] = [];
    for (let args = parser.next(); args; args = parser.next()) lines.push(args.join(' '));
    return lines.filter((line) => line !== 'SELECT 0');
  };
  return { take, failures };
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

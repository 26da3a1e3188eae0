import assert from 'node:assert/strict';
import { expireDueCommand, raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { keyEventsOf } from '../../../sqlite-sm/keyspace/command-api/key-events.js';
import { SnapshotRecords } from '../../../sqlite-sm/redis-interop/export/snapshot-records.js';
import { MachineHarness, SeededRandom, useMachine } from '../machine-fixture.js';
import { takeSnapshot } from '../snapshot-fixture.js';

describe('Members of sets that expire', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());

  const run = (...args: string[]) => harness().run(...args);
  const line = (text: string) => run(...text.split(' '));
  const sorted = (text: string) => (line(text) as string[]).toSorted();
  const expireDue = () => run(expireDueCommand.name);

  it('SEXPIRE, STTL and their variants set and show times', () => {
    line('SADD s a b c');
    assert.deepEqual(line('SEXPIRE s 10 MEMBERS 3 a none a'), [1, -2, 1]);
    assert.deepEqual(line('SPEXPIRE s 1500 MEMBERS 1 b'), [1]);
    assert.deepEqual(line('STTL s MEMBERS 4 a b c none'), [10, 2, -1, -2]);
    assert.deepEqual(line('SPTTL s MEMBERS 2 a b'), [10_000, 1500]);
    assert.deepEqual(line('SEXPIRE s 20 NX MEMBERS 2 a c'), [0, 1]);
    assert.deepEqual(line('SEXPIREAT s 1015 GT MEMBERS 2 a c'), [1, 0]);
    assert.deepEqual(line('SPEXPIREAT s 1002001 MEMBERS 1 b'), [1]);
    assert.deepEqual(line('SEXPIRETIME s MEMBERS 3 a b c'), [1015, 1003, 1020]);
    assert.deepEqual(line('SPERSIST s MEMBERS 3 a a none'), [1, -1, -2]);
    assert.deepEqual(line('SPEXPIRETIME s MEMBERS 2 a b'), [-1, 1_002_001]);
    assert.deepEqual(line('SEXPIRE s 0 MEMBERS 4 a b c a'), [2, 2, 2, -2]);
    assert.equal(line('EXISTS s'), 0);
    assert.deepEqual(line('SEXPIRE s 5 MEMBERS 2 a b'), [-2, -2]);
    assert.equal(line('EXISTS s'), 0);
  });

  it('SADDEX changes all members or none', () => {
    assert.equal(line('SADDEX s EX 300 MEMBERS 2 a b'), 1);
    assert.equal(line('SADDEX s MNX EX 60 MEMBERS 2 b c'), 0);
    assert.equal(line('SADDEX s PX 1 MXX MEMBERS 2 b c'), 0);
    assert.equal(line('SADDEX s KEEPTTL MEMBERS 2 a c'), 1);
    assert.equal(line('SADDEX s KEEPTTL MEMBERS 2 a c'), 0);
    assert.equal(line('SADD s a'), 0);
    assert.deepEqual(line('STTL s MEMBERS 3 a b c'), [300, 300, -1]);
    assert.equal(line('SADDEX s MEMBERS 1 a'), 1);
    assert.equal(line('SADDEX s MEMBERS 1 a'), 0);
    assert.deepEqual(line('STTL s MEMBERS 1 a'), [-1]);
    assert.equal(line('SADDEX s EX 0 MEMBERS 1 none'), 0);
    assert.equal(line('SADDEX s PXAT 1 MEMBERS 4 a b c new'), 1);
    assert.equal(line('EXISTS s'), 0);
  });

  it('refuse what is written wrongly, and change nothing', () => {
    line('SET text v');
    line('SADD s a');
    for (const [command, error] of [
      ['SEXPIRE text 1 MEMBERS 1 a', /^-WRONGTYPE/],
      ['SADDEX text MEMBERS 1 a', /^-WRONGTYPE/],
      ['SEXPIRE s -1 MEMBERS 1 a', /must be >= 0/],
      ['SPEXPIREAT s 70368744177664 MEMBERS 1 a', /invalid expire time in 'spexpireat'/],
      ['SEXPIRE s 1 FIELDS 1 a', /MEMBERS is missing/],
      ['SEXPIRE s 1 MEMBERS 0 a', /`numMembers` should be greater than 0/],
      ['STTL s MEMBERS 2 a', /`nummembers` parameter must match/],
      ['SADDEX s EX 10 KEEPTTL MEMBERS 1 a', /Only one of EX, PX/],
      ['SADDEX s MNX MXX MEMBERS 1 a', /Only one of MNX or MXX/],
      ['SADDEX s EX soon MEMBERS 1 a', /not an integer/],
      ['SADDEX s MNX EX 1', /MEMBERS is missing/],
    ] as const) {
      assert.match(String(line(command)), error, command);
    }
    assert.deepEqual(line('STTL s MEMBERS 1 a'), [-1]);
  });

  it('no command sees a member that is due', () => {
    line('SADD s 3 1 2');
    line('SADD other 1 2 3 4');
    line('SPEXPIRE s 10 MEMBERS 1 1');
    line('SPEXPIRE s 9000 MEMBERS 1 2');
    harness().nowMs += 10;
    for (const command of ['SMEMBERS s', 'SINTER s other', 'SUNION s', 'SRANDMEMBER s 5', 'SORT s'])
      assert.deepEqual(sorted(command), ['2', '3'], command);
    assert.deepEqual(new Set(line('SRANDMEMBER s -200') as string[]), new Set(['2', '3']));
    assert.deepEqual(sorted('SDIFF other s'), ['1', '4']);
    assert.deepEqual(line('SSCAN s 0'), ['0', ['3', '2']]);
    assert.deepEqual(line('SMISMEMBER s 1 2'), [0, 1]);
    assert.deepEqual([line('SCARD s'), line('SREM s 1'), line('SMOVE s t 1')], [2, 0, 0]);
    // A time is no score, and it is not stored with a result.
    assert.equal(line('ZUNIONSTORE z 1 s'), 2);
    assert.deepEqual(line('ZRANGE z 0 -1 WITHSCORES'), ['2', ',1', '3', ',1']);
    assert.equal(line('SUNIONSTORE stored s'), 2);
    assert.deepEqual(line('STTL stored MEMBERS 1 2'), [-1]);
    assert.equal(line('SADD s 1'), 1);
    assert.deepEqual(line('STTL s MEMBERS 1 1'), [-1]);
  });

  it('SPOP deletes the members that are due, and pops among the others', () => {
    const members = Array.from({ length: 2000 }, (_, at) => `m${at}`);
    run('SADDEX', 's', 'PX', '10', 'MEMBERS', '2000', ...members);
    run('SPERSIST', 's', 'MEMBERS', '700', ...members.slice(1300));
    harness().nowMs += 10;
    const popped = [...(line('SPOP s 600') as string[]), ...(line('SMEMBERS s') as string[])];
    assert.deepEqual(popped.toSorted(), members.slice(1300).toSorted());
    assert.equal(expireDue(), 0);
  });

  it('have keyspace events', () => {
    const events: string[] = [];
    harness().machine.onKeyChanges = (executed) => {
      for (const { eventClass, event } of keyEventsOf(executed)) events.push(eventClass + event);
    };
    for (const [command, ...told] of [
      ['SADDEX s EX 100 MEMBERS 4 a b c d', 'nnew', 'ssadd', 'ssexpire'],
      ['SADDEX s MEMBERS 1 ex', 'ssadd'],
      ['SADDEX s EX 0 MEMBERS 1 d', 'ssrem'],
      ['SPEXPIRE s 10 MEMBERS 1 a', 'ssexpire'],
      ['SPEXPIREAT s 1 MEMBERS 2 b ex', 'ssrem'],
      ['SPERSIST s MEMBERS 1 c', 'sspersist'],
      ['SPERSIST s MEMBERS 1 c'],
      [expireDueCommand.name, 'ssexpired'],
      ['SADDEX s EX 0 MEMBERS 1 c', 'ssrem', 'gdel'],
      ['SADDEX s PX 10 MEMBERS 1 a', 'nnew', 'ssadd', 'ssexpire'],
      [expireDueCommand.name, 'ssexpired', 'gdel'],
    ] as const) {
      if (command === expireDueCommand.name) harness().nowMs += 10;
      line(command);
      assert.deepEqual(events.splice(0), told, command);
    }
  });

  it('are counted when an export leaves out their times', async () => {
    line('SADDEX s PX 10 MEMBERS 1 due');
    line('SADDEX s PX 9000 MEMBERS 2 a b');
    line('SADD s c');
    const { directory } = await takeSnapshot(harness().machine);
    const options = { format: 'redis-8.8', isOnlyLibraries: false } as const;
    const records = new SnapshotRecords(directory, { ...options, nowMs: harness().nowMs + 10 });
    const chunks = records.records({ slots: [[0, 16383]], libraries: [] });
    let next = chunks.next();
    let bytes = '';
    for (; !next.done; next = chunks.next()) bytes += next.value.toString('latin1');
    records.close();
    assert.equal(next.value.untimedMembers, 2);
    assert(bytes.endsWith('\x03\x01a\x01b\x01c'), JSON.stringify(bytes));
  });

  it('are unknown to a group of the last release, also in a payload', () => {
    line('SADDEX s EX 10 MEMBERS 1 a');
    const older = new MachineHarness();
    older.run(...raiseVersionArgs(21));
    assert.match(String(older.run('STTL', 's', 'MEMBERS', '1', 'a')), /^-ERR unknown command/);
    assert.equal(older.run('RESTORE', 's', '0', line('DUMP s') as string), '-ERR Bad data format');
    older.machine.close();
  });

  for (const seed of [1, 2, 3]) {
    it(`are there exactly until their time (seed ${seed})${seed > 1 ? ' [slow]' : ''}`, () => {
      const random = new SeededRandom(seed);
      const model = new Map<string, number>();
      const draw = () => `${random.below(random.pick([4, 30, 900]))}`;
      for (let step = 0; step < 3000; step++) {
        harness().nowMs += random.pick([0, 0, 1, 20]);
        const { nowMs } = harness();
        for (const [member, dueMs] of model) if (dueMs <= nowMs) model.delete(member);
        const member = draw();
        const old = model.get(member);
        const ms = random.pick([1, 30, 500, 5000]);
        const action = random.below(9);
        if (action === 0) {
          const replies = run('SPEXPIRE', 's', `${ms}`, 'MEMBERS', '1', member);
          assert.deepEqual(replies, [old === undefined ? -2 : 1]);
          if (old !== undefined) model.set(member, nowMs + ms);
        } else if (action <= 2) {
          const members = Array.from({ length: 1 + random.below(60) }, draw);
          run('SADDEX', 's', 'PX', `${ms}`, 'MEMBERS', `${members.length}`, ...members);
          for (const each of members) model.set(each, nowMs + ms);
        } else if (action === 3) {
          assert.equal(run('SADD', 's', member), old === undefined ? 1 : 0);
          model.set(member, old ?? Number.POSITIVE_INFINITY);
        } else if (action === 4) {
          assert.equal(run('SREM', 's', member), model.delete(member) ? 1 : 0);
        } else if (action === 5) {
          const count = Math.min(2, model.size);
          const popped = line('SPOP s 2') as string[];
          assert.equal(popped.filter((each) => model.delete(each)).length, count);
        } else if (action === 6) {
          assert.deepEqual(sorted('SMEMBERS s'), [...model.keys()].toSorted());
        } else if (action === 7) expireDue();
        else if (random.below(20) === 0) harness().reopen();
        assert.deepEqual([line('SCARD s'), line('EXISTS s')], [model.size, Math.sign(model.size)]);
      }
    });
  }
});

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import {
  type DataCommand,
  expireDueCommand,
  findCommand,
  needsNewerStamp,
} from '../../../../sqlite-sm/index.js';
import { keyEventsOf } from '../../../../sqlite-sm/keyspace/command-api/key-events.js';
import { Sqlite } from '../../../../sqlite-sm/storage/driver.js';
import { hashType } from '../../../../sqlite-sm/types/hash/hash.js';
import {
  copyAsAfterKill,
  encodeBatch,
  encodeTransactionRecord,
  readKind,
  SeededRandom,
  type ShownReply,
  show,
  useMachine,
} from '../../machine-fixture.js';

const wrongType = '-WRONGTYPE Operation against a key holding the wrong kind of value';

describe('Fields of hashes that expire', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());

  const run = (...args: string[]) => harness().run(...args);
  const line = (text: string) => run(...text.split(' '));
  const expireDue = () => run(expireDueCommand.name);

  it('HEXPIRE, HTTL and their like set and show times', () => {
    line('HSET h a 1 b 2 c 3');
    assert.deepEqual(line('HEXPIRE h 10 FIELDS 3 a none a'), [1, -2, 1]);
    assert.deepEqual(line('HPEXPIRE h 1500 FIELDS 1 b'), [1]);
    assert.deepEqual(line('HTTL h FIELDS 4 a b c none'), [10, 2, -1, -2]);
    assert.deepEqual(line('HPTTL h FIELDS 4 a b c none'), [10_000, 1500, -1, -2]);
    assert.deepEqual(line('HPEXPIREAT h 1002001 FIELDS 1 b'), [1]);
    assert.deepEqual(line('HEXPIREAT h 1020 FIELDS 1 a'), [1]);
    assert.deepEqual(line('HEXPIRETIME h FIELDS 3 a b c'), [1020, 1003, -1]);
    assert.deepEqual(line('HPEXPIRETIME h FIELDS 3 a b c'), [1_020_000, 1_002_001, -1]);
    assert.deepEqual(line('HPERSIST h FIELDS 3 a c none'), [1, -1, -2]);
    assert.deepEqual(line('HTTL h FIELDS 1 a'), [-1]);
    assert.deepEqual(line('HTTL none FIELDS 2 a b'), [-2, -2]);
    assert.deepEqual(line('HEXPIRE none 5 FIELDS 1 a'), [-2]);
    assert.deepEqual(line('HPERSIST none FIELDS 1 a'), [-2]);
    assert.equal(line('EXISTS none'), 0);
  });

  it('a condition is asked for each field', () => {
    const expect = (condition: string, replies: number[]) => {
      line('HSETEX h PX 100 FIELDS 1 timed x');
      line('HSET h plain x');
      assert.deepEqual(line(`HPEXPIRE h ${condition} FIELDS 2 plain timed`), replies);
    };
    expect('50 NX', [1, 0]);
    expect('50 XX', [0, 1]);
    expect('50 GT', [0, 0]);
    expect('100 gt', [0, 0]);
    expect('150 GT', [0, 1]);
    expect('50 LT', [1, 1]);
    expect('100 LT', [1, 0]);
    expect('150 lt', [1, 0]);
    expect('0 XX', [0, 2]);
  });

  it('a time in the past deletes the field, and the key with the last one', () => {
    line('HSET h a 1 b 2');
    assert.deepEqual(line('HEXPIRE h 0 FIELDS 2 a a'), [2, -2]);
    assert.deepEqual(line('HGETALL h'), ['b', '2']);
    assert.deepEqual(line('HPEXPIREAT h 1 FIELDS 1 b'), [2]);
    assert.equal(line('EXISTS h'), 0);
    assert.equal(line('DBSIZE'), 0);
  });

  it('refuse what is written wrongly, the type of the key first', () => {
    line('HSET h a 1');
    line('SET s x');
    const noFields = '-ERR Mandatory argument FIELDS is missing or not at the right position';
    const notCounted = '-ERR Number of fields must be a positive integer';
    const otherNumber = '-ERR The `numfields` parameter must match the number of arguments';
    for (const [command, reply] of [
      ['HEXPIRE s x FIELDS 1 a', wrongType],
      ['HTTL s x 1 a', wrongType],
      ['HPERSIST s FIELDS 1 a', wrongType],
      ['HEXPIRE h x FIELDS 1 a', '-ERR value is not an integer or out of range'],
      ['HEXPIRE h -1 FIELDS 1 a', '-ERR invalid expire time, must be >= 0'],
      ['HEXPIRE h 70368744177 FIELDS 1 a', "-ERR invalid expire time in 'hexpire' command"],
      ['HPEXPIREAT h 70368744177664 X 1 a', "-ERR invalid expire time in 'hpexpireat' command"],
      ['HPEXPIREAT h 70368744177663 X 1 a', noFields],
      ['HEXPIRE h 1 NX LT FIELDS 1 a', noFields],
      ['HEXPIRE h 1 FIELDS 0 a', '-ERR Parameter `numFields` should be greater than 0'],
      ['HEXPIRE h 1 FIELDS x a', '-ERR Parameter `numFields` should be greater than 0'],
      ['HEXPIRE h 1 FIELDS 2 a', otherNumber],
      ['HEXPIRE h 1 FIELDS 1', "-ERR wrong number of arguments for 'hexpire' command"],
      ['HTTL h X 1 a', noFields],
      ['HTTL h FIELDS 0 a', notCounted],
      ['HTTL h FIELDS 1 a b', otherNumber],
      ['HPERSIST h FIELDS 0 a', notCounted],
    ] as const) {
      assert.equal(line(command), reply, command);
    }
  });

  it('HGETDEL, HGETEX and HSETEX', () => {
    assert.equal(line('HSETEX h EX 10 FIELDS 2 a 1 b 2'), 1);
    assert.deepEqual(line('HGETEX h FIELDS 2 a none'), ['1', null]);
    assert.deepEqual(line('HTTL h FIELDS 2 a b'), [10, 10]);
    assert.deepEqual(line('HGETEX h PERSIST FIELDS 1 a'), ['1']);
    assert.deepEqual(line('HGETEX h PX 700 FIELDS 1 b'), ['2']);
    assert.deepEqual(line('HPTTL h FIELDS 2 a b'), [-1, 700]);
    assert.equal(line('HSETEX h KEEPTTL FIELDS 2 b 3 c 4'), 1);
    assert.deepEqual(line('HPTTL h FIELDS 3 a b c'), [-1, 700, -1]);
    assert.equal(line('HSETEX h FIELDS 1 b 5'), 1);
    assert.deepEqual(line('HPTTL h FIELDS 1 b'), [-1]);
    assert.equal(line('HSETEX h FNX FIELDS 2 new 1 a 1'), 0);
    assert.equal(line('HSETEX h FXX FIELDS 2 new 1 a 1'), 0);
    assert.equal(line('HSETEX none FXX FIELDS 1 a 1'), 0);
    assert.equal(line('HSETEX h EXAT 2000 FXX FIELDS 2 a 6 b 7'), 1);
    assert.deepEqual(line('HEXPIRETIME h FIELDS 3 a b c'), [2000, 2000, -1]);
    assert.deepEqual(line('HGETEX h PXAT 1 FIELDS 2 b b'), ['7', null]);
    assert.deepEqual(line('HGETDEL h FIELDS 3 a none a'), ['6', null, null]);
    assert.deepEqual(line('HGETALL h'), ['c', '4']);
    assert.deepEqual(line('HGETDEL h FIELDS 1 c'), ['4']);
    assert.equal(line('EXISTS h'), 0);
    assert.equal(line('HSETEX h PXAT 1 FIELDS 1 a 1'), 1);
    assert.equal(line('EXISTS h'), 0);
    assert.deepEqual(line('HGETDEL h FIELDS 1 a'), [null]);
  });

  it('HGETDEL, HGETEX and HSETEX refuse what is written wrongly', () => {
    line('SET s x');
    const arity = "-ERR wrong number of arguments for 'hsetex' command";
    const twoTimes = '-ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified';
    for (const [command, reply] of [
      ['HGETDEL s FIELDS 0 a', wrongType],
      ['HGETDEL h X 1 a', '-ERR Mandatory argument FIELDS is missing or not at the right position'],
      ['HGETEX s EX x 1 a', wrongType],
      ['HGETEX h EX x FIELDS 1 a', '-ERR value is not an integer or out of range'],
      ['HGETEX h EX 5 FIELDS', '-ERR Number of fields must be a positive integer'],
      ['HGETEX h KEEPTTL FIELDS 1 a', /FIELDS is missing/],
      ['HSETEX s FIELDS 1 a 1', wrongType],
      ['HSETEX s X 1 a 1', '-ERR unknown argument: X'],
      ['HSETEX h EX 1 PX 1 FIELDS 1 a 1', twoTimes],
      ['HSETEX h KEEPTTL PX 1 FIELDS 1 a 1', twoTimes],
      ['HSETEX h FNX FXX FIELDS 1 a 1', /Only one of FXX or FNX/],
      ['HSETEX h PX -1 FIELDS 1 a 1', '-ERR invalid expire time, must be >= 0'],
      ['HSETEX h FIELDS 0 a 1', '-ERR invalid number of fields'],
      ['HSETEX h FIELDS 2 a 1', arity],
      ['HSETEX h FIELDS 1 a 1 b', arity],
      ['HSETEX h PX 1 FIELDS 1', arity],
    ] as const) {
      const shown = String(line(command));
      if (typeof reply === 'string') assert.equal(shown, reply, command);
      else assert.match(shown, reply, command);
    }
    assert.equal(line('EXISTS h'), 0);
  });

  it('HSET clears a time, HINCRBY and HINCRBYFLOAT keep it', () => {
    line('HSETEX h PX 500 FIELDS 3 a 1 b 1 c 1');
    line('HSET h a 2');
    line('HINCRBY h b 4');
    line('HINCRBYFLOAT h c 0.5');
    assert.deepEqual(line('HPTTL h FIELDS 3 a b c'), [-1, 500, 500]);
    assert.deepEqual(line('HVALS h'), ['2', '5', '1.5']);
  });

  it('no command sees a field that is due', () => {
    line('HSETEX h PX 10 FIELDS 3 a 1 b 2 c 3');
    line('HSET h d 4 e 5');
    harness().nowMs += 10;
    for (const [command, reply] of [
      ['HGET h a', null],
      ['HMGET h a d b', [null, '4', null]],
      ['HEXISTS h a', 0],
      ['HSTRLEN h a', 0],
      ['HLEN h', 2],
      ['HGETALL h', ['d', '4', 'e', '5']],
      ['HKEYS h', ['d', 'e']],
      ['HVALS h', ['4', '5']],
      ['HSCAN h 0', ['0', ['d', '4', 'e', '5']]],
      ['HTTL h FIELDS 2 a d', [-2, -1]],
      ['HPERSIST h FIELDS 1 a', [-2]],
      ['HEXPIRE h 100 FIELDS 1 a', [-2]],
      ['HGETEX h EX 100 FIELDS 1 a', [null]],
      ['HGETDEL h FIELDS 1 a', [null]],
      ['HDEL h a', 0],
      ['HSETEX h FXX FIELDS 1 a 1', 0],
      ['SORT_RO none BY nosort GET h->a', []],
      ['HINCRBY h a 7', 7],
      ['HSETNX h b 8', 1],
      ['HSET h c 9', 1],
      ['HGETALL h', ['d', '4', 'e', '5', 'a', '7', 'b', '8', 'c', '9']],
      ['HTTL h FIELDS 3 a b c', [-1, -1, -1]],
    ] as const) {
      assert.deepEqual(line(command), reply, command);
    }
  });

  it('HRANDFIELD chooses among the fields that are there', () => {
    for (const count of [10, 2000]) {
      const fields = Array.from({ length: count }, (_, i) => `f${i}`);
      run('HSET', 'h', ...fields.flatMap((field) => [field, 'x']));
      const half = fields.filter((_, i) => i % 2 === 0);
      run('HPEXPIRE', 'h', '5', 'FIELDS', `${half.length}`, ...half);
      harness().nowMs += 5;
      const drawn = run('HRANDFIELD', 'h', `${count}`) as string[];
      assert.deepEqual(drawn.toSorted(), fields.filter((_, i) => i % 2 === 1).toSorted());
      assert.equal((run('HRANDFIELD', 'h', '-50') as string[]).length, 50);
      assert(!half.includes(String(run('HRANDFIELD', 'h'))));
    }
  });

  it('a key is gone with the last of its fields', () => {
    line('HSETEX h PX 10 FIELDS 1 a 1');
    line('HSETEX h PX 20 FIELDS 1 b 1');
    line('HSETEX other PX 10 FIELDS 1 a 1');
    line('HSET other b 1');
    harness().nowMs += 19;
    assert.equal(line('EXISTS h'), 1);
    harness().nowMs += 1;
    for (const [command, reply] of [
      ['EXISTS h', 0],
      ['TYPE h', '+none'],
      ['TTL h', -2],
      ['HLEN h', 0],
      ['HRANDFIELD h', null],
      ['HGETALL h', []],
      ['KEYS *', ['other']],
      ['SCAN 0', ['0', ['other']]],
      ['RANDOMKEY', 'other'],
      ['OBJECT ENCODING h', null],
      ['RENAME h new', '-ERR no such key'],
      ['SET h x NX', '+OK'],
    ] as const) {
      assert.deepEqual(line(command), reply, command);
    }
  });

  it('OBJECT ENCODING tells of times as Redis does', () => {
    line('HSET h a 1');
    assert.equal(line('OBJECT ENCODING h'), 'listpack');
    line('HEXPIRE h 5 FIELDS 1 a');
    assert.equal(line('OBJECT ENCODING h'), 'listpackex');
    run('HSET', 'h', 'long', 'x'.repeat(65));
    assert.equal(line('OBJECT ENCODING h'), 'hashtable');
  });

  it('COPY, RENAME and MOVE take the times along', () => {
    for (const count of [2, 2000]) {
      line('FLUSHALL');
      const fields = Array.from({ length: count }, (_, i) => `f${i}`);
      run('HSET', 'h', ...fields.flatMap((field) => [field, 'x']));
      line('HPEXPIRE h 10 FIELDS 1 f0');
      line('COPY h copy');
      line('HPERSIST copy FIELDS 1 f0');
      line('COPY h copy DB 3');
      line('RENAME h renamed');
      line('MOVE renamed 2');
      assert.deepEqual(line('HTTL copy FIELDS 1 f0'), [-1]);
      assert.deepEqual(harness().runIn(2, 'HPTTL', 'renamed', 'FIELDS', '1', 'f0'), [10]);
      harness().nowMs += 10;
      assert.equal(line('HLEN copy'), count);
      assert(harness().machine.hasDueKeys(harness().nowMs));
      assert.equal(expireDue(), 2);
      assert(!harness().machine.hasDueKeys(harness().nowMs));
      assert.equal(harness().runIn(2, 'HLEN', 'renamed'), count - 1);
      assert.equal(harness().runIn(3, 'HLEN', 'copy'), count - 1);
    }
  });

  it('times outlast a restart', () => {
    line('HSETEX h PX 10 FIELDS 1 a 1');
    line('HSETEX h PX 20 FIELDS 1 b 1');
    harness().reopen();
    assert.deepEqual(line('HPTTL h FIELDS 2 a b'), [10, 20]);
    harness().nowMs += 10;
    assert.equal(expireDue(), 1);
    harness().reopen();
    assert.deepEqual(line('HGETALL h'), ['b', '1']);
    harness().nowMs += 10;
    assert.equal(expireDue(), 1);
    assert.equal(line('DBSIZE'), 0);
  });

  it('a script that fails leaves no time behind, and takes none away', () => {
    const { machine } = harness();
    const { nowMs } = harness();
    const fail = (command: string) => {
      const words = command.split(' ').map((word) => `'${word}'`);
      const reply = run('EVAL', `redis.call(${words}) error('failed')`, '0');
      assert.match(String(reply), /failed/);
    };
    for (const fields of ['a 1', `${'long'.repeat(100)} 1 b 2`]) {
      line(`HSET h ${fields}`);
      fail(`HPEXPIRE h 50 FIELDS 1 ${fields.split(' ')[0]}`);
      assert.equal(machine.hasDueKeys(nowMs + 50), false);
      line('HSETEX h PX 70 FIELDS 1 timed 1');
      fail('HPERSIST h FIELDS 1 timed');
      fail('HPEXPIRE h 20 FIELDS 1 timed');
      assert.equal(machine.hasDueKeys(nowMs + 69), false);
      assert.equal(machine.hasDueKeys(nowMs + 70), true);
      line('DEL h');
    }
  });

  it('active expiry deletes a bounded number, the longest overdue first', () => {
    for (let i = 0; i < 450; i++) run('HSETEX', 'h', 'PX', `${i + 1}`, 'FIELDS', '1', `f${i}`, '');
    line('HSET h stays 1');
    line('SET key x PX 1');
    harness().nowMs += 1000;
    assert.equal(expireDue(), 200);
    assert.equal(harness().machine.keyCount(0), 1);
    const { machine } = harness();
    assert(!machine.hasDueKeys(harness().nowMs - 1000 + 199));
    assert(machine.hasDueKeys(harness().nowMs - 1000 + 200));
    assert.equal(line('HLEN h'), 1);
    assert.deepEqual([expireDue(), expireDue(), expireDue()], [200, 51, 0]);
    assert.deepEqual(line('HGETALL h'), ['stays', '1']);
  });

  it('a hash whose fields are all due goes at once', () => {
    const fields = Array.from({ length: 3000 }, (_, i) => [`f${i}`, 'x']).flat();
    run('HSETEX', 'h', 'PX', '5', 'FIELDS', '3000', ...fields);
    harness().nowMs += 5;
    assert.equal(expireDue(), 1);
    assert.equal(harness().machine.keyCount(0), 0);
  });

  it('are told of as Redis does', () => {
    const events: string[] = [];
    harness().machine.onKeyChanges = (executed) => {
      for (const { eventClass, event } of keyEventsOf(executed)) events.push(eventClass + event);
    };
    for (const [command, ...told] of [
      ['HSETEX h EX 100 FIELDS 3 a 1 b 1 c 1', 'nnew', 'hhset', 'hhexpire'],
      ['HSETEX h FIELDS 1 ex 1', 'hhset'],
      ['HPEXPIRE h 10 FIELDS 1 a', 'hhexpire'],
      ['HPEXPIREAT h 1 FIELDS 2 b ex', 'hhdel'],
      ['HPERSIST h FIELDS 1 c', 'hhpersist'],
      ['HGETEX h EX 1 FIELDS 1 c', 'hhexpire'],
      ['HGETEX h PERSIST FIELDS 1 c', 'hhpersist'],
      ['HGETEX h FIELDS 1 c'],
      ['HPERSIST h FIELDS 1 c'],
    ] as const) {
      line(command);
      assert.deepEqual(events.splice(0), told, command);
    }
    harness().nowMs += 10;
    expireDue();
    assert.deepEqual(events.splice(0), ['hhexpired']);
    line('HGETDEL h FIELDS 1 c');
    assert.deepEqual(events.splice(0), ['hhdel', 'gdel']);
    line('HSETEX h PX 10 FIELDS 1 a 1');
    events.length = 0;
    harness().nowMs += 10;
    expireDue();
    assert.deepEqual(events.splice(0), ['hhexpired', 'gdel']);
  });

  it('a hash that would have only fields that are due leaves nothing in live.db', () => {
    const dueAtOnce: DataCommand = {
      ...findCommand(Buffer.from('hset'))!,
      name: 'due-at-once',
      run(keyspace, [, name]) {
        const hash = keyspace.edit(name!, hashType)!;
        hash.set(Buffer.from('a'), Buffer.from('1'), keyspace.nowMs);
        keyspace.save(hash);
        return 'done';
      },
    };
    harness().reopen({ commands: [dueAtOnce] });
    assert.equal(line('due-at-once h a 1'), 'done');
    harness().machine.save();
    const file = new Sqlite(`${copyAsAfterKill(harness().directory)}/live.db`);
    assert.equal(file.prepare('SELECT count(*) FROM hash_fields').pluck().get(), 0);
    file.close();
  });

  describe('outside the log', () => {
    const read = (text: string) => harness().read(...text.split(' '));

    it('a field that is due by the clock alone needs a newer stamp', () => {
      for (const count of [3, 2000]) {
        line('FLUSHALL');
        const fields = Array.from({ length: count }, (_, i) => [`f${i}`, 'x']).flat();
        run('HSET', 'h', ...fields);
        line('HPEXPIRE h 10 FIELDS 2 f0 f1');
        line('HPEXPIRE h 30 FIELDS 1 f2');
        harness().nowMs += 20;
        for (const command of ['HGET h f0', 'HLEN h', 'HGETALL h', 'HRANDFIELD h', 'HSCAN h 0']) {
          assert.equal(read(command), needsNewerStamp, `${count}: ${command}`);
        }
        assert.equal(read('HGET h f2'), 'x');
        assert.equal(read('EXISTS h'), 1);
        harness().moveStamp();
        assert.equal(read('HGET h f0'), null);
        assert.equal(read('HLEN h'), count - 2);
      }
    });

    it('a key whose fields are all due by the clock alone needs a newer stamp', () => {
      line('HSETEX h PX 10 FIELDS 2 a 1 b 2');
      harness().nowMs += 10;
      assert.equal(read('EXISTS h'), needsNewerStamp);
      assert.equal(read('KEYS *'), needsNewerStamp);
      harness().moveStamp();
      assert.equal(read('EXISTS h'), 0);
      assert.deepEqual(read('KEYS *'), []);
    });
  });

  describe('and WATCH', () => {
    const version = () => {
      const versions = harness().machine.readVersions(0, [Buffer.from('h')], harness().nowMs);
      assert(versions !== needsNewerStamp);
      return [{ db: 0, name: Buffer.from('h'), version: versions[0]! }];
    };

    it('a field that expires in between is a change', () => {
      line('HSETEX h PX 10 FIELDS 1 a 1');
      line('HSET h b 1');
      const watched = version();
      const write = encodeTransactionRecord([encodeBatch([['HSET', 'h', 'c', '1']])], watched);
      const reads = [encodeBatch([['HLEN', 'h']], { kind: readKind })];
      const read = () => {
        const reply = harness().machine.readTransaction(
          encodeTransactionRecord(reads, watched),
          harness().nowMs,
        );
        return reply === needsNewerStamp ? reply : show(reply);
      };
      harness().nowMs += 9;
      assert.deepEqual(read(), [2]);
      harness().nowMs += 1;
      harness().moveStamp();
      assert.equal(read(), '*-1');
      assert.deepEqual(harness().runPayload(write), ['*-1']);
      // What was due is deleted by now: the next try succeeds.
      const again = encodeTransactionRecord([encodeBatch([['HSET', 'h', 'c', '1']])], version());
      assert.deepEqual(harness().runPayload(again), [[1]]);
    });
  });

  /** What is there after random commands is what a plain model has. */
  for (const seed of [1, 2, 3]) {
    it(`are there exactly until their time (seed ${seed})${seed > 1 ? ' [slow]' : ''}`, () => {
      const random = new SeededRandom(seed);
      const model = new Map<string, number>();
      const drawField = () => `f${random.below(random.pick([4, 30, 900]))}`;
      for (let i = 0; i < 4000; i++) {
        harness().nowMs += random.pick([0, 0, 1, 20]);
        const { nowMs } = harness();
        for (const [field, dueMs] of model) if (dueMs <= nowMs) model.delete(field);
        const field = drawField();
        const old = model.get(field);
        const ms = random.pick([0, 1, 30, 500, 5000]);
        switch (random.below(random.pick([9, 12]))) {
          case 0:
            assert.deepEqual(run('HPEXPIRE', 'h', `${ms}`, 'FIELDS', '1', field), [
              old === undefined ? -2 : ms === 0 ? 2 : 1,
            ]);
            if (old !== undefined) model.set(field, nowMs + ms);
            break;
          case 1:
            assert.equal(run('HSETEX', 'h', 'PX', `${ms}`, 'FIELDS', '1', field, `${i}`), 1);
            model.set(field, nowMs + ms);
            break;
          case 2: {
            const count = 1 + random.below(60);
            const fields = Array.from({ length: count }, drawField);
            const isNew = new Set(fields.filter((each) => !model.has(each)));
            assert.equal(run('HSET', 'h', ...fields.flatMap((each) => [each, 'x'])), isNew.size);
            for (const each of fields) model.set(each, Number.POSITIVE_INFINITY);
            break;
          }
          case 3:
            assert.equal(run('HDEL', 'h', field), old === undefined ? 0 : 1);
            model.delete(field);
            break;
          case 4:
            assert.equal(run('HLEN', 'h'), model.size);
            break;
          case 5:
            assert.equal(run('EXISTS', 'h'), model.size === 0 ? 0 : 1);
            break;
          case 6: {
            const left = old === Number.POSITIVE_INFINITY ? -1 : (old ?? nowMs - 2) - nowMs;
            assert.deepEqual(run('HPTTL', 'h', 'FIELDS', '1', field), [left]);
            break;
          }
          case 7:
            assert.deepEqual(
              (run('HKEYS', 'h') as string[]).toSorted(),
              [...model.keys()].toSorted(),
            );
            break;
          case 8:
            expireDue();
            break;
          default:
            if (random.below(20) === 0) harness().reopen();
        }
        for (const [each, dueMs] of model) if (dueMs <= nowMs) model.delete(each);
      }
      harness().nowMs += 5000;
      while ((expireDue() as number) > 0);
      const left: ShownReply = run('HKEYS', 'h');
      const forEver = [...model].filter(([, dueMs]) => dueMs === Number.POSITIVE_INFINITY);
      assert.deepEqual((left as string[]).toSorted(), forEver.map(([field]) => field).toSorted());
    });
  }
});

import assert from 'node:assert/strict';
import { okReply } from '../../resp/index.js';
import { type DataCommand, keyEventsOf } from '../../sqlite-sm/index.js';
import { useMachine } from './machine-fixture.js';

describe('Keyspace events', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());

  /** Each with its class before it. */
  function eventsOf(line: string): readonly string[] {
    const events: string[] = [];
    harness().machine.onKeyChanges = (executed) => {
      for (const { eventClass, event } of keyEventsOf(executed)) events.push(eventClass + event);
    };
    harness().run(...line.split(' '));
    return events;
  }

  it('about the expiry are of the class of all types', () => {
    assert.deepEqual(eventsOf('SET k v EX 10'), ['nnew', '$set', 'gexpire']);
    assert.deepEqual(eventsOf('GETEX k PERSIST'), ['gpersist']);
    assert.deepEqual(eventsOf('GETEX k PERSIST'), []);
    assert.deepEqual(eventsOf('GETEX k EX 10'), ['gexpire']);
    assert.deepEqual(eventsOf('GETEX k EXAT 1'), ['gdel']);
  });

  it('tell of a key as often as MSET sets it', () => {
    assert.deepEqual(eventsOf('MSET k 1 l 2 k 3'), ['nnew', '$set', 'nnew', '$set', '$set']);
    assert.deepEqual(eventsOf('MSETNX m 1 m 2'), ['nnew', '$set', '$set']);
  });

  it('of a move are one for each key, however many elements it takes', () => {
    for (const line of ['RPUSH l 1 2 3', 'ZADD z 1 a 2 b 3 c']) eventsOf(line);
    assert.deepEqual(eventsOf('LMOVEM l m LEFT RIGHT COUNT 2 OBO'), ['nnew', 'lrpush', 'llpop']);
    assert.deepEqual(eventsOf('BLMOVEM l m RIGHT LEFT 0'), ['llpush', 'lrpop', 'gdel']);
    assert.deepEqual(eventsOf('ZMOVE z y MIN COUNT 2'), ['zzrem', 'nnew', 'zzadd']);
    assert.deepEqual(eventsOf('ZMOVEMEMBER z y MEMBERS 1 c'), ['zzrem', 'gdel', 'zzadd']);
  });

  it('tell of a key that had expired, whatever the command says to that', () => {
    for (const line of ['HEXPIRE k 10 FIELDS 1 a', 'RENAME k l', 'LMOVE k l LEFT LEFT']) {
      eventsOf('SET k v PX 10');
      harness().nowMs += 10;
      assert.deepEqual(eventsOf(line), ['xexpired'], line);
    }
  });

  it('tell of a hash that had expired with its fields, whatever the command makes of it', () => {
    for (const line of [
      'RENAME h i',
      'MOVE h 3',
      'COPY h i',
      'SMOVE h i a',
      'LMOVE h i LEFT LEFT',
      'DEL h',
      'HEXPIRE h x FIELDS 1 a',
      'HDEL h a',
    ]) {
      eventsOf('HSETEX h PX 10 FIELDS 1 a 1');
      harness().nowMs += 10;
      assert.deepEqual(eventsOf(line), ['hhexpired', 'gdel'], line);
    }
  });

  it('are called like the command when its row says nothing else', () => {
    const own: DataCommand = {
      name: 'app.put',
      arity: 2,
      flags: ['write'],
      categories: [],
      keySpecs: [{ flags: ['OW'], beginIndex: 1, lastKey: 0, keyStep: 1, limit: 0 }],
      tips: [],
      group: 'string',
      since: '1.0.0',
      summary: 'Put something there.',
      complexity: 'O(1)',
      run({ strings }, [, name]) {
        strings.insert(name!, Buffer.from('v'), null);
        return okReply;
      },
    };
    harness().reopen({ commands: [own] });
    assert.deepEqual(eventsOf('app.put k'), ['nnew', '$app.put']);
  });
});

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import {
  type EvictionPolicy,
  evictArgs,
  evictionPolicies,
  KeyspaceCounts,
  keyEventsOf,
  type UseMeasure,
  type Victim,
} from '../../sqlite-sm/index.js';
import {
  encodeBatch,
  encodeNumberedRecord,
  MachineHarness,
  readKind,
  removeDirectories,
  useMachine,
} from './machine-fixture.js';

const byRecency: UseMeasure = { measure: 'recency', logFactor: 10, decayMinutes: 1 };
const byFrequency: UseMeasure = { ...byRecency, measure: 'frequency' };

/** More than are compared one with all others. */
const keyCount = 20_000;
const valueBytes = 100;

describe('Eviction', () => {
  const counts = new KeyspaceCounts();
  const machine = useMachine({ counts });
  let harness: MachineHarness;

  beforeEach(() => {
    harness = machine();
    harness.raiseVersion();
    counts.reset();
  });

  /** In the order of their names, a hundred a second. */
  function fill(options: (i: number) => string[] = () => []): void {
    const value = 'v'.repeat(valueBytes);
    for (let i = 0; i < keyCount; i += 100) {
      harness.nowMs += 1000;
      const names = Array.from({ length: 100 }, (_, at) => i + at);
      harness.runBatch(names.map((name) => ['SET', `${name}`, value, ...options(name)]));
    }
  }

  function evict(victims: readonly Victim[]): number {
    let count = 0;
    for (const db of new Set(victims.map((victim) => victim.db))) {
      const ofDatabase = victims.filter((victim) => victim.db === db);
      count += Number(harness.runIn(db, ...evictArgs(ofDatabase)));
    }
    return count;
  }

  /** As a leader with less room than data. */
  function evictDownTo(bytes: number, policy: EvictionPolicy): number {
    let count = 0;
    for (;;) {
      harness.machine.save();
      const excess = harness.machine.dataBytes - bytes;
      if (excess <= 0) return count;
      const victims = harness.machine.chooseVictims({ policy, samples: 5, bytes: excess });
      if (victims.length === 0) return count;
      count += evict(victims);
    }
  }

  /** The share of the keys with these numbers that is still there. */
  function shareOf(from: number, to: number): number {
    let count = 0;
    for (let i = from; i < to; i++) count += Number(harness.run('EXISTS', `${i}`));
    return count / (to - from);
  }

  function halve(policy: EvictionPolicy): number {
    harness.machine.save();
    return evictDownTo(harness.machine.dataBytes / 2, policy);
  }

  /** The share of the newer half that is there when half of the keys are gone. */
  function keptOfNewerHalf(policy: EvictionPolicy, samples: number): number {
    while (harness.machine.keyCount(0) > keyCount / 2) {
      evict(harness.machine.chooseVictims({ policy, samples, bytes: 20_000 }));
    }
    return shareOf(keyCount / 2, keyCount);
  }

  it('frees what is asked for, and counts it [slow]', () => {
    fill();
    harness.machine.save();
    const before = harness.machine.dataBytes;
    const count = halve('allkeys-lru');
    assert.equal(harness.machine.keyCount(0), keyCount - count);
    assert.equal(counts.evicted, count);
    const share = harness.machine.dataBytes / before;
    assert(share > 0.49 && share <= 0.5, `${share} of the data was left`);
  });

  for (const policy of ['allkeys-lru', 'volatile-lru'] as const) {
    it(`${policy} keeps what was used lately`, () => {
      fill(() => (policy === 'volatile-lru' ? ['EX', '1000000'] : []));
      // Redis 7.0 keeps 0.88 of as many keys with these idle times, and 0.94 with ten samples.
      const kept = keptOfNewerHalf(policy, 5);
      assert(kept > 0.88, `${kept} of the newer half was kept`);
    });
  }

  it('more samples choose better', () => {
    fill();
    const kept = keptOfNewerHalf('allkeys-lru', 10);
    assert(kept > 0.94, `${kept} of the newer half was kept`);
  });

  it('a read, a write and TOUCH are uses, a look at the key is none', () => {
    fill();
    harness.nowMs += 1000;
    for (let i = 0; i < 1000; i++) {
      harness.read('GET', `${i}`);
      harness.run('APPEND', `${1000 + i}`, 'v');
      harness.read('TOUCH', `${2000 + i}`);
      for (const look of ['EXISTS', 'TYPE', 'TTL']) harness.read(look, `${3000 + i}`);
      harness.read('OBJECT', 'ENCODING', `${3000 + i}`);
    }
    halve('allkeys-lru');
    for (const from of [0, 1000, 2000]) assert(shareOf(from, from + 1000) > 0.99, `${from}`);
    assert(shareOf(3000, 4000) < 0.3);
  });

  it('allkeys-lfu keeps what is used often, however long ago the last use was', () => {
    harness.machine.measureUses({ ...byFrequency, decayMinutes: 1000 });
    fill();
    for (let i = 0; i < 1000; i++) {
      for (let use = 0; use < 20; use++) harness.read('GET', `${i}`);
    }
    harness.nowMs += 3_600_000;
    for (let i = 1000; i < 2000; i++) harness.read('GET', `${i}`);
    halve('allkeys-lfu');
    assert(shareOf(0, 1000) > 0.99);
  });

  it('volatile-lfu evicts only keys that have an expiry', () => {
    harness.machine.measureUses(byFrequency);
    fill((i) => (i % 4 === 0 ? ['EX', '1000000'] : []));
    for (let i = 0; i < 2000; i++) {
      for (let use = 0; use < 20; use++) harness.read('GET', `${i}`);
    }
    evictDownTo(harness.machine.dataBytes * 0.9, 'volatile-lfu');
    assert.equal(harness.machine.keyCount(0) - harness.machine.expiresCount(0), 15_000);
    assert(shareOf(0, 2000) > 0.99);
  });

  for (const policy of ['allkeys-random', 'volatile-random'] as const) {
    it(`${policy} evicts any`, () => {
      fill((i) => (policy === 'allkeys-random' || i % 2 === 0 ? ['EX', '1000000'] : []));
      evictDownTo(harness.machine.dataBytes * 0.7, policy);
      const shares = [0, 1, 2, 3].map((at) =>
        shareOf((at * keyCount) / 4, ((at + 1) * keyCount) / 4),
      );
      for (const share of shares) assert(Math.abs(share - 0.7) < 0.05, `${shares} were kept`);
      if (policy === 'volatile-random') {
        assert.equal(harness.machine.keyCount(0) - harness.machine.expiresCount(0), 10_000);
      }
    });
  }

  it('volatile-ttl evicts what expires first, of all databases', () => {
    for (let i = 0; i < 2000; i++) {
      harness.runIn(i % 3, 'SET', `${i}`, 'v', 'EX', `${10_000 - i}`);
      harness.runIn(i % 3, 'SET', `for ever ${i}`, 'v');
    }
    const victims = harness.machine.chooseVictims({ policy: 'volatile-ttl', samples: 5, bytes: 1 });
    assert.equal(evict(victims), 1);
    assert.equal(harness.runIn(1999 % 3, 'EXISTS', '1999'), 0);
    evictDownTo(harness.machine.dataBytes * 0.75, 'volatile-ttl');
    const left = [0, 1, 2].flatMap((db) =>
      Array.from({ length: 2000 }, (_, i) => i).filter((i) => harness.runIn(db, 'EXISTS', `${i}`)),
    );
    assert.equal(Math.max(...left), left.length - 1);
    assert(left.length > 800 && left.length < 1200, `${left.length} are left`);
  });

  it('evicts none that the policy protects, and no key at all by noeviction', () => {
    harness.run('SET', 'for ever', 'v');
    for (const policy of evictionPolicies) {
      const victims = harness.machine.chooseVictims({ policy, samples: 5, bytes: 1 });
      assert.equal(victims.length, policy.startsWith('allkeys') ? 1 : 0, policy);
    }
  });

  it('evicts collections, and counts what they take [slow]', () => {
    for (let i = 0; i < 100; i++) {
      harness.nowMs += 1000;
      const fields = Array.from({ length: 600 }, (_, at) => [`field ${at}`, 'v'.repeat(20)]);
      harness.run('HSET', `${i}`, ...fields.flat());
    }
    const count = halve('allkeys-lru');
    assert(count >= 49 && count <= 52, `${count} of 100 were evicted`);
    assert.equal(shareOf(0, count), 0);
  });

  it('counts values that are left to live.db as well', () => {
    const value = 'v'.repeat(10_000);
    for (let i = 0; i < 100; i++) harness.run('SET', `${i}`, value);
    harness.machine.save();
    const before = harness.machine.dataBytes;
    harness.reopen();
    assert.equal(harness.machine.dataBytes, before);
    assert(before > 1_000_000);
    for (let i = 0; i < 100; i++) harness.run(i % 2 === 0 ? 'DEL' : 'SET', `${i}`, 'short');
    harness.machine.save();
    assert(harness.machine.dataBytes < 10_000, `${harness.machine.dataBytes} bytes`);
  });

  it('a key that has changed since it was chosen stays', () => {
    const names = ['set', 'expiry', 'again', 'gone', 'same'];
    for (const name of names) harness.run('SET', name, 'v');
    const search = { policy: 'allkeys-random', samples: 5, bytes: 1_000_000 } as const;
    const victims = harness.machine.chooseVictims(search);
    assert.equal(victims.length, names.length);
    harness.run('SET', 'set', 'other');
    harness.run('EXPIRE', 'expiry', '1000');
    harness.run('DEL', 'again', 'gone');
    harness.run('SET', 'again', 'v');
    assert.equal(evict(victims), 1);
    assert.deepEqual(harness.run('MGET', ...names), ['other', 'v', 'v', null, null]);
  });

  it('is an event of its own to those who hear of changes', () => {
    harness.run('SET', 'k', 'v');
    const events: string[] = [];
    harness.machine.onKeyChanges = (executed) => {
      for (const { eventClass, event, name } of keyEventsOf(executed)) {
        events.push(`${eventClass} ${event} ${name}`);
      }
    };
    evict(harness.machine.chooseVictims({ policy: 'allkeys-lru', samples: 5, bytes: 1 }));
    assert.deepEqual(events, ['e evicted k']);
  });

  it('tells clients that wait for a key, as expiry and RENAME do', () => {
    for (const name of ['due', 'old']) harness.run('XADD', name, '1-1', 'f', 'v');
    harness.run('PEXPIRE', 'due', '10');
    const told: string[] = [];
    harness.machine.onNewElements = (_db, name) => {
      told.push(String(name));
    };
    harness.nowMs += 20;
    harness.run('holt|expire-due');
    assert.deepEqual(told.splice(0), ['due']);
    harness.run('RENAME', 'old', 'new');
    assert.deepEqual(told.splice(0), ['new', 'old']);
    evict(harness.machine.chooseVictims({ policy: 'allkeys-lru', samples: 5, bytes: 1 }));
    assert.deepEqual(told, ['new']);
  });

  it('is the same on a replica with other uses, which leave no trace in the state', () => {
    const other = new MachineHarness();
    other.machine.measureUses(byFrequency);
    other.raiseVersion();
    const both = (...args: string[]): void => {
      harness.run(...args);
      other.machine.apply(harness.lastEntry());
    };
    for (let i = 0; i < 100; i++) both('SET', `${i}`, 'v');
    other.nowMs += 1_000_000;
    for (let i = 0; i < 50; i++) other.read('GET', `${i}`);
    const search = { policy: 'allkeys-lru', samples: 5, bytes: 3000 } as const;
    evict(harness.machine.chooseVictims(search));
    other.machine.apply(harness.lastEntry());
    assert(harness.machine.keyCount(0) < 100);
    assert.equal(other.machine.digest(), harness.machine.digest());
    other.machine.close();
  });
});

describe('The uses of a key', () => {
  const machine = useMachine();
  let harness: MachineHarness;

  beforeEach(() => {
    harness = machine();
    harness.run('SET', 'k', 'v');
  });
  after(removeDirectories);

  const idleSeconds = (): unknown => harness.read('OBJECT', 'IDLETIME', 'k');
  const frequency = (): unknown => harness.read('OBJECT', 'FREQ', 'k');

  it('OBJECT IDLETIME is the time since the last one', () => {
    assert.equal(idleSeconds(), 0);
    harness.nowMs += 90_000;
    harness.moveStamp();
    for (const look of ['EXISTS', 'TYPE', 'TTL', 'PTTL']) harness.read(look, 'k');
    assert.equal(idleSeconds(), 90);
    harness.read('GET', 'k');
    assert.equal(idleSeconds(), 0);
    harness.nowMs += 100 * 86_400_000;
    assert.equal(idleSeconds(), 100 * 86_400);
    assert.equal(harness.read('OBJECT', 'IDLETIME', 'none'), null);
    assert.match(String(frequency()), /^-ERR An LFU maxmemory policy is not selected, access /);
  });

  it('a read with CLIENT NO-TOUCH is none, except TOUCH', () => {
    const quietly = (...args: string[]): void => {
      const buffers = args.map((arg) => Buffer.from(arg));
      harness.machine.read(0, buffers, harness.nowMs, true);
    };
    harness.nowMs += 5000;
    quietly('GET', 'k');
    quietly('MGET', 'k');
    assert.equal(idleSeconds(), 5);
    quietly('TOUCH', 'k');
    assert.equal(idleSeconds(), 0);
  });

  it('for the LRM policies, only a change is a use', () => {
    harness.raiseVersion();
    harness.run('RPUSH', 'list', ...Array.from({ length: 1000 }, (_, at) => `element ${at}`));
    harness.machine.usage.measureUses({ ...byRecency, ignoresReads: true });
    const victims = () =>
      harness.machine.chooseVictims({ policy: 'allkeys-lrm', samples: 5, bytes: 1 });
    harness.nowMs += 5000;
    harness.runBatch([1, 2, 3].map((at) => ['RPUSH', 'list', `${at}`]));
    harness.nowMs += 2000;
    harness.read('GET', 'k');
    harness.run('SET', 'k', 'refused', 'NX');
    // A new leader knows all writes.
    harness.machine.forgetUses(harness.nowMs);
    assert.deepEqual([idleSeconds(), harness.read('OBJECT', 'IDLETIME', 'list')], [7, 2]);
    const [first] = victims();
    harness.run('SET', 'k', 'w');
    assert.equal(idleSeconds(), 0);
    assert.notEqual(victims()[0]!.id, first!.id);
  });

  it('a read does not look old to an entry that was proposed before it', () => {
    harness.run('SET', 'other', 'v');
    const proposedMs = harness.nowMs;
    harness.nowMs += 2000;
    harness.read('GET', 'k');
    harness.nowMs = proposedMs;
    harness.run('SET', 'other', 'v');
    assert.equal(idleSeconds(), 0);
  });

  it('OBJECT FREQ rises with the logarithm of their number, and falls with time', () => {
    harness.machine.measureUses(byFrequency);
    assert.equal(frequency(), 5);
    harness.read('GET', 'k');
    assert.equal(frequency(), 6);
    for (let use = 0; use < 1000; use++) harness.read('GET', 'k');
    const often = Number(frequency());
    assert(often > 12 && often < 25, `${often} after 1000 uses`);
    harness.nowMs += 3 * 60_000;
    assert.equal(frequency(), often - 3);
    harness.nowMs += 1000 * 60_000;
    assert.equal(frequency(), 0);
    assert.match(String(idleSeconds()), /^-ERR An LFU maxmemory policy is selected, idle time /);
  });

  it('all keys count as used a moment before the replica begins to lead', () => {
    harness.nowMs += 50_000;
    harness.machine.forgetUses(harness.nowMs);
    harness.nowMs += 7000;
    assert.equal(idleSeconds(), 8);
  });

  it('a key that is loaded was used at the last entry', () => {
    harness.nowMs += 50_000;
    harness.moveStamp();
    harness.reopen();
    harness.nowMs += 3000;
    assert.equal(idleSeconds(), 3);
  });

  it('is not shown by a reply that may become state', () => {
    harness.run('holt|raise-version', '2');
    const session = Number(harness.run('holt|open-door', Buffer.alloc(16, 1), Buffer.alloc(16, 2)));
    const ask = (number: number): unknown => {
      const record = encodeBatch([['OBJECT', 'IDLETIME', 'k']], { kind: readKind });
      const numbers = { session, number, confirmed: 0 };
      return harness.runPayload(encodeNumberedRecord(numbers, record))[0];
    };
    harness.nowMs += 50_000;
    assert.equal(ask(1), 0);
    assert.equal(harness.machine.proxySession(session)?.replies.get(1), 0);
  });
});

import assert from 'node:assert/strict';
import { NameMap } from '../../../../sqlite-sm/internal.js';
import { KeyWaiters } from '../../../../src/group/blocking/key-waiters.js';
import type { KeyWaiter } from '../../../../src/link/key-wait.js';
import { assertNoLongMapKeys } from '../../../sqlite-sm/long-map-keys.js';
import { SeededRandom } from '../../../sqlite-sm/machine-fixture.js';

/**
 * Lists by name, of which only the length counts, and clients that pop one element when they are
 * called.
 */
class Fixture {
  readonly lengths = new NameMap<number>();
  readonly served: string[] = [];
  isCurrent = true;
  ownsSlots = true;
  #ends: (() => void)[] = [];
  readonly waiters = new KeyWaiters({
    contentsOf: (_database, name) => {
      const count = this.lengths.get(name.toString());
      return count === undefined ? undefined : { type: 'list', count };
    },
    owns: () => this.ownsSlots,
    isCurrent: () => this.isCurrent,
    atTurnEnd: (callback) => this.#ends.push(callback),
  });

  push(name: string, count = 1): void {
    const length = this.lengths.get(name);
    this.lengths.set(name, (length ?? 0) + count);
    if (length === undefined) this.waiters.onChange(0, Buffer.from(name));
  }

  pop(names: readonly string[]): boolean {
    const name = names.find((each) => this.lengths.has(each));
    if (name === undefined) return false;
    const length = this.lengths.get(name)! - 1;
    if (length === 0) this.lengths.delete(name);
    else this.lengths.set(name, length);
    return true;
  }

  wait(client: string, ...names: string[]): KeyWaiter {
    const waiter = this.waiters.join(
      { database: 0, names: names.map((name) => Buffer.from(name)), type: 'list' },
      () => {
        if (!this.pop(names)) return waiter.waitOn();
        this.served.push(client);
        waiter.leave();
      },
    );
    return waiter;
  }

  endTurn(): void {
    while (this.#ends.length > 0) this.#ends.shift()!();
  }
}

describe('KeyWaiters', () => {
  it('do not use long names as keys of maps', () => {
    const [a, b] = ['a', 'b'].map((last) => last.padStart(17_000, 'x')) as [string, string];
    const fixture = new Fixture();
    assertNoLongMapKeys(() => {
      fixture.wait('first', a);
      fixture.wait('second', b);
      fixture.endTurn();
      fixture.push(b);
      fixture.endTurn();
    });
    assert.deepEqual(fixture.served, ['second']);
  });

  it('call a client that is not the first when a write before its command sets another type', () => {
    const fixture = new Fixture();
    const called: string[] = [];
    const join = (client: string) =>
      fixture.waiters.join({ database: 0, names: [Buffer.from('k')], type: 'zset' }, () => {
        called.push(client);
      });
    join('before the write');
    fixture.isCurrent = false;
    join('after the write');
    fixture.endTurn();
    assert.deepEqual(called, []);
    fixture.push('k');
    fixture.isCurrent = true;
    fixture.waiters.onApplied();
    fixture.endTurn();
    assert.deepEqual(called, ['after the write']);
  });

  it('call all clients when the slots have left, and those that wait on after that', () => {
    const fixture = new Fixture();
    const called: string[] = [];
    const names = [Buffer.from('k')];
    const streamWait = { database: 0, names, type: 'stream', stream: { group: undefined } };
    const clients = {
      pop: fixture.waiters.join({ database: 0, names, type: 'list' }, () => called.push('pop')),
      other: fixture.waiters.join({ database: 0, names, type: 'list' }, () => called.push('other')),
      read: fixture.waiters.join(streamWait as never, () => called.push('read')),
    };
    fixture.endTurn();
    clients.read.waitOn();
    fixture.endTurn();
    assert.deepEqual(called.splice(0), ['read']);
    fixture.ownsSlots = false;
    fixture.waiters.onSlotsChange();
    fixture.endTurn();
    assert.deepEqual(called.splice(0).sort(), ['other', 'pop', 'read']);
    // Their commands were in the log before the slots left, and found nothing.
    for (const { waitOn } of Object.values(clients)) waitOn();
    fixture.endTurn();
    assert.deepEqual(called.splice(0).sort(), ['other', 'pop', 'read']);
  });

  it('serve who came first', () => {
    const fixture = new Fixture();
    for (const client of ['a', 'b', 'c']) fixture.wait(client, 'k');
    fixture.push('k', 2);
    fixture.endTurn();
    assert.deepEqual(fixture.served, ['a', 'b']);
    fixture.push('k');
    fixture.endTurn();
    assert.deepEqual(fixture.served, ['a', 'b', 'c']);
  });

  it('serve at once who comes when there is something', () => {
    const fixture = new Fixture();
    fixture.push('k');
    fixture.wait('a', 'other', 'k');
    fixture.endTurn();
    assert.deepEqual(fixture.served, ['a']);
  });

  it('pass over who has left, called or not', () => {
    const fixture = new Fixture();
    const called: string[] = [];
    const join = (client: string): KeyWaiter =>
      fixture.waiters.join({ database: 0, names: [Buffer.from('k')], type: 'list' }, () =>
        called.push(client),
      );
    const [a, b] = [join('a'), join('b')];
    join('c');
    a.leave();
    fixture.push('k');
    fixture.endTurn();
    assert.deepEqual(called, ['b']);
    b.leave();
    fixture.endTurn();
    assert.deepEqual(called, ['b', 'c']);
  });

  it('keep the place of who was called in vain', () => {
    const fixture = new Fixture();
    fixture.wait('a', 'k');
    fixture.wait('b', 'k');
    fixture.push('k');
    fixture.pop(['k']);
    fixture.endTurn();
    fixture.push('k');
    fixture.endTurn();
    assert.deepEqual(fixture.served, ['a']);
  });

  it('call who is first while more is known than applied', () => {
    const fixture = new Fixture();
    fixture.isCurrent = false;
    const called: string[] = [];
    for (const client of ['a', 'b']) {
      fixture.waiters.join({ database: 0, names: [Buffer.from('k')], type: 'list' }, () =>
        called.push(client),
      );
    }
    fixture.endTurn();
    assert.deepEqual(called, ['a']);
  });

  it('leave alone who waits for another type', () => {
    const fixture = new Fixture();
    fixture.waiters.join({ database: 0, names: [Buffer.from('k')], type: 'zset' }, () =>
      assert.fail('There is no sorted set'),
    );
    fixture.wait('b', 'k');
    fixture.push('k', 2);
    fixture.endTurn();
    assert.deepEqual(fixture.served, ['b']);
  });

  it('leave nobody waiting for a key that has elements (seed 1)', () => {
    const random = new SeededRandom(1);
    const fixture = new Fixture();
    const names = ['a', 'b', 'c'];
    const waiting = new Map<string, { waiter: KeyWaiter; names: string[] }>();
    for (let step = 0; step < 5000; step++) {
      const kind = random.below(10);
      if (kind < 4) {
        const wanted = names.filter(() => random.below(2) === 0);
        if (wanted.length === 0) continue;
        const client = String(step);
        waiting.set(client, { waiter: fixture.wait(client, ...wanted), names: wanted });
      } else if (kind < 8) fixture.push(random.pick(names), 1 + random.below(3));
      else if (kind < 9) fixture.pop(names);
      else {
        const [client] = waiting.keys();
        waiting.get(client ?? '')?.waiter.leave();
        waiting.delete(client ?? '');
      }
      if (random.below(3) > 0) continue;
      fixture.endTurn();
      for (const client of fixture.served) waiting.delete(client);
      for (const { names: wanted } of waiting.values()) {
        assert(!wanted.some((name) => fixture.lengths.has(name)));
      }
    }
    assert(fixture.served.length > 1000);
  });
});

import assert from 'node:assert/strict';
import { StreamWaiters } from '../../../../src/group/blocking/stream-waiters.js';
import type { KeyWaiter } from '../../../../src/link/key-wait.js';

class Fixture {
  readonly called: string[] = [];
  readonly clients = new Map<string, KeyWaiter>();
  #ends: (() => void)[] = [];
  isStream = true;
  readonly waiters = new StreamWaiters(
    (callback) => this.#ends.push(callback),
    (database, name) => !this.isStream && database === 0 && String(name) === 'k',
  );

  /** Clients that have found nothing, and wait. */
  join(group: string | undefined, ...names: string[]): void {
    for (const name of names) {
      const client = this.waiters.join(['0:k'], { group, newestAt: [] }, () =>
        this.called.push(name),
      );
      this.clients.set(name, client);
    }
    assert.deepEqual(this.endTurn(), names);
    for (const name of names) this.clients.get(name)!.waitOn();
    assert.deepEqual(this.endTurn(), []);
  }

  /** Returns who was called. */
  endTurn(): string[] {
    while (this.#ends.length > 0) this.#ends.shift()!();
    return this.called.splice(0);
  }

  change(): string[] {
    this.waiters.onChange('0:k');
    return this.endTurn();
  }
}

describe('StreamWaiters', () => {
  it('call all without a group, and the first of each group', () => {
    const fixture = new Fixture();
    fixture.join(undefined, 'a', 'b');
    fixture.join('g', 'g1', 'g2', 'g3');
    fixture.join('h', 'h1');
    assert.deepEqual(fixture.change(), ['a', 'b', 'g1', 'h1']);
    // While they are at it, there is more.
    assert.deepEqual(fixture.change(), ['g2']);
  });

  it('call the next of a group when one has left, until one finds nothing', () => {
    const fixture = new Fixture();
    fixture.join('g', 'g1', 'g2', 'g3');
    assert.deepEqual(fixture.change(), ['g1']);
    fixture.clients.get('g1')!.leave();
    assert.deepEqual(fixture.endTurn(), ['g2']);
    fixture.clients.get('g2')!.waitOn();
    assert.deepEqual(fixture.endTurn(), []);
  });

  it('call only groups when the key has another type', () => {
    const fixture = new Fixture();
    fixture.join(undefined, 'a');
    fixture.join('g', 'g1');
    fixture.isStream = false;
    assert.deepEqual(fixture.change(), ['g1']);
    fixture.isStream = true;
    assert.deepEqual(fixture.change(), ['a']);
  });

  it('call one again that has looked too early', () => {
    const fixture = new Fixture();
    fixture.join('g', 'g1');
    assert.deepEqual(fixture.change(), ['g1']);
    assert.deepEqual(fixture.change(), []);
    fixture.clients.get('g1')!.waitOn();
    assert.deepEqual(fixture.endTurn(), ['g1']);
    fixture.clients.get('g1')!.leave();
    assert(fixture.waiters.isEmpty);
  });
});

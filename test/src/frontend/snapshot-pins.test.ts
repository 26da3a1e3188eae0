import assert from 'node:assert/strict';
import type { Snapshot } from '../../../raft/index.js';
import { SnapshotPins } from '../../../src/frontend/snapshot-pins.js';

const snapshot = { path: '/s', manifest: { snapshotId: 'a' } } as unknown as Snapshot;

describe('Pins of snapshots', () => {
  let timers: Map<number, () => void>;
  let held: number;
  let pins: SnapshotPins;

  beforeEach(() => {
    timers = new Map();
    held = 0;
    let next = 0;
    pins = new SnapshotPins(
      () => {
        held += 1;
        return () => {
          held -= 1;
        };
      },
      {
        after(_ms, callback) {
          next += 1;
          const id = next;
          timers.set(id, callback);
          return () => timers.delete(id);
        },
      },
    );
  });

  function timePasses(): void {
    for (const [id, callback] of [...timers]) {
      timers.delete(id);
      callback();
    }
  }

  it('keep a snapshot from begin to end', () => {
    pins.begin(snapshot);
    assert.equal(held, 1);
    assert.equal(pins.use('a'), snapshot);
    assert(pins.end('a'));
    assert.equal(held, 0);
    assert.equal(pins.use('a'), undefined);
    assert(!pins.end('a'));
    assert.equal(timers.size, 0);
  });

  it('end by themselves when nobody reads', () => {
    pins.begin(snapshot);
    timePasses();
    assert.equal(held, 0);
    assert.equal(pins.use('a'), undefined);
  });

  it('have one timer, which a read sets back', () => {
    pins.begin(snapshot);
    pins.use('a');
    pins.use('a');
    assert.equal(timers.size, 1);
    assert.equal(held, 1);
  });

  it('last until the last of two backups ends', () => {
    pins.begin(snapshot);
    pins.begin(snapshot);
    assert.equal(held, 1);
    assert(pins.end('a'));
    assert.equal(held, 1);
    assert(pins.end('a'));
    assert.equal(held, 0);
  });

  it('are all given back at a stop', () => {
    pins.begin(snapshot);
    pins.stop();
    assert.equal(held, 0);
    assert.equal(timers.size, 0);
  });
});

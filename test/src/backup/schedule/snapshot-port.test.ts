// Both ends of the connection over which a scheduled backup reads a snapshot.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import type { Snapshot } from '../../../../raft/index.js';
import { pieceBytes } from '../../../../src/backup/schedule/snapshot-frames.js';
import { SnapshotLink } from '../../../../src/backup/schedule/snapshot-link.js';
import { type SnapshotOffer, SnapshotPort } from '../../../../src/backup/schedule/snapshot-port.js';
import { connectInProcess } from '../../../../src/link/in-process.js';
import { makeDirectory, removeDirectories } from '../../../sqlite-sm/machine-fixture.js';

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('Snapshots for scheduled backups', () => {
  const data = randomBytes(pieceBytes + 10);
  let snapshot: Snapshot;
  let pins: number;

  beforeEach(() => {
    const path = makeDirectory();
    for (const name of ['data.db', 'other']) fs.writeFileSync(join(path, name), data);
    snapshot = { path, manifest: { snapshotId: 'a', files: [{ name: 'data.db' }] } as never };
    pins = 0;
  });
  afterEach(() => removeDirectories());

  function connect(changes: Partial<SnapshotOffer> = {}) {
    const offer: SnapshotOffer = {
      pins: { use: () => (pins > 0 ? snapshot : undefined), end: () => pins-- > 0 },
      confirmState: async () => true,
      pinSnapshot: async () => {
        pins += 1;
        return snapshot;
      },
      ...changes,
    };
    const ticks: (() => void)[] = [];
    const timers = {
      every: (_: number, tick: () => void) => {
        ticks.push(tick);
        return () => {};
      },
      after: (_: number, callback: () => void) => {
        setImmediate(callback);
        return () => {};
      },
    };
    const [near, far] = connectInProcess(setImmediate);
    const find = (id: string) => (id === 'here' ? offer : undefined);
    new SnapshotPort(far, {
      find,
      timers,
      onArchive: async (request) => JSON.stringify(request),
      onClosed: () => {},
    });
    const link = new SnapshotLink(near, timers);
    return { link, near, tickPort: ticks[0]!, tickLink: ticks[1]! };
  }

  it('come in pieces, in order, and are kept until the connection closes', async () => {
    const { link } = connect();
    assert.deepEqual(await link.begin('here'), snapshot.manifest);
    const pieces = await Promise.all([0, 1, 2].map((at) => link.read('data.db', at * pieceBytes)));
    assert.deepEqual(Buffer.concat(pieces), data);
    assert.equal(pins, 1);
    link.close();
    await nextTurn();
    assert.equal(pins, 0);
  });

  it('refuse an unknown replica, a second snapshot, and files that are not listed', async () => {
    const { link } = connect();
    await assert.rejects(link.read('data.db', 0), /snapshot is gone/);
    await assert.rejects(link.begin('elsewhere'), /does not run/);
    await link.begin('here');
    await assert.rejects(link.begin('here'), /does not understand/);
    await assert.rejects(link.read('other', 0), /no such file/);
    assert.equal(pins, 1);
  });

  it('name earlier releases as a reason only if the server hangs up without a word', async () => {
    const [near, far] = connectInProcess(setImmediate);
    far.onData(() => far.destroy());
    const unheard = new SnapshotLink(near, { every: () => () => {} });
    await assert.rejects(unheard.begin('here'), /was lost.*before release 0\.4\.0/);
    const heard = connect();
    await heard.link.begin('here');
    heard.near.destroy();
    await assert.rejects(heard.link.read('data.db', 0), /was lost(?!.*release)/);
  });

  it('are taken only of a state that is confirmed, which may take some attempts', async () => {
    const never = connect({ confirmState: async () => false });
    await assert.rejects(never.link.begin('here'), /is behind, or its group has no leader/);
    assert.equal(pins, 0);
    let attempts = 0;
    await connect({ confirmState: async () => ++attempts === 3 }).link.begin('here');
    assert.equal(pins, 1);
  });

  it('may take long, but not at a server that has fallen silent, which then lets go', async () => {
    let finish = (): void => {};
    const pinSnapshot = () =>
      new Promise<Snapshot>((resolve) => {
        pins += 1;
        finish = () => resolve(snapshot);
      });
    const { link, tickPort, tickLink } = connect({ pinSnapshot });
    let outcome = 'waits';
    link.begin('here').catch(({ message }: Error) => {
      outcome = message;
    });
    await nextTurn();
    for (let count = 0; count < 200; count += 1) for (const tick of [tickPort, tickLink]) tick();
    await nextTurn();
    assert.equal(outcome, 'waits');
    for (let count = 0; count < 13; count += 1) tickLink();
    await nextTurn();
    assert.equal(outcome, 'it does not answer');
    finish();
    await nextTurn();
    assert.equal(pins, 0);
  });

  it('are released when the backup asks for nothing any more, or sends no frames', async () => {
    const idle = connect();
    await idle.link.begin('here');
    for (let count = 0; count < 121; count += 1) idle.tickPort();
    assert.equal(pins, 0);
    const garbled = connect();
    await garbled.link.begin('here');
    garbled.near.write([Buffer.alloc(32)], () => {});
    assert.equal(pins, 0);
  });
});

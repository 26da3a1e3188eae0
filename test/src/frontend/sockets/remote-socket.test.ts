import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { creditBytes, recordKind } from '../../../../src/frontend/sockets/protocol.js';
import { RemoteSocket } from '../../../../src/frontend/sockets/remote-socket.js';
import type { Channel } from '../../../../src/threads/index.js';
import { simChannel } from '../../../faults/sim-channel.js';
import { SimWorld } from '../../../faults/sim-world.js';

const MiB = 1024 * 1024;

describe('A socket on another thread', () => {
  let world: SimWorld;
  let worker: Channel;
  let socket: RemoteSocket;
  let got: { bytes: number; syncs: number; credits: number };

  beforeEach(() => {
    world = new SimWorld(1);
    const ends = simChannel(
      world.timersFor(() => true),
      world.random,
      MiB,
    );
    worker = ends[1];
    socket = new RemoteSocket(ends[0], { onRead() {} }, () => {});
    got = { bytes: 0, syncs: 0, credits: 0 };
    worker.receivers.set(socket.stream, {
      receive(kind, _bytes, start, end) {
        got.bytes += end - start;
        if (kind === recordKind.sync) got.syncs += 1;
        if (kind === recordKind.credit) got.credits += 1;
      },
    });
  });

  async function confirm(): Promise<void> {
    for (; got.syncs > 0; got.syncs--) worker.send(socket.stream, recordKind.synced);
    world.run(100);
    await nextTurn();
  }

  it('keeps output that the client does not read, and drains under steady writes', async () => {
    let drains = 0;
    socket.on('drain', () => drains++).write(Buffer.alloc(2 * MiB));
    world.run(100);
    assert.equal(got.bytes, MiB / 4);
    assert.equal(socket.writeNow(Buffer.alloc(5), 0, 5), 0);
    for (let round = 0; round < 12; round++) {
      socket.write(Buffer.alloc(5));
      await confirm();
    }
    assert.deepEqual([drains, got.bytes], [1, 2 * MiB + 60]);
  });

  it('can wait until the kernel has a write', async () => {
    let written = 0;
    socket.confirmWrites();
    socket.write('last', () => written++);
    await confirm();
    assert.equal(written, 0);
    await confirm();
    assert.equal(written, 1);
  });

  it('gives no credit for input while it is paused', () => {
    socket.start();
    socket.pause();
    worker.send(socket.stream, recordKind.data, Buffer.alloc(2 * creditBytes));
    world.run(100);
    assert.equal(got.credits, 2);
    socket.resume();
    world.run(100);
    assert.equal(got.credits, 4);
  });
});

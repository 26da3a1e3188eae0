import assert from 'node:assert/strict';
import { Worker } from 'node:worker_threads';
import { nodeTimers } from '../../../raft/index.js';
import { Calls, Channel, channelMemory } from '../../../src/threads/index.js';
import { Ring } from '../../../src/threads/ring.js';
import { randomBytes, seededRandom, seedsToRun } from '../../faults/seeded-random.js';
import { connectOver, simChannel } from '../../faults/sim-channel.js';
import { SimWorld } from '../../faults/sim-world.js';

describe('A ring', () => {
  it('keeps records whole and in order while its memory and its counters wrap around', () => {
    const random = seededRandom(1);
    for (const start of [0, 2 ** 31 - 8192, -8192]) {
      const memory = Ring.allocate(4096);
      new Int32Array(memory, 0, 64).fill(start);
      const [writer, reader] = [new Ring(memory), new Ring(memory)];
      const [written, read]: [unknown[], unknown[]] = [[], []];
      for (let round = 0; round < 20; round++) {
        for (;;) {
          const bytes = randomBytes(random, Math.floor(random() * (writer.payloadMax + 1)));
          if (!writer.write(written.length, round, bytes, 0, bytes.length)) break;
          written.push([written.length, round, bytes.toString('hex')]);
        }
        assert(reader.isEmpty, 'nothing is visible before it is published');
        assert(writer.publish());
        reader.read({
          onRecord: (stream, kind, bytes, from, to) =>
            read.push([stream, kind, bytes.toString('hex', from, to)]),
        });
      }
      assert.deepEqual(read, written);
    }
  });
});

describe('A channel', () => {
  it('carries streams both ways, with writes longer than its rings', () => {
    for (const seed of seedsToRun(10)) {
      const world = new SimWorld(seed);
      const channel = simChannel(
        world.timersFor(() => true),
        world.random,
        512,
      );
      const ends = [1, 2, 3].flatMap(() => connectOver(channel));
      const [sent, received] = [ends.map(() => ''), ends.map(() => '')];
      let confirmed = 0;
      for (const [at, end] of ends.entries()) {
        end.onData((chunk) => {
          received[at ^ 1] += chunk.toString('hex');
        });
        for (let count = 0; count < 20; count++) {
          world.after(world.random() * 300, () => {
            const bytes = randomBytes(world.random, world.integer(0, count % 4 ? 30 : 2000));
            sent[at] += bytes.toString('hex');
            end.write([bytes], () => {
              bytes.fill(0);
              confirmed += 1;
            });
          });
        }
      }
      world.run(10_000);
      assert.deepEqual(received, sent, `seed ${seed}`);
      assert.equal(confirmed, 120);
    }
  });

  it('hands out chunks that stay intact while the ring is reused', () => {
    const world = new SimWorld(1);
    const timers = world.timersFor(() => true);
    // A pipeline of replies, which a link keeps until each is complete and has been sent.
    for (const [ringBytes, replyBytes] of [
      [512, 20],
      [1024 * 1024, 30_000],
    ] as const) {
      const [writer, reader] = connectOver(simChannel(timers, world.random, ringBytes));
      const replies = Array.from({ length: 100 }, (_, at) => Buffer.alloc(replyBytes, at));
      const chunks: Buffer[] = [];
      reader.onData((chunk) => chunks.push(chunk));
      for (const reply of replies) writer.write([reply], () => {});
      world.run(10_000);
      assert(Buffer.concat(chunks).equals(Buffer.concat(replies)), `replies of ${replyBytes} B`);
    }
  });

  it('delivers what was written before a close, and then the close', () => {
    const world = new SimWorld(1);
    const [one, other] = connectOver(
      simChannel(
        world.timersFor(() => true),
        world.random,
        512,
      ),
    );
    const bytes = Buffer.alloc(5000, 'a');
    let text = '';
    other.onData((chunk) => {
      text += chunk;
    });
    other.onClose(() => {
      text += '.';
    });
    one.write([bytes], () => bytes.fill('b'));
    one.destroy();
    world.run(1000);
    assert.equal(text, `${'a'.repeat(5000)}.`);
    assert.equal(bytes.toString('latin1', 0, 1), 'b');
  });

  it('makes a writer wait for the reader behind a relay', () => {
    const [near, far] = [new SimWorld(1), new SimWorld(2)];
    const [[writer, entry], [exit, reader]] = [near, far].map((world) =>
      connectOver(
        simChannel(
          world.timersFor(() => true),
          world.random,
          65536,
        ),
      ),
    ) as [ReturnType<typeof connectOver>, ReturnType<typeof connectOver>];
    entry.relay(exit);
    let [isSent, length] = [false, 0];
    reader.onData((chunk) => {
      length += chunk.length;
    });
    writer.write([Buffer.alloc(1_000_000)], () => {
      isSent = true;
    });
    near.run(1000);
    assert.equal(isSent, false);
    far.run(1000);
    near.run(1000);
    assert.deepEqual([isSent, length], [true, 1_000_000]);
  });

  it('carries calls, buffers and errors between real threads [slow]', async () => {
    const memory = channelMemory(4096);
    const worker = new Worker(new URL('./echo-worker.js', import.meta.url), { workerData: memory });
    try {
      const wakePeer = () => worker.postMessage(0);
      const channel = new Channel({
        memory,
        side: 0,
        wakePeer,
        defer: queueMicrotask,
        timers: nodeTimers,
      });
      worker.on('message', () => channel.poll());
      const remote = new Calls(channel).to<{ echo(bytes: Buffer): Buffer; fail(): void }>();
      const call = async (seed: number) => {
        const random = seededRandom(seed);
        for (let count = 0; count < 300; count++) {
          const bytes = randomBytes(random, Math.floor(random() ** 4 * 10_000));
          assert.deepEqual(await remote.call('echo', bytes), bytes);
        }
      };
      await Promise.all([1, 2, 3].map(call));
      await assert.rejects(remote.call('fail'), { message: 'taken', code: 'EADDRINUSE' });
    } finally {
      await worker.terminate();
    }
  }).timeout(300_000);
});

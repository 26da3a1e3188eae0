// The bus on real sockets, on loopback. Timers are real, too, except for those of the handshake,
// which the test fires.

import assert from 'node:assert/strict';
import net from 'node:net';
import { crc32 } from 'node:zlib';
import { encodeBusyNotice } from '../../../raft/busy-notice.js';
import type { Heartbeat, ReplicaId } from '../../../raft/core/index.js';
import type { Connection, Network, Timers } from '../../../raft/effects/effects.js';
import { nodeChance, nodeClock, nodeTimers } from '../../../raft/effects/nodejs.js';
import { EncryptedNetwork } from '../../../raft/effects/nodejs-encryption.js';
import { nodeNetwork } from '../../../raft/effects/nodejs-network.js';
import type { ReplicaIdentity } from '../../../raft/identity.js';
import {
  encodeHello,
  helloBytes,
  type Purpose,
  proof,
  proofBytes,
} from '../../../raft/net/handshake.js';
import { Bus, type BusEvent, dialOwner } from '../../../raft/net/index.js';
import { encodeHeaderAndRows } from '../../../raft/net/wire.js';
import type { IncomingMessage, PeerAddress } from '../../../raft/transport.js';
import { GarblingPool } from '../../faults/garbling-pool.js';
import { entry } from '../log/journals.js';

const clusterId = '5'.repeat(32);
const secret = Buffer.from('the secret of the cluster');
const [idA, idB, idC] = ['a', 'b', 'c'].map((letter) => letter.repeat(40)) as [
  ReplicaId,
  ReplicaId,
  ReplicaId,
];

function identityOf(replicaId: ReplicaId): ReplicaIdentity {
  return { clusterId, group: 1, replicaId };
}

function heartbeat(from: ReplicaId, to: ReplicaId, round: number): Heartbeat {
  return { kind: 'heartbeat', from, to, term: 1, commit: 0, round };
}

/**
 * The node's timers, except for those as long as a handshake or a silence, which the test fires.
 */
class HandTimers implements Timers {
  readonly handshakes: (() => void)[] = [];
  readonly silenceChecks: (() => void)[] = [];

  after(ms: number, callback: () => void): () => void {
    if (ms < 5_000) return nodeTimers.after(ms, callback);
    this.handshakes.push(callback);
    return () => {
      const at = this.handshakes.indexOf(callback);
      if (at >= 0) this.handshakes.splice(at, 1);
    };
  }

  every(ms: number, callback: () => void): () => void {
    if (ms < 1_000) return nodeTimers.every(ms, callback);
    this.silenceChecks.push(callback);
    return () => this.silenceChecks.splice(0);
  }

  atTurnEnd(callback: () => void): void {
    nodeTimers.atTurnEnd(callback);
  }
}

/** One end of a connection for a snapshot. */
class Talk {
  readonly from: ReplicaId;
  readonly connection: Connection;
  heard = '';
  isClosed = false;

  constructor(from: ReplicaId, connection: Connection) {
    this.from = from;
    this.connection = connection;
    connection.onData((chunk) => {
      this.heard += chunk.toString('latin1');
    });
    connection.onClose(() => {
      this.isClosed = true;
    });
  }

  say(text: string): void {
    this.connection.write([Buffer.from(text)], () => {});
  }
}

/** One end: a bus and the messages that it received. */
class End {
  readonly id: ReplicaId;
  readonly events: BusEvent[] = [];
  readonly messages: IncomingMessage[] = [];
  readonly lost: ReplicaId[] = [];
  readonly gone: ReplicaId[] = [];
  /** How often bytes arrived. */
  alive = 0;
  /** The keys of the links that the watchdog would speak for. */
  readonly busyKeys = new Set<Buffer>();
  readonly busyPeers: ReplicaId[] = [];
  readonly snapshots: Talk[] = [];
  readonly owners: Talk[] = [];
  readonly pool = new GarblingPool(64 * 1024 * 1024);
  readonly timers = new HandTimers();
  /** How far this end's clock is ahead of the node's. */
  aheadMs = 0;
  #bus: Bus | undefined;

  constructor(id: ReplicaId) {
    this.id = id;
  }

  get bus(): Bus {
    return this.#bus!;
  }

  get rounds(): number[] {
    return this.messages.map(({ message }) => (message as Heartbeat).round);
  }

  async listen(options: {
    readonly peers?: readonly PeerAddress[];
    readonly identity?: ReplicaIdentity;
    readonly secret?: Buffer;
    readonly port?: number;
    readonly hearsOwners?: boolean;
    readonly ownerVersion?: number;
    readonly network?: Network;
    readonly heartbeatPeriodMs?: number;
  }): Promise<void> {
    const bus = await new Promise<Bus>((resolve, reject) => {
      Bus.listen(
        {
          identity: options.identity ?? identityOf(this.id),
          host: '127.0.0.1',
          port: options.port ?? 0,
          secret: options.secret ?? secret,
          ...(options.ownerVersion !== undefined && { ownerVersion: options.ownerVersion }),
          heartbeatPeriodMs: options.heartbeatPeriodMs ?? 100,
          network: options.network ?? nodeNetwork,
          timers: this.timers,
          clock: { ...nodeClock, monotonicMs: () => nodeClock.monotonicMs() + this.aheadMs },
          chance: nodeChance,
          pool: this.pool,
          onPeerBusy: (peer) => this.busyPeers.push(peer),
          watchdog: {
            watch: (_address, key) => {
              this.busyKeys.add(key);
              return () => this.busyKeys.delete(key);
            },
          },
          onEvent: (event) => this.events.push(event),
          onOwnerConnection:
            options.hearsOwners === true
              ? (from, connection) => this.owners.push(new Talk(from, connection))
              : undefined,
        },
        (error, listening) => (error === undefined ? resolve(listening!) : reject(error)),
      );
    });
    this.#bus = bus;
    bus.start({
      onMessage: (incoming) => this.messages.push(incoming),
      onLinkAlive: () => {
        this.alive += 1;
      },
      onPeerBusy: () => {
        this.alive += 1;
      },
      onLinkLost: (to) => this.lost.push(to),
      onPeerGone: (peer) => this.gone.push(peer),
      onSnapshotConnection: (from, connection) => this.snapshots.push(new Talk(from, connection)),
    });
    bus.setPeers(options.peers ?? []);
  }

  heard(text: RegExp): boolean {
    return this.events.some((event) => text.test(event.text));
  }

  /** A check every second. `blockedMs`: so long the loop is blocked before the last one. */
  checkSilenceAfter(ms: number, blockedMs = 0): void {
    for (let passedMs = 0; passedMs < ms; passedMs += 1_000) {
      this.aheadMs += 1_000;
      if (passedMs + 1_000 >= ms) this.aheadMs += blockedMs;
      for (const check of this.timers.silenceChecks) check();
    }
  }

  say(round: number, to: ReplicaId): void {
    this.bus.send({ message: heartbeat(this.id, to, round), entries: [], blocks: [] });
    this.bus.flush();
  }
}

/** Waits until a condition holds. If it never does, the test exceeds its time limit. */
async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await new Promise((resolve) => setTimeout(resolve, 2));
}

function dialForSnapshot(from: End, to: ReplicaId): Promise<Talk> {
  return new Promise((resolve, reject) => {
    from.bus.connectForSnapshot(to, (error, connection) => {
      if (error === undefined) resolve(new Talk(to, connection!));
      else reject(error);
    });
  });
}

/** `from` need not be a member, nor have a bus. */
function callOwner(from: ReplicaId, to: End, withSecret = secret): Promise<Talk> {
  const effects = { network: nodeNetwork, timers: nodeTimers, chance: nodeChance };
  return new Promise((resolve, reject) => {
    dialOwner(
      { identity: identityOf(from), secret: withSecret, ...effects },
      addressOf(to),
      (error, connection) => {
        if (error === undefined) resolve(new Talk(to.id, connection!));
        else reject(error);
      },
    );
  });
}

function addressOf(end: End): PeerAddress {
  return { replicaId: end.id, host: '127.0.0.1', port: end.bus.port };
}

/** A dialler that the test controls byte by byte. */
class RawPeer {
  readonly socket: net.Socket;
  received: Buffer = Buffer.alloc(0);
  isClosed = false;

  constructor(port: number) {
    this.socket = net.connect({ host: '127.0.0.1', port });
    this.socket.on('data', (chunk: Buffer) => {
      this.received = Buffer.concat([this.received, chunk]);
    });
    this.socket.on('error', () => {});
    this.socket.on('close', () => {
      this.isClosed = true;
    });
  }

  async greet(
    from: ReplicaId,
    to: ReplicaId,
    nonce: Buffer,
    purpose: Purpose = 'messages',
  ): Promise<Buffer> {
    const own = encodeHello({ identity: identityOf(from), to, purpose, nonce });
    this.socket.write(own);
    await until(() => this.received.length >= helloBytes + proofBytes || this.isClosed);
    return proof(secret, 'dial', own, this.received.subarray(0, helloBytes));
  }
}

describe('Bus', () => {
  const ends: End[] = [];
  const raws: RawPeer[] = [];

  function end(id: ReplicaId): End {
    const made = new End(id);
    ends.push(made);
    return made;
  }

  function dialRaw(to: End): RawPeer {
    const made = new RawPeer(to.bus.port);
    raws.push(made);
    return made;
  }

  afterEach(() => {
    for (const { bus } of ends.splice(0)) bus?.stop();
    for (const { socket } of raws.splice(0)) socket.destroy();
  });

  async function pair(): Promise<[End, End]> {
    const b = end(idB);
    await b.listen({});
    const a = end(idA);
    await a.listen({ peers: [addressOf(b)] });
    await until(() => a.bus.isLinked(idB));
    return [a, b];
  }

  it('carries messages in order, with their entries, and gives blocks back', async () => {
    const [a, b] = await pair();
    const block = a.pool.take(100_000);
    block.buffer.fill('payload');
    const first = entry(1, 1, block.buffer.subarray(0, 90_000));
    // `entry` copies; the block's own memory is sent.
    const sent = { ...first, payload: block.buffer.subarray(0, 90_000) };
    a.bus.send({
      message: {
        kind: 'append',
        from: idA,
        to: idB,
        term: 1,
        prevIndex: 0,
        prevTerm: 0,
        commit: 0,
        entries: [sent],
      },
      entries: [sent],
      blocks: [block],
    });
    // The sender releases it at once: the bus holds the block until the bytes are sent.
    block.release();
    a.bus.flush();
    for (let round = 1; round <= 50; round += 1) a.say(round, idB);
    await until(() => b.messages.length === 51);
    assert.deepEqual(b.messages[0]!.entries, [first]);
    assert.deepEqual(
      b.rounds.slice(1),
      Array.from({ length: 50 }, (_, at) => at + 1),
    );
    await until(() => a.pool.given === 1);
  });

  it('takes a busy notice for a sign of life: once, and only with the key of the link', async () => {
    const [a, b] = await pair();
    await until(() => b.bus.links.length > 0);
    const [key] = a.busyKeys;
    const notify = async (notice: Buffer): Promise<number> => {
      const raw = dialRaw(b);
      raw.socket.write(notice);
      await until(() => raw.isClosed);
      assert.equal(raw.received.length, 0);
      return b.alive;
    };
    assert.equal(await notify(encodeBusyNotice(key!, 2)), 1);
    assert.equal(await notify(encodeBusyNotice(key!, 2)), 1);
    assert.equal(await notify(encodeBusyNotice(key!, 1)), 1);
    assert.equal(await notify(encodeBusyNotice(secret, 9)), 1);
    assert.equal(await notify(encodeBusyNotice(key!, 3)), 2);
    assert.deepEqual(b.busyPeers, [idA, idA]);

    a.bus.setPeers([]);
    assert.equal(a.busyKeys.size, 0);
    a.bus.setPeers([addressOf(b)]);
    await until(() => a.busyKeys.size === 1);
    assert.equal(await notify(encodeBusyNotice(key!, 4)), 2);
    b.bus.stop();
    await until(() => a.busyKeys.size === 0);
  });

  it('tells which connections there are', async () => {
    const [a, b] = await pair();
    await until(() => b.bus.links.length > 0);
    const shown = [a, b].map(({ bus }) =>
      bus.links.map(({ direction, peer, unsentBytes }) => ({ direction, peer, unsentBytes })),
    );
    assert.deepEqual(shown, [
      [{ direction: 'to', peer: idB, unsentBytes: 0 }],
      [{ direction: 'from', peer: idA, unsentBytes: 0 }],
    ]);
    assert(a.bus.links[0]!.sinceMs > 0 && b.bus.links[0]!.sinceMs > 0);
    b.bus.stop();
    await until(() => a.bus.links.length === 0);
  });

  it('tells what the owner of a peer can do, while the peer is there', async () => {
    const [silent, speaking] = [end(idB), end(idC)];
    await silent.listen({});
    await speaking.listen({ ownerVersion: 7 });
    const a = end(idA);
    await a.listen({ peers: [addressOf(silent), addressOf(speaking)] });
    await until(() => a.bus.isLinked(idB) && a.bus.isLinked(idC));
    assert.deepEqual([a.bus.ownerVersionOf(idB), a.bus.ownerVersionOf(idC)], [0, 7]);
    speaking.bus.stop();
    await until(() => !a.bus.isLinked(idC));
    assert.equal(a.bus.ownerVersionOf(idC), undefined);
  });

  describe('with encryption', () => {
    const encrypted = (acceptsPlain = false) =>
      new EncryptedNetwork({ secrets: ['the secret of the connections'], acceptsPlain });

    it('carries messages both ways, whatever secret was given for plain connections', async () => {
      const [a, b] = [end(idA), end(idB)];
      await b.listen({ network: encrypted(), secret: Buffer.from('another') });
      await a.listen({ network: encrypted(), peers: [addressOf(b)] });
      await until(() => a.bus.isLinked(idB));
      a.say(1, idB);
      await until(() => b.messages.length === 1);
      b.say(2, idA);
      await until(() => a.messages.length === 1);
    });

    it('refuses a peer without, which hears why in the words of its release', async () => {
      const b = end(idB);
      await b.listen({ network: encrypted() });
      const raw = dialRaw(b);
      await raw.greet(idA, idB, Buffer.alloc(32, 1));
      await until(() => raw.isClosed);
      // What earlier releases look at: the magic, the checksum, and then the version.
      assert.equal(raw.received.length, helloBytes + proofBytes);
      assert.equal(raw.received.toString('latin1', 0, 8), 'HOLTBUS1');
      assert.equal(raw.received.readUInt32LE(helloBytes - 4), crc32(raw.received.subarray(0, 124)));
      assert.equal(raw.received.readUInt32LE(8), 3);
      assert(raw.received.subarray(helloBytes).equals(Buffer.alloc(proofBytes)), 'a proof');
      assert.match(b.events.at(-1)!.text, /^refused a connection: it is not encrypted/);
      const a = end(idA);
      await a.listen({ peers: [addressOf(b)] });
      await until(() => a.events.some(({ text }) => /takes encrypted connections only/.test(text)));
    });

    it('takes both during an upgrade, and ends those without when it is over', async () => {
      const [older, newer, b] = [end(idA), end(idC), end(idB)];
      const network = encrypted(true);
      await b.listen({ network });
      await older.listen({ peers: [addressOf(b)] });
      await newer.listen({ network: encrypted(true), peers: [addressOf(b)] });
      await until(() => older.bus.isLinked(idB) && newer.bus.isLinked(idB));
      network.refusePlain();
      await until(() => !older.bus.isLinked(idB));
      assert(newer.bus.isLinked(idB));
    });
  });

  it('dials again after a loss, and tells of it once', async () => {
    const [a, b] = await pair();
    const { port } = b.bus;
    assert.deepEqual(a.gone, []);
    b.bus.stop();
    await until(() => a.lost.length === 1);
    assert(!a.bus.isLinked(idB));
    await until(() => a.gone.includes(idB));
    // Sent without a link: dropped, not kept for later.
    a.say(1, idB);
    const again = end(idB);
    await again.listen({ port });
    await until(() => a.bus.isLinked(idB));
    a.say(2, idB);
    await until(() => again.messages.length > 0);
    assert.deepEqual(again.rounds, [2]);
    assert.deepEqual(a.lost, [idB]);
  });

  it('dials again when nothing comes back for what it says', async () => {
    const [a, b] = await pair();
    a.checkSilenceAfter(60_000);
    assert(a.bus.isLinked(idB), 'nothing was said, so nothing is to be answered');
    a.say(1, idB);
    a.checkSilenceAfter(4_000);
    assert(a.bus.isLinked(idB));
    a.checkSilenceAfter(2_000);
    await until(() => a.lost.length === 1);
    assert(a.heard(/nothing was heard from it for 6 s/));
    await until(() => a.bus.isLinked(idB));
    a.say(2, idB);
    await until(() => b.rounds.includes(2));
  });

  it('waits for an answer longer when its own loop was blocked, and not for ever', async () => {
    const [a] = await pair();
    a.say(1, idB);
    // That time does not count, and the peer may need as much longer.
    a.checkSilenceAfter(1_000, 4_000);
    a.checkSilenceAfter(8_000);
    assert(a.bus.isLinked(idB));
    a.checkSilenceAfter(1_000);
    await until(() => a.lost.length === 1);
  });

  it('keeps a link whose peer is heard', async () => {
    const b = end(idB);
    await b.listen({});
    const a = end(idA);
    await a.listen({ peers: [addressOf(b)] });
    await until(() => a.bus.isLinked(idB));
    const raw = dialRaw(a);
    a.say(1, idB);
    a.checkSilenceAfter(4_000);
    // The peer sends on the connection that it dialled.
    raw.socket.write(await raw.greet(idB, idA, Buffer.alloc(32, 2)));
    const head = { identity: identityOf(idB), wallMs: 0 };
    raw.socket.write(encodeHeaderAndRows(heartbeat(idB, idA, 7), [], head));
    await until(() => a.rounds.includes(7));
    a.checkSilenceAfter(4_000);
    assert(a.bus.isLinked(idB));
    assert.deepEqual(a.lost, []);
  });

  it('allows for a long heartbeat period', async () => {
    const b = end(idB);
    await b.listen({});
    const a = end(idA);
    await a.listen({ peers: [addressOf(b)], heartbeatPeriodMs: 8_000 });
    await until(() => a.bus.isLinked(idB));
    a.say(1, idB);
    a.checkSilenceAfter(20_000);
    a.say(2, idB);
    await until(() => b.rounds.includes(2) || a.lost.length > 0);
    assert.deepEqual(a.lost, []);
    a.checkSilenceAfter(5_000);
    await until(() => a.lost.length === 1);
  });

  describe('after a change of leader', () => {
    /** A has answered the last heartbeat of B, and then hears C for ten seconds. */
    async function followNewLeader(): Promise<[End, End]> {
      const [a, b] = await pair();
      const c = end(idC);
      await c.listen({ peers: [addressOf(a)] });
      await until(() => c.bus.isLinked(idA));
      const message = { kind: 'heartbeatReply', from: idA, to: idB, term: 1, round: 1 } as const;
      a.bus.send({ message, entries: [], blocks: [] });
      a.bus.flush();
      for (let round = 1; round <= 10; round += 1) {
        c.say(round, idA);
        await until(() => a.rounds.includes(round));
        a.checkSilenceAfter(1_000);
      }
      return [a, b];
    }

    it('keeps the link to the former leader', async () => {
      const [a] = await followNewLeader();
      a.checkSilenceAfter(10_000);
      assert(a.bus.isLinked(idB));
      assert.deepEqual(a.lost, []);
      assert(!a.heard(/nothing was heard/));
    });

    it('notices the silence of that peer when it needs an answer again', async () => {
      const [a] = await followNewLeader();
      a.say(11, idB);
      a.checkSilenceAfter(6_000);
      await until(() => a.heard(/nothing was heard from it for 6 s/));
    });

    // After a partition, TCP may wait for minutes before it repeats the unanswered bytes.
    it('replaces that link when the peer reconnects, and only once', async () => {
      const [a, b] = await followNewLeader();
      b.bus.setPeers([addressOf(a)]);
      await until(() => a.heard(/the peer has reconnected/) && a.bus.isLinked(idB));
      b.bus.setPeers([]);
      b.bus.setPeers([addressOf(a)]);
      await until(() => b.bus.isLinked(idA));
      b.say(20, idA);
      await until(() => a.rounds.includes(20));
      assert.deepEqual(a.lost, [idB]);
    });
  });

  it('refuses a dialler with the wrong secret, and is refused by it', async () => {
    const b = end(idB);
    await b.listen({});
    const a = end(idA);
    await a.listen({ peers: [addressOf(b)], secret: Buffer.from('something else') });
    await until(() => a.heard(/its bus secret is not ours/));
    assert(!a.bus.isLinked(idB));
    // Controlled by the test, because our own dialler does not even answer a wrong proof.
    const raw = dialRaw(b);
    await raw.greet(idA, idB, Buffer.alloc(32, 1));
    raw.socket.write(Buffer.alloc(proofBytes, 1));
    await until(() => b.heard(/its bus secret is wrong/));
    await until(() => raw.isClosed);
    assert.deepEqual(b.messages, []);
  });

  it('refuses another cluster, and a dialler that looks for another replica', async () => {
    const b = end(idB);
    await b.listen({});
    const stranger = end(idA);
    await stranger.listen({
      peers: [addressOf(b)],
      identity: { ...identityOf(idA), clusterId: '6'.repeat(32) },
    });
    await until(() => b.heard(/refused a connection: it belongs to cluster 6666/));
    const lost = end('c'.repeat(40));
    await lost.listen({ peers: [{ ...addressOf(b), replicaId: 'd'.repeat(40) }] });
    await until(() => b.heard(/refused a connection: it looks for replica dddd/));
    assert(!stranger.bus.isLinked(idB));
    assert(!lost.bus.isLinked('d'.repeat(40)));
  });

  it('refuses a proof that was recorded earlier', async () => {
    const b = end(idB);
    await b.listen({});
    const nonce = Buffer.alloc(32, 7);
    const first = dialRaw(b);
    const recorded = await first.greet(idA, idB, nonce);
    first.socket.write(recorded);
    await until(() => b.heard(/accepted a connection/));
    const second = dialRaw(b);
    await second.greet(idA, idB, nonce);
    second.socket.write(recorded);
    await until(() => second.isClosed);
    assert(b.heard(/its bus secret is wrong/));
  });

  it('does not wait forever for a silent peer', async () => {
    const b = end(idB);
    await b.listen({});
    const silent = dialRaw(b);
    await until(() => b.timers.handshakes.length === 1);
    b.timers.handshakes[0]!();
    await until(() => silent.isClosed);
  });

  it('has room for a peer, however many connections say nothing', async () => {
    const b = end(idB);
    await b.listen({});
    const silent = Array.from({ length: 100 }, () => dialRaw(b));
    await until(() => silent.every(({ socket }) => !socket.connecting));
    const a = end(idA);
    await a.listen({ peers: [addressOf(b)] });
    await until(() => a.bus.isLinked(idB));
  });

  it('does not wait for ever for an answer', async () => {
    const accepted: net.Socket[] = [];
    const mute = net.createServer((socket) => accepted.push(socket.on('error', () => {})));
    await new Promise<void>((resolve) => mute.listen(0, '127.0.0.1', resolve));
    const { port } = mute.address() as net.AddressInfo;
    const a = end(idA);
    await a.listen({ peers: [{ replicaId: idB, host: '127.0.0.1', port }] });
    await until(() => a.timers.handshakes.length === 1);
    a.timers.handshakes[0]!();
    await until(() => a.heard(/it does not answer/));
    mute.close();
    for (const socket of accepted) socket.destroy();
  });

  it('closes on garbage, before and after the handshake', async () => {
    const b = end(idB);
    await b.listen({});
    const early = dialRaw(b);
    early.socket.write('GET / HTTP/1.1\r\n'.repeat(20));
    await until(() => early.isClosed);
    assert(b.heard(/does not speak the bus protocol/));
    const late = dialRaw(b);
    late.socket.write(await late.greet(idA, idB, Buffer.alloc(32, 2)));
    await until(() => b.heard(/accepted a connection/));
    late.socket.write(Buffer.alloc(500, 'x'));
    await until(() => late.isClosed);
    assert(b.heard(/it sent a message without its magic number/));
    assert.deepEqual(b.messages, []);
  });

  it('does not gather a greeting without end', async () => {
    const b = end(idB);
    await b.listen({});
    const raw = dialRaw(b);
    await raw.greet(idA, idB, Buffer.alloc(32, 3));
    // A wrong proof and what would follow it.
    raw.socket.write(Buffer.alloc(4 * 1024 * 1024));
    await until(() => raw.isClosed);
    assert.deepEqual(b.messages, []);
  });

  it('takes messages that come right behind the proof', async () => {
    const b = end(idB);
    await b.listen({});
    const raw = dialRaw(b);
    const given = await raw.greet(idA, idB, Buffer.alloc(32, 4));
    const head = { identity: identityOf(idA), wallMs: 1 };
    const bytes = encodeHeaderAndRows(heartbeat(idA, idB, 5), [], head);
    raw.socket.write(Buffer.concat([given, bytes, bytes.subarray(0, 50)]));
    await until(() => b.messages.length === 1);
    raw.socket.write(bytes.subarray(50));
    await until(() => b.messages.length === 2);
    assert.deepEqual(b.rounds, [5, 5]);
  });

  it('lets a newer connection of a peer replace the older one', async () => {
    const b = end(idB);
    await b.listen({});
    const head = { identity: identityOf(idA), wallMs: 1 };
    const older = dialRaw(b);
    older.socket.write(await older.greet(idA, idB, Buffer.alloc(32, 5)));
    older.socket.write(encodeHeaderAndRows(heartbeat(idA, idB, 1), [], head));
    await until(() => b.messages.length === 1);
    const newer = dialRaw(b);
    newer.socket.write(await newer.greet(idA, idB, Buffer.alloc(32, 6)));
    await until(() => older.isClosed);
    newer.socket.write(encodeHeaderAndRows(heartbeat(idA, idB, 2), [], head));
    await until(() => b.messages.length === 2);
    assert.deepEqual(b.rounds, [1, 2]);
  });

  it('answers a peer that it does not dial on the connection of that peer', async () => {
    const [a, b] = await pair();
    a.say(1, idB);
    await until(() => b.rounds.includes(1));
    const heardBefore = a.alive;
    b.say(2, idA);
    await until(() => a.rounds.includes(2));
    assert(a.alive > heardBefore);
    // Now that it dials, the answers are sent on that connection.
    b.bus.setPeers([addressOf(a)]);
    await until(() => b.bus.isLinked(idA));
    b.say(3, idA);
    await until(() => a.rounds.includes(3));
    assert.deepEqual(a.rounds, [2, 3]);
  });

  it('keeps a link whose peer answers on it', async () => {
    const [a, b] = await pair();
    a.say(1, idB);
    a.checkSilenceAfter(4_000);
    await until(() => b.rounds.includes(1));
    b.say(2, idA);
    await until(() => a.rounds.includes(2));
    a.checkSilenceAfter(4_000);
    assert(a.bus.isLinked(idB));
    assert.deepEqual(a.lost, []);
  });

  it('closes the link of an acceptor that answers garbage', async () => {
    const accepted: net.Socket[] = [];
    const fake = net.createServer((socket) => {
      accepted.push(socket.on('error', () => {}));
      socket.once('data', (hello: Buffer) => {
        const own = encodeHello({
          identity: identityOf(idB),
          to: idA,
          purpose: 'messages',
          nonce: Buffer.alloc(32),
        });
        socket.write(Buffer.concat([own, proof(secret, 'accept', hello, own)]));
        socket.once('data', () => socket.write(Buffer.alloc(500, 'x')));
      });
    });
    await new Promise<void>((resolve) => fake.listen(0, '127.0.0.1', resolve));
    const { port } = fake.address() as net.AddressInfo;
    const a = end(idA);
    await a.listen({ peers: [{ replicaId: idB, host: '127.0.0.1', port }] });
    await until(() => a.heard(/connection lost: it sent a message without its magic number/));
    fake.close();
    for (const socket of accepted) socket.destroy();
  });

  it('dials who comes, and lets go who is gone', async () => {
    const [a, b] = await pair();
    const c = end('c'.repeat(40));
    await c.listen({});
    a.bus.setPeers([addressOf(b), addressOf(c)]);
    await until(() => a.bus.isLinked(c.id));
    assert(a.bus.isLinked(idB), 'the other link stays');
    a.bus.setPeers([addressOf(c)]);
    assert(!a.bus.isLinked(idB));
    await until(() => b.heard(/connection from the peer closed/));
    a.say(1, idB);
    a.say(2, c.id);
    await until(() => c.rounds.includes(2));
    assert.deepEqual(b.messages, []);
    // Messages to a removed peer do not matter.
    assert.deepEqual(a.lost, []);
  });

  it('dials a peer again that moved, and tells that messages may be lost', async () => {
    const [a, b] = await pair();
    const moved = end(idB);
    await moved.listen({});
    a.bus.setPeers([addressOf(moved)]);
    assert.deepEqual(a.lost, [idB]);
    await until(() => a.bus.isLinked(idB));
    a.say(1, idB);
    await until(() => moved.rounds.includes(1));
    assert.deepEqual(b.messages, []);
  });

  it('dials no peer any more once it has stopped', async () => {
    const [a, b] = await pair();
    a.bus.stop();
    a.bus.setPeers([addressOf(b), { ...addressOf(b), replicaId: 'c'.repeat(40) }]);
    assert(!a.bus.isLinked('c'.repeat(40)));
    await until(() => b.heard(/connection from the peer closed/));
    assert(!b.heard(/looks for replica/));
  });

  it('opens a connection for a snapshot beside the link, on which both speak', async () => {
    const [a, b] = await pair();
    const dialled = await dialForSnapshot(a, idB);
    await until(() => b.snapshots.length === 1);
    const [accepted] = b.snapshots;
    assert.equal(accepted!.from, idA);
    dialled.say('from a');
    accepted!.say('from b');
    await until(() => accepted!.heard === 'from a' && dialled.heard === 'from b');
    // The link is another connection.
    a.say(1, idB);
    await until(() => b.rounds.includes(1));
    dialled.connection.destroy();
    await until(() => accepted!.isClosed);
    a.say(2, idB);
    await until(() => b.rounds.includes(2));
    assert.deepEqual(a.lost, []);
  });

  it('hands over what comes right behind the greeting for a snapshot', async () => {
    const b = end(idB);
    await b.listen({});
    const raw = dialRaw(b);
    const given = await raw.greet(idA, idB, Buffer.alloc(32, 4), 'snapshot');
    raw.socket.write(Buffer.concat([given, Buffer.from('an offer')]));
    await until(() => b.snapshots[0]?.heard === 'an offer');
    assert.deepEqual(b.messages, []);
  });

  it('tells why there is no connection for a snapshot', async () => {
    const [a, b] = await pair();
    await assert.rejects(dialForSnapshot(a, 'c'.repeat(40)), /it is no peer/);
    b.bus.stop();
    await assert.rejects(dialForSnapshot(a, idB), /ECONNREFUSED/);
    const stranger = end(idA);
    const again = end(idB);
    await again.listen({});
    await stranger.listen({ peers: [addressOf(again)], secret: Buffer.from('something else') });
    await assert.rejects(dialForSnapshot(stranger, idB), /its bus secret is not ours/);
    assert.deepEqual(again.snapshots, []);
  });

  it('tells why it cannot listen', async () => {
    const b = end(idB);
    await b.listen({});
    const a = end(idA);
    await assert.rejects(a.listen({ port: b.bus.port }), /EADDRINUSE/);
  });

  it('gives queued blocks back when the peer is lost', async () => {
    const [a, b] = await pair();
    const payloadBytes = 1024 * 1024;
    // More than the sockets take while the other end does not read.
    const blocks = Array.from({ length: 40 }, () => a.pool.take(payloadBytes));
    const message = {
      kind: 'append',
      from: idA,
      to: idB,
      term: 1,
      prevIndex: 0,
      prevTerm: 0,
      commit: 0,
    } as const;
    for (const block of blocks) {
      const payload = block.buffer.subarray(0, payloadBytes);
      const sent = { ...entry(1, 1, ''), byteLength: payloadBytes, payload };
      a.bus.send({ message: { ...message, entries: [sent] }, entries: [sent], blocks: [block] });
      block.release();
    }
    a.bus.flush();
    b.bus.stop();
    await until(() => a.pool.given === blocks.length);
    assert.deepEqual(a.lost, [idB]);
  });

  it('lets owners speak to each other, when both know the secret', async () => {
    const b = end(idB);
    await b.listen({ hearsOwners: true });
    const call = await callOwner(idA, b);
    call.say('who leads?');
    await until(() => b.owners[0]?.heard === 'who leads?');
    assert.equal(b.owners[0]!.from, idA);
    b.owners[0]!.say('I do');
    await until(() => call.heard === 'I do');
    await assert.rejects(callOwner(idA, b, Buffer.from('a guess')), /bus secret/);
    assert.equal(b.owners.length, 1);
    call.connection.destroy();
  });

  it("closes an owner's connection when the replica's owner takes none", async () => {
    const b = end(idB);
    await b.listen({});
    const call = await callOwner(idA, b);
    await until(() => call.isClosed && b.heard(/this replica accepts no application connections/));
  });
});

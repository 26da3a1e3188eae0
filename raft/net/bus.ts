// The bus: TCP connections between the replicas of a group.
//
// Every replica dials every other one and sends on the connection that it dialled; answers come
// back on the connection that the other one dialled. So each connection carries bytes in one
// direction, and its loss means one thing: messages to that peer may not have arrived.
//
//   a ── dialled by a: messages a → b ──▶ b
//   a ◀─ dialled by b: messages b → a ─── b
//
// While its own connection is down, a replica sends nothing to that peer, although the one that the
// peer dialled may work: messages on two connections could overtake one another. Also, the loss of
// an accepted connection is not reported, so messages lost with it would not be repeated at once.
//
// A snapshot has a connection of its own, dialled by its sender, on which both sides send. The bus
// only opens it.
//
// Both ends first prove that they know the cluster's secret (`handshake.ts`). A peer that dials
// again replaces its older connection, so nothing old arrives after something new.
//
// `setPeers` says which peers to dial. Any peer that knows the secret is heard, member or not,
// because the membership here may be older than the peer's. A peer that is not to be dialled is
// answered on the connection that it dialled. An example is the leader of a group that this replica
// is about to join: its address will come with the log.

import type { BufferPool } from '../buffer-pool.js';
import { BusyNotices, isBusyNotice } from '../busy-notice.js';
import type { ReplicaId } from '../core/index.js';
import type {
  Chance,
  Clock,
  Connection,
  Listener,
  Network,
  Timers,
  Watchdog,
} from '../effects/effects.js';
import type { ReplicaIdentity } from '../identity.js';
import type {
  IncomingMessage,
  OutgoingMessage,
  PeerAddress,
  Transport,
  TransportEvents,
} from '../transport.js';
import { WarningLimit } from '../warning-limit.js';
import {
  type Greeting,
  GreetingConnection,
  greetAcceptor,
  handshakeTimeoutMs,
  ignore,
} from './greeting.js';
import {
  decodeHello,
  encodeHello,
  encodeRefusal,
  type Hello,
  helloBytes,
  isSameProof,
  nonceBytes,
  otherReplica,
  type Purpose,
  proof,
  proofBytes,
} from './handshake.js';
import { OutgoingQueue } from './outgoing-queue.js';
import { Silence } from './silence.js';
import { PacketReader } from './wire.js';

export interface BusOptions {
  readonly identity: ReplicaIdentity;
  readonly host: string;
  readonly port: number;
  /** A number up to 255 for the abilities of the owner. All peers are told. Left out: 0. */
  readonly ownerVersion?: number;
  /**
   * The cluster's secret; empty only where the bus listens on loopback. Encrypted connections have
   * keys of their own instead.
   */
  readonly secret: Buffer;
  /** How often a leader sends heartbeats. Only needed when that is less than once a second. */
  readonly heartbeatPeriodMs?: number;
  readonly network: Network;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly chance: Chance;
  readonly pool: BufferPool;
  /** Without it, peers take an event loop that is busy for an election timeout for dead. */
  readonly watchdog?: Watchdog | undefined;
  /** Called several times a second while the watchdog of a peer says that it is busy. */
  readonly onPeerBusy?: ((peer: ReplicaId) => void) | undefined;
  /** Called with a line for the log, for each event that matters. */
  readonly onEvent: (event: BusEvent) => void;
  /**
   * Another server wants to speak to the owner of this replica (`dialOwner`). `from` is its replica
   * id in this group. The owner closes the connection. Without this option such connections are
   * refused.
   */
  readonly onOwnerConnection?:
    | ((from: ReplicaId, connection: Connection, topic: number) => void)
    | undefined;
}

export interface BusEvent {
  readonly level: 'info' | 'warn';
  readonly text: string;
  readonly peer: ReplicaId | undefined;
}

/** An established connection, for status reports. */
export interface BusLink {
  /** `to`: this replica dialled it. */
  readonly direction: 'to' | 'from';
  readonly peer: ReplicaId;
  /** Wall clock, in milliseconds since the epoch. */
  readonly sinceMs: number;
  /**
   * On a link that the peer dialled this replica sends only short answers, which are not counted.
   */
  readonly unsentBytes: number;
}

const notEncrypted =
  'it is not encrypted, but encryption is required. If the peer runs an earlier release, ' +
  'upgrade it';
/**
 * Connections that may be in the handshake at a time. Another one takes the place of the oldest, so
 * that strangers who say nothing keep no peer away.
 */
const greetingCountMax = 64;
/**
 * A link is dialled again when bytes were sent on it and nothing came back from the peer for this
 * long. After a partition in which packets were dropped, TCP itself would wait for minutes before
 * it tries again. Followers do not talk to each other, so a replica that hears a leader expects
 * nothing from its other peers.
 */
const silenceMsMax = 5_000;
/** Bytes that are still to be sent allow more time: a link with 1 MiB/s is slow, not dead. */
const unsentBytesPerMs = 1024;
const silenceCheckMs = 1_000;
const redialMsMin = 50;
/** After a link has worked. A refusal then shows that the peer has gone, and starts an election. */
const redialMsAfterLoss = 3;
const redialMsMax = 1_000;

/** A connection that a peer dialled, and the answers to be sent on it. */
interface AcceptedLink {
  readonly connection: Connection;
  readonly queue: OutgoingQueue;
  readonly busyNotices: BusyNotices;
  /** Wall clock. */
  readonly sinceMs: number;
}

export class Bus implements Transport {
  readonly #options: BusOptions;
  readonly #links = new Map<ReplicaId, DialledLink>();
  readonly #accepted = new Map<ReplicaId, AcceptedLink>();
  readonly #greeting = new Set<Connection>();
  readonly #refusals = new WarningLimit(() => this.#options.clock.monotonicMs());
  #listener: Listener | undefined;
  #events: TransportEvents | undefined;
  #cancelSilenceCheck: (() => void) | undefined;
  /** The peer that was heard as a leader since the last check for silence. */
  #heardLeader: ReplicaId | undefined;
  #isStopped = false;

  /** Calls back when the bus listens, or with the reason why it cannot. */
  static listen(
    options: BusOptions,
    done: (error: Error | undefined, bus: Bus | undefined) => void,
  ): void {
    const bus = new Bus(options);
    options.network.listen(
      options,
      (connection) => bus.#onConnection(connection),
      (error, listener) => {
        bus.#listener = listener;
        done(error, error === undefined ? bus : undefined);
      },
    );
  }

  private constructor(options: BusOptions) {
    this.#options = options;
  }

  get port(): number {
    return this.#listener!.port;
  }

  start(events: TransportEvents): void {
    this.#events = events;
    this.#cancelSilenceCheck = this.#options.timers.every(silenceCheckMs, () =>
      this.#checkSilence(),
    );
  }

  #checkSilence(): void {
    const leader = this.#heardLeader;
    this.#heardLeader = undefined;
    for (const [peer, link] of this.#links) {
      if (leader !== undefined && peer !== leader) link.expectNoAnswer();
      link.checkSilence();
    }
  }

  #onMessage(incoming: IncomingMessage): void {
    const { kind, from } = incoming.message;
    if (kind === 'append' || kind === 'heartbeat') this.#heardLeader = from;
    this.#events!.onMessage(incoming);
  }

  /** Only after `start`. A peer with a new address is dialled there. */
  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#isStopped) return;
    const wanted = new Map(peers.map((peer) => [peer.replicaId, peer]));
    for (const [replicaId, link] of this.#links) {
      const peer = wanted.get(replicaId);
      if (peer !== undefined && link.leadsTo(peer)) continue;
      link.stop();
      this.#links.delete(replicaId);
      // Messages that were on their way to the old address may be lost.
      if (peer !== undefined) this.#events!.onLinkLost(replicaId);
    }
    for (const peer of peers) {
      if (!this.#links.has(peer.replicaId)) this.#dial(peer);
    }
  }

  #dial(peer: PeerAddress): void {
    const events = this.#events!;
    const { replicaId } = peer;
    const link = new DialledLink(this.#options, peer, {
      onMessage: (incoming) => this.#onMessage(incoming),
      onHeard: () => events.onLinkAlive(replicaId),
      onLost: () => events.onLinkLost(replicaId),
      onRefused: () => this.#tellIfGone(replicaId),
    });
    this.#links.set(replicaId, link);
    link.dial();
  }

  /** A peer that still sends is alive, whatever happens to the other direction. */
  #tellIfGone(peer: ReplicaId): void {
    if (this.#isStopped || this.#accepted.has(peer)) return;
    if (this.#links.get(peer)?.isRefused === true) this.#events!.onPeerGone?.(peer);
  }

  send(outgoing: OutgoingMessage): void {
    const { to } = outgoing.message;
    const link = this.#links.get(to);
    if (link !== undefined) return link.send(outgoing);
    const { identity, clock } = this.#options;
    this.#accepted.get(to)?.queue.push(outgoing, { identity, wallMs: clock.wallMs() });
  }

  flush(): void {
    for (const link of this.#links.values()) link.flush();
    for (const { connection, queue } of this.#accepted.values()) {
      const departure = queue.take();
      if (departure !== undefined) connection.write(departure.buffers, () => departure.release());
    }
  }

  connectForSnapshot(
    to: ReplicaId,
    done: (error: Error | undefined, connection: Connection | undefined) => void,
  ): void {
    const link = this.#links.get(to);
    if (link === undefined) return done(new Error('it is no peer'), undefined);
    link.dialForSnapshot(done);
  }

  get links(): readonly BusLink[] {
    return [
      ...[...this.#links]
        .filter(([, { isUp }]) => isUp)
        .map(([peer, { sinceMs, unsentBytes }]) => {
          return { direction: 'to', peer, sinceMs, unsentBytes } as const;
        }),
      ...[...this.#accepted].map(([peer, { sinceMs }]) => {
        return { direction: 'from', peer, sinceMs, unsentBytes: 0 } as const;
      }),
    ];
  }

  /** The `ownerVersion` of a peer, as of the last connection; undefined while there is none. */
  ownerVersionOf(peer: ReplicaId): number | undefined {
    const link = this.#links.get(peer);
    return link?.isUp === true ? link.ownerVersion : undefined;
  }

  isLinked(to: ReplicaId): boolean {
    return this.#links.get(to)?.isUp ?? false;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelSilenceCheck?.();
    this.#listener?.close();
    for (const link of this.#links.values()) link.stop();
    const accepted = [...this.#accepted.values()].map(({ connection }) => connection);
    for (const connection of [...accepted, ...this.#greeting]) connection.destroy();
  }

  // ---------------------------------------------------------------------------- accepting

  #onConnection(raw: Connection): void {
    const { identity, network, chance, timers } = this.#options;
    const secret = raw.key ?? this.#options.secret;
    // A peer may connect before this replica has started.
    if (this.#events === undefined) return raw.destroy();
    if (this.#greeting.size >= greetingCountMax) {
      const [oldest] = this.#greeting;
      this.#greeting.delete(oldest!);
      oldest!.destroy();
    }
    const connection = new GreetingConnection(raw);
    this.#greeting.add(connection);
    const cancelTimeout = timers.after(handshakeTimeoutMs, () => connection.destroy());
    const endGreeting = (): void => {
      cancelTimeout();
      this.#greeting.delete(connection);
    };
    connection.onClose(endGreeting);

    connection.read(helloBytes, (diallerHello) => {
      if (isBusyNotice(diallerHello)) {
        this.#onBusyNotice(diallerHello);
        return connection.destroy();
      }
      const hello = decodeHello(diallerHello, identity);
      if (typeof hello === 'string') {
        this.#tellRefusal(hello, undefined);
        return connection.destroy();
      }
      const peer = hello.identity.replicaId;
      const answer = {
        identity,
        to: peer,
        purpose: hello.purpose,
        nonce: chance.bytes(nonceBytes),
        ownerVersion: this.#options.ownerVersion ?? 0,
        topic: hello.topic,
      };
      if (network.isEncrypted === true && raw.key === undefined) {
        this.#tellRefusal(notEncrypted, peer);
        return connection.write([encodeRefusal(answer)], () => connection.destroy());
      }
      const own = encodeHello(answer);
      connection.write([own, proof(secret, 'accept', diallerHello, own)], ignore);
      connection.read(proofBytes, (given) => {
        if (!isSameProof(given, proof(secret, 'dial', diallerHello, own))) {
          this.#tellRefusal('its bus secret is wrong', peer);
          return connection.destroy();
        }
        endGreeting();
        this.#hand(connection, hello, proof(secret, 'busy', diallerHello, own));
      });
    });
  }

  #onBusyNotice(notice: Buffer): void {
    for (const [peer, { busyNotices }] of this.#accepted) {
      if (!busyNotices.accept(notice)) continue;
      this.#events!.onPeerBusy?.(peer);
      this.#links.get(peer)?.onHeard();
      this.#options.onPeerBusy?.(peer);
    }
  }

  #tellRefusal(reason: string, peer: ReplicaId | undefined): void {
    // A replacement may have the address of its predecessor, whom peers dial until it is removed.
    const level = reason.startsWith(otherReplica) ? 'info' : 'warn';
    this.#refusals.passText(`refused a connection: ${reason}`, (text) =>
      this.#event(level, text, peer),
    );
  }

  #hand(connection: Connection, hello: Hello, busyKey: Buffer): void {
    const peer = hello.identity.replicaId;
    switch (hello.purpose) {
      case 'messages':
        return this.#accept(connection, hello, new BusyNotices(busyKey));
      case 'snapshot':
        return this.#events!.onSnapshotConnection(peer, connection);
      case 'owner': {
        const { onOwnerConnection } = this.#options;
        if (onOwnerConnection !== undefined) {
          return onOwnerConnection(peer, connection, hello.topic);
        }
        this.#event(
          'warn',
          'refused a connection: this replica accepts no application connections',
          peer,
        );
        return connection.destroy();
      }
    }
  }

  #accept(connection: Connection, hello: Hello, busyNotices: BusyNotices): void {
    const peer = hello.identity.replicaId;
    const older = this.#accepted.get(peer);
    const queue = new OutgoingQueue();
    const sinceMs = this.#options.clock.wallMs();
    this.#accepted.set(peer, { connection, queue, busyNotices, sinceMs });
    older?.queue.drop();
    older?.connection.destroy();
    this.#event('info', 'accepted a connection from the peer', peer);
    this.#links.get(peer)?.onPeerDialled();
    const reader = new PacketReader({
      pool: this.#options.pool,
      self: this.#options.identity,
      peer: hello.identity,
      onPacket: (packet) => {
        // Messages on a connection that was replaced are ignored, because newer ones are on their
        // way.
        if (this.#isCurrent(peer, connection)) this.#onMessage(packet);
        else packet.block?.release();
      },
    });
    connection.onClose((reason) => {
      if (!this.#isCurrent(peer, connection)) return;
      queue.drop();
      this.#accepted.delete(peer);
      this.#event('info', `connection from the peer closed: ${reason}`, peer);
      this.#tellIfGone(peer);
    });
    connection.onData((chunk) => this.#onPeerBytes(connection, reader, peer, chunk));
    // The reader copies what it needs.
    connection.reuseChunks?.();
  }

  #onPeerBytes(connection: Connection, reader: PacketReader, peer: ReplicaId, chunk: Buffer): void {
    if (!this.#isCurrent(peer, connection)) return;
    this.#events!.onLinkAlive(peer);
    this.#links.get(peer)?.onHeard();
    const wrong = reader.feed(chunk);
    if (wrong === undefined) return;
    this.#event('warn', `closing the connection from the peer, it sent ${wrong}`, peer);
    connection.destroy();
  }

  #isCurrent(peer: ReplicaId, connection: Connection): boolean {
    return this.#accepted.get(peer)?.connection === connection;
  }

  #event(level: BusEvent['level'], text: string, peer: ReplicaId | undefined): void {
    this.#options.onEvent({ level, text, peer });
  }
}

interface DialledLinkEvents {
  /** Answers of a peer that does not dial this replica. */
  onMessage(incoming: IncomingMessage): void;
  onHeard(): void;
  onLost(): void;
  onRefused(): void;
}

/** The connection that this replica dials to one peer, again whenever it is lost. */
class DialledLink {
  readonly #options: BusOptions;
  readonly #peer: PeerAddress;
  readonly #events: DialledLinkEvents;
  readonly #queue = new OutgoingQueue();
  #connection: Connection | undefined;
  #isUp = false;
  #isRefused = false;
  #isStopped = false;
  #redialMs = redialMsMin;
  #cancelRedial: (() => void) | undefined;
  #unwatch: (() => void) | undefined;
  #lastProblem = '';
  /** Since bytes were sent without anything heard from the peer. */
  readonly #silence: Silence;
  /** There are such bytes. */
  #isAnswerDue = false;
  /** Bytes on this connection were left unanswered, so it may be stuck without anyone noticing. */
  #mayBeStuck = false;
  #unsentBytes = 0;
  #sinceMs = 0;
  #ownerVersion = 0;
  #closeReason: string | undefined;

  constructor(options: BusOptions, peer: PeerAddress, events: DialledLinkEvents) {
    this.#options = options;
    this.#peer = peer;
    this.#events = events;
    this.#silence = new Silence(silenceCheckMs, options.clock.monotonicMs());
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  /** The last attempt has found that nothing listens at the address. */
  get isRefused(): boolean {
    return this.#isRefused;
  }

  /** When the connection was established. Wall clock. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /** The version that the peer sent when the connection was opened. */
  get ownerVersion(): number {
    return this.#ownerVersion;
  }

  leadsTo({ host, port }: PeerAddress): boolean {
    return this.#peer.host === host && this.#peer.port === port;
  }

  dial(): void {
    this.#cancelRedial = undefined;
    if (this.#isStopped) return;
    this.#options.network.connect(this.#peer, (error, connection) => {
      this.#isRefused = error?.message.includes('ECONNREFUSED') === true;
      if (this.#isRefused && !this.#isStopped) this.#events.onRefused();
      if (error !== undefined) return this.#redial(error.message);
      if (this.#isStopped) return connection!.destroy();
      this.#greet(connection!);
    });
  }

  send(outgoing: OutgoingMessage): void {
    if (!this.#isUp) return;
    const { identity, clock } = this.#options;
    this.#queue.push(outgoing, { identity, wallMs: clock.wallMs() });
  }

  flush(): void {
    const departure = this.#queue.take();
    if (departure === undefined) return;
    const { buffers, byteLength } = departure;
    this.#unsentBytes += byteLength;
    if (!this.#isAnswerDue) this.#silence.end(this.#options.clock.monotonicMs());
    this.#isAnswerDue = true;
    this.#connection!.write(buffers, () => {
      this.#unsentBytes -= byteLength;
      departure.release();
    });
  }

  onHeard(): void {
    this.#isAnswerDue = false;
  }

  expectNoAnswer(): void {
    this.#mayBeStuck ||= this.#isAnswerDue;
    this.#isAnswerDue = false;
  }

  /** A peer reconnects when it hears nothing from this replica, and this link may be the reason. */
  onPeerDialled(): void {
    if (!this.#mayBeStuck) return;
    this.#closeReason = 'the peer has reconnected';
    this.#connection!.destroy();
  }

  checkSilence(): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#silence.check(nowMs);
    if (!this.#isUp || !this.#isAnswerDue) return;
    const { heartbeatPeriodMs = 0 } = this.#options;
    const msMax =
      Math.max(silenceMsMax, 3 * heartbeatPeriodMs) + this.#unsentBytes / unsentBytesPerMs;
    if (!this.#silence.isLongerThan(msMax, nowMs)) return;
    const seconds = Math.round(this.#silence.ms(nowMs) / 1000);
    this.#closeReason = `nothing was heard from it for ${seconds} s`;
    this.#connection!.destroy();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelRedial?.();
    this.#unwatch?.();
    this.#connection?.destroy();
  }

  /** Opens a connection of its own beside the link. Calls back once. */
  dialForSnapshot(
    done: (error: Error | undefined, connection: Connection | undefined) => void,
  ): void {
    this.#options.network.connect(this.#peer, (error, raw) => {
      if (error !== undefined) return done(error, undefined);
      const connection = new GreetingConnection(raw!);
      greetAcceptor(connection, this.#greeting('snapshot'), (problem) => {
        if (problem === undefined) done(undefined, connection);
        else done(new Error(problem), undefined);
      });
    });
  }

  #greet(raw: Connection): void {
    const connection = new GreetingConnection(raw);
    this.#connection = connection;
    greetAcceptor(connection, this.#greeting('messages'), (problem, ownerVersion, busyKey) => {
      if (problem !== undefined) return this.#onClosed(problem);
      connection.onClose((reason) => this.#onClosed(this.#closeReason ?? reason));
      const { pool, identity, watchdog } = this.#options;
      this.#unwatch = watchdog?.watch(this.#peer, busyKey!);
      const reader = new PacketReader({
        pool,
        self: identity,
        peer: { ...identity, replicaId: this.#peer.replicaId },
        onPacket: (packet) => this.#events.onMessage(packet),
      });
      this.#isUp = true;
      this.#ownerVersion = ownerVersion;
      this.#sinceMs = this.#options.clock.wallMs();
      this.#redialMs = redialMsMin;
      this.#lastProblem = '';
      this.#event('info', 'connected to the peer');
      connection.onData((chunk) => this.#onBytes(connection, reader, chunk));
    });
  }

  #onBytes(connection: GreetingConnection, reader: PacketReader, chunk: Buffer): void {
    // Belongs to a link that was given up in the meantime.
    if (!this.#isUp || this.#isStopped) return;
    this.onHeard();
    this.#events.onHeard();
    const wrong = reader.feed(chunk);
    if (wrong !== undefined) connection.fail(`it sent ${wrong}`);
  }

  #greeting(purpose: Purpose): Greeting {
    const { identity, secret, chance, timers, ownerVersion = 0 } = this.#options;
    const to = this.#peer.replicaId;
    return { identity, to, purpose, secret, chance, timers, ownerVersion };
  }

  #onClosed(reason: string): void {
    this.#unwatch?.();
    this.#connection = undefined;
    this.#closeReason = undefined;
    this.#isAnswerDue = false;
    this.#mayBeStuck = false;
    const wasUp = this.#isUp;
    this.#isUp = false;
    this.#queue.drop();
    if (this.#isStopped) return;
    if (wasUp) this.#events.onLost();
    // A peer that closes each connection at once must not be dialled without a pause.
    if (wasUp && this.#options.clock.wallMs() - this.#sinceMs > redialMsMin) {
      this.#redialMs = redialMsAfterLoss;
    }
    this.#redial(wasUp ? `connection lost: ${reason}` : reason);
  }

  #redial(reason: string): void {
    if (this.#isStopped) return;
    // A peer at this replica's own address is its predecessor, which cannot answer.
    const { host, port } = this.#options;
    const level = this.#peer.host === host && this.#peer.port === port ? 'info' : 'warn';
    // A peer that is down is dialled for hours, and the same reason is reported once.
    if (reason !== this.#lastProblem) this.#event(level, `no connection to the peer: ${reason}`);
    this.#lastProblem = reason;
    const { timers, chance } = this.#options;
    const ms = this.#redialMs * (0.5 + chance.random() / 2);
    this.#redialMs = Math.min(this.#redialMs * 2, redialMsMax);
    this.#cancelRedial = timers.after(ms, () => this.dial());
  }

  #event(level: BusEvent['level'], text: string): void {
    this.#options.onEvent({ level, text, peer: this.#peer.replicaId });
  }
}

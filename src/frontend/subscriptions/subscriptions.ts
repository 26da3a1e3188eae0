// The channels and patterns that clients of this port have subscribed to, and the messages to them.
//
//   PUBLISH ─▶ publish ─┬─▶ subscribers here ─▶ Connection.push
//                       └─▶ exchange ─▶ `deliver` of every other port, here and at other servers
//
// Messages are not stored. A client that is not connected, or reads too slowly, misses them.
//
// Matching a channel against very many patterns takes several turns of the event loop. Later
// messages queue behind it, so their order is kept.

import type { Timers } from '../../../raft/internal.js';
import { pushReply, type Reply } from '../../../resp/internal.js';
import { keySlot, matchesGlob, matchGlobInSlices, NameMap } from '../../../sqlite-sm/internal.js';
import type { ExchangeMember, ExchangePort, Message, MessageExchange } from '../../pubsub/index.js';
import { ClientSubscriptions, type SubscriptionKind } from '../connection/client-subscriptions.js';
import type { Session } from '../connection/session.js';
import { SharedReply } from '../connection/shared-reply.js';
import { type Job, PacedQueue } from './paced-queue.js';
import { TurnEndFlush } from './turn-end-flush.js';

const confirmations = {
  channel: { subscribed: 'subscribe', unsubscribed: 'unsubscribe' },
  pattern: { subscribed: 'psubscribe', unsubscribed: 'punsubscribe' },
  shard: { subscribed: 'ssubscribe', unsubscribed: 'sunsubscribe' },
} as const satisfies Record<SubscriptionKind, object>;

interface Subscribers {
  readonly name: Buffer;
  readonly sessions: Set<Session>;
}

interface OwnMessage extends Message {
  /** Selects among the subscribers of the channel. Those of patterns get it in any case. */
  readonly isFor?: (session: Session) => boolean;
}

/** In the unit of `PacedQueue`: the work for a name besides its bytes, and for a match. */
const workOfName = 32;
const workOfMatch = 200;
/** A comparison that may take more is made in slices. */
const workOfSlice = 50_000;

/** The memory of a queued job besides its message. */
const jobBytes = 512;

const ignore = (): void => {};

export class Subscriptions implements ExchangePort {
  /** At a proxy: answers other questions than those about channels, for other proxies. */
  answerOther: (question: readonly Buffer[]) => Reply = () => [];
  /** At a proxy: the channels on which it speaks itself, so that no client may speak for it. */
  isReserved: (channel: Buffer) => boolean = () => false;
  /** For replies that are written outside of the turns of their clients. */
  readonly flushes: TurnEndFlush;
  readonly #exchange: ExchangeMember;
  readonly #queue: PacedQueue;
  /** The sum of `retriedBytes` over the patterns. */
  #retriedBytes = 0;
  readonly #subscribers: Readonly<Record<SubscriptionKind, NameMap<Subscribers>>> = {
    channel: new NameMap(),
    pattern: new NameMap(),
    shard: new NameMap(),
  };

  constructor(exchange: MessageExchange, timers: Pick<Timers, 'atTurnEnd'>) {
    this.flushes = new TurnEndFlush(timers);
    this.#queue = new PacedQueue(timers);
    this.#exchange = exchange.join(this);
  }

  stop(): void {
    this.#exchange.leave();
  }

  /** Continues queued work for a client that waits for it, within that client's turn. */
  advance(): void {
    this.#queue.step();
  }

  /** The number of different names that have subscribers here. */
  count(kind: SubscriptionKind): number {
    return this.#subscribers[kind].size;
  }

  // ---------------------------------------------------------------------------- subscribing

  /** Returns the confirmation. */
  subscribe(kind: SubscriptionKind, session: Session, name: Buffer): Reply {
    const key = name.toString('latin1');
    session.subscriptions ??= new ClientSubscriptions();
    session.subscriptions[kind].add(key);
    const all = this.#subscribers[kind];
    let subscribers = all.get(key);
    if (subscribers === undefined) {
      // The name is copied, because it keeps what the client has sent in memory.
      subscribers = { name: Buffer.from(name), sessions: new Set() };
      all.set(key, subscribers);
      this.#exchange.countNames?.(1);
      if (kind === 'pattern') this.#retriedBytes += retriedBytes(name);
    }
    subscribers.sessions.add(session);
    return confirmation(kind, 'subscribed', subscribers.name, session);
  }

  /**
   * From all, when no names are given. Returns a confirmation for each, and always at least one.
   */
  unsubscribe(kind: SubscriptionKind, session: Session, names: readonly Buffer[]): Reply[] {
    const given =
      names.length > 0
        ? names
        : [...(session.subscriptions?.[kind] ?? [])].map((key) => Buffer.from(key, 'latin1'));
    if (given.length === 0) return [confirmation(kind, 'unsubscribed', null, session)];
    return given.map((name) => {
      this.#remove(kind, session, name.toString('latin1'));
      return confirmation(kind, 'unsubscribed', name, session);
    });
  }

  /** The client is gone, or has sent RESET. It gets no confirmations. */
  forget(session: Session): void {
    const { subscriptions } = session;
    if (subscriptions === undefined) return;
    for (const kind of ['channel', 'pattern', 'shard'] as const) {
      for (const key of [...subscriptions[kind]]) this.#remove(kind, session, key);
    }
  }

  /**
   * Ends the subscriptions to shard channels that belong to another group now. Their clients are
   * told, and find the new owner by a redirection when they subscribe again.
   */
  dropShards(owns: (slot: number) => boolean): void {
    for (const { name, sessions } of [...this.#subscribers.shard.values()]) {
      if (owns(keySlot(name))) continue;
      for (const session of [...sessions]) {
        this.#remove('shard', session, name.toString('latin1'));
        if (session.client === undefined) continue;
        session.client.push(new SharedReply(confirmation('shard', 'unsubscribed', name, session)));
        this.flushes.add(session.client);
      }
    }
  }

  #remove(kind: SubscriptionKind, session: Session, key: string): void {
    const { subscriptions } = session;
    if (subscriptions?.[kind].delete(key) !== true) return;
    if (subscriptions.count === 0) session.subscriptions = undefined;
    const { name, sessions } = this.#subscribers[kind].get(key)!;
    sessions.delete(session);
    if (sessions.size > 0) return;
    this.#subscribers[kind].delete(key);
    this.#exchange.countNames?.(-1);
    if (kind === 'pattern') this.#retriedBytes -= retriedBytes(name);
  }

  // ---------------------------------------------------------------------------- messages

  /** Sends a message to all subscribers of the cluster. `done` gets the number of those here. */
  publish(message: Message, done: (receivers: number) => void = ignore): void {
    this.#exchange.publish(message);
    this.deliver(message, done);
  }

  /** The same. `done` gets the number of all of them, as far as is known within a second. */
  publishAndCount(message: Message, done: (receivers: number) => void): void {
    let first: number | undefined;
    const add = (receivers: number): void => {
      if (first === undefined) first = receivers;
      else done(first + receivers);
    };
    this.deliver(message, add);
    this.#exchange.publish(message, add);
  }

  /** Sends a message to the subscribers at this port alone. */
  deliver(message: Message, done: (receivers: number) => void = ignore): void {
    if (!message.isSharded && this.isReserved(message.channel)) done(0);
    else this.deliverOwn(message, done);
  }

  /** The same for a message of this port itself, whose channel may be reserved. */
  deliverOwn(message: OwnMessage, done: (receivers: number) => void = ignore): void {
    const { channel, text, isSharded } = message;
    const patterns = this.#subscribers.pattern;
    const workOfPattern = workOfName + text.length / 64;
    const work = isSharded
      ? 0
      : patterns.size * workOfPattern + this.#retriedBytes * channel.length;
    if (!this.#queue.admits(work)) {
      const copy = { ...message, channel: Buffer.from(channel), text: Buffer.from(text) };
      const byteLength = channel.length + text.length + jobBytes;
      return this.#queue.add(this.#deliverInSlices(copy, done), byteLength);
    }
    let count = this.#sendToChannel(message);
    if (isSharded || patterns.size === 0) return done(count);
    for (const matching of patterns.values()) {
      if (matchesGlob(matching.name, channel)) count += this.#sendToPattern(matching, message);
    }
    done(count);
  }

  *#deliverInSlices(message: OwnMessage, done: (receivers: number) => void): Job {
    const { channel, text, isSharded } = message;
    let count = this.#sendToChannel(message);
    yield count * workOfMatch;
    for (const matching of isSharded ? [] : this.#subscribers.pattern.values()) {
      if (!(yield* matches(matching.name, channel))) continue;
      count += this.#sendToPattern(matching, message);
      yield workOfMatch + (channel.length + text.length) / 8;
    }
    done(count);
  }

  #sendToChannel({ channel, text, isSharded, isFor }: OwnMessage): number {
    const all = this.#subscribers[isSharded ? 'shard' : 'channel'];
    const subscribers = all.get(channel.toString('latin1'));
    if (subscribers === undefined) return 0;
    const kind = isSharded ? 'smessage' : 'message';
    const { name, sessions } = subscribers;
    const receivers = isFor === undefined ? sessions : new Set([...sessions].filter(isFor));
    return this.#send(receivers, pushReply([kind, name, text]));
  }

  #sendToPattern(subscribers: Subscribers, { channel, text }: Message): number {
    return this.#send(
      subscribers.sessions,
      pushReply(['pmessage', subscribers.name, channel, text]),
    );
  }

  #send(sessions: ReadonlySet<Session>, reply: Reply): number {
    const shared = new SharedReply(reply);
    for (const { client } of sessions) {
      if (client === undefined) continue;
      client.push(shared);
      this.flushes.add(client);
    }
    return sessions.size;
  }

  // ---------------------------------------------------------------------------- questions

  /**
   * Answers for this port:
   *
   * - `channels [pattern]`, `shardchannels [pattern]`, `patterns`: the names that have subscribers;
   * - `numsub name …`, `shardnumsub name …`: each name with the number of its subscribers.
   */
  answer(words: readonly Buffer[], done: (answer: Reply) => void): void {
    const [question, ...names] = words;
    switch (question!.toString('latin1').toLowerCase()) {
      case 'channels':
        return this.#findNames('channel', names[0], done);
      case 'shardchannels':
        return this.#findNames('shard', names[0], done);
      case 'patterns':
        return this.#findNames('pattern', undefined, done);
      case 'numsub':
        return done(this.#counts('channel', names));
      case 'shardnumsub':
        return done(this.#counts('shard', names));
      default:
        return done(this.answerOther(words));
    }
  }

  /** `done` gets the answers of all ports, beginning with this one. */
  ask(question: readonly Buffer[], done: (answers: readonly Reply[]) => void): void {
    const copy = question.map((word) => Buffer.from(word));
    this.answer(question, (own) => this.askOthers(copy, (others) => done([own, ...others])));
  }

  askOthers(question: readonly Buffer[], done: (answers: readonly Reply[]) => void): void {
    this.#exchange.ask(question, done);
  }

  #findNames(kind: SubscriptionKind, pattern: Buffer | undefined, done: (names: Reply) => void) {
    this.#queue.add(this.#names(kind, pattern && Buffer.from(pattern), done), jobBytes);
  }

  *#names(kind: SubscriptionKind, pattern: Buffer | undefined, done: (names: Reply) => void): Job {
    const found: Buffer[] = [];
    for (const { name } of this.#subscribers[kind].values()) {
      if (pattern === undefined) yield workOfName;
      else if (!(yield* matches(pattern, name))) continue;
      found.push(name);
    }
    done(found);
  }

  #counts(kind: SubscriptionKind, names: readonly Buffer[]): Reply[] {
    return names.flatMap((name) => {
      const subscribers = this.#subscribers[kind].get(name.toString('latin1'));
      return [name, subscribers?.sessions.size ?? 0];
    });
  }
}

/** The part of a pattern that may be compared again at every byte of a name. */
function retriedBytes(pattern: Buffer): number {
  const first = pattern.indexOf(0x2a);
  return first < 0 ? 0 : pattern.length - 1 - first;
}

function* matches(pattern: Buffer, name: Buffer): Job<boolean> {
  const work = workOfName + pattern.length + retriedBytes(pattern) * name.length;
  yield Math.min(work, workOfSlice);
  return work > workOfSlice ? yield* matchGlobInSlices(pattern, name) : matchesGlob(pattern, name);
}

/** Channels and patterns count together, and those of SSUBSCRIBE by themselves. */
function confirmation(
  kind: SubscriptionKind,
  what: 'subscribed' | 'unsubscribed',
  name: Buffer | null,
  { subscriptions }: Session,
): Reply {
  const { channel, pattern, shard } = subscriptions ?? none;
  const count = kind === 'shard' ? shard.size : channel.size + pattern.size;
  return pushReply([confirmations[kind][what], name, count]);
}

const none = new ClientSubscriptions();

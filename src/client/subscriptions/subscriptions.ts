// The channels and patterns that clients of this port have subscribed to, and the messages to them.
//
//   PUBLISH ─▶ publish ─┬─▶ subscribers here ─▶ Connection.push
//                       └─▶ exchange ─▶ `deliver` of every other port, here and at other servers
//
// Messages are not stored. A client that is not connected, or reads too slowly, misses them.

import type { Timers } from '../../../raft/index.js';
import { pushReply, type Reply } from '../../../resp/index.js';
import { keySlot, matchesGlob } from '../../../sqlite-sm/index.js';
import { ClientSubscriptions, type SubscriptionKind } from '../connection/client-subscriptions.js';
import type { Session } from '../connection/session.js';
import { SharedReply } from '../connection/shared-reply.js';
import type { ExchangeMember, ExchangePort, Message, MessageExchange } from './message-exchange.js';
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

export class Subscriptions implements ExchangePort {
  /** At a proxy: answers other questions than those about channels, for other proxies. */
  answerOther: (question: readonly Buffer[]) => Reply = () => [];
  /** At a proxy: the channels on which it speaks itself, so that no client may speak for it. */
  isReserved: (channel: Buffer) => boolean = () => false;
  /** For replies that are written outside of the turns of their clients. */
  readonly flushes: TurnEndFlush;
  readonly #exchange: ExchangeMember;
  readonly #subscribers: Readonly<Record<SubscriptionKind, Map<string, Subscribers>>> = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map(),
  };

  constructor(exchange: MessageExchange, timers: Pick<Timers, 'atTurnEnd'>) {
    this.flushes = new TurnEndFlush(timers);
    this.#exchange = exchange.join(this);
  }

  stop(): void {
    this.#exchange.leave();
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
    const { sessions } = this.#subscribers[kind].get(key)!;
    sessions.delete(session);
    if (sessions.size === 0) this.#subscribers[kind].delete(key);
  }

  // ---------------------------------------------------------------------------- messages

  /** Sends a message to all subscribers of the cluster. Returns how many of them are here. */
  publish(message: Message): number {
    this.#exchange.publish(message);
    return this.deliver(message);
  }

  /** The same. `done` gets the number of all of them, as far as is known within a second. */
  publishAndCount(message: Message, done: (receivers: number) => void): void {
    const here = this.deliver(message);
    this.#exchange.publish(message, (elsewhere) => done(here + elsewhere));
  }

  /** Sends a message to the subscribers at this port alone. */
  deliver(message: Message): number {
    return !message.isSharded && this.isReserved(message.channel) ? 0 : this.deliverOwn(message);
  }

  /** The same for a message of this port itself, whose channel may be reserved. */
  deliverOwn({ channel, text, isSharded }: Message): number {
    const { channel: channels, pattern: patterns, shard } = this.#subscribers;
    let count = 0;
    const subscribers = (isSharded ? shard : channels).get(channel.toString('latin1'));
    if (subscribers !== undefined) {
      const kind = isSharded ? 'smessage' : 'message';
      count += this.#send(subscribers, pushReply([kind, subscribers.name, text]));
    }
    if (isSharded || patterns.size === 0) return count;
    for (const matching of patterns.values()) {
      if (!matchesGlob(matching.name, channel)) continue;
      count += this.#send(matching, pushReply(['pmessage', matching.name, channel, text]));
    }
    return count;
  }

  #send({ sessions }: Subscribers, reply: Reply): number {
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
  answer(words: readonly Buffer[]): Reply {
    const [question, ...names] = words;
    switch (question!.toString('latin1').toLowerCase()) {
      case 'channels':
        return this.#names('channel', names[0]);
      case 'shardchannels':
        return this.#names('shard', names[0]);
      case 'patterns':
        return this.#names('pattern', undefined);
      case 'numsub':
        return this.#counts('channel', names);
      case 'shardnumsub':
        return this.#counts('shard', names);
      default:
        return this.answerOther(words);
    }
  }

  /** `done` gets the answers of all ports, beginning with this one. */
  ask(question: readonly Buffer[], done: (answers: readonly Reply[]) => void): void {
    const own = this.answer(question);
    this.askOthers(question, (others) => done([own, ...others]));
  }

  askOthers(question: readonly Buffer[], done: (answers: readonly Reply[]) => void): void {
    this.#exchange.ask(question, done);
  }

  #names(kind: SubscriptionKind, pattern: Buffer | undefined): Buffer[] {
    const names = [...this.#subscribers[kind].values()].map(({ name }) => name);
    return pattern === undefined ? names : names.filter((name) => matchesGlob(pattern, name));
  }

  #counts(kind: SubscriptionKind, names: readonly Buffer[]): Reply[] {
    return names.flatMap((name) => {
      const subscribers = this.#subscribers[kind].get(name.toString('latin1'));
      return [name, subscribers?.sessions.size ?? 0];
    });
  }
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

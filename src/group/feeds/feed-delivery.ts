// A leader's work for change feeds (sqlite-sm/feeds/README.md): it sends the outboxes to the groups
// of their streams, and slows writers down to that pace.
//
// Deliveries use links of their own, also to this group. On a shared link they could wait behind
// the very writes that are waiting for the outbox to drain.

import type { Reply } from '../../../resp/internal.js';
import {
  type Feed,
  type SqliteStateMachine,
  streamSlotOf,
  type WriteLimit,
  writeKind,
} from '../../../sqlite-sm/internal.js';
import { encodedCommand, frameKind, type GroupCommands } from '../../link/index.js';
import { type OwnLinkOptions, openOwnLink } from '../own-links.js';
import { InternalCommand, type ProposalLog, propose } from '../proposals.js';
import { FeedSender, type SenderOptions } from './feed-sender.js';

export interface FeedDeliveryOptions extends OwnLinkOptions {
  readonly machine: Pick<SqliteStateMachine, 'feeds'>;
  readonly log: ProposalLog;
  /** Called regularly while there is a limit, and with undefined when it ends. */
  readonly onWriteLimit: (limit: WriteLimit | undefined) => void;
}

const tickMs = 25;
/** With this share of an outbox in use, one port may write as fast as events are delivered. */
const steadyFill = 1 / 8;
const keysPerSecondMin = 100;

export class FeedDelivery {
  readonly #options: FeedDeliveryOptions;
  readonly #senderOptions: SenderOptions;
  /** One for each feed that has items to deliver or keys to scan. */
  readonly #senders = new Map<Feed, FeedSender>();
  readonly #links = new Map<number, GroupCommands>();
  #cancelTick: (() => void) | undefined;
  #isWakeDue = false;
  #isLimiting = false;
  #isStopped = false;

  constructor(options: FeedDeliveryOptions) {
    const { machine, clock, log } = options;
    this.#options = options;
    this.#senderOptions = {
      feeds: machine.feeds,
      monotonicMs: () => clock.monotonicMs(),
      send: (feed, args, done) => this.#send(feed, args, done),
      propose: (args, done) => propose(log, args, new InternalCommand(done)),
      onProblemChange: (feed) => this.#logProblem(feed),
      wake: () => this.#wake(),
    };
  }

  /**
   * Active expiry pauses while this is true. Otherwise a million keys that expire together would
   * overflow the outbox, and the feed would get a gap.
   */
  get isBehind(): boolean {
    const { feeds } = this.#options.machine;
    return this.#progressing().some(([feed]) => feeds.fillOf(feed) >= 2 * steadyFill);
  }

  onApplied(): void {
    const { machine, log } = this.#options;
    if (log.isServing && machine.feeds.all.some(hasWork)) this.#wake();
  }

  onLeadershipChange(): void {
    if (this.#options.log.isServing) this.onApplied();
    else this.#end();
  }

  stop(): void {
    this.#isStopped = true;
    this.#end();
  }

  #end(): void {
    this.#cancelTick?.();
    this.#cancelTick = undefined;
    this.#senders.clear();
    for (const link of this.#links.values()) link.stop();
    this.#links.clear();
    this.#limitWrites();
  }

  #wake(): void {
    if (this.#isWakeDue) return;
    this.#isWakeDue = true;
    this.#options.timers.atTurnEnd(() => {
      this.#isWakeDue = false;
      this.#advance();
    });
  }

  #advance(): void {
    const { machine, log, clock, timers } = this.#options;
    if (this.#isStopped || !log.isServing) return;
    const busy = machine.feeds.all.filter(hasWork);
    const senders = this.#senders;
    for (const feed of senders.keys()) if (!busy.includes(feed)) senders.delete(feed);
    for (const feed of busy) {
      let sender = senders.get(feed);
      if (sender === undefined) {
        sender = new FeedSender(feed, this.#senderOptions);
        senders.set(feed, sender);
      }
      sender.advance(clock.monotonicMs());
    }
    if (busy.length === 0) return this.#limitWrites();
    this.#cancelTick ??= timers.after(tickMs, () => {
      this.#cancelTick = undefined;
      this.#advance();
      this.#limitWrites();
    });
  }

  #logProblem({ definition, outbox, progress: { problem } }: Feed): void {
    const { onEvent } = this.#options;
    const feed = Buffer.from(definition.name, 'latin1').toString();
    const fields = { feed, db: definition.db, backlog: outbox.count };
    if (problem === '') onEvent('info', 'a change feed has recovered', fields);
    else onEvent('warn', 'a change feed is stuck', { ...fields, problem });
  }

  /** The feeds that are not stuck. Slowing writes or expiry would not help a stuck one. */
  #progressing(): [Feed, FeedSender][] {
    const nowMs = this.#options.clock.monotonicMs();
    return [...this.#senders].filter(([, sender]) => !sender.isStuck(nowMs));
  }

  /**
   * Each port enforces the rate on its own, so several ports together write faster than events are
   * delivered. The rate therefore falls with the square of the backlog, until the two are equal:
   * with four ports, the backlog settles at twice `steadyFill`.
   */
  #limitWrites(): void {
    const { machine, clock, onWriteLimit } = this.#options;
    const prefixes: WriteLimit['prefixes'][number][] = [];
    let rate = Number.POSITIVE_INFINITY;
    for (const [feed, sender] of this.#progressing()) {
      const fill = machine.feeds.fillOf(feed);
      if (fill < steadyFill / 2) continue;
      const deliveryRate = sender.itemsPerSecond(clock.monotonicMs());
      rate = Math.min(rate, deliveryRate * (steadyFill / fill) ** 2);
      const { db, prefixes: ofFeed } = feed.definition;
      for (const prefix of ofFeed) prefixes.push([db, undefined, prefix]);
    }
    const keysPerSecond = Math.max(keysPerSecondMin, Math.round(rate));
    if (prefixes.length > 0) onWriteLimit({ keysPerSecond, prefixes });
    else if (this.#isLimiting) onWriteLimit(undefined);
    this.#isLimiting = prefixes.length > 0;
  }

  #send({ definition }: Feed, args: readonly Buffer[], done: (reply: Reply) => void): void {
    const owner = this.#options.cluster.ownerOf(streamSlotOf(definition));
    if (owner === undefined) return done(null);
    const record = encodedCommand(writeKind, definition.db, args);
    this.#linkTo(owner.group).call(frameKind.command, record, done);
  }

  #linkTo(group: number): GroupCommands {
    const { cluster } = this.#options;
    // Closes the links to groups that were removed from the cluster.
    for (const [each, link] of this.#links) {
      if (cluster.group(each) !== undefined) continue;
      this.#links.delete(each);
      link.stop();
    }
    const known = this.#links.get(group);
    if (known !== undefined) return known;
    const link = openOwnLink(this.#options, group, 'feeds');
    this.#links.set(group, link);
    return link;
  }
}

function hasWork({ outbox, progress }: Feed): boolean {
  return outbox.count > 0 || progress.scans.length > 0;
}

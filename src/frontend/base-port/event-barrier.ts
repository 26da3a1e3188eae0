// Holds back the reply to a write over several groups until its invalidations have arrived, for
// clients with CLIENT TRACKING.
//
// The reply comes from the coordinator when the batch is decided. The events come from each group
// on another link, when that group applies the write. A read of a locked slot waits for the same
// entry, so its answer follows the events.
//
// A flush waits in the same way for every client, so that its reply means that the memory is free.

import { isErrorReply, okReply, type Reply } from '../../../resp/internal.js';
import {
  type NamedKey,
  readKind,
  slotOf,
  usedKeys,
  writeKind,
} from '../../../sqlite-sm/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import {
  type Caller,
  commandOf,
  decodeOwn,
  encodedCommand,
  frameKind,
  type GroupLink,
  type GroupLinkOptions,
  isFlush,
  PendingCommand,
  probeDetail,
} from '../../link/index.js';
import { type Call, recordOf } from '../../transactions/index.js';
import { mayBeKept } from '../connection/client-tracking.js';
import { probe } from './all-keys/group-reads.js';
import { askedBy, type Job } from './cross-group/jobs.js';
import { StandIn } from './cross-group/stand-in.js';

export interface EventBarrierOptions extends Pick<GroupLinkOptions, 'settle'> {
  readonly view: ClusterView;
  /** Undefined when no group owns the slot. */
  readonly linkTo: (slot: number) => GroupLink | undefined;
  /** The events of the client's write may be lost, so these keys count as changed by it. */
  readonly onUntold: (session: Caller, names: readonly string[]) => void;
}

export class EventBarrier {
  readonly #options: EventBarrierOptions;
  /** The number of replies that are held back, by client. */
  readonly #held = new Map<Caller, number>();

  constructor(options: EventBarrierOptions) {
    this.#options = options;
  }

  isHolding(session: Caller): boolean {
    return this.#held.has(session);
  }

  /** Answers a command or transaction over several groups, now or after its events. */
  settle({ pending, record, startedMs }: Job, reply: Reply): void {
    const { settle, onUntold } = this.#options;
    const { connection, tracked } = pending;
    const { session } = connection;
    if (reply === okReply && pending.command && isFlush(pending.command))
      return this.#awaitFlush(pending);
    if (session.tracking === undefined || isErrorReply(reply)) return settle(pending, reply);
    const { commands } = askedBy(decodeOwn(record));
    // It is not known which of their keys the scripts of a two-phase commit have read.
    if (tracked?.isUntold === true) {
      tracked.names = namesOf(keysOf(commands.filter((call) => mayBeKept(commandOf(call)))));
    }
    const byLink = this.#byLink(keysOf(commands.filter(({ kind }) => kind === writeKind)));
    let left = byLink.size;
    if (left === 0) return settle(pending, reply);
    this.#count(session, 1);
    for (const [link, keys] of byLink) {
      const onAnswer = (answer: Reply): void => {
        const isTold = Array.isArray(answer) && link!.toldSinceMs <= startedMs;
        if (!isTold) onUntold(session, namesOf(keys));
        left -= 1;
        if (left > 0) return;
        this.#count(session, -1);
        settle(pending, reply);
      };
      if (link?.isOpen !== true) onAnswer(null);
      else {
        const read = new PendingCommand(new StandIn(connection, onAnswer));
        link.send(frameKind.moment, emptyReadOf(keys), read);
      }
    }
  }

  #awaitFlush(pending: PendingCommand): void {
    const { view, linkTo, settle } = this.#options;
    const slots = view.map.groups.flatMap(({ group }) => view.slotsOf(group)[0]?.[0] ?? []);
    const links = slots.map(linkTo).filter((link) => link?.isOpen);
    let left = links.length;
    if (left === 0) return settle(pending, okReply);
    this.#count(pending.connection.session, 1);
    const target = new StandIn(pending.connection, () => {
      if (--left > 0) return;
      this.#count(pending.connection.session, -1);
      settle(pending, okReply);
    });
    const record = encodedCommand(readKind, 0, probe);
    for (const link of links) {
      link!.send(frameKind.read, record, new PendingCommand(target), probeDetail);
    }
  }

  #byLink(keys: readonly NamedKey[]): Map<GroupLink | undefined, NamedKey[]> {
    const byLink = new Map<GroupLink | undefined, NamedKey[]>();
    for (const key of keys) {
      const link = this.#options.linkTo(slotOf(key.db, key.name));
      if (!byLink.has(link)) byLink.set(link, []);
      byLink.get(link)!.push(key);
    }
    return byLink;
  }

  #count(session: Caller, change: number): void {
    const count = (this.#held.get(session) ?? 0) + change;
    if (count === 0) this.#held.delete(session);
    else this.#held.set(session, count);
  }
}

function keysOf(commands: readonly Call[]): NamedKey[] {
  return commands.flatMap((call) => usedKeys(commandOf(call), call.db, call.args));
}

function namesOf(keys: readonly NamedKey[]): string[] {
  return keys.map(({ name }) => name.toString('latin1'));
}

/** Watches one key of each slot and has no commands, so it counts as no hit or miss. */
function emptyReadOf(keys: readonly NamedKey[]): Buffer {
  const bySlot = new Map(keys.map((key) => [slotOf(key.db, key.name), key]));
  const watched = [...bySlot.values()].map(({ db, name }) => ({ db, name, version: 0 }));
  return recordOf({ watched, commands: [] });
}

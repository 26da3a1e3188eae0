// Clients of a proxy that wait for keys to have elements, as `KeyWaiters` of the leader has them.
//
// Each wait has a number, by which the leaders of the groups that own its keys call it. Each leader
// is told of its own keys only. A link that is opened anew tells the leader of all its waits; when
// a slot has become another group's, the next `waitOn` goes there. A wait whose keys are all in one
// group is delegated to its leader (`src/link/sent-waits.ts`).

import {
  commandByteLength,
  decodeCommand,
  encodeCommand,
  slotOf,
} from '../../../sqlite-sm/internal.js';
import { commandOf, type GroupLink, type KeyWaiter } from '../../link/index.js';
import { withFewerKeys } from '../../transactions/index.js';
import type { KeyQueue, PopWait } from '../blocked/key-queue.js';

/** To the group that owns the slot; undefined while no group does. */
type LinkTo = (slot: number) => GroupLink | undefined;

export class KeyWaits implements KeyQueue {
  readonly #linkTo: LinkTo;
  readonly #waits = new Map<number, Wait>();
  #lastNumber = 0;

  constructor(linkTo: LinkTo) {
    this.#linkTo = linkTo;
  }

  join(awaited: PopWait, onCall: () => void): KeyWaiter {
    this.#lastNumber += 1;
    const number = this.#lastNumber;
    const wait = new Wait(number, awaited, this.#linkTo, onCall);
    this.#waits.set(number, wait);
    wait.waitOn();
    return {
      waitOn: () => wait.waitOn(),
      recall: () => wait.recall(),
      leave: () => {
        this.#waits.delete(number);
        wait.leave();
      },
    };
  }

  /** The leader of a group says that there is something. */
  onCall(number: number): void {
    this.#waits.get(number)?.call();
  }
}

class Wait {
  readonly #number: number;
  readonly #awaited: PopWait;
  readonly #slots: readonly number[];
  readonly #linkTo: LinkTo;
  readonly #onCall: () => void;
  /** The command that each leader was told of. */
  #told = new Map<GroupLink, Buffer>();
  /** Since the last `waitOn`. */
  #callCount = 0;

  constructor(number: number, awaited: PopWait, linkTo: LinkTo, onCall: () => void) {
    this.#number = number;
    this.#awaited = awaited;
    this.#slots = awaited.names.map((name) => slotOf(awaited.database, name));
    this.#linkTo = linkTo;
    this.#onCall = onCall;
  }

  call(): void {
    this.#callCount += 1;
    this.#onCall();
  }

  waitOn(): void {
    // A second group has called while the client was reading, perhaps too late for that read. It
    // will not call again for the same entries, as it does for elements.
    const hasMissed = this.#callCount > 1 && this.#awaited.stream !== undefined;
    this.#callCount = 0;
    const records = this.#recordsByLink();
    for (const [link, record] of this.#told) {
      // With the same keys the client keeps its place.
      if (records?.get(link)?.equals(record) !== true) link.leaveWait(this.#number);
    }
    this.#told = records ?? new Map();
    for (const [link, record] of this.#told) {
      const mayDelegate = this.#told.size === 1 && link.takesDelegations && !hasMissed;
      const isOfGroup = (slot: number): boolean => this.#linkTo(slot) === link;
      link.wait(
        this.#number,
        record,
        mayDelegate ? this.#awaited.delegate?.(isOfGroup) : undefined,
      );
    }
    // Without an owner its command waits for one, as any other.
    if (records === undefined || hasMissed) this.call();
  }

  recall(): void {
    for (const link of this.#told.keys()) link.recallWait(this.#number);
  }

  leave(): void {
    for (const link of this.#told.keys()) link.leaveWait(this.#number);
  }

  /** Undefined while a slot has no owner. */
  #recordsByLink(): Map<GroupLink, Buffer> | undefined {
    const places = new Map<GroupLink, number[]>();
    for (const [place, slot] of this.#slots.entries()) {
      const link = this.#linkTo(slot);
      if (link === undefined) return undefined;
      if (!places.has(link)) places.set(link, []);
      places.get(link)!.push(place);
    }
    const { record } = this.#awaited;
    if (places.size === 1) return new Map([...places.keys()].map((link) => [link, record]));
    const { kind, db, args } = decodeCommand(record, 0);
    const argsFor = withFewerKeys(commandOf({ kind, args }), args);
    const records = new Map<GroupLink, Buffer>();
    for (const [link, ofLink] of places) {
      const own = argsFor(ofLink);
      records.set(link, Buffer.allocUnsafeSlow(commandByteLength(own)));
      encodeCommand(records.get(link)!, 0, kind, db, own);
    }
    return records;
  }
}

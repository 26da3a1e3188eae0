// KEYS, RANDOMKEY and DBSIZE at a base port. Slots that no reply has covered, because they were
// moving, are read from their new owner.

import { type Reply, withoutBulks } from '../../../../resp/internal.js';
import {
  countSlots,
  keySlot,
  type SlotRange,
  slotCount,
  slotsIn,
} from '../../../../sqlite-sm/internal.js';
import { type GroupReads, probe } from './group-reads.js';

export function listKeys(reads: GroupReads, args: readonly Buffer[]): void {
  const lists: Reply[] = [];
  const namesIn = (reply: Reply) => withoutBulks(reply) as readonly Buffer[];
  coverAllSlots(reads, args, {
    add(reply, slots, isCovered) {
      const overlaps = slots.some(([first, last]) =>
        isCovered.subarray(first, last + 1).includes(1),
      );
      lists.push(
        overlaps ? namesIn(reply).filter((name) => isCovered[keySlot(name)] === 0) : reply,
      );
    },
    isEnough: () => false,
    reply: () => (lists.length === 1 ? lists[0]! : lists.flatMap(namesIn)),
  });
}

export function randomKey(reads: GroupReads, args: readonly Buffer[], random: () => number): void {
  const names: Reply[] = [];
  coverAllSlots(reads, args, {
    add(reply) {
      if (reply !== null) names.push(reply);
    },
    isEnough: () => names.length > 0,
    reply: () => names[Math.floor(random() * names.length)] ?? null,
  });
}

/** Counts cannot be told apart by slot, so all groups are asked until each slot is covered once. */
export function countKeys(reads: GroupReads, args: readonly Buffer[], also: number[] = []): void {
  reads.withOwners((owners) => {
    const others = also.filter((group) => reads.view.group(group) !== undefined);
    const groups = [...new Set([...owners, ...others])];
    // The client's command counts once in the statistics.
    const argsAt = (at: number) => (at === 0 && also.length === 0 ? args : probe);
    reads.ask(groups, argsAt, (answers) => {
      if (reads.onlySlot !== undefined) return reads.answer(answers[0]!.reply);
      const ranges = answers.flatMap(({ slots }) => slots);
      const missing = slotsIn(ranges).indexOf(0);
      if (missing >= 0) {
        reads.findOwner(missing, (owner) => countKeys(reads, args, [...groups, owner]));
      } else if (countSlots(ranges) > slotCount) reads.retry(() => countKeys(reads, args, groups));
      else reads.answer(answers.reduce((sum, { reply }) => sum + Number(reply), 0));
    });
  });
}

interface Collector {
  /** A group's reply for `slots`. `isCovered` has a 1 for the slots of earlier replies. */
  add(reply: Reply, slots: readonly SlotRange[], isCovered: Buffer): void;
  /** The remaining slots are not needed. */
  isEnough(): boolean;
  reply(): Reply;
}

function coverAllSlots(reads: GroupReads, args: readonly Buffer[], collector: Collector): void {
  const isCovered = Buffer.alloc(slotCount);
  const findMissing = (): number => {
    if (reads.onlySlot === undefined) return isCovered.indexOf(0);
    return isCovered[reads.onlySlot] === 1 ? -1 : reads.onlySlot;
  };
  const ask = (groups: readonly number[]): void => {
    reads.ask(groups, args, (answers) => {
      const missingBefore = findMissing();
      for (const { reply, slots } of answers) {
        collector.add(reply, slots, isCovered);
        for (const [first, last] of slots) isCovered.fill(1, first, last + 1);
      }
      const missing = findMissing();
      if (missing < 0 || collector.isEnough()) return reads.answer(collector.reply());
      if (missing !== missingBefore) reads.onProgress();
      reads.findOwner(missing, (owner) => ask([owner]));
    });
  };
  reads.withOwners(ask);
}

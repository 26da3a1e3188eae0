// SCAN at a base port (docs/decisions/cluster.md#scans).
//
//   id order, one group after the other ──slots have moved──▶ slot order, from the beginning
//                                       ◀──a leader is too old for it──

import type { Reply } from '../../../../resp/internal.js';
import {
  type CoveredReply,
  formatSlotCursor,
  parseSlotCursor,
} from '../../../../sqlite-sm/internal.js';
import { scanStepOf } from '../../../transactions/index.js';
import { type GroupReads, probe } from './group-reads.js';

const firstSlotCursor = formatSlotCursor({ slot: 0, position: 0 });

export function scan(reads: GroupReads, args: readonly Buffer[]): void {
  const cursor = parseSlotCursor(args[1]!);
  reads.withOwners((groups) => {
    if (cursor === undefined) return scanById(reads, args, groups);
    const slot = reads.onlySlot ?? cursor.slot;
    scanBySlot(reads, args, slot, reads.view.ownerOf(slot)!.group);
  });
}

function scanBySlot(reads: GroupReads, args: readonly Buffer[], slot: number, group: number): void {
  reads.ask([group], args, ([answer]) => {
    const { reply, coverage } = answer!;
    // An older leader has taken the cursor for an id.
    if (coverage === undefined) reads.retry(() => scan(reads, withCursor(args, '0')));
    else if (reply !== null) reads.answer(reply);
    else reads.findOwner(slot, (owner) => scanBySlot(reads, args, slot, owner));
  });
}

function scanById(reads: GroupReads, args: readonly Buffer[], groups: readonly number[]): void {
  const step = groups.length > 1 ? scanStepOf(args, groups) : undefined;
  reads.ask([step?.group ?? groups[0]!], step?.args ?? args, (answers) => {
    const { reply: own, coverage } = answers[0]!;
    const reply = step?.replyOf(own) ?? own;
    const decide = (ofAll: readonly CoveredReply[]): void => {
      if (needsSlotOrder(ofAll)) scan(reads, withCursor(args, firstSlotCursor));
      else reads.answer(reply);
    };
    if (step === undefined) return decide(answers);
    // The check at the end is for correctness. The others only avoid duplicates.
    const isLast = (reply as readonly Reply[])[0] === '0';
    const isChecked = isLast || String(args[1]) === '0' || coverage?.hasMovedSlots === true;
    if (isChecked) reads.ask(groups, probe, decide);
    else reads.answer(reply);
  });
}

function needsSlotOrder(ofAll: readonly CoveredReply[]): boolean {
  if (ofAll.some(({ coverage }) => coverage === undefined)) return false;
  return ofAll.some(({ coverage }) => coverage!.hasMovedSlots);
}

function withCursor(args: readonly Buffer[], cursor: string): Buffer[] {
  return args.with(1, Buffer.from(cursor));
}

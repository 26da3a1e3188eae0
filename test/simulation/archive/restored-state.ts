// Compares the result of a restore with a replay of the committed logs.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import {
  needsNewerStamp,
  SlicedRead,
  type SqliteStateMachine,
  slotCount,
} from '../../../sqlite-sm/internal.js';
import type { PastMoment } from '../../../src/backup/offline/index.js';
import { ReplayMemory } from '../../../src/backup/offline/past/memory.js';
import { openState } from '../../../src/backup/offline/past/state.js';
import { unheard } from '../../../src/backup/offline/steps.js';
import { databaseOf, slotOfKey } from '../../checkers/databases.js';
import type { Operation } from '../../checkers/operation.js';
import { commandsOf } from '../../checkers/transaction.js';
import { show } from '../../sqlite-sm/machine-fixture.js';
import { readOf } from '../collections.js';
import { accounts, lastingLedgers } from '../cross-group-commands.js';
import { requestsFor } from '../requests.js';
import type { CommittedLogs } from './committed-logs.js';

export interface Expected {
  readonly logs: CommittedLogs;
  /** Every key that a client may name. */
  readonly keys: readonly string[];
  readonly operations: readonly Operation[];
}

interface Group {
  readonly group: number;
  readonly restored: SqliteStateMachine;
  readonly replayed: SqliteStateMachine;
}

export function checkRestored(moment: PastMoment, expected: Expected, scratch: string): void {
  const { logs, keys, operations } = expected;
  const machines: SqliteStateMachine[] = [];
  const open = (files?: string): SqliteStateMachine => {
    const directory = fs.mkdtempSync(join(scratch, 'state-'));
    machines.push(openState(directory, files, unheard, new ReplayMemory()));
    return machines.at(-1)!;
  };
  try {
    const groups: Group[] = [];
    for (const { at, sourceIndex, files } of moment.groups) {
      // A restore keeps the order of the groups, but not their numbers.
      const group = logs.groups.find(
        (each) =>
          each > (groups.at(-1)?.group ?? 0) && logs.of(each)[sourceIndex - 1]?.stamp === at.stamp,
      );
      assert(group !== undefined, `No group has committed the restored entry ${sourceIndex}`);
      assert(at.stamp <= moment.reachedMs, `Group ${group} is restored to a later time`);
      const next = logs.of(group)[sourceIndex];
      // An entry may be committed long after its stamp.
      const isDue = next !== undefined && next.stamp <= moment.reachedMs;
      const isMissing = isDue && next.appliedMs < moment.reachedMs;
      assert(!isMissing, `The restored group ${group} lacks entry ${sourceIndex + 1}`);
      const [restored, replayed] = [open(files), open()];
      for (const entry of logs.of(group).slice(0, sourceIndex)) replayed.apply(entry);
      groups.push({ group, restored, replayed });
    }
    checkSlots(groups);
    for (const group of groups) checkContents(group, keys);
    checkTransactions(groups, operations);
  } finally {
    for (const machine of machines) machine.close();
  }
}

function read(machine: SqliteStateMachine, key: string): unknown {
  const { words, replyAt } = requestsFor(readOf(key));
  const args = words[replyAt]!.map((word) => Buffer.from(word));
  const reply = machine.reader.read(Number(databaseOf(key)), args, machine.lastStamp);
  assert(!(reply instanceof SlicedRead) && reply !== needsNewerStamp);
  return show(reply);
}

function checkSlots(groups: readonly Group[]): void {
  for (let slot = 0; slot < slotCount; slot += 1) {
    let owners = 0;
    for (const { group, restored, replayed } of groups) {
      if (restored.ownsSlot(slot)) owners += 1;
      else if (replayed.ownsSlot(slot)) assert.fail(`Group ${group} has lost slot ${slot}`);
    }
    if (owners !== 1) assert.fail(`Slot ${slot} is in ${owners} restored groups`);
  }
}

function checkContents({ group, restored, replayed }: Group, keys: readonly string[]): void {
  const { locks, unacknowledged } = restored.twoPhase;
  const openCount = locks.length + unacknowledged.length + restored.outgoingMoves.length;
  assert(openCount === 0, `The restored group ${group} has an open transaction or slot move`);
  const text = `The restored group ${group} differs from its log`;
  if (restored.appliedIndex === replayed.appliedIndex) {
    return assert.equal(restored.audit.digest(), replayed.audit.digest(), text);
  }
  // The restore has ended transactions or moves. `checkTransactions` covers the locked slots.
  const locked = replayed.twoPhase.locks.flatMap(({ slots }) => slots);
  for (const key of keys) {
    if (!restored.ownsSlot(slotOfKey(key)) || locked.includes(slotOfKey(key))) continue;
    assert.deepEqual(read(restored, key), read(replayed, key), `${text} in ${key}`);
  }
}

function checkTransactions(groups: readonly Group[], operations: readonly Operation[]): void {
  const get = (key: string): string => {
    const { restored } = groups.find((each) => each.restored.ownsSlot(slotOfKey(key)))!;
    return String(read(restored, key) ?? '');
  };
  const sum = accounts.reduce((total, key) => total + Number(get(key)), 0);
  assert(sum === 0, `Half a transaction is restored: the accounts add up to ${sum}`);
  const ledgers = new Map(lastingLedgers.map((key) => [key, get(key)]));
  for (const { command } of operations) {
    const areFound = commandsOf(command)
      .filter(([name, key]) => name === 'APPEND' && ledgers.has(key!))
      .map(([, key, id]) => ledgers.get(key!)!.includes(id!));
    if (new Set(areFound).size > 1) assert.fail(`Half a transaction is restored: ${command}`);
  }
}

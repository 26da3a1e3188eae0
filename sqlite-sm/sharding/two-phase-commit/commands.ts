// The log entries of a two-phase commit (README.md). Leaders propose them; clients cannot.
//
//   each participant   hold ─────────────▶ release (─▶ the writes of its parts, put-keys)
//   the coordinator          ─▶ decide ─▶

import { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';
import { writeKind } from '../../base/command-codec.js';
import { featureVersions } from '../../base/versions.js';
import type { KeyEvents } from '../../keyspace/command-api/event-rules.js';
import { internalCommand } from '../../keyspace/command-api/rows.js';
import type { DataCommand } from '../../keyspace/command-api/table.js';
import {
  type Decision,
  type Hold,
  packDecision,
  packHold,
  readDecision,
  readEvents,
  readHold,
  readRelease,
} from '../../keyspace/group-state/two-phase-records.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { putContents } from './contents.js';
import { decodePart, underLock } from './dry-run.js';

/** The prepare step. Returns the number of the lock, or 0 if a slot is locked or not owned. */
function hold(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { twoPhase, ownedSlots, stampMs: timeMs, applyVersion } = keyspace;
  // The lock outlives the entry.
  const bytes = Buffer.from(args[1] as Buffer);
  const prepared = readHold(bytes);
  if (!prepared.slots.every((slot) => ownedSlots.has(slot) && !twoPhase.isHeld(slot))) return 0;
  const number = keyspace.numbers.draw();
  twoPhase.add({ ...prepared, number, timeMs, applyVersion, bytes });
  return number;
}

/**
 * Commits or aborts, and unlocks. It has no budget: the dry run had one, and the clients already
 * have their replies.
 */
function release(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { lock: number, parts, corrected, contents } = readRelease(args[1] as Buffer);
  const lock = keyspace.twoPhase.find(number);
  if (lock === undefined) return 0;
  const writes = parts.map((place) => {
    const { commands } = decodePart(corrected.get(place) ?? (lock.parts[place] as Buffer));
    return commands.filter(({ kind }) => kind === writeKind);
  });
  const put = { kind: writeKind, db: 0, args: [putKeysName, ...contents] } as const;
  // From here on each command is complete by itself, so this one must not throw.
  keyspace.twoPhase.end(lock);
  keyspace.settle();
  const { stampMs, feeds } = keyspace;
  keyspace.budget.free(() => {
    for (const [at, place] of parts.entries()) {
      underLock(keyspace, lock, place, () => {
        for (const write of writes[at] ?? []) keyspace.runInPart(write);
      });
      feeds.capture?.endRecord(stampMs);
    }
    if (contents.length > 0) underLock(keyspace, lock, 0, () => keyspace.runInPart(put));
  });
  keyspace.counts.reset();
  return 1;
}

function putKeys(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { capture } = keyspace.changes;
  for (const { event, database, name } of capture ? readEvents(args[2] as Buffer) : []) {
    if (event.endsWith('expired')) capture!.expectExpiry(database, name);
  }
  putContents(keyspace, args[1] as Buffer);
  return 1;
}

/** The keyspace events of the commands that produced the keys at the coordinator. */
const putEvents: KeyEvents = ({ args }, tell) => {
  for (const { eventClass, event, ...key } of readEvents(args[2] as Buffer)) {
    tell(event, key, eventClass);
  }
};

function decide(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { twoPhase, scripts, sessions, counts } = keyspace;
  // Unacknowledged commits and replies outlive the entry.
  const decision = readDecision(Buffer.from(args[1] as Buffer));
  twoPhase.decide(decision);
  for (const { sha1, source } of decision.scripts) {
    counts.evictedScripts += scripts.add(sha1, source, false);
  }
  for (const command of decision.commands) {
    if (sessions.refuse(command) !== undefined) continue;
    sessions.keep(command, command.reply ?? null, command.reply === undefined);
  }
  return 1;
}

const putKeysName = Buffer.from('holt|put-keys');

export const twoPhaseArgs = {
  hold: (prepared: Hold) => [Buffer.from('holt|hold'), packHold(prepared)],
  /** `packed`: of `packRelease`. */
  release: (packed: Buffer) => [Buffer.from('holt|release'), packed],
  decide: (decision: Decision) => [Buffer.from('holt|decide'), packDecision(decision)],
} as const;

function row(name: string, summary: string, run: DataCommand['run']): DataCommand {
  return internalCommand({
    name: `holt|${name}`,
    arity: 2,
    applyVersion: featureVersions.twoPhaseCommit,
    since: '7.2.0',
    summary,
    complexity: 'O(N) for N commands of the round',
    run,
  });
}

export const twoPhaseCommands: readonly DataCommand[] = [
  row('hold', 'Lend slots to a round.', hold),
  row('decide', 'Let the commands of a round take effect.', decide),
  row('release', 'Run the parts that take effect, and serve the slots again.', release),
  { ...row('put-keys', 'Replace keys of a loan.', putKeys), arity: 3, keyEvents: putEvents },
];

// Serves `holt cluster free-slots` when a coordinator group is permanently lost: participants list
// their locks, and surviving replicas of that group look up its decisions.

import type { RaftNode, Timers } from '../../../raft/internal.js';
import { MalformedReplyError } from '../../../resp/internal.js';
import {
  commandKeys,
  decodePart,
  findCommand,
  packRelease,
  readRelease,
  type SlotLock,
  type SqliteStateMachine,
  twoPhaseArgs,
  twoPhaseSteps,
  writeKind,
} from '../../../sqlite-sm/internal.js';
import type { LockAdministration, LockList } from '../../transactions/index.js';
import type { CommitLog } from './commit-log.js';

export interface OrphanedLocksOptions {
  readonly machine: Pick<SqliteStateMachine, 'twoPhase' | 'appliedIndex'>;
  readonly node: Pick<RaftNode, 'status' | 'readEntry'>;
  readonly log: Pick<CommitLog, 'isServing' | 'reaches' | 'propose'>;
  readonly timers: Pick<Timers, 'after'>;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

const shownKeysMax = 100;
const shownKeyBytes = 200;
/** The read of an entry that is truncated meanwhile never completes. */
const readMsMax = 10_000;

export class OrphanedLocks implements LockAdministration {
  readonly #options: OrphanedLocksOptions;

  constructor(options: OrphanedLocksOptions) {
    this.#options = options;
  }

  list(): LockList {
    const { machine, log } = this.#options;
    const locks = machine.twoPhase.locks.map((lock) => {
      const { number, coordinator, slots } = lock;
      const keys = writtenKeys(lock);
      return {
        number,
        crossingGroup: coordinator,
        slotCount: slots.length,
        keyCount: keys.length,
        keys: keys.slice(0, shownKeysMax),
      };
    });
    return { isLeading: log.isServing, loans: locks };
  }

  /** A follower stores a decision before it hears that it is committed, and applies it. */
  async decision(participant: number, number: number): Promise<Buffer | undefined> {
    const { machine, node } = this.#options;
    const find = (unacknowledged: typeof machine.twoPhase.unacknowledged): Buffer | undefined =>
      unacknowledged.find(({ group, lock }) => group === participant && lock === number)?.release;
    let found = find(machine.twoPhase.unacknowledged);
    const { lastIndex } = node.status();
    for (let index = machine.appliedIndex + 1; index <= lastIndex && !found; index += 1) {
      const steps = twoPhaseSteps(await this.#commandsAt(index));
      found = find(steps.flatMap((step) => (step.kind === 'decide' ? step.unacknowledged : [])));
    }
    return found;
  }

  async release(number: number, decided: Buffer | undefined): Promise<void> {
    const { machine, log, onEvent } = this.#options;
    if (!log.isServing) throw new Error('this replica does not lead its group');
    const lock = machine.twoPhase.locks.find((each) => each.number === number);
    if (lock === undefined) throw new Error('there is no such loan');
    const { coordinator } = lock;
    if (log.reaches(coordinator)) {
      throw new Error(`group ${coordinator} has a leader, which ends its rounds by itself`);
    }
    if (decided !== undefined && !fits(decided, lock)) {
      throw new Error('that is no decision about this loan');
    }
    const args = twoPhaseArgs.release(decided ?? packRelease({ lock: number, parts: [] }));
    const reply = await new Promise((resolve) => log.propose(args, resolve));
    if (reply !== 1) throw new Error('the loan may not have ended as asked: look again');
    const fields = { loan: number, crossingGroup: coordinator, isDecided: decided !== undefined };
    onEvent('warn', 'an operator has released the slot locks of a lost coordinator', fields);
  }

  #commandsAt(index: number): Promise<Buffer> {
    const { node, timers } = this.#options;
    return new Promise((resolve, reject) => {
      const cancel = timers.after(readMsMax, () => reject(new Error('the log has changed')));
      node.readEntry(index, ({ kind, payload }) => {
        cancel();
        resolve(kind === 'command' ? Buffer.from(payload) : Buffer.alloc(0));
      });
    });
  }
}

function writtenKeys({ parts }: SlotLock): string[] {
  const writes = parts.flatMap((part) => decodePart(part).commands);
  const keys = writes.flatMap(({ kind, args }) => {
    const command = kind === writeKind ? findCommand(args[0]!) : undefined;
    return command === undefined ? [] : commandKeys(command, args);
  });
  return [...new Set(keys.map((key) => key.toString('utf8', 0, shownKeyBytes)))];
}

function fits(bytes: Buffer, { number, parts: prepared }: SlotLock): boolean {
  try {
    const { lock, parts, contents } = readRelease(bytes);
    return (
      lock === number &&
      parts.every((place, at) => Number.isInteger(place) && place > (parts[at - 1] ?? -1)) &&
      (parts.at(-1) ?? -1) < prepared.length &&
      [0, 2].includes(contents.length) &&
      contents.every(Buffer.isBuffer)
    );
  } catch (error) {
    if (error instanceof MalformedReplyError || error instanceof TypeError) return false;
    throw error;
  }
}

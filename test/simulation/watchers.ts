// Observes the servers of a simulation: each event goes to the checkers that it concerns.

import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import type { Message } from '../../raft/core/index.js';
import type { CommittedEntry, Membership, RaftNode, Storage } from '../../raft/index.js';
import {
  commandKeys,
  findCommand,
  type SlotRange,
  type SqliteStateMachine,
  type StateSample,
  slotOf,
} from '../../sqlite-sm/index.js';
import { StateComparison } from '../../src/metadata/state-comparison.js';
import { AcknowledgedEntries } from '../checkers/acknowledged-entries.js';
import { CommitIndex } from '../checkers/commit-index.js';
import { CommittedEntries } from '../checkers/committed-entries.js';
import { DurableMajority } from '../checkers/durable-majority.js';
import { ElectionSafety } from '../checkers/election-safety.js';
import { LeaderCompleteness } from '../checkers/leader-completeness.js';
import { LockChecker, type TwoPhaseStep } from '../checkers/locks.js';
import { type LogEntry, LogMatching } from '../checkers/log-matching.js';
import { SlotOwnership, type SlotUse } from '../checkers/slot-ownership.js';
import { StateMachineSafety } from '../checkers/state-machine-safety.js';
import { commandsIn, twoPhaseStepsOf } from './entry-commands.js';
import { Foresight } from './foresight.js';
import type { SimProcess } from './sim-process.js';
import type { DiskPart, SimServer, Watcher } from './sim-server.js';
import type { Coverage } from './simulation.js';

/** A message of that kind was sent, or an operation on that part of the disk is under way. */
export type Moment = Message['kind'] | DiskPart;

/** A digest walks the whole state: every so many entries. */
const digestEvery = 16;
/** Turns of a server between two looks at its log, and how far back these go. */
const logEvery = 50;
const logEntriesMax = 60;

export class Watchers implements Watcher {
  readonly electionSafety = new ElectionSafety();
  readonly logMatching = new LogMatching();
  readonly stateMachineSafety = new StateMachineSafety();
  readonly commitIndex = new CommitIndex();
  readonly committedEntries = new CommittedEntries();
  readonly leaderCompleteness = new LeaderCompleteness();
  readonly acknowledged = new AcknowledgedEntries();
  readonly durableMajority = new DurableMajority();
  readonly #samples = new StateComparison();
  readonly #sampled = new Set<string>();
  readonly #foresight: Foresight;
  readonly #slotOwnership: SlotOwnership;
  readonly #locks: LockChecker;
  /** What leaders knew at their last turn. */
  readonly #leaders = new Map<
    string,
    { term: number; commitIndex: number; membership: Membership }
  >();
  /**
   * For each server since its last start: the index up to which its committed entries were checked.
   */
  readonly #looked = new Map<string, number>();
  #turns = 0;
  /** Told of what is sent and what is written, for faults that wait for the right moment. */
  onMoment: (server: SimServer, moment: Moment) => void = () => {};
  /** Told whenever a replica has applied an entry. */
  onEntry: (entry: CommittedEntry, machine: SqliteStateMachine) => void = () => {};

  /** `slotOwnership` and `locks`: of all groups. */
  constructor(seed = 1, slotOwnership = new SlotOwnership(), locks = new LockChecker()) {
    this.#foresight = new Foresight(seed);
    this.#slotOwnership = slotOwnership;
    this.#locks = locks;
  }

  get coverage(): Pick<Coverage, 'terms' | 'entries' | 'comparedStates' | 'foreseen'> {
    return {
      terms: this.electionSafety.termCount,
      entries: this.committedEntries.count,
      comparedStates: this.stateMachineSafety.comparedCount,
      foreseen: this.#foresight.count,
    };
  }

  onStarted(server: SimServer): void {
    const { storage } = server.process;
    this.commitIndex.onStart(server.name);
    this.#looked.set(server.name, 0);
    this.durableMajority.onStart(server.id, storage.journal);
    this.#lookAtLog(server.name, storage.journal, Number.POSITIVE_INFINITY);
  }

  onState(server: SimServer, machine: SqliteStateMachine): void {
    if (machine.appliedIndex === 0) return;
    this.stateMachineSafety.onState(server.name, machine.appliedIndex, machine.digest());
  }

  onLeadershipChange(server: SimServer, node: RaftNode): void {
    const { term, isLeader, isServing, appliedIndex } = node;
    if (isLeader) this.electionSafety.onLeader(server.name, term);
    if (isServing) this.leaderCompleteness.onServing(server.name, term, appliedIndex);
  }

  onOwnCommitted(_server: SimServer, index: number): void {
    this.acknowledged.onCommitted(index);
  }

  onApplied(
    server: SimServer,
    entry: CommittedEntry,
    machine: SqliteStateMachine,
    isOwn: boolean,
  ): void {
    const { index, term, kind, stamp, payload } = entry;
    const contents = contentsOf({ term, kind, stamp, checksum: crc32(payload) });
    this.committedEntries.onEntry(server.name, index, contents);
    this.#slotOwnership.onEntry(server.identity.group, index, slotUsesIn(entry), machine);
    this.#locks.onEntry(server.identity.group, entry, twoPhaseStepsIn(entry), machine);
    this.onEntry(entry, machine);
    if (isOwn) this.acknowledged.onAnswered(index, term);
    else this.acknowledged.onApplied(server.name, index, term);
    if (index % digestEvery === 0) {
      this.stateMachineSafety.onState(server.name, index, machine.digest());
    }
  }

  onSample(server: SimServer, sample: StateSample): void {
    const { name: replicaId, identity } = server;
    const { group } = identity;
    this.#sampled.add(replicaId);
    this.#samples.add({ group, replicaId, ...sample });
    const replicas = [...this.#sampled].map((id) => ({ replicaId: id }));
    const [found] = this.#samples.differences({ groups: [{ group, replicas }] });
    assert(found === undefined, `The samples of replicas differ: ${JSON.stringify(found)}`);
  }

  onTurn(server: SimServer, process: SimProcess): void {
    const { node, storage } = process;
    const { journal } = storage;
    const { commitIndex, lastIndex, durableIndex, role, term } = node.status();
    this.commitIndex.onCommitIndex(server.name, commitIndex, lastIndex);
    if (role === 'leader') {
      this.leaderCompleteness.onCommitted(term, commitIndex);
      this.#lookAtCommit(server, node.membership, term, commitIndex);
      if (term < this.electionSafety.newestTerm) process.probe();
    }
    // Above `durableIndex` the files may still have entries that others are about to replace.
    const until = Math.min(commitIndex, durableIndex);
    const from = Math.max(this.#looked.get(server.name) ?? 0, journal.baseIndex);
    for (let index = from + 1; index <= until; index += 1) {
      this.committedEntries.onEntry(server.name, index, contentsOf(journal.at(index)));
    }
    this.#looked.set(server.name, Math.max(from, until));
    this.#turns += 1;
    if (this.#turns % logEvery === 0) this.#lookAtLog(server.name, journal, logEntriesMax);
  }

  #lookAtCommit(
    { id }: SimServer,
    membership: Membership,
    term: number,
    commitIndex: number,
  ): void {
    const before = this.#leaders.get(id);
    this.#leaders.set(id, { term, commitIndex, membership });
    if (before?.term !== term || before.commitIndex === commitIndex) return;
    // The membership may have changed since it committed, in the same turn.
    const electorates = [membership, before.membership].map(({ voters }) =>
      voters.map(({ replicaId }) => replicaId),
    );
    this.durableMajority.onCommit(commitIndex, term, electorates);
  }

  onSent(server: SimServer, message: Message): void {
    this.#foresight.onSent(server, message);
    this.onMoment(server, message.kind);
  }

  onDiskOperation(server: SimServer, part: DiskPart): void {
    this.#foresight.onDiskOperation(server);
    this.onMoment(server, part);
  }

  /** Nothing is under way any more. */
  onEnd(server: SimServer): void {
    const { storage, machine } = server.process;
    this.#lookAtLog(server.name, storage.journal, Number.POSITIVE_INFINITY);
    this.stateMachineSafety.onState(server.name, machine.appliedIndex, machine.digest());
    this.acknowledged.onEnd(server.name, machine.appliedIndex);
  }

  #lookAtLog(name: string, journal: Storage['journal'], entriesMax: number): void {
    // What is being written is in its place when the write is over.
    const before = Math.max(journal.baseIndex, journal.lastIndex - entriesMax);
    this.logMatching.onLog(name, journal.termAt(before)!, entriesOf(journal, before));
  }
}

function* entriesOf(journal: Storage['journal'], before: number): Generator<LogEntry> {
  for (let index = before + 1; index <= journal.lastIndex; index += 1) {
    const location = journal.at(index);
    yield { index, term: location.term, contents: contentsOf(location) };
  }
}

/** A command uses the slot of its first key, if it has one. */
function* slotUsesIn(entry: CommittedEntry): Generator<SlotUse> {
  for (const { db, args } of commandsIn(entry)) {
    const command = findCommand(args[0]!);
    const [key] = command === undefined ? [] : commandKeys(command, args);
    if (key !== undefined) yield { kind: 'command', slot: slotOf(db, key) };
    if (String(args[0]) === 'holt|hand-over') {
      const numbers = args.slice(3).map(Number);
      const slots = numbers.flatMap((first, at): SlotRange[] =>
        at % 2 === 0 ? [[first, numbers[at + 1]!]] : [],
      );
      yield { kind: 'handOver', slots };
    }
  }
}

function* twoPhaseStepsIn(entry: CommittedEntry): Generator<TwoPhaseStep> {
  for (const command of commandsIn(entry)) yield* twoPhaseStepsOf(command);
}

function contentsOf(entry: {
  readonly term: number;
  readonly kind: string;
  readonly stamp: number;
  readonly checksum: number;
}): string {
  const { term, kind, stamp, checksum } = entry;
  return `${kind} of term ${term}, stamp ${stamp}, checksum ${checksum}`;
}

// The participant of two-phase commit, active while this replica leads its group.
//
//   prepare ─▶ refuse the parts that cannot run here ─▶ entry ─▶ dry run ─▶ vote
//   retry ─▶ dry run of the corrected parts ─▶ answer
//   commit or abort ─▶ entry ─▶ acknowledge
//   a long-held lock ─▶ ask the coordinator ──never──▶ abort
//
// Locks never time out: the coordinator may have committed, and answered its clients.

import type { Reply } from '../../../resp/internal.js';
import {
  type DecodedTransaction,
  featuresAt,
  featureVersions,
  type NamedKey,
  type PartOutcome,
  packRelease,
  readRelease,
  type SlotLock,
  type SqliteStateMachine,
  twoPhaseArgs,
} from '../../../sqlite-sm/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import {
  FrameError,
  needsUpgradeReply,
  slotsOf,
  uncertainReply,
  versionOf,
} from '../../link/index.js';
import {
  isKeylessCall,
  keylessNeedsUpgrade,
  readTransaction,
  slotsInRanges,
} from '../../transactions/index.js';
import type { Capacity } from '../capacity/capacity.js';
import type { CommandVersions } from '../group-version.js';
import type { CrossGroupCall } from '../sessions/cross-group-requests.js';
import type { CommitLog } from './commit-log.js';
import {
  type CommitMessage,
  never,
  notSupported,
  type Prepared,
  type PrepareMessage,
  type PreparePart,
  packPrepared,
  packRetried,
  type RetryMessage,
} from './messages.js';
import { longMs, type SlotLocks } from './slot-locks.js';

export interface ParticipantOptions {
  readonly group: number;
  readonly machine: Pick<SqliteStateMachine, 'twoPhase' | 'timeMs' | 'feeds'>;
  readonly log: CommitLog;
  readonly locks: SlotLocks;
  /** Whether the group owns a slot, and is not handing it over. */
  readonly owns: (slot: number) => boolean;
  /** As in `LinkGroup`. */
  readonly ownerOf: (slot: number) => number | undefined;
  readonly versions: CommandVersions;
  readonly capacity: Pick<Capacity, 'holdsBatches' | 'refusal' | 'shortage'>;
  readonly cluster: Pick<ClusterView, 'wasRemoved'>;
  /** Resumes the commands that waited for locked slots. */
  readonly onFree: () => void;
}

const later: PartOutcome = { kind: 'later' };
const noContents = Buffer.alloc(0);

export class Participant {
  /** The parts of transactions that it was asked to prepare. */
  partCount = 0;
  readonly #options: ParticipantOptions;
  /** Locks whose outcome is being queried, or that are being aborted after "never". */
  readonly #asking = new Set<number>();
  /** By lock: reports its last dry run. With guesses, only the decision shows which is last. */
  readonly #reports = new Map<number, () => void>();

  constructor(options: ParticipantOptions) {
    this.#options = options;
  }

  prepare(call: CrossGroupCall, message: PrepareMessage): void {
    const { log, locks, versions } = this.#options;
    this.partCount += message.parts.length;
    const checked = message.parts.map((part) => this.#check(part));
    const version = checked.reduce(
      (max, part) => Math.max(max, part.version),
      featureVersions.twoPhaseCommit,
    );
    if (!versions.has(version)) return call.answer(notSupported);
    const places: number[] = [];
    const parts: Buffer[] = [];
    const slots = new Set<number>();
    for (const [at, { refusal, slots: ofPart }] of checked.entries()) {
      places.push(refusal === undefined ? parts.push(message.parts[at]!.record) - 1 : -1);
      if (refusal === undefined) for (const slot of ofPart) slots.add(slot);
    }
    const answer = (lock: SlotLock | undefined): void => {
      const { machine, capacity } = this.#options;
      const fetchedFrom = places.filter(
        (place, at) => place >= 0 && at < message.fetchedFrom,
      ).length;
      const dryRun = lock && machine.twoPhase.dryRun(lock, fetchedFrom, message.coordinatorVersion);
      if (dryRun && message.hasGuesses) this.#reports.set(lock!.number, dryRun.report);
      else dryRun?.report();
      const outcomes = checked.map(({ refusal }, at) => refusal ?? dryRun?.outcomes[places[at]!]);
      call.answer(
        packPrepared({
          lock: lock?.number ?? 0,
          timeMs: lock?.timeMs ?? 0,
          applyVersion: lock?.applyVersion ?? 0,
          shortage: capacity.shortage,
          places,
          outcomes: outcomes.map((outcome) => outcome ?? later),
          contents: dryRun?.contents ?? noContents,
          moved: this.#movedOf(checked.flatMap((part) => (part.refusal ? part.slots : []))),
        }),
      );
    };
    if (parts.length === 0) return answer(undefined);
    const { batchId, coordinator, stampMs } = message;
    const list = [...slots];
    const allowsCorrections =
      message.hasGuesses && versions.has(featureVersions.twoPhaseCorrections);
    versions.use(Math.max(version, allowsCorrections ? featureVersions.twoPhaseCorrections : 0));
    log.hear(stampMs);
    locks.reserve(list);
    log.propose(twoPhaseArgs.hold({ batchId, coordinator, slots: list, parts }), (number) => {
      locks.unreserve(list);
      const lock = this.#options.machine.twoPhase.locks.find((each) => each.number === number);
      if (lock === undefined) this.#options.onFree();
      if (!call.link.isClosed) answer(lock);
    });
  }

  /** Throws as `#check`. */
  retry(call: CrossGroupCall, message: RetryMessage): void {
    const { lock: number, fetchedFrom, corrected, coordinatorVersion } = message;
    const { log, machine } = this.#options;
    // Throws for an invalid part, as `#check` does.
    for (const record of corrected.values()) slotsOf(readTransaction(record));
    log.atTurnEnd(() => {
      const lock = machine.twoPhase.locks.find((each) => each.number === number);
      if (lock === undefined || !log.isServing) return call.answer(uncertainReply);
      const parts = lock.parts.map((part, place) => corrected.get(place) ?? part);
      const dryRun = machine.twoPhase.dryRun({ ...lock, parts }, fetchedFrom, coordinatorVersion);
      this.#reports.set(number, dryRun.report);
      call.answer(packRetried(dryRun));
    });
  }

  #movedOf(slots: readonly number[]): Prepared['moved'] {
    const { owns, ownerOf } = this.#options;
    return [...new Set(slots)].flatMap((slot) => {
      const group = owns(slot) ? 0 : (ownerOf(slot) ?? 0);
      return group === 0 ? [] : [[slot, group] as const];
    });
  }

  /** Throws `FrameError`: an entry with an invalid part would crash every replica. */
  #check({ record, isGrowing, locked, written }: PreparePart) {
    const { owns, locks, capacity, versions, machine } = this.#options;
    const part = readTransaction(record);
    const hasKeyless = part.commands.some(isKeylessCall);
    if (hasKeyless && locked.length === 0) throw new FrameError('a part names no keys');
    const least = hasKeyless ? featureVersions.twoPhaseKeyless : 1;
    const version = Math.max(least, versionOf(part, record.length));
    const isNewer = featuresAt(version).versionCheckOverGroups;
    if ((hasKeyless || isNewer) && !versions.has(version)) {
      const reply = isNewer ? needsUpgradeReply : keylessNeedsUpgrade;
      const refusal: PartOutcome = { kind: 'refused', reply };
      return { slots: [], refusal, version: featureVersions.twoPhaseCommit };
    }
    const slots = [...slotsOf(part), ...slotsInRanges(locked)];
    const isFree = slots.every((slot) => owns(slot) && !locks.has(slot));
    const shortage = isGrowing ? capacity.refusal : undefined;
    // The dry run checks other writes, but that of a fetched part only reads.
    const reply = shortage ?? machine.feeds.refusalOfKeys(keysAt(part, written));
    const mustWait = !isFree || (isGrowing && reply === undefined && capacity.holdsBatches());
    const refusal: PartOutcome | undefined = mustWait ? later : reply && { kind: 'refused', reply };
    return { slots, refusal, version };
  }

  /** Logged even for an unknown lock: only an entry proves that no newer leader has it. */
  commitOrAbort(call: CrossGroupCall, { stampMs, release, authors }: CommitMessage): void {
    const { log, machine, versions } = this.#options;
    checkCommit(release);
    if (!versions.has(featureVersions.twoPhaseCommit)) return call.answer(uncertainReply);
    // A commit precedes the next prepare on its link, so no further dry run follows.
    for (const report of this.#reports.values()) report();
    this.#reports.clear();
    versions.use(featureVersions.twoPhaseCommit);
    log.hear(stampMs);
    const answer = (reply: Reply | undefined): void =>
      call.answer(typeof reply === 'number' ? machine.timeMs : uncertainReply);
    log.propose(twoPhaseArgs.release(release), answer, authors);
  }

  /** Called periodically while this replica serves. */
  tick(): void {
    const { machine, locks } = this.#options;
    for (const lock of machine.twoPhase.locks) {
      if (locks.ageMs(lock) >= longMs && !this.#asking.has(lock.number)) this.#ask(lock);
    }
  }

  #ask({ number, batchId, coordinator }: SlotLock): void {
    const { log, group, cluster } = this.#options;
    this.#asking.add(number);
    const done = (): void => void this.#asking.delete(number);
    const onAnswer = (answer: Reply): void => {
      if (answer !== never || !log.isServing) return done();
      log.propose(twoPhaseArgs.release(packRelease({ lock: number, parts: [] })), done);
    };
    // A group is removed only when all its commits are acknowledged.
    if (cluster.wasRemoved(coordinator)) onAnswer(never);
    else log.send(coordinator, { kind: 'ask', batchId, group, lock: number }, onAnswer);
  }
}

function keysAt({ commands }: DecodedTransaction, indexes: readonly number[]): NamedKey[] {
  return indexes.map((index) => {
    const command = commands[index];
    if (command?.args[1] === undefined) throw new FrameError('a part lacks a written key');
    return { db: command.db, name: command.args[1] };
  });
}

/** Throws `FrameError`: corrected parts are executed like prepared ones. */
function checkCommit(packed: Buffer): void {
  try {
    for (const record of readRelease(packed).corrected.values()) slotsOf(readTransaction(record));
  } catch {
    throw new FrameError('a commit is malformed');
  }
}

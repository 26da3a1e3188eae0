// The leader of a group lends slots to rounds, and gets them back.
//
//   hold ─▶ parts that cannot run here are refused at once ─▶ entry ─▶ trial ─▶ answer
//   retry ─▶ trial of the corrected parts ─▶ answer
//   release ─▶ entry ─▶ answer
//   a loan that lasts ─▶ ask the crossing group ──never──▶ release, with no part
//
// No timeout frees a slot: the crossing group may have decided, and answered its clients.

import type { Reply } from '../../../resp/index.js';
import {
  type Loan,
  type PartOutcome,
  packRelease,
  recordBudgetApplyVersion,
  roundArgs,
  roundsApplyVersion,
  type SqliteStateMachine,
} from '../../../sqlite-sm/index.js';
import type { ClusterView } from '../../cluster/index.js';
import { FrameError, slotsOf, uncertainReply, versionOf } from '../../link/index.js';
import {
  isKeylessCall,
  keylessNeedsUpgrade,
  readTransaction,
  slotsInRanges,
} from '../../transactions/index.js';
import type { Room } from '../capacity/room.js';
import type { CommandVersions } from '../group-version.js';
import type { CrossGroupCall } from '../sessions/cross-group-requests.js';
import type { CommitLog } from './commit-log.js';
import {
  type AskedPart,
  type CommitMessage,
  never,
  notSupported,
  type Prepared,
  type PrepareMessage,
  packPrepared,
  packRetried,
  type RetryMessage,
} from './messages.js';
import { longMs, type SlotLocks } from './slot-locks.js';

export interface ParticipantOptions {
  readonly group: number;
  readonly machine: Pick<SqliteStateMachine, 'rounds' | 'timeMs'>;
  readonly log: CommitLog;
  readonly held: SlotLocks;
  /** Whether the group owns a slot, and is not handing it over. */
  readonly owns: (slot: number) => boolean;
  /** As in `LinkGroup`. */
  readonly ownerOf: (slot: number) => number | undefined;
  readonly versions: CommandVersions;
  readonly room: Pick<Room, 'refusal' | 'shortage'>;
  readonly cluster: Pick<ClusterView, 'wasRemoved'>;
  /** Commands that waited for slots may go on. */
  readonly onFree: () => void;
}

const later: PartOutcome = { kind: 'later' };
const noContents = Buffer.alloc(0);

export class Participant {
  readonly #options: ParticipantOptions;
  /** Loans that are being asked about, or released after "never". */
  readonly #asking = new Set<number>();
  /** By loan: reports its last trial. With guesses, only the release shows which one that is. */
  readonly #reports = new Map<number, () => void>();

  constructor(options: ParticipantOptions) {
    this.#options = options;
  }

  hold(call: CrossGroupCall, message: PrepareMessage): void {
    const { log, held, versions } = this.#options;
    const checked = message.parts.map((part) => this.#check(part));
    const version = checked.reduce((max, part) => Math.max(max, part.version), roundsApplyVersion);
    if (!versions.has(version)) return call.answer(notSupported);
    const places: number[] = [];
    const parts: Buffer[] = [];
    const slots = new Set<number>();
    for (const [at, { refusal, slots: ofPart }] of checked.entries()) {
      places.push(refusal === undefined ? parts.push(message.parts[at]!.record) - 1 : -1);
      if (refusal === undefined) for (const slot of ofPart) slots.add(slot);
    }
    const answer = (loan: Loan | undefined): void => {
      const { machine, room } = this.#options;
      const fetchedFrom = places.filter(
        (place, at) => place >= 0 && at < message.fetchedFrom,
      ).length;
      const trial = loan && machine.rounds.try(loan, fetchedFrom);
      if (trial !== undefined && message.hasGuesses) this.#reports.set(loan!.number, trial.report);
      else trial?.report();
      const outcomes = checked.map(({ refusal }, at) => refusal ?? trial?.outcomes[places[at]!]);
      call.answer(
        packPrepared({
          loan: loan?.number ?? 0,
          timeMs: loan?.timeMs ?? 0,
          applyVersion: loan?.applyVersion ?? 0,
          shortage: room.shortage,
          places,
          outcomes: outcomes.map((outcome) => outcome ?? later),
          contents: trial?.contents ?? noContents,
          moved: this.#movedOf(checked.flatMap((part) => (part.refusal ? part.slots : []))),
        }),
      );
    };
    if (parts.length === 0) return answer(undefined);
    const { round, crossingGroup, stampMs } = message;
    const list = [...slots];
    const allowsCorrections = message.hasGuesses && versions.has(recordBudgetApplyVersion);
    versions.use(Math.max(version, allowsCorrections ? recordBudgetApplyVersion : 0));
    log.hear(stampMs);
    held.close(list);
    log.propose(roundArgs.hold({ round, crossingGroup, slots: list, parts }), (number) => {
      held.open(list);
      const loan = this.#options.machine.rounds.loans.find((each) => each.number === number);
      if (loan === undefined) this.#options.onFree();
      if (!call.link.isClosed) answer(loan);
    });
  }

  /** Throws as `#check`. */
  retry(call: CrossGroupCall, { loan: number, fetchedFrom, corrected }: RetryMessage): void {
    const { log, machine } = this.#options;
    // Throws for an invalid part, as `#check` does.
    for (const record of corrected.values()) slotsOf(readTransaction(record));
    log.atTurnEnd(() => {
      const loan = machine.rounds.loans.find((each) => each.number === number);
      if (loan === undefined || !log.isServing) return call.answer(uncertainReply);
      const parts = loan.parts.map((part, place) => corrected.get(place) ?? part);
      const trial = machine.rounds.try({ ...loan, parts }, fetchedFrom);
      this.#reports.set(number, trial.report);
      call.answer(packRetried(trial));
    });
  }

  #movedOf(slots: readonly number[]): Prepared['moved'] {
    const { owns, ownerOf } = this.#options;
    return [...new Set(slots)].flatMap((slot) => {
      const group = owns(slot) ? 0 : (ownerOf(slot) ?? 0);
      return group === 0 ? [] : [[slot, group] as const];
    });
  }

  /** Throws `FrameError`: an entry with an invalid part would end every replica. */
  #check({ record, isGrowing, locked }: AskedPart) {
    const { owns, held, room, versions } = this.#options;
    const part = readTransaction(record);
    const hasKeyless = part.commands.some(isKeylessCall);
    if (hasKeyless && locked.length === 0) throw new FrameError('a part names no keys');
    if (hasKeyless && !versions.has(recordBudgetApplyVersion)) {
      const refusal: PartOutcome = { kind: 'refused', reply: keylessNeedsUpgrade };
      return { slots: [], refusal, version: roundsApplyVersion };
    }
    const slots = [...slotsOf(part), ...slotsInRanges(locked)];
    const isFree = slots.every((slot) => owns(slot) && !held.has(slot));
    const reply = isGrowing ? room.refusal : undefined;
    const refusal: PartOutcome | undefined = !isFree ? later : reply && { kind: 'refused', reply };
    const version = hasKeyless ? recordBudgetApplyVersion : 1;
    return { slots, refusal, version: Math.max(version, versionOf(part, record.length)) };
  }

  /** Also for a loan that is not known here: only an entry shows that no newer leader has it. */
  release(call: CrossGroupCall, { stampMs, release, authors }: CommitMessage): void {
    const { log, machine, versions } = this.#options;
    if (!versions.has(roundsApplyVersion)) return call.answer(uncertainReply);
    // The coordinator has one batch at a time, so this ends the trials.
    for (const report of this.#reports.values()) report();
    this.#reports.clear();
    versions.use(roundsApplyVersion);
    log.hear(stampMs);
    const answer = (reply: Reply | undefined): void =>
      call.answer(typeof reply === 'number' ? machine.timeMs : uncertainReply);
    log.propose(roundArgs.release(release), answer, authors);
  }

  /** To be called every so often while this replica serves. */
  look(): void {
    const { machine, held } = this.#options;
    for (const loan of machine.rounds.loans) {
      if (held.ageMs(loan) >= longMs && !this.#asking.has(loan.number)) this.#ask(loan);
    }
  }

  #ask({ number, round, crossingGroup }: Loan): void {
    const { log, group, cluster } = this.#options;
    this.#asking.add(number);
    const done = (): void => void this.#asking.delete(number);
    const onAnswer = (answer: Reply): void => {
      if (answer !== never || !log.isServing) return done();
      log.propose(roundArgs.release(packRelease({ loan: number, parts: [] })), done);
    };
    // A group is removed only when it owes nothing.
    if (cluster.wasRemoved(crossingGroup)) onAnswer(never);
    else log.send(crossingGroup, { kind: 'ask', round, group, loan: number }, onAnswer);
  }
}

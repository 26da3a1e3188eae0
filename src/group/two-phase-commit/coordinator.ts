// Leads rounds, while this replica leads the crossing group (README.md).
//
//   requests gather ─▶ hold ─▶ decide ─▶ answer the proxies, release ─▶ the next round
//   what an earlier leader has decided: its releases are sent again until they are answered
//
// What is known here of a round ends with the term. Only the log says that a round takes effect.

import type { Reply } from '../../../resp/index.js';
import {
  type Debt,
  type Decision,
  packRelease,
  roundArgs,
  roundsApplyVersion,
  type SqliteStateMachine,
} from '../../../sqlite-sm/index.js';
import type { ClusterView } from '../../cluster/index.js';
import { uncertainReply, unknownElsewhereReply } from '../../link/index.js';
import {
  answerFor,
  type CoordinatorRequest,
  divide,
  notKnown,
  notReached,
  Placeholders,
  putOff,
  readRequest,
} from '../../transactions/index.js';
import type { CommandVersions } from '../group-version.js';
import { type Procedure, runProcedure, wait } from '../procedure.js';
import type { CrossGroupCall } from '../sessions/cross-group-requests.js';
import { type Authors, authorsIn, noAuthors } from './authors.js';
import { Batch, type BatchRequest } from './batch.js';
import type { CommitLog } from './commit-log.js';
import { decisionTooLong, fitsLog } from './decision-size.js';
import {
  type AskMessage,
  never,
  notSupported,
  readPrepared,
  readRetried,
  underWay,
} from './messages.js';

export interface CoordinatorOptions {
  readonly group: number;
  readonly machine: Pick<
    SqliteStateMachine,
    'rounds' | 'applyVersion' | 'ownedSlots' | 'onScriptMessage'
  >;
  readonly log: CommitLog;
  readonly versions: CommandVersions;
  readonly cluster: ClusterView;
  readonly monotonicMs: () => number;
  /** Returns a name that no other round has. */
  readonly drawName: () => string;
}

/** What a round takes of the requests that wait. A longer one goes alone. */
const commandsMax = 2000;
const bytesMax = 1024 * 1024;
/** One that needs contents has a round of its own after so many conflicts with others. */
const conflictsMax = 3;
/** For so long after a group could not take corrected parts, element moves copy their keys. */
const copyingMs = 1000;
const noDecision: Decision = { paid: [], debts: [], commands: [], scripts: [] };

export class Coordinator {
  /** Rounds that were decided here. */
  decidedCount = 0;
  readonly #options: CoordinatorOptions;
  #waiting: (CoordinatorRequest & { readonly call: CrossGroupCall })[] = [];
  #isWorking = false;
  #copiesUntilMs = Number.NEGATIVE_INFINITY;
  /** The name of the round whose decision may still be appended. */
  #undecided: string | undefined;
  /** The groups whose answers are waited for, and what follows the last one. */
  #awaited: { readonly groups: Set<number>; readonly goOn: () => void } | undefined;
  /** Debts whose release is on its way, and those that the next decision forgets; by `idOf`. */
  readonly #sent = new Set<string>();
  readonly #paid = new Map<string, Pick<Debt, 'group' | 'loan'>>();

  constructor(options: CoordinatorOptions) {
    this.#options = options;
  }

  /** A round is under way, or releases are owed. */
  get hasOpenBatches(): boolean {
    return this.#isWorking || this.#options.machine.rounds.debts.length > 0;
  }

  onRequest(call: CrossGroupCall): void {
    const request = readRequest(call.body);
    this.#waiting.push({ ...request, call });
    if (this.#isWorking) return;
    this.#isWorking = true;
    const { log } = this.#options;
    log.atTurnEnd(() =>
      runProcedure(this.#work(), log, (error) => {
        this.#isWorking = false;
        if (error !== undefined) throw error;
      }),
    );
  }

  /**
   * A lender asks about its loan. The entry shows that no other replica leads, and when it is
   * applied, so is every decision that was appended before.
   */
  onAsk(call: CrossGroupCall, { round, group, loan }: AskMessage): void {
    const { log, machine, versions } = this.#options;
    if (!versions.has(roundsApplyVersion)) return call.answer(uncertainReply);
    versions.use(roundsApplyVersion);
    const wasUndecided = this.#undecided === round;
    log.propose(roundArgs.decide(noDecision), (reply) => {
      if (reply !== 1) return call.answer(uncertainReply);
      const isOwed = machine.rounds.debts.some(
        (debt) => debt.group === group && debt.loan === loan,
      );
      call.answer(wasUndecided || isOwed ? underWay : never);
    });
  }

  /** To be called every so often while this replica serves. */
  look(): void {
    const { log } = this.#options;
    const awaited = [...(this.#awaited?.groups ?? [])];
    // No round waits for an election while it holds slots of other groups.
    for (const group of awaited) if (!log.reaches(group)) this.#onAnswered(group);
    this.#payDebts();
    if (this.#isWorking || this.#paid.size === 0) return;
    log.propose(roundArgs.decide({ ...noDecision, paid: this.#takePaid() }), () => {});
  }

  /** This replica has ceased to serve. The links of the proxies have ended. */
  onDemoted(): void {
    this.#waiting = [];
    this.#paid.clear();
    for (const group of [...(this.#awaited?.groups ?? [])]) this.#onAnswered(group);
  }

  // ---------------------------------------------------------------------------- a round

  *#work(): Procedure {
    const { log, machine, versions } = this.#options;
    while (this.#waiting.length > 0 && log.isServing) {
      if (!versions.has(roundsApplyVersion)) {
        for (const { call } of this.#waiting.splice(0)) call.answer(notKnown);
      } else if (machine.applyVersion < roundsApplyVersion) {
        // The workbench runs commands in the version of the state.
        versions.use(roundsApplyVersion);
        yield* wait<unknown>((done) => log.propose(roundArgs.decide(noDecision), done));
      } else {
        const placeholders = new Placeholders();
        const entrants = this.#takeEntrants(placeholders);
        if (entrants.length > 0) yield* this.#lead(entrants, placeholders);
      }
    }
    for (const { call } of this.#waiting.splice(0)) call.link.destroy();
  }

  /** The first requests: numbers of a session have to be decided in their order. */
  #takeEntrants(placeholders: Placeholders): BatchRequest[] {
    const { log, machine, cluster, monotonicMs } = this.#options;
    const splitsMoves = monotonicMs() >= this.#copiesUntilMs;
    const entrants: BatchRequest[] = [];
    let [taken, commandCount, byteLength] = [0, 0, 0];
    for (const request of this.#waiting) {
      const { call, transaction, tries, history } = request;
      const forMoves = splitsMoves && history?.copiesKeys === false ? placeholders : undefined;
      const division = call.link.isClosed ? undefined : divide(transaction, cluster, forMoves);
      const conflicts = history?.conflicts ?? tries;
      const isAlone = division?.needsContents === true && conflicts >= conflictsMax;
      commandCount += transaction.commands.length;
      byteLength += call.body.length;
      const isFull = isAlone || commandCount > commandsMax || byteLength > bytesMax;
      if (isFull && entrants.length > 0) break;
      taken += 1;
      if (division?.refusal !== undefined) {
        call.answer(division.refusal);
        continue;
      }
      // Each is asked, so that all links open at once.
      const unreached = [...(division?.parts.keys() ?? [])].filter((group) => !log.reaches(group));
      // A group without slots may be removed as soon as it has no open round.
      if (division === undefined || unreached.length > 0 || machine.ownedSlots.length === 0) {
        call.answer(answerFor(request, notReached));
        continue;
      }
      entrants.push({ ...request, division });
      if (isAlone) break;
    }
    this.#waiting = this.#waiting.slice(taken);
    return entrants;
  }

  *#lead(entrants: readonly BatchRequest[], placeholders: Placeholders): Procedure {
    const round = new Batch(entrants, this.#options.log.nowMs(), placeholders);
    const { log, machine, monotonicMs, drawName } = this.#options;
    const { term } = log;
    this.#undecided = drawName();
    yield* this.#hold(round, this.#undecided);
    for (const heldMs = monotonicMs(); ; ) {
      if (!log.isServing || log.term !== term) return this.#abandon(round);
      const groups = round.corrections.next(monotonicMs() - heldMs);
      if (groups.length === 0) break;
      yield* this.#retry(round, groups);
    }
    if (round.corrections.hasMetOldGroup) this.#copiesUntilMs = monotonicMs() + copyingMs;
    const outcome = round.decide(() => machine.rounds.workbench, monotonicMs);
    const releases = [...outcome.releases].map(([group, release]) => {
      const isOwed = release.parts.length > 0 || release.contents !== undefined;
      return { group, loan: release.loan, release: packRelease(release), isOwed };
    });
    log.hear(round.timeMs);
    // Also for reads: a newer leader could have let one group go before another one held.
    const { commands, scripts } = outcome;
    const debts = releases.filter(({ isOwed }) => isOwed);
    const args = roundArgs.decide({ paid: this.#takePaid(), debts, commands, scripts });
    if (!fitsLog(args)) return this.#abortTooLong(entrants, releases);
    // Otherwise `look` could send them first, without their authors.
    for (const debt of debts) this.#sent.add(idOf(debt));
    const reply = yield* wait<Reply | undefined>((done) => log.propose(args, done));
    for (const debt of debts) this.#sent.delete(idOf(debt));
    if (reply !== 1) return this.#abandon(round);
    this.#undecided = undefined;
    this.decidedCount += 1;
    outcome.answer();
    for (const message of outcome.messages) machine.onScriptMessage?.(message);
    if (!log.isServing) return;
    // Commands that have waited for the slots come before the next round.
    const reached = releases.map(({ group }) => group).filter((group) => log.reaches(group));
    yield* this.#await(reached, (onAnswered) => {
      for (const release of releases) {
        const { group } = release;
        this.#release(release, () => onAnswered(group), authorsIn(group, entrants));
      }
    });
  }

  #hold(round: Batch, name: string): Procedure {
    const { log, cluster, group: crossingGroup } = this.#options;
    return this.#await([...round.asked.keys()], (onAnswered) => {
      const head = { kind: 'hold', round: name, crossingGroup, stampMs: log.nowMs() } as const;
      for (const [group, asked] of round.asked) {
        log.send(group, { ...head, ...asked }, (answer) => {
          const held = readPrepared(answer);
          for (const [slot, owner] of held?.moved ?? []) cluster.hearOwner([[slot, slot]], owner);
          if (onAnswered(group)) {
            if (held !== undefined) round.held.set(group, held);
            if (answer === notSupported || answer === unknownElsewhereReply)
              round.tooOld.add(group);
          } else if (held !== undefined && held.loan > 0 && log.isServing) {
            // The round goes on without this group.
            const release = packRelease({ loan: held.loan, parts: [] });
            this.#release({ group, loan: held.loan, release });
          }
        });
      }
    });
  }

  /** Another dry run, with corrected parts. It needs no entry: the slots stay held. */
  #retry({ asked, held, corrections }: Batch, groups: readonly number[]): Procedure {
    return this.#await(groups, (onAnswered) => {
      for (const group of groups) {
        const { loan, places } = held.get(group)!;
        const before = places.slice(0, asked.get(group)!.fetchedFrom);
        const fetchedFrom = before.filter((place) => place >= 0).length;
        const corrected = corrections.recordsOf(group);
        this.#options.log.send(group, { kind: 'retry', loan, fetchedFrom, corrected }, (answer) => {
          const retried = readRetried(answer);
          if (onAnswered(group) && retried !== undefined) corrections.onTried(group, retried);
        });
      }
    });
  }

  /** Unlocks the slots without a decision. Of several transactions, each may fit on its own. */
  #abortTooLong(entrants: readonly BatchRequest[], locks: readonly Debt[]): void {
    this.#undecided = undefined;
    for (const { group, loan } of locks) {
      this.#release({ group, loan, release: packRelease({ loan, parts: [] }) });
    }
    for (const { call } of entrants) call.answer(entrants.length === 1 ? decisionTooLong : putOff);
  }

  /** The lenders ask what has become of it. */
  #abandon(round: Batch): void {
    this.#undecided = undefined;
    round.abandon();
  }

  /**
   * Goes on when the groups have answered or cannot be reached. `onAnswered` returns false when the
   * group is not waited for any more.
   */
  #await(
    list: readonly number[],
    ask: (onAnswered: (group: number) => boolean) => void,
  ): Procedure {
    return wait((goOn) => {
      const awaited = { groups: new Set(list), goOn };
      this.#awaited = awaited;
      ask((group) => this.#awaited === awaited && this.#onAnswered(group));
      if (list.length === 0) goOn();
    });
  }

  #onAnswered(group: number): boolean {
    const awaited = this.#awaited;
    if (awaited?.groups.delete(group) !== true) return false;
    if (awaited.groups.size === 0) awaited.goOn();
    return true;
  }

  // ---------------------------------------------------------------------------- releases

  #payDebts(): void {
    const { machine, cluster } = this.#options;
    for (const debt of machine.rounds.debts) {
      const id = idOf(debt);
      // A group is removed only without slots, so it has ended this loan and cannot answer now.
      if (cluster.wasRemoved(debt.group)) this.#paid.set(id, debt);
      else if (!this.#sent.has(id) && !this.#paid.has(id)) this.#release(debt);
    }
  }

  #release({ group, loan, release }: Debt, done?: () => void, authors: Authors = noAuthors): void {
    const { log, machine } = this.#options;
    const id = idOf({ group, loan });
    this.#sent.add(id);
    log.send(group, { kind: 'release', stampMs: log.nowMs(), release, authors }, (answer) => {
      this.#sent.delete(id);
      const isOwed = machine.rounds.debts.some((debt) => idOf(debt) === id);
      if (typeof answer === 'number' && isOwed && log.isServing) {
        log.hear(answer);
        this.#paid.set(id, { group, loan });
      }
      done?.();
    });
  }

  #takePaid(): Pick<Debt, 'group' | 'loan'>[] {
    const paid = [...this.#paid.values()];
    this.#paid.clear();
    return paid;
  }
}

function idOf({ group, loan }: Pick<Debt, 'group' | 'loan'>): string {
  return `${group} ${loan}`;
}

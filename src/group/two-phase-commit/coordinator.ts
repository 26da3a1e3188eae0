// The coordinator of two-phase commit, active while this replica leads its group (README.md).
//
//   collect requests ─▶ prepare ─▶ decide ─▶ answer the proxies ─▶ commit or abort
//   the next batch overlaps the commits, unless it needs their slots
//   commits decided by an earlier leader are resent until they are acknowledged
//
// The in-memory state of a batch is valid for one term. Only the log says that a batch commits.

import assert from 'node:assert/strict';
import type { Reply } from '../../../resp/internal.js';
import {
  applyVersionMax,
  changesOnlyCatalog,
  type Decision,
  featureVersions,
  type ImportState,
  importRefusal,
  isOfImporter,
  type MachineListener,
  packRelease,
  type SqliteStateMachine,
  twoPhaseArgs,
  type UnacknowledgedCommit,
} from '../../../sqlite-sm/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import {
  commandOf,
  needsUpgradeReply,
  uncertainReply,
  unknownElsewhereReply,
  versionOfCalls,
  versionOfTransaction,
} from '../../link/index.js';
import {
  answerFor,
  type CoordinatorRequest,
  deferred,
  divide,
  mustCopy,
  notKnown,
  notReached,
  Placeholders,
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
import { changesFeeds, ReportedKeys } from './reported-keys.js';
import { UnlockingSlots } from './unlocking-slots.js';

export interface CoordinatorOptions {
  readonly group: number;
  readonly machine: Pick<
    SqliteStateMachine,
    'twoPhase' | 'applyVersion' | 'ownedSlots' | 'feeds' | 'importState'
  >;
  /** Receives what the scripts of a committed batch have published. */
  readonly listener: Pick<MachineListener, 'onScriptMessage'>;
  readonly log: CommitLog;
  readonly versions: CommandVersions;
  readonly cluster: ClusterView;
  readonly monotonicMs: () => number;
  /** Returns a globally unique ID. */
  readonly newBatchId: () => string;
}

/** Limits of a batch. A larger request runs alone. */
const commandsMax = 2000;
const bytesMax = 1024 * 1024;
/** A transaction that copies keys runs alone after this many conflicts. */
const conflictsMax = 3;
/** For so long after a group could not take corrected parts, element moves copy their keys. */
const copyingMs = 1000;
const noDecision: Decision = { acknowledged: [], unacknowledged: [], commands: [], scripts: [] };

export class Coordinator {
  /** Batches that were decided here. */
  decidedCount = 0;
  readonly #options: CoordinatorOptions;
  #waiting: (CoordinatorRequest & { readonly call: CrossGroupCall })[] = [];
  #isWorking = false;
  #copiesUntilMs = Number.NEGATIVE_INFINITY;
  /** The ID of the batch whose decision may still be appended. */
  #undecided: string | undefined;
  /** The groups that have yet to answer, and the continuation after the last answer. */
  #awaited: { readonly groups: Set<number>; readonly resume: () => void } | undefined;
  /** Commits in flight, and acknowledged ones that the next decision forgets; by `idOf`. */
  readonly #inFlight = new Set<string>();
  readonly #acknowledged = new Map<string, Pick<UnacknowledgedCommit, 'group' | 'lock'>>();
  readonly #unlocking = new UnlockingSlots(() => this.#wake());

  constructor(options: CoordinatorOptions) {
    this.#options = options;
  }

  /** A batch is in progress, or the state has unacknowledged commits. */
  get hasOpenBatches(): boolean {
    return this.#isBusy || this.#options.machine.twoPhase.unacknowledged.length > 0;
  }

  get #isBusy(): boolean {
    return this.#isWorking || !this.#unlocking.isEmpty;
  }

  onRequest(call: CrossGroupCall): void {
    const request = readRequest(call.body);
    this.#waiting.push({ ...request, call });
    this.#wake();
  }

  #wake(): void {
    if (this.#isWorking || this.#waiting.length === 0) return;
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
   * An in-doubt participant asks for the outcome. The empty decision confirms leadership, and once
   * it is applied, so is every decision appended before it.
   */
  onAsk(call: CrossGroupCall, { batchId, group, lock }: AskMessage): void {
    const { log, machine, versions } = this.#options;
    if (!versions.has(featureVersions.twoPhaseCommit)) return call.answer(uncertainReply);
    versions.use(featureVersions.twoPhaseCommit);
    const wasUndecided = this.#undecided === batchId;
    log.propose(twoPhaseArgs.decide(noDecision), (reply) => {
      if (reply !== 1) return call.answer(uncertainReply);
      const needsAck = machine.twoPhase.unacknowledged.some(
        (commit) => commit.group === group && commit.lock === lock,
      );
      call.answer(wasUndecided || needsAck ? underWay : never);
    });
  }

  /** Called periodically while this replica serves. */
  look(): void {
    const { log } = this.#options;
    const awaited = [...(this.#awaited?.groups ?? [])];
    // A batch must not wait for an election while it holds locks in other groups.
    for (const group of awaited) if (!log.reaches(group)) this.#onAnswered(group);
    this.#unlocking.keep((group) => log.reaches(group));
    this.#resendCommits();
    if (this.#isBusy || this.#acknowledged.size === 0) return;
    log.propose(
      twoPhaseArgs.decide({ ...noDecision, acknowledged: this.#takeAcknowledged() }),
      () => {},
    );
  }

  /** This replica has stopped serving. The proxies' links are already closed. */
  onDemoted(): void {
    this.#waiting = [];
    this.#unlocking.keep(() => false);
    this.#acknowledged.clear();
    for (const group of [...(this.#awaited?.groups ?? [])]) this.#onAnswered(group);
  }

  // ---------------------------------------------------------------------------- a batch

  *#work(): Procedure {
    const { log, machine, versions } = this.#options;
    while (this.#waiting.length > 0 && log.isServing) {
      if (this.#unlocking.blocks(this.#waiting)) return;
      const version = this.#neededVersion();
      if (!versions.has(featureVersions.twoPhaseCommit)) {
        for (const { call } of this.#waiting.splice(0)) call.answer(notKnown);
      } else if (machine.applyVersion < version) {
        // The scratch keyspace runs commands in the apply version of the state.
        versions.use(version);
        yield* wait<unknown>((done) => log.propose(twoPhaseArgs.decide(noDecision), done));
      } else {
        const placeholders = new Placeholders();
        const requests = this.#takeRequests(placeholders);
        if (requests.length > 0) yield* this.#runBatch(requests, placeholders);
      }
    }
    for (const { call } of this.#waiting.splice(0)) call.link.destroy();
  }

  /** The highest that a waiting request needs, among those that all members know. */
  #neededVersion(): number {
    const { machine, versions } = this.#options;
    let needed = featureVersions.twoPhaseCommit;
    for (const { transaction } of machine.applyVersion < applyVersionMax ? this.#waiting : []) {
      const version = versionOfTransaction(transaction);
      if (version > needed && versions.has(version)) needed = version;
    }
    return needed;
  }

  /** Takes a prefix of the queue: the commands of a session must be decided in order. */
  #takeRequests(placeholders: Placeholders): BatchRequest[] {
    const { log, machine, cluster, monotonicMs } = this.#options;
    const splitsMoves = monotonicMs() >= this.#copiesUntilMs;
    const requests: BatchRequest[] = [];
    const reported = new ReportedKeys(machine);
    let [taken, commandCount, byteLength] = [0, 0, 0];
    for (const request of this.#waiting) {
      const { call, transaction, tries, history } = request;
      const forMoves = splitsMoves && history?.copiesKeys === false ? placeholders : undefined;
      const division = call.link.isClosed ? undefined : divide(transaction, cluster, forMoves);
      const conflicts = history?.conflicts ?? tries;
      const isAlone =
        (division?.needsContents === true && conflicts >= conflictsMax) || changesFeeds(request);
      commandCount += transaction.commands.length;
      byteLength += call.body.length;
      const isFull = isAlone || commandCount > commandsMax || byteLength > bytesMax;
      const isRepeated = division !== undefined && !reported.add(request, division);
      if ((isFull || isRepeated) && requests.length > 0) break;
      taken += 1;
      if (division !== undefined && reported.mustSeparate(request, division)) {
        call.answer(mustCopy);
        continue;
      }
      const { importState } = machine;
      const isLockedOut = importState !== undefined && hasClientWrites(request, importState);
      const refusal = isLockedOut ? importRefusal(importState) : division?.refusal;
      if (refusal !== undefined) {
        call.answer(refusal);
        continue;
      }
      if (division?.needsContents && versionOfCalls(transaction.commands) > machine.applyVersion) {
        call.answer(needsUpgradeReply);
        continue;
      }
      // No short circuit, so that all links open at once.
      const unreached = [...(division?.parts.keys() ?? [])].filter((group) => !log.reaches(group));
      // A group without slots may be removed as soon as it has no open batch.
      if (division === undefined || unreached.length > 0 || machine.ownedSlots.length === 0) {
        call.answer(answerFor(request, notReached));
        continue;
      }
      requests.push({ ...request, division });
      if (isAlone) break;
    }
    this.#waiting = this.#waiting.slice(taken);
    return requests;
  }

  *#runBatch(requests: readonly BatchRequest[], placeholders: Placeholders): Procedure {
    assert(this.#undecided === undefined, 'only one batch is undecided at a time');
    this.#unlocking.onBatchStarted();
    const batch = new Batch(requests, this.#options.log.nowMs(), placeholders);
    const { log, machine, monotonicMs, newBatchId } = this.#options;
    const { term } = log;
    this.#undecided = newBatchId();
    yield* this.#prepare(batch, this.#undecided);
    for (const preparedMs = monotonicMs(); ;) {
      if (!log.isServing || log.term !== term) return this.#abandon(batch);
      const groups = batch.corrections.next(monotonicMs() - preparedMs);
      if (groups.length === 0) break;
      yield* this.#retry(batch, groups);
    }
    if (batch.corrections.hasMetOldGroup) this.#copiesUntilMs = monotonicMs() + copyingMs;
    const outcome = batch.decide(() => machine.twoPhase.workbench, monotonicMs);
    const releases = [...outcome.releases].map(([group, release]) => {
      const needsAck = release.parts.length > 0 || release.contents !== undefined;
      return { group, lock: release.lock, release: packRelease(release), needsAck };
    });
    log.hear(batch.timeMs);
    // Reads need an entry too: a newer leader could have unlocked one group before another locked.
    const { commands, scripts } = outcome;
    const unacknowledged = releases.filter(({ needsAck }) => needsAck);
    const args = twoPhaseArgs.decide({
      acknowledged: this.#takeAcknowledged(),
      unacknowledged,
      commands,
      scripts,
    });
    if (!fitsLog(args)) return this.#abortTooLong(requests, releases);
    // Otherwise `look` could send them first, without their authors.
    for (const commit of unacknowledged) this.#inFlight.add(idOf(commit));
    assert(log.term === term, 'a batch is decided in the term in which it began');
    const reply = yield* wait<Reply | undefined>((done) => log.propose(args, done));
    for (const commit of unacknowledged) this.#inFlight.delete(idOf(commit));
    if (reply !== 1) return this.#abandon(batch);
    this.#undecided = undefined;
    this.decidedCount += 1;
    outcome.answer();
    for (const message of outcome.messages) this.#options.listener.onScriptMessage(message);
    if (!log.isServing) return;
    for (const release of releases) {
      const { group } = release;
      const slots = requests.flatMap(({ division }) => division.parts.get(group)?.slots ?? []);
      const done = log.reaches(group) ? this.#unlocking.add(group, slots) : undefined;
      this.#sendDecision(release, done, authorsIn(group, requests));
    }
  }

  #prepare(batch: Batch, name: string): Procedure {
    const { log, cluster, group: coordinator } = this.#options;
    return this.#await([...batch.prepares.keys()], (onAnswered) => {
      const head = {
        kind: 'hold',
        batchId: name,
        coordinator,
        stampMs: log.nowMs(),
      } as const;
      for (const [group, body] of batch.prepares) {
        log.send(group, { ...head, ...body }, (answer) => {
          const vote = readPrepared(answer);
          for (const [slot, owner] of vote?.moved ?? []) cluster.hearOwner([[slot, slot]], owner);
          if (onAnswered(group)) {
            if (vote !== undefined) batch.votes.set(group, vote);
            if (answer === notSupported || answer === unknownElsewhereReply)
              batch.unsupported.add(group);
          } else if (vote !== undefined && vote.lock > 0 && log.isServing) {
            // A late vote: the batch has continued without this group, so abort there.
            const release = packRelease({ lock: vote.lock, parts: [] });
            this.#sendDecision({ group, lock: vote.lock, release });
          }
        });
      }
    });
  }

  /** Another dry run, with corrected parts. It needs no entry: the slots stay locked. */
  #retry({ prepares, votes, corrections }: Batch, groups: readonly number[]): Procedure {
    return this.#await(groups, (onAnswered) => {
      for (const group of groups) {
        const { lock, places } = votes.get(group)!;
        const before = places.slice(0, prepares.get(group)!.fetchedFrom);
        const fetchedFrom = before.filter((place) => place >= 0).length;
        const corrected = corrections.recordsOf(group);
        this.#options.log.send(group, { kind: 'retry', lock, fetchedFrom, corrected }, (answer) => {
          const retried = readRetried(answer);
          if (onAnswered(group) && retried !== undefined) corrections.onDryRun(group, retried);
        });
      }
    });
  }

  /** Unlocks the slots without a decision. Of several transactions, each may fit on its own. */
  #abortTooLong(requests: readonly BatchRequest[], locks: readonly UnacknowledgedCommit[]): void {
    this.#undecided = undefined;
    for (const { group, lock } of locks) {
      this.#sendDecision({ group, lock, release: packRelease({ lock, parts: [] }) });
    }
    for (const { call } of requests)
      call.answer(requests.length === 1 ? decisionTooLong : deferred);
  }

  /** Sends no abort: the decision may be in the log. Participants ask for the outcome. */
  #abandon(batch: Batch): void {
    this.#undecided = undefined;
    batch.abandon();
  }

  /**
   * Resumes when every group has answered or is unreachable. `onAnswered` returns false for a group
   * that is no longer awaited.
   */
  #await(
    list: readonly number[],
    ask: (onAnswered: (group: number) => boolean) => void,
  ): Procedure {
    assert(!this.#awaited?.groups.size, 'a phase starts only after the previous one is complete');
    return wait((resume) => {
      const awaited = { groups: new Set(list), resume };
      this.#awaited = awaited;
      ask((group) => this.#awaited === awaited && this.#onAnswered(group));
      if (list.length === 0) resume();
    });
  }

  #onAnswered(group: number): boolean {
    const awaited = this.#awaited;
    if (awaited?.groups.delete(group) !== true) return false;
    if (awaited.groups.size === 0) awaited.resume();
    return true;
  }

  // ---------------------------------------------------------------------------- commits

  #resendCommits(): void {
    const { machine, cluster } = this.#options;
    for (const commit of machine.twoPhase.unacknowledged) {
      const id = idOf(commit);
      // A removed group had no slots, so it has released this lock, and it cannot answer now.
      if (cluster.wasRemoved(commit.group)) this.#acknowledged.set(id, commit);
      else if (!this.#inFlight.has(id) && !this.#acknowledged.has(id)) this.#sendDecision(commit);
    }
  }

  #sendDecision(
    { group, lock, release }: UnacknowledgedCommit,
    done?: () => void,
    authors: Authors = noAuthors,
  ): void {
    const { log, machine } = this.#options;
    const id = idOf({ group, lock });
    this.#inFlight.add(id);
    log.send(group, { kind: 'release', stampMs: log.nowMs(), release, authors }, (answer) => {
      this.#inFlight.delete(id);
      const needsAck = machine.twoPhase.unacknowledged.some((commit) => idOf(commit) === id);
      if (typeof answer === 'number' && needsAck && log.isServing) {
        log.hear(answer);
        this.#acknowledged.set(id, { group, lock });
      }
      done?.();
    });
  }

  #takeAcknowledged(): Pick<UnacknowledgedCommit, 'group' | 'lock'>[] {
    const acknowledged = [...this.#acknowledged.values()];
    this.#acknowledged.clear();
    return acknowledged;
  }
}

/** An importer creates and drops indexes with the commands of clients. */
function hasClientWrites({ transaction }: CoordinatorRequest, state: ImportState): boolean {
  return transaction.commands.some((each) => {
    const command = commandOf(each);
    if (!command.isWrite || isOfImporter(command)) return false;
    return state.isFailback === true || !changesOnlyCatalog(each.args);
  });
}

function idOf({ group, lock }: Pick<UnacknowledgedCommit, 'group' | 'lock'>): string {
  return `${group} ${lock}`;
}

// Commands and transactions whose keys are in several groups, at a proxy. See ../README.md.
//
//   reads ───────────────▶ all groups at once (moment-reads.ts) ──keys have changed──┐
//   writes, EXEC ─▶ the lane of the client ─▶ the coordinator ◀──────────────────────┘
//                          ▲──────── deferred ────────┘
//
// A batch may defer any transaction, so a client has one under way at a time. What it has sent
// meanwhile follows as one transaction, as far as that gives the same replies.

import type { Timers } from '../../../../raft/internal.js';
import {
  type ErrorReply,
  errorReply,
  isErrorReply,
  type Reply,
} from '../../../../resp/internal.js';
import {
  addPermissions,
  crossGroupArgumentsMax as argumentsMax,
  beyondBatch,
  beyondBudget,
  commandByteLength,
  encodeCommand,
  featuresAt,
  featureVersions,
  crossGroupKeysMax as keysMax,
  readKind,
  replyTooLong,
  transactionKind,
} from '../../../../sqlite-sm/internal.js';
import { type ClusterView, coordinatorOf } from '../../../cluster/index.js';
import {
  type Caller,
  clusterDownReply,
  crossSlotReply,
  decodeOwn,
  frameKind,
  GroupCommands,
  type GroupLink,
  type GroupLinkOptions,
  otherIdOf,
  type PendingCommand,
  type PendingRead,
  refusedUnheardReply,
  slotsOf,
  unansweredBytesMax,
  unknownElsewhereReply,
  versionOfTransaction,
  WatchRead,
} from '../../../link/index.js';
import {
  type Division,
  deferred,
  divide,
  hasWrites,
  isKeylessCall,
  keylessNeedsUpgrade,
  mustCopy,
  notKnown,
  notReached,
  Placeholders,
  packRequest,
  readAnswer,
} from '../../../transactions/index.js';
import type { SpreadOf } from '../../routing-policy.js';
import { type Asked, argumentCountOf, askedBy, type Job, keyCountOf } from './jobs.js';
import { MomentReads } from './moment-reads.js';
import { ReadOrder } from './read-order.js';
import { sendParts, watchInGroups } from './separate-parts.js';

/** Stands for the slots of a command when they are in several groups. */
export const crossGroupSlot = -1;

export interface CrossGroupOptions
  extends Pick<
    GroupLinkOptions,
    | 'connect'
    | 'incarnation'
    | 'server'
    | 'monotonicMs'
    | 'settings'
    | 'scripts'
    | 'settle'
    | 'onAnswers'
    | 'onSpace'
    | 'onEvent'
  > {
  readonly view: ClusterView;
  readonly timers: Pick<Timers, 'atTurnEnd' | 'every'>;
  /** The link of all other commands. */
  readonly linkOf: (group: number) => GroupLink;
  readonly spreadOf: SpreadOf;
  /** As `settle`, which it may call later. */
  readonly settleJob: (job: Job, reply: Reply) => void;
}

class CrossGroupCounts {
  /** Commands and transactions that were answered: by two-phase commit, and by lock-free reads. */
  committed = 0;
  readAtOnce = 0;
  /** How often the coordinator has deferred one. */
  deferred = 0;
}

/** The commands of a client, in their order. */
interface Lane {
  readonly session: Caller | undefined;
  jobs: Job[];
}

const tooManyKeys = errorReply(
  `ERR A command or transaction over several groups can have up to ${keysMax} keys. Nothing was ` +
    'done. Give its keys one hash tag, or use a single-shard database (16 to 31)',
);
const tooManyArguments = errorReply(
  `ERR A transaction over several groups can have up to ${argumentsMax} arguments. Nothing was ` +
    'done. Give its keys one hash tag, or use a single-shard database (16 to 31)',
);
const beyondLimits = new Set([beyondBudget, beyondBatch, replyTooLong].map(({ text }) => text));

const jobsMax = 16 * 1024;
/** Commands, and their bytes, that follow as one transaction. */
const joinedCommandsMax = 1000;
const joinedBytesMax = 1024 * 1024;
/**
 * After so many tries without locks, a read goes to the coordinator. The first try often fails
 * only because this server did not know the groups' latest entries yet (moment-reads.ts).
 */
const readTriesMax = 3;
/** After so many tries, each further one waits for the next tick. */
const promptTriesMax = 3;
/** Two-phase commit is not tried for this long after a group has reported that it lacks it. */
const notKnownMs = 1000;

export class CrossGroupCommands {
  readonly counts = new CrossGroupCounts();
  readonly readOrder = new ReadOrder();
  /** Holds the record, at the offset that `reserve` returns. */
  buffer: Buffer = Buffer.alloc(0);
  readonly #options: CrossGroupOptions;
  readonly #reads: MomentReads;
  /** To the groups that have been the coordinator. */
  readonly #links = new Map<number, GroupCommands>();
  readonly #lanes = new Map<Caller, Lane>();
  /** Lanes that go on at the end of the turn, and at the next tick. */
  #ready: Lane[] = [];
  #resting: Lane[] = [];
  #jobCount = 0;
  #byteLength = 0;
  #isFull = false;
  #notKnownUntilMs = 0;

  constructor(options: CrossGroupOptions) {
    this.#options = options;
    this.#reads = new MomentReads(options.linkOf);
  }

  /** False during an upgrade: then commands are split as far as they can be, and are not atomic. */
  get isUsable(): boolean {
    if (this.#notKnownUntilMs === 0) return true;
    if (this.#options.monotonicMs() >= this.#notKnownUntilMs) this.#notKnownUntilMs = 0;
    return this.#notKnownUntilMs === 0;
  }

  get hasSpace(): boolean {
    const hasSpace = this.#jobCount < jobsMax && this.#byteLength <= unansweredBytesMax;
    if (!hasSpace) this.#isFull = true;
    return hasSpace;
  }

  /** Whether writes or transactions of the client are not answered. */
  isBusyWith(session: Caller): boolean {
    return this.#lanes.size > 0 && this.#lanes.has(session);
  }

  /**
   * The client that has sent the request with this sequence number. Undefined if the request is too
   * old, or if the links to two coordinators have both used the number.
   */
  sessionOf(number: number): Caller | undefined {
    const sessions = [...this.#links.values()].flatMap((link) => link.sessionOf(number) ?? []);
    return sessions.length === 1 ? sessions[0] : undefined;
  }

  /**
   * Reserves space in `buffer` for the record of a write or a transaction, which the caller fills.
   */
  reserve(byteLength: number, pending: PendingCommand): number {
    const { session } = pending.connection;
    const job = this.#jobOf(byteLength, pending);
    const lane = this.#lanes.get(session);
    if (lane !== undefined) lane.jobs.push(job);
    else this.#lanes.set(session, this.#goOnSoon({ session, jobs: [job] }));
    return 0;
  }

  /** `record`: that of the read, if it was sent to a group before. */
  requestRead(pending: PendingRead, record?: Buffer): void {
    if (pending instanceof WatchRead) return this.#watch(pending);
    const { database, permissions, args } = pending;
    const byteLength = record?.length ?? commandByteLength(args) + (permissions?.length ?? 0);
    const job = this.#jobOf(byteLength, pending);
    if (record !== undefined) job.record.set(record);
    else {
      encodeCommand(job.record, 0, readKind, database, args);
      if (permissions !== undefined) addPermissions(job.record, 0, permissions);
    }
    this.readOrder.onBegun(pending.connection.session, slotsOf(decodeOwn(job.record)));
    this.#goOnSoon({ session: undefined, jobs: [job] });
  }

  /** Called regularly, and when a link has opened. */
  tick(): void {
    for (const lane of this.#resting.splice(0)) this.#goOnSoon(lane);
  }

  stop(): void {
    this.#resting = [];
    this.#ready = [];
    for (const link of this.#links.values()) link.stop();
  }

  #jobOf(byteLength: number, pending: PendingCommand): Job {
    this.buffer = Buffer.allocUnsafe(byteLength);
    this.#jobCount += 1;
    this.#byteLength += byteLength;
    const { monotonicMs, settings } = this.#options;
    const startedMs = monotonicMs();
    const untilMs = startedMs + settings.electionHoldMs;
    const counts = { tries: 0, conflicts: 0, readTries: 0 };
    const ways = { isAlone: false, copiesKeys: false };
    return { pending, record: this.buffer, startedMs, untilMs, ...counts, ...ways };
  }

  #goOnSoon(lane: Lane): Lane {
    if (this.#ready.push(lane) > 1) return lane;
    this.#options.timers.atTurnEnd(() => {
      for (const each of this.#ready.splice(0)) this.#goOn(each);
      this.#options.onAnswers();
    });
    return lane;
  }

  // ---------------------------------------------------------------------------- one try

  #goOn(lane: Lane): void {
    const job = lane.jobs[0]!;
    const record = decodeOwn(job.record);
    // These limits come first, because the steps below take time for each key and argument.
    if (keyCountOf(record) > keysMax) return this.#split(lane, tooManyKeys, record);
    if (argumentCountOf(record) > argumentsMax) return this.#answer(lane, [tooManyArguments]);
    const asked = askedBy(record);
    const division = this.#divide(job, asked);
    if (division === undefined) return this.#rest(lane);
    if (division.refusal !== undefined) return this.#answer(lane, [division.refusal]);
    if (!this.isUsable) return this.#split(lane, crossSlotReply);
    const isKnown = this.#isKnown(asked, division);
    if (isKnown === undefined) return this.#rest(lane);
    if (!isKnown) return this.#answer(lane, [unknownElsewhereReply]);
    if (asked.commands.some(isKeylessCall)) return this.#askWithKeyless(lane, asked, division);
    const isRead = !hasWrites(asked) && !division.needsContents && job.readTries < readTriesMax;
    if (isRead) this.#read(lane, asked, division);
    else this.#ask(lane, division.needsContents ? [asked] : this.#joined(lane, asked));
  }

  /** A leader closes its link on an unknown command. Undefined until the links are open. */
  #isKnown(asked: Asked, { parts }: Division): boolean | undefined {
    const version = versionOfTransaction(asked);
    if (!featuresAt(version).versionCheckOverGroups) return true;
    const links = [this.#coordinatorLink(), ...[...parts.keys()].map(this.#options.linkOf)];
    for (const link of links) link?.wake();
    if (!links.every((link) => link?.isOpen)) return undefined;
    return links.every((link) => link!.knows(version));
  }

  /** As the coordinator will. */
  #divide({ copiesKeys }: Job, asked: Asked): Division | undefined {
    const splitsMoves =
      !copiesKeys &&
      hasWrites(asked) &&
      this.#coordinatorLink()?.knows(featureVersions.twoPhaseCorrections);
    return divide(asked, this.#options.view, splitsMoves ? new Placeholders() : undefined);
  }

  #read(lane: Lane, asked: Asked, division: Division): void {
    const job = lane.jobs[0]!;
    const links = [...division.parts.keys()].map(this.#options.linkOf);
    for (const link of links) if (!link.isOpen) link.wake();
    if (!links.every((link) => link.isOpen && link.hasSpace)) return this.#rest(lane);
    if (!links.every((link) => link.knows(featureVersions.twoPhaseCommit)))
      return this.#onNotKnown(lane);
    job.readTries += 1;
    this.#reads.read(job.pending, division, (replies) => {
      if (replies === undefined) return void this.#goOnSoon(lane);
      this.counts.readAtOnce += 1;
      this.#answerOrSplit(lane, [asked.replyOf(replies)]);
    });
  }

  /**
   * For a transaction with a command such as DBSIZE, which depends on all keys of a group. It goes
   * to the coordinator even if it only reads. A leader of release 0.5.0 does not know such requests
   * and would close its link, so the versions of all leaders are checked first.
   */
  #askWithKeyless(lane: Lane, asked: Asked, division: Division): void {
    const links = [...division.parts.keys()].map(this.#options.linkOf);
    for (const link of links) link.wake();
    if (!links.every((link) => link.isOpen)) return this.#rest(lane);
    // Older leaders lose the invalidations of a flush that is attributed to a client.
    const hasAuthor = links.every((link) => link.knows(featureVersions.attributedFlushes));
    if (links.every((link) => link.knows(featureVersions.twoPhaseKeyless)))
      this.#ask(lane, [asked], hasAuthor);
    else this.#answerOrSplit(lane, [keylessNeedsUpgrade]);
  }

  /** The first job of the lane, and those behind it that can be one transaction with it. */
  #joined({ jobs }: Lane, first: Asked): Asked[] {
    const joined = [first];
    if (jobs[0]!.isAlone || first.watched.length > 0 || first.abortsOnError) return joined;
    let commandCount = first.commands.length;
    let byteLength = jobs[0]!.record.length;
    for (let at = 1; at < jobs.length; at += 1) {
      const { record, isAlone } = jobs[at]!;
      byteLength += record.length;
      if (isAlone || byteLength > joinedBytesMax) break;
      const next = askedBy(decodeOwn(record));
      commandCount += next.commands.length;
      if (commandCount > joinedCommandsMax || next.watched.length > 0 || next.abortsOnError) break;
      if (next.commands.some(isKeylessCall)) break;
      const division = this.#divide(jobs[at]!, next);
      if (division?.needsContents !== false || this.#isKnown(next, division) !== true) break;
      joined.push(next);
    }
    return joined;
  }

  /** `joined`: the first jobs of the lane. */
  #ask(lane: Lane, joined: readonly Asked[], hasAuthor = true): void {
    const link = this.#coordinatorLink();
    if (link?.isOpen !== true) return this.#rest(lane);
    const commands = joined.flatMap((asked) => asked.commands);
    const job = lane.jobs[0]!;
    const history = link.knows(featureVersions.twoPhaseCorrections) ? job : undefined;
    const isJoined = joined.length > 1;
    const request = packRequest({ ...joined[0]!, commands, isJoined }, job.tries, history);
    const onAnswer = (answer: Reply): void => {
      if (answer === deferred) job.conflicts += 1;
      if (answer === deferred || answer === notReached || answer === refusedUnheardReply) {
        return this.#deferred(lane);
      }
      if (answer === notKnown || answer === unknownElsewhereReply) return this.#onNotKnown(lane);
      if (answer !== mustCopy) return this.#onAnswer(lane, joined, answer);
      job.copiesKeys = joined.length === 1;
      this.#separate(lane, joined.length);
    };
    link.call(frameKind.crossGroup, request, onAnswer, hasAuthor ? lane.session : undefined);
  }

  /** The first jobs of the lane had no effect, and are tried again one by one. */
  #separate(lane: Lane, count: number): void {
    for (const job of lane.jobs.slice(0, count)) job.isAlone = true;
    this.#goOnSoon(lane);
  }

  #onAnswer(lane: Lane, joined: readonly Asked[], answer: Reply): void {
    const { replies, refusals } = readAnswer(answer);
    const jobs = lane.jobs.slice(0, joined.length);
    if (jobs.length > 1 && isErrorReply(replies) && !replies.text.startsWith('UNCERTAIN')) {
      return this.#separate(lane, jobs.length);
    }
    const { session } = jobs[0]!.pending.connection;
    if (refusals.length > 0) this.#options.scripts?.onRefusals?.(session, refusals);
    // Invalidations of the keys come on other links, and may have overtaken this reply. So a
    // tracking client is told at once not to cache what it has read.
    for (const { pending } of jobs) if (pending.tracked) pending.tracked.isUntold = true;
    this.counts.committed += jobs.length;
    let end = 0;
    const own = joined.map(({ commands, replyOf }) => {
      end += commands.length;
      return replyOf(Array.isArray(replies) ? replies.slice(end - commands.length, end) : replies);
    });
    this.#answerOrSplit(lane, own);
  }

  /**
   * A lone MGET may have a longer reply than a transaction may, and old groups cannot lock
   * all slots for a flush. Such a command is split and sent to each group, instead of refused.
   */
  #answerOrSplit(lane: Lane, replies: readonly Reply[]): void {
    const { monotonicMs, settings } = this.#options;
    // The time that it has spent in a lane that moves is no time without a leader.
    const next = lane.jobs[replies.length];
    if (next !== undefined) next.untilMs = monotonicMs() + settings.electionHoldMs;
    const [reply] = replies as [Reply];
    const isTooLong = replies.length === 1 && isErrorReply(reply) && beyondLimits.has(reply.text);
    const isTooOld = isErrorReply(reply) && reply.text === keylessNeedsUpgrade.text;
    if (isTooOld || (isTooLong && !lane.jobs[0]!.pending.isWrite)) this.#split(lane, reply);
    else this.#answer(lane, replies);
  }

  #coordinatorLink(): GroupCommands | undefined {
    const { view, server, onAnswers } = this.#options;
    const group = coordinatorOf(view.map);
    if (group === undefined) return undefined;
    if (!this.#links.has(group)) {
      // A group expects the sequence numbers of a link's commands in the order of its log. The
      // coordinator logs these requests only when it has decided them, so they cannot share a link
      // with the commands that this server sends to the same group directly.
      const own = { group, server: otherIdOf(server), onAnswers, onOpen: () => this.tick() };
      this.#links.set(group, new GroupCommands({ ...this.#options, ...own }));
    }
    const link = this.#links.get(group)!;
    link.wake();
    return link;
  }

  // ---------------------------------------------------------------------------- outcomes

  #deferred(lane: Lane): void {
    const job = lane.jobs[0]!;
    job.tries += 1;
    this.counts.deferred += 1;
    if (job.tries <= promptTriesMax) this.#goOnSoon(lane);
    else this.#rest(lane);
  }

  /** The first job had no effect. It is tried again while there is time and a client. */
  #rest(lane: Lane): void {
    const { pending, untilMs } = lane.jobs[0]!;
    const isOver = pending.connection.isClosed || this.#options.monotonicMs() >= untilMs;
    if (isOver) this.#answer(lane, [clusterDownReply]);
    else this.#resting.push(lane);
  }

  /** Answers the first jobs of the lane. */
  #answer(lane: Lane, replies: readonly Reply[]): void {
    const jobs = lane.jobs.splice(0, replies.length);
    if (lane.jobs.length > 0) this.#goOnSoon(lane);
    else if (lane.session !== undefined) this.#lanes.delete(lane.session);
    for (const [at, job] of jobs.entries()) {
      const { pending, record } = job;
      this.#jobCount -= 1;
      this.#byteLength -= record.length;
      if (lane.session === undefined) this.readOrder.onAnswered(pending.connection.session);
      this.#options.settleJob(job, replies[at] as Reply);
    }
    const hasMuch = this.#jobCount > jobsMax / 2 || this.#byteLength > unansweredBytesMax / 2;
    if (!this.#isFull || hasMuch) return;
    this.#isFull = false;
    this.#options.timers.atTurnEnd(this.#options.onSpace);
  }

  #onNotKnown(lane: Lane): void {
    this.#notKnownUntilMs = this.#options.monotonicMs() + notKnownMs;
    this.#goOnSoon(lane);
  }

  /** As the dispatcher does while this is not usable. `refusal`: for what cannot be split. */
  #split(lane: Lane, refusal: ErrorReply, decoded = decodeOwn(lane.jobs[0]!.record)): void {
    const { pending } = lane.jobs[0]!;
    if (decoded.kind === transactionKind) return this.#answer(lane, [refusal]);
    const ways = { spreadOf: this.#options.spreadOf, linkTo: (slot: number) => this.#linkTo(slot) };
    const error = sendParts(pending, decoded, ways, (reply) => this.#answer(lane, [reply]));
    if (error !== undefined) this.#answer(lane, [error === crossSlotReply ? refusal : error]);
  }

  #watch(whole: WatchRead): void {
    const { settle, onAnswers, timers } = this.#options;
    const done = (reply: Reply): void => settle(whole, reply);
    const reply = watchInGroups(whole, (slot) => this.#linkTo(slot), done);
    if (reply === undefined) return;
    timers.atTurnEnd(() => {
      done(reply);
      onAnswers();
    });
  }

  #linkTo(slot: number): GroupLink | undefined {
    const owner = this.#options.view.ownerOf(slot);
    const link = owner && this.#options.linkOf(owner.group);
    link?.wake();
    return link;
  }
}

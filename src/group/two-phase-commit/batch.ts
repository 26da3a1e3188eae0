// One batch at the coordinator: what each participant is asked to prepare, and the decision that
// follows from their votes. It does no I/O.

import assert from 'node:assert/strict';
import {
  errorReply,
  isErrorReply,
  nullArrayReply,
  packedReplyLength,
  type Reply,
} from '../../../resp/internal.js';
import {
  type ChangedContents,
  canStoreKeys,
  type DecidedCommand,
  type Decision,
  keptReplyBytesMax,
  movesData,
  type NamedKey,
  type Release,
  type ScratchRunner,
  type Shortage,
  setShortage,
  slotOf,
  tooMuchContent,
} from '../../../sqlite-sm/internal.js';
import { isGrowing } from '../../link/index.js';
import {
  answerFor,
  type CoordinatorRequest,
  type Division,
  deferred,
  hasWrites,
  mustCopy,
  notKnown,
  notReached,
  type Part,
  type Placeholders,
  packAnswer,
  recordOf,
  recordWithUser,
} from '../../transactions/index.js';
import type { CrossGroupCall } from '../sessions/cross-group-requests.js';
import { Corrections } from './corrections.js';
import type { Prepared, PreparePart } from './messages.js';
import { judge } from './verdicts.js';

export interface BatchRequest extends CoordinatorRequest {
  readonly call: CrossGroupCall;
  readonly division: Division;
}

export interface Outcome extends Pick<Decision, 'commands' | 'scripts'> {
  /** The commit or abort for each participant that has locked slots. */
  readonly releases: ReadonlyMap<number, Release>;
  /** Called when the decision is applied. */
  readonly answer: () => void;
  readonly messages: ScratchRunner['messages'];
}

interface PrepareBody {
  readonly parts: PreparePart[];
  /** Parts from this index on list keys whose contents are fetched. */
  fetchedFrom: number;
  hasGuesses: boolean;
}

interface BatchItem extends BatchRequest {
  division: Division;
  /** By group: the index of this transaction's part in the prepare message. */
  readonly places: Map<number, number>;
  answer: Reply;
  commitsWrites: boolean;
}

/** Time limit in the scratch keyspace. The remaining transactions are deferred. */
const scratchMsMax = 50;
/** Replies in one decision. Those beyond it are lost with the leader. */
const keptBytesMax = 4 * keptReplyBytesMax;

export class Batch {
  /** By group. */
  readonly prepares = new Map<number, PrepareBody>();
  readonly votes = new Map<number, Prepared>();
  readonly corrections: Corrections;
  /** Groups with a member that may not support two-phase commit. */
  readonly unsupported = new Set<number>();
  readonly #items: readonly BatchItem[];
  readonly #beganMs: number;

  /** `nowMs`: the coordinator's time. `placeholders`: those of the divisions. */
  constructor(requests: readonly BatchRequest[], nowMs: number, placeholders: Placeholders) {
    this.#beganMs = nowMs;
    // Contents are fetched after the other parts have run. The transaction that was deferred most
    // often comes first, where it cannot conflict with an earlier one.
    const kindOf = ({ division }: BatchRequest): number => Number(division.needsContents);
    this.#items = requests
      .toSorted((a, b) => kindOf(a) - kindOf(b) || b.tries - a.tries)
      .map((request) => this.#add(request));
    this.corrections = new Corrections(this.#items, this.votes, placeholders);
  }

  #add(request: BatchRequest): BatchItem {
    const { division, transaction } = request;
    const places = new Map<number, number>();
    for (const [group, part] of division.parts) {
      const prepare = this.prepares.get(group) ?? { parts: [], fetchedFrom: 0, hasGuesses: false };
      this.prepares.set(group, prepare);
      places.set(group, prepare.parts.length);
      const mayGrow = division.needsContents
        ? transaction.commands.some(mayBringData)
        : part.isGrowing;
      const locked = [...part.locked].flat();
      prepare.parts.push({
        record: recordOf(part),
        isGrowing: mayGrow,
        locked,
        written: part.written,
      });
      if (!division.needsContents) prepare.fetchedFrom = prepare.parts.length;
      if (division.correct !== undefined) prepare.hasGuesses = true;
    }
    return { ...request, places, answer: deferred, commitsWrites: false };
  }

  /**
   * The latest time of the coordinator and the participants. A keyless script has no participant.
   */
  get timeMs(): number {
    let timeMs = this.#beganMs;
    for (const vote of this.votes.values()) timeMs = Math.max(timeMs, vote.timeMs);
    return timeMs;
  }

  /** Must run in the turn that appends the decision, because links may close. */
  decide(scratch: () => ScratchRunner, monotonicMs: () => number): Outcome {
    const verdicts = judge(
      this.#items.map((item) => ({
        abortingError: () =>
          item.abortsOnError ? this.#repliesOf(item).find(isErrorReply) : undefined,
        parts: item.division.parts,
        outcomeIn: (group) => this.#outcomeOf(item, group),
        mayCommit: !item.call.link.isClosed && !this.corrections.isWrong(item),
      })),
    );
    const running: BatchItem[] = [];
    for (const [at, item] of this.#items.entries()) {
      const verdict = verdicts[at]!;
      if (verdict.kind === 'runs') running.push(item);
      else if ([...item.places.keys()].some((group) => this.unsupported.has(group)))
        item.answer = notKnown;
      else if (verdict.kind === 'changed') item.answer = packAnswer(nullArrayReply);
      else if (verdict.kind === 'refused') item.answer = verdict.reply;
      else if (this.corrections.mustCopy(item)) item.answer = mustCopy;
      else if (!this.#wasAttempted(item)) item.answer = notReached;
    }
    const places = new Map<number, number[]>([...this.votes.keys()].map((group) => [group, []]));
    for (const item of running) if (!item.division.needsContents) this.#commitParts(item, places);
    const copying = running.filter(({ division }) => division.needsContents);
    const result =
      copying.length === 0 ? noScratchResult : this.#runOnScratch(copying, scratch(), monotonicMs);
    const releases = new Map<number, Release>();
    for (const [group, { lock }] of this.votes) {
      if (lock === 0) continue;
      const contents = result.changes.get(group);
      const corrected = this.corrections.recordsOf(group);
      const parts = places.get(group)!;
      releases.set(group, { lock, parts, corrected, ...(contents && { contents }) });
    }
    const answer = (): void => {
      for (const item of this.#items) item.call.answer(answerFor(item, item.answer));
    };
    const { scripts, messages } = result;
    return { releases, commands: this.#decidedCommands(), scripts, messages, answer };
  }

  /** The proxies retry at the next leader, or at this one on a new link. */
  abandon(): void {
    for (const { call } of this.#items) call.link.destroy();
  }

  #outcomeOf({ places }: BatchItem, group: number) {
    return this.votes.get(group)?.outcomes[places.get(group)!];
  }

  /** Whether all its participants ran it, or it already had the best position in a shared batch. */
  #wasAttempted(item: BatchItem): boolean {
    const isFirstCopy = item === this.#items.find(({ division }) => division.needsContents);
    return [...item.places].every(([group, at]) => {
      const vote = this.votes.get(group);
      if (vote === undefined || vote.lock === 0 || vote.places[at]! < 0) return false;
      return isFirstCopy || vote.outcomes[at]!.kind !== 'later';
    });
  }

  #repliesOf(item: BatchItem): Reply[] {
    return item.division.merge((group) => {
      const outcome = this.#outcomeOf(item, group);
      return outcome?.kind === 'ran' ? outcome.replies : [];
    });
  }

  #commitParts(item: BatchItem, places: ReadonlyMap<number, number[]>): void {
    item.answer = packAnswer(this.#repliesOf(item));
    for (const [group, part] of item.division.parts) {
      assert(this.#outcomeOf(item, group)?.kind === 'ran', 'a commit needs a unanimous vote');
      if (!hasWrites(part)) continue;
      item.commitsWrites = true;
      places.get(group)!.push(this.votes.get(group)!.places[item.places.get(group)!]!);
    }
  }

  #runOnScratch(
    items: readonly BatchItem[],
    scratch: ScratchRunner,
    monotonicMs: () => number,
  ): ScratchResult {
    const untilMs = monotonicMs() + scratchMsMax;
    const groups = new Map<number, number>();
    const contents = [...this.votes.values()].filter(({ lock }) => lock > 0);
    try {
      scratch.begin(
        contents.map((vote) => vote.contents),
        this.timeMs,
      );
      for (const item of items) {
        const { transaction, division } = item;
        if (item !== items[0] && monotonicMs() > untilMs) {
          item.answer = notReached;
          continue;
        }
        // The groups have compared the versions before these transactions ran.
        const changed = transaction.watched.filter((key) => scratch.hasChanged(key));
        if (changed.length > 0) {
          // A condition may still hold for the new value, so the groups have to check it again.
          const hasFailed = changed.some(({ condition }) => condition === undefined);
          item.answer = hasFailed ? packAnswer(nullArrayReply) : notReached;
          continue;
        }
        const record = recordWithUser({ ...transaction, watched: [] });
        let shortage = 0;
        for (const [group, { slots }] of division.parts) {
          shortage = Math.max(shortage, this.votes.get(group)!.shortage);
          for (const slot of slots) groups.set(slot, group);
        }
        setShortage(record, 0, shortage as Shortage);
        const { replies, refusals } = scratch.run(record, division.keys);
        item.answer = packAnswer(replies, refusals);
        item.commitsWrites = hasWrites(transaction);
      }
      const groupOf = ({ db, name }: NamedKey): number => groups.get(slotOf(db, name))!;
      const changes = scratch.changesBy(groupOf);
      const areStorable = [...(changes ?? [])].every(([group, { keys }]) =>
        canStoreKeys(this.votes.get(group)!.applyVersion, keys),
      );
      if (changes !== undefined && areStorable) {
        return { changes, scripts: scratch.newScripts, messages: scratch.messages };
      }
      const refusal = areStorable ? tooMuchContent : newerValue;
      for (const item of items) {
        item.answer = items.length === 1 ? refusal : deferred;
        item.commitsWrites = false;
      }
      return noScratchResult;
    } finally {
      scratch.end();
    }
  }

  /** Only committed writes are recorded. Other commands are safe to retry. */
  #decidedCommands(): DecidedCommand[] {
    let bytesLeft = keptBytesMax;
    const commands = this.#items
      .filter(({ commitsWrites }) => commitsWrites)
      .map(({ call, answer }) => {
        const byteLength = packedReplyLength(answer, 3);
        const isKept = byteLength <= Math.min(bytesLeft, keptReplyBytesMax);
        if (isKept) bytesLeft -= byteLength;
        return { ...call.numbers(), reply: isKept ? answer : undefined };
      });
    return commands.sort((a, b) => a.number - b.number);
  }
}

function mayBringData(command: Part['commands'][number]): boolean {
  return isGrowing(command) || movesData(command.args);
}

interface ScratchResult extends Pick<Outcome, 'scripts' | 'messages'> {
  readonly changes: ReadonlyMap<number, ChangedContents>;
}

const noScratchResult: ScratchResult = { changes: new Map(), scripts: [], messages: [] };

const newerValue = errorReply(
  'ERR A value cannot be copied to a group that has not enabled its commands yet, such as those ' +
    'of JSON and Bloom filters, or CLAIM, XNACK and IDMP of streams. Nothing was done',
);

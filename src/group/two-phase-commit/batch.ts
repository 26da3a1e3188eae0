// One round at the leader of the crossing group: what it asks of each group, and what follows from
// their answers. It sends and appends nothing.

import {
  isErrorReply,
  nullArrayReply,
  packedReplyLength,
  type Reply,
} from '../../../resp/index.js';
import {
  type ChangedContents,
  type DecidedCommand,
  type Decision,
  keptReplyBytesMax,
  movesData,
  type NamedKey,
  type Release,
  type Shortage,
  setShortage,
  slotOf,
  tooMuchContent,
  type Workbench,
} from '../../../sqlite-sm/index.js';
import { isGrowing } from '../../link/index.js';
import {
  answerFor,
  type CoordinatorRequest,
  type Division,
  hasWrites,
  mustCopy,
  notKnown,
  notReached,
  type Part,
  type Placeholders,
  packAnswer,
  putOff,
  recordOf,
  recordWithUser,
} from '../../transactions/index.js';
import type { CrossGroupCall } from '../sessions/cross-group-requests.js';
import { Corrections } from './corrections.js';
import type { AskedPart, Prepared } from './messages.js';
import { judge } from './verdicts.js';

export interface BatchRequest extends CoordinatorRequest {
  readonly call: CrossGroupCall;
  readonly division: Division;
}

export interface Outcome extends Pick<Decision, 'commands' | 'scripts'> {
  /** For each group that holds slots. */
  readonly releases: ReadonlyMap<number, Release>;
  /** Called when the decision is applied. */
  readonly answer: () => void;
  readonly messages: Workbench['messages'];
}

interface Asked {
  readonly parts: AskedPart[];
  /** The parts from this place on name keys that are fetched. */
  fetchedFrom: number;
  hasGuesses: boolean;
}

interface Seat extends BatchRequest {
  division: Division;
  /** Of its part among those of each group. */
  readonly places: Map<number, number>;
  answer: Reply;
  takesEffect: boolean;
}

/** After this time on the workbench, the other transactions come in the next round. */
const workMsMax = 50;
/** Replies in one decision. Those beyond it are lost with the leader. */
const keptBytesMax = 4 * keptReplyBytesMax;

export class Batch {
  /** By group. */
  readonly asked = new Map<number, Asked>();
  readonly held = new Map<number, Prepared>();
  readonly corrections: Corrections;
  /** Groups with a member that may not know rounds. */
  readonly tooOld = new Set<number>();
  readonly #seats: readonly Seat[];
  readonly #beganMs: number;

  /** `nowMs`: the coordinator's time. `placeholders`: those of the divisions. */
  constructor(entrants: readonly BatchRequest[], nowMs: number, placeholders: Placeholders) {
    this.#beganMs = nowMs;
    // Contents are fetched when the other parts have run. The one that was put off most often comes
    // first, where nothing can spoil what it sees.
    const kindOf = ({ division }: BatchRequest): number => Number(division.needsContents);
    this.#seats = entrants
      .toSorted((a, b) => kindOf(a) - kindOf(b) || b.tries - a.tries)
      .map((entrant) => this.#seat(entrant));
    this.corrections = new Corrections(this.#seats, this.held, placeholders);
  }

  #seat(entrant: BatchRequest): Seat {
    const { division, transaction } = entrant;
    const places = new Map<number, number>();
    for (const [group, part] of division.parts) {
      const asked = this.asked.get(group) ?? { parts: [], fetchedFrom: 0, hasGuesses: false };
      this.asked.set(group, asked);
      places.set(group, asked.parts.length);
      const needsRoom = division.needsContents
        ? transaction.commands.some(mayBringData)
        : part.isGrowing;
      const locked = [...part.locked].flat();
      asked.parts.push({ record: recordOf(part), isGrowing: needsRoom, locked });
      if (!division.needsContents) asked.fetchedFrom = asked.parts.length;
      if (division.correct !== undefined) asked.hasGuesses = true;
    }
    return { ...entrant, places, answer: putOff, takesEffect: false };
  }

  /** The latest time of the groups that hold slots. Scripts without keys need none of them. */
  get timeMs(): number {
    let timeMs = this.#beganMs;
    for (const held of this.held.values()) timeMs = Math.max(timeMs, held.timeMs);
    return timeMs;
  }

  /** In the turn in which the decision is appended, because links may close. */
  decide(workbench: () => Workbench, monotonicMs: () => number): Outcome {
    const verdicts = judge(
      this.#seats.map((seat) => ({
        abortingError: () =>
          seat.abortsOnError ? this.#repliesOf(seat).find(isErrorReply) : undefined,
        parts: seat.division.parts,
        outcomeIn: (group) => this.#outcomeOf(seat, group),
        mayCommit: !seat.call.link.isClosed && !this.corrections.isWrong(seat),
      })),
    );
    const running: Seat[] = [];
    for (const [at, seat] of this.#seats.entries()) {
      const verdict = verdicts[at]!;
      if (verdict.kind === 'runs') running.push(seat);
      else if ([...seat.places.keys()].some((group) => this.tooOld.has(group)))
        seat.answer = notKnown;
      else if (verdict.kind === 'changed') seat.answer = packAnswer(nullArrayReply);
      else if (verdict.kind === 'refused') seat.answer = verdict.reply;
      else if (this.corrections.mustCopy(seat)) seat.answer = mustCopy;
      else if (!this.#hadItsTurn(seat)) seat.answer = notReached;
    }
    const places = new Map<number, number[]>([...this.held.keys()].map((group) => [group, []]));
    for (const seat of running) if (!seat.division.needsContents) this.#takeParts(seat, places);
    const whole = running.filter(({ division }) => division.needsContents);
    const worked = whole.length === 0 ? nothingWorked : this.#work(whole, workbench(), monotonicMs);
    const releases = new Map<number, Release>();
    for (const [group, { loan }] of this.held) {
      if (loan === 0) continue;
      const contents = worked.changes.get(group);
      const corrected = this.corrections.recordsOf(group);
      const parts = places.get(group)!;
      releases.set(group, { loan, parts, corrected, ...(contents && { contents }) });
    }
    const answer = (): void => {
      for (const seat of this.#seats) seat.call.answer(answerFor(seat, seat.answer));
    };
    const { scripts, messages } = worked;
    return { releases, commands: this.#decidedCommands(), scripts, messages, answer };
  }

  /** Their proxies ask the next leader, or this one on a new link. */
  abandon(): void {
    for (const { call } of this.#seats) call.link.destroy();
  }

  #outcomeOf({ places }: Seat, group: number) {
    return this.held.get(group)?.outcomes[places.get(group)!];
  }

  /** Whether all its groups have tried it, or it had the best place that a shared round has. */
  #hadItsTurn(seat: Seat): boolean {
    const isFirstCopy = seat === this.#seats.find(({ division }) => division.needsContents);
    return [...seat.places].every(([group, at]) => {
      const held = this.held.get(group);
      if (held === undefined || held.loan === 0 || held.places[at]! < 0) return false;
      return isFirstCopy || held.outcomes[at]!.kind !== 'later';
    });
  }

  #repliesOf(seat: Seat): Reply[] {
    return seat.division.merge((group) => {
      const outcome = this.#outcomeOf(seat, group);
      return outcome?.kind === 'ran' ? outcome.replies : [];
    });
  }

  #takeParts(seat: Seat, places: ReadonlyMap<number, number[]>): void {
    seat.answer = packAnswer(this.#repliesOf(seat));
    for (const [group, part] of seat.division.parts) {
      if (!hasWrites(part)) continue;
      seat.takesEffect = true;
      places.get(group)!.push(this.held.get(group)!.places[seat.places.get(group)!]!);
    }
  }

  #work(seats: readonly Seat[], workbench: Workbench, monotonicMs: () => number): Worked {
    const untilMs = monotonicMs() + workMsMax;
    const groups = new Map<number, number>();
    const contents = [...this.held.values()].filter(({ loan }) => loan > 0);
    try {
      workbench.begin(
        contents.map((held) => held.contents),
        this.timeMs,
      );
      for (const seat of seats) {
        const { transaction, division } = seat;
        if (seat !== seats[0] && monotonicMs() > untilMs) {
          seat.answer = notReached;
          continue;
        }
        // The groups have compared the versions before these transactions ran.
        if (transaction.watched.some((key) => workbench.hasChanged(key))) {
          seat.answer = packAnswer(nullArrayReply);
          continue;
        }
        const record = recordWithUser({ ...transaction, watched: [] });
        let shortage = 0;
        for (const [group, { slots }] of division.parts) {
          shortage = Math.max(shortage, this.held.get(group)!.shortage);
          for (const slot of slots) groups.set(slot, group);
        }
        setShortage(record, 0, shortage as Shortage);
        const { replies, refusals } = workbench.run(record, division.keys);
        seat.answer = packAnswer(replies, refusals);
        seat.takesEffect = hasWrites(transaction);
      }
      const groupOf = ({ db, name }: NamedKey): number => groups.get(slotOf(db, name))!;
      const changes = workbench.changesBy(groupOf);
      if (changes !== undefined) {
        return { changes, scripts: workbench.newScripts, messages: workbench.messages };
      }
      for (const seat of seats) {
        seat.answer = seats.length === 1 ? tooMuchContent : putOff;
        seat.takesEffect = false;
      }
      return nothingWorked;
    } finally {
      workbench.end();
    }
  }

  /** The others had no effect, so their proxies may send them again. */
  #decidedCommands(): DecidedCommand[] {
    let bytesLeft = keptBytesMax;
    const commands = this.#seats
      .filter(({ takesEffect }) => takesEffect)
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

interface Worked extends Pick<Outcome, 'scripts' | 'messages'> {
  readonly changes: ReadonlyMap<number, ChangedContents>;
}

const nothingWorked: Worked = { changes: new Map(), scripts: [], messages: [] };

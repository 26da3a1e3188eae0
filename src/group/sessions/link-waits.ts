// The clients of one proxy that wait for keys of this group.
//
// The leader calls a client when there is something for it, and the proxy then sends its command.
// If the proxy has delegated the wait, the leader logs the command itself
// (docs/decisions/requests.md#blocking-commands):
//
//   wait ─▶ delegated ──an attempt finds something──▶ reply
//              │  └──the leader cannot log it, or it fails──▶ call, and the proxy recalls it
//              └──recall──▶ its attempts are applied ─▶ null: only the proxy may log it now

import { isErrorReply, nullArrayReply, type Reply } from '../../../resp/internal.js';
import {
  type Command,
  type CommandNumbers,
  type DecodedCommand,
  decodeRecord,
  featureVersions,
  isServed,
  readKind,
  slotOf,
  waitNumberBase,
  writeKind,
} from '../../../sqlite-sm/internal.js';
import {
  commandOf,
  delegatedDetail,
  type Frame,
  FrameError,
  type KeyWaiter,
  type PendingCommand,
  type ReplyTarget,
  slotsOf,
  versionOf,
} from '../../link/index.js';
import type { LinkGroup } from './link-group.js';
import { LinkCommand, NumberedRecord } from './link-requests.js';

export interface LinkWaitsOptions {
  readonly link: ReplyTarget;
  readonly group: LinkGroup;
  /** The proxy is in this thread, so it cannot fail by itself. */
  readonly isLocal: boolean;
  /** 0 until the link is open. */
  readonly session: () => number;
  readonly call: (number: number) => void;
  readonly answer: (number: number, reply: Reply) => void;
}

interface Wait {
  readonly number: number;
  readonly bytes: Buffer;
  readonly record: DecodedCommand;
  readonly command: Command;
  readonly waiter: KeyWaiter;
  /** Of its last frame. */
  detail: number;
  state: 'kept' | 'delegated' | 'recalled';
  /** Its attempts that are not applied yet. */
  attemptCount: number;
  /**
   * One of them was appended because the key has something for the client, so its error must reach
   * the client. Other attempts are appended behind a write that only may feed the key. If those
   * fail, the client waits on.
   */
  isCalled: boolean;
  hasFailed: boolean;
}

/**
 * Nothing is popped for a proxy that was silent for longer: if its machine has failed, the elements
 * would be lost. A proxy with delegated waits pings three times a second.
 */
const silenceMsMax = 1000;
/**
 * An attempt is appended behind each write that may feed the key, such as a script that names it.
 * Without this limit, a long pipeline of scripts that push nothing would get one for each script.
 */
const attemptsMax = 16;

export class LinkWaits {
  /** The number of the last reply that the proxy has, so that the state can forget it. */
  confirmed = 0;
  readonly #options: LinkWaitsOptions;
  readonly #waits = new Map<number, Wait>();
  #heardAtMs = 0;
  #lastServed: PendingCommand | undefined;

  constructor(options: LinkWaitsOptions) {
    this.#options = options;
  }

  /** Something has arrived from the proxy. */
  onInput(): void {
    if (this.#waits.size > 0) this.#heardAtMs = this.#options.group.monotonicMs();
  }

  onWait({ number, body, detail }: Frame): void {
    if (number >= waitNumberBase) throw new FrameError(`a wait has the number ${number}`);
    const known = this.#waits.get(number);
    if (known !== undefined && known.state !== 'kept') {
      throw new FrameError('a delegated wait is repeated');
    }
    const wait = known ?? this.#join(number, Buffer.from(body));
    // The command finds out whose the slot is.
    if (wait === undefined) return this.#options.call(number);
    wait.detail = detail;
    if ((detail & delegatedDetail) !== 0 && wait.command.isWrite) wait.state = 'delegated';
    known?.waiter.waitOn();
  }

  #join(number: number, bytes: Buffer): Wait | undefined {
    const { keys, owns } = this.#options.group;
    const record = decodeRecord(bytes, 0);
    const isCommand = record.kind === writeKind || record.kind === readKind;
    if (!isCommand || record.end !== bytes.length || record.permissions !== undefined) {
      throw new FrameError('a blocking request is malformed');
    }
    const command = commandOf(record);
    const awaited = command.awaits?.(record.args);
    if (awaited === undefined || 'kind' in awaited) throw new FrameError('it waits for nothing');
    const { names, type, countMin, stream } = awaited;
    if (!names.every((name) => owns(slotOf(record.db, name)))) return undefined;
    const attempts = { isInLog: () => wait.attemptCount > 0, append: () => this.#append(wait) };
    const waiter = keys.join(
      { database: record.db, names, type, countMin, attempts, ...(stream && { stream }) },
      () => this.#onCall(wait),
    );
    const wait: Wait = {
      number,
      bytes,
      record,
      command,
      waiter,
      detail: 0,
      state: 'kept',
      attemptCount: 0,
      isCalled: false,
      hasFailed: false,
    };
    this.#waits.set(number, wait);
    this.onInput();
    return wait;
  }

  onLeave({ number, detail }: Frame): void {
    const wait = this.#waits.get(number);
    if ((detail & delegatedDetail) === 0) return wait && this.#remove(wait);
    if (wait !== undefined) wait.state = wait.attemptCount > 0 ? 'recalled' : 'kept';
    if (wait?.state !== 'recalled') this.#options.answer(waitNumberBase + number, nullArrayReply);
  }

  /** The link has ended. */
  clear(): void {
    for (const wait of this.#waits.values()) this.#remove(wait);
  }

  #remove(wait: Wait): void {
    this.#waits.delete(wait.number);
    wait.state = 'kept';
    wait.waiter.leave();
  }

  #onCall(wait: Wait): void {
    if (this.#append(wait)) wait.isCalled = true;
    else this.#options.call(wait.number);
  }

  #append(wait: Wait): boolean {
    if (wait.state !== 'delegated' || wait.attemptCount === attemptsMax) return false;
    const { link, group } = this.#options;
    const { bytes, record, command, detail } = wait;
    const version = versionOf(record, bytes.length);
    if (!this.#isHeard() || !this.#admits(wait, version)) return false;
    const number = waitNumberBase + wait.number;
    const attempt = new LinkCommand(link, { number, detail }, record.db, false);
    attempt.command = command;
    attempt.statistics = group.statistics.of(command.name);
    wait.attemptCount += 1;
    const session = this.#options.session();
    const numbers: CommandNumbers = { session, number, confirmed: this.confirmed };
    group.admission.appendRecord(attempt, new NumberedRecord(numbers, bytes, version, undefined));
    return true;
  }

  #isHeard(): boolean {
    const { isLocal, group, session } = this.#options;
    return session() > 0 && (isLocal || group.monotonicMs() - this.#heardAtMs <= silenceMsMax);
  }

  #admits({ record, command }: Wait, version: number): boolean {
    const { log, admission, owns, twoPhase } = this.#options.group;
    return (
      log.isServing &&
      // No client has asked for this version, so it must not be raised for it.
      admission.isVersionInUse(Math.max(version, featureVersions.delegatedWaits)) &&
      slotsOf(record).every((slot) => owns(slot) && twoPhase?.held.has(slot) !== true) &&
      admission.delayOf(true, false) === undefined &&
      admission.refusalOf(command, record.db, record.args) === undefined
    );
  }

  /** An attempt was applied. */
  settle(attempt: LinkCommand, reply: Reply): void {
    const wait = this.#waits.get(attempt.number - waitNumberBase);
    // Also if its client has left: the proxy confirms the replies in their order.
    if (isServed(reply)) {
      this.#lastServed = attempt;
      attempt.statistics!.calls += 1;
      this.#options.answer(attempt.number, reply);
      return wait && this.#remove(wait);
    }
    if (wait === undefined || wait.attemptCount === 0) return;
    wait.hasFailed ||= wait.isCalled && isErrorReply(reply);
    wait.attemptCount -= 1;
    if (wait.attemptCount > 0) return;
    // The proxy's own attempt gets the error again, and passes it to the client.
    if (wait.hasFailed) this.#options.call(wait.number);
    else wait.waiter.waitOn();
    wait.isCalled = false;
    wait.hasFailed = false;
    if (wait.state !== 'recalled') return;
    wait.state = 'kept';
    this.#options.answer(attempt.number, nullArrayReply);
  }

  /** Whether the proxy gets a reply to this command, which has just been settled. */
  isAnswered(command: LinkCommand): boolean {
    return command.number < waitNumberBase || command === this.#lastServed;
  }
}

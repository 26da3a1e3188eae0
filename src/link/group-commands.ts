// A link to a group for what no client has sent as it is: the steps by which slots move there, and
// two-phase commit. They are sent like a proxy's commands, so the leader is found, and each command
// takes effect at most once.

import type { Timers } from '../../raft/internal.js';
import type { Reply } from '../../resp/internal.js';
import { writeKind } from '../../sqlite-sm/internal.js';
import { uncertainReply } from './error-replies.js';
import { GroupLink, type GroupLinkOptions } from './group-link.js';
import { linkTickMs } from './leader-connection.js';
import { frameKind } from './messages.js';
import {
  type Caller,
  internalCaller,
  PendingCommand,
  type ReplyTarget,
} from './pending-command.js';
import { encodedCommand } from './records.js';

/** `incarnation` is another one for each object. */
export interface GroupCommandsOptions
  extends Pick<
    GroupLinkOptions,
    'group' | 'view' | 'connect' | 'incarnation' | 'server' | 'monotonicMs' | 'settings' | 'onEvent'
  > {
  readonly timers: Pick<Timers, 'atTurnEnd' | 'every'>;
  /** As in `ReplyTarget`. */
  readonly takesBulks?: true;
  readonly onAnswers?: () => void;
  readonly onOpen?: () => void;
}

/** A group keeps one link for each id. This one is for the second link of a server or replica. */
export function otherIdOf(id: Buffer): Buffer {
  return Buffer.from(id.map((byte, at) => (at === 0 ? ~byte : byte)));
}

export class GroupCommands {
  readonly #link: GroupLink;
  readonly #callbacks = new Map<PendingCommand, (reply: Reply) => void>();
  readonly #cancelTicks: () => void;
  readonly #target: ReplyTarget;

  constructor(options: GroupCommandsOptions) {
    let linkNumber = 0;
    this.#target = options.takesBulks ? { ...noClient, takesBulks: true } : noClient;
    this.#link = new GroupLink({
      ...options,
      nextLinkNumber: () => {
        linkNumber += 1;
        return linkNumber;
      },
      isPaused: () => false,
      wantsEvents: () => false,
      wantsMisses: () => false,
      onEvents: ignore,
      onEventsLost: ignore,
      settle: (pending, reply) => this.#answer(pending, reply),
      onAnswers: options.onAnswers ?? ignore,
      onOpen: options.onOpen ?? ignore,
      onSpace: ignore,
      onCall: ignore,
      onNotOwner: (_link, { pending }) => this.#answer(pending, null),
      isBehindRedirected: () => false,
    });
    this.#cancelTicks = options.timers.every(linkTickMs, () => this.#link.tick());
  }

  /** `done` is called once. UNCERTAIN: the command may have taken effect. */
  send(args: readonly Buffer[], done: (reply: Reply) => void): void {
    this.call(frameKind.command, encodedCommand(writeKind, 0, args), done);
  }

  get isOpen(): boolean {
    return this.#link.isOpen;
  }

  /** As in `GroupLink`. */
  knows(version: number): boolean {
    return this.#link.knows(version);
  }

  wake(): void {
    this.#link.wake();
  }

  /** The client of a recent `call`. */
  sessionOf(number: number): Caller | undefined {
    return this.#link.sessionOf(number);
  }

  /** As `send`, for a frame of any kind that is answered. `session`: the client that it is for. */
  call(kind: number, body: Buffer, done: (reply: Reply) => void, session?: Caller): void {
    const refusal = this.#link.isOpen ? this.#link.refusalOf(body, kind) : undefined;
    if (refusal !== undefined) return done(refusal);
    const pending = new PendingCommand(
      session?.tracking ? { ...this.#target, session } : this.#target,
    );
    this.#callbacks.set(pending, done);
    this.#link.wake();
    this.#link.send(kind, body, pending);
  }

  stop(): void {
    this.#cancelTicks();
    this.#link.stop();
    for (const pending of [...this.#callbacks.keys()]) this.#answer(pending, uncertainReply);
  }

  #answer(pending: PendingCommand, reply: Reply): void {
    const done = this.#callbacks.get(pending);
    this.#callbacks.delete(pending);
    done?.(reply);
  }
}

function ignore(): void {}

/** Stands for the client of a command that has none. */
const noClient: ReplyTarget = {
  session: internalCaller(),
  isClosed: false,
  isDirty: false,
  settle: ignore,
  flush: ignore,
  destroy: ignore,
};

// Builds the reply of an EXEC with server commands, which run at this point. Its data commands have
// been applied, as one record.
//
// The reply may take many turns of the event loop. Other clients are served in between, except for
// commands that use the same shared state as the transaction (`SharedStateLocks`).

import { packedReplyLength, type Reply } from '../../../resp/internal.js';
import { replyTooLong, transactionReplyBytesMax } from '../../../sqlite-sm/internal.js';
import { type Unfinished, unfinished } from './steps.js';
import type { Transaction } from './transaction.js';

/** State outside the log that server commands change for all clients. */
type SharedState = 'options' | 'channels';

const sharedStates: ReadonlyMap<string, SharedState> = new Map([
  ['config', 'options'],
  ['publish', 'channels'],
  ['spublish', 'channels'],
]);

/** Commands without any effect. They are skipped when their reply would be dropped. */
const queries = new RegExp(
  '^(?:command|echo|info|lolwut|memory|ping|pubsub|role|time) |^\\w+ help$|' +
    '^(?:acl (?:cat|dryrun|getuser|list|users|whoami)|client (?:getname|info|list|trackinginfo)|' +
    'cluster (?:info|links|nodes|replicas|shards|slaves|slot-stats|slots)|config get|slowlog get|' +
    'latency (?:doctor|graph|histogram|history|latest))$',
  'i',
);

function isQuery([name, subcommand]: readonly Buffer[]): boolean {
  return queries.test(`${name} ${subcommand?.toString('latin1', 0, 16) ?? ''}`);
}

function sharedStateOf([name]: readonly Buffer[]): SharedState | undefined {
  return sharedStates.get(name!.toString('latin1').toLowerCase());
}

/** Held by a transaction from its first server command to its last. */
export interface Claim {
  readonly states: ReadonlySet<SharedState>;
  isOver: boolean;
  /** At a proxy, for INFO and the like. Undefined: no command has needed them yet. */
  groups?: 'asked' | 'answered';
}

/** Keeps paused transactions atomic for the clients of a port. */
export class SharedStateLocks {
  readonly #holders = new Map<SharedState, Claim>();

  /** Takes all of its locks or none, so there is no deadlock. */
  acquire(claim: Claim): boolean {
    for (const state of claim.states) if (this.#isHeld(state, claim)) return false;
    for (const state of claim.states) this.#holders.set(state, claim);
    return true;
  }

  /** Whether a command outside a transaction has to wait. `name` is in lower case. */
  blocks(name: string): boolean {
    const state = sharedStates.get(name);
    return state !== undefined && this.#isHeld(state, undefined);
  }

  #isHeld(state: SharedState, asker: Claim | undefined): boolean {
    const holder = this.#holders.get(state);
    return holder !== undefined && holder !== asker && !holder.isOver;
  }
}

export interface ExecClient {
  /** Its socket is closed. Only commands that concern other clients still run. */
  readonly isClosed: boolean;
  /** It has used up its turn. */
  readonly isGivingWay: boolean;
}

export class ExecReply {
  readonly claim: Claim;
  readonly #items: Transaction['items'];
  readonly #dataReplies: readonly Reply[];
  readonly #run: (args: readonly Buffer[]) => Reply | Unfinished;
  readonly #append: (reply: Reply) => void;
  #at = 0;
  #dataAt = 0;
  #bytesLeft = transactionReplyBytesMax;

  constructor(options: {
    readonly transaction: Transaction;
    readonly dataReplies: readonly Reply[];
    readonly run: (args: readonly Buffer[]) => Reply | Unfinished;
    readonly append: (reply: Reply) => void;
  }) {
    this.#items = options.transaction.items;
    this.#dataReplies = options.dataReplies;
    this.#run = options.run;
    this.#append = options.append;
    const states = new Set<SharedState>();
    for (const item of this.#items) {
      const state = typeof item === 'number' ? undefined : sharedStateOf(item);
      if (state !== undefined) states.add(state);
    }
    this.claim = { states, isOver: false };
  }

  /** Returns false when it has paused. */
  goOn(client: ExecClient): boolean {
    while (this.#at < this.#items.length) {
      const item = this.#items[this.#at]!;
      const reply =
        typeof item === 'number' ? this.#dataReplies[this.#dataAt++]! : this.#replyOf(item, client);
      if (reply === unfinished) return false;
      this.#at += 1;
      if (this.#bytesLeft > 0) this.#bytesLeft -= packedReplyLength(reply, 1);
      this.#append(this.#bytesLeft > 0 ? reply : replyTooLong);
      if (client.isGivingWay && this.#at < this.#items.length) return false;
    }
    this.claim.isOver = true;
    return true;
  }

  #replyOf(args: readonly Buffer[], { isClosed }: ExecClient): Reply | Unfinished {
    if (isClosed && sharedStateOf(args) === undefined) return null;
    const isDropped = isClosed || this.#bytesLeft <= 0;
    return isDropped && isQuery(args) ? null : this.#run(args);
  }
}

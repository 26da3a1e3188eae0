// Runs commands one at a time, over as many connections as it takes. Only subscriptions and the
// settings of the connection are ever sent twice.

import { setTimeout as sleep } from 'node:timers/promises';
import { CommandDocs, itemsOf, textOf, type Value } from '../../../resp/text/index.js';
import type { Endpoint } from '../../client/index.js';
import {
  breaksReplyOrder,
  type Command,
  isSubscription,
  isTooLarge,
  isUnsubscribe,
  keywordAt,
  mayLogIn,
} from './command.js';
import { ConnectionState, type Settings } from './connection-state.js';
import { Connector, patienceMs } from './connector.js';
import type { Output } from './output.js';
import type { TypedClient } from './typed-client.js';

const resubscribeMs = 100;

export class Session {
  readonly #connector: Connector;
  readonly #state: ConnectionState;
  readonly #output: Output;
  #client!: TypedClient;
  #interruption = new AbortController();
  #docs: CommandDocs | undefined;

  constructor(endpoint: Endpoint, settings: Settings, output: Output) {
    this.#connector = new Connector(endpoint);
    this.#state = new ConnectionState(settings);
    this.#output = output;
  }

  get prompt(): string {
    const { database, isInTransaction } = this.#state;
    const suffix = `${database === '0' ? '' : `[${database}]`}${isInTransaction ? '(TX)' : ''}`;
    return `${this.#connector.address}${suffix}> `;
  }

  /** A single command does not need to know the other servers. */
  async open({ mayFailOver }: { readonly mayFailOver: boolean }): Promise<void> {
    const { signal } = this.#interruption;
    this.#client = await this.#connector.connect(this.#state.handshake([]), signal);
    if (!mayFailOver) return;
    await this.#connector.learnServers(this.#client).catch((cause: Error) => {
      throw new Error(`no answer from ${this.#connector.address}: ${cause.message}`, { cause });
    });
  }

  /** Undefined while the server does not provide them. */
  async docs(): Promise<CommandDocs | undefined> {
    if (this.#docs === undefined && !this.#state.isInTransaction && !this.#client.isClosed) {
      const docs = new CommandDocs(await this.#client.request(['COMMAND', 'DOCS'], patienceMs));
      if (!docs.isEmpty) this.#docs = docs;
    }
    return this.#docs;
  }

  /** Prints the replies, and returns false after an error reply. Throws if there is no reply. */
  async run(command: Command): Promise<boolean> {
    this.#check(command);
    const { signal } = this.#interruption;
    await this.#reconnectIfClosed(command, signal).catch((cause: Error) => {
      const reason = signal.aborted ? 'interrupted' : cause.message;
      throw new Error(`${reason.replace(/\.$/, '')}. The command was not sent`, { cause });
    });
    if (isSubscription(command)) return this.#subscribe(command, signal);
    try {
      return await this.#exchange(command, signal);
    } catch (cause) {
      this.#state.onLoss(command);
      if (keywordAt(command, 0) === 'shutdown' && !signal.aborted) return true;
      const failure = `no answer from ${this.#connector.address}: ${(cause as Error).message}`;
      const outcome = this.#state.isInTransaction
        ? 'The transaction had no effect'
        : 'The command may have been executed, and was not sent again';
      throw new Error(`${signal.aborted ? 'interrupted' : failure}. ${outcome}`, { cause });
    }
  }

  /** Ends the running command, which takes closing the connection. The next one reconnects. */
  interrupt(): void {
    this.#interruption.abort();
    this.#interruption = new AbortController();
    this.#client.close();
  }

  #check(command: Command): void {
    // The server would close the connection, often before its error could be read.
    if (isTooLarge(command)) throw new Error('a command with its arguments has at most 64 MiB');
    if (breaksReplyOrder(command)) {
      throw new Error('the shell does not send this command, because it has no ordinary reply');
    }
    if (this.#state.isInTransaction && (isSubscription(command) || isUnsubscribe(command))) {
      throw new Error('the shell does not send this command in a transaction');
    }
    if (this.#client.isClosed) this.#state.onLoss();
    this.#state.checkTransaction(command);
  }

  async #reconnectIfClosed(next: Command, signal: AbortSignal): Promise<void> {
    if (!this.#client.isClosed) return;
    this.#state.onLoss();
    this.#client = await this.#connector.reconnect(this.#state.handshake(next), signal);
    this.#output.notice(`reconnected to ${this.#connector.address}`);
  }

  async #exchange(command: Command, signal: AbortSignal): Promise<boolean> {
    this.#client.write(command);
    for (let left = isUnsubscribe(command) ? Math.max(1, command.length - 1) : 1; left > 0;) {
      const reply = await this.#client.read();
      if (reply.type === 'push' && !textOf(reply.items[0]).endsWith('unsubscribe')) {
        // As with redis-cli, scripts get only the replies to their commands.
        if (this.#output.isTerminal) await this.#output.reply([], reply, signal);
        continue;
      }
      left--;
      this.#state.onReply(command, reply);
      await this.#output.reply(command, reply, signal);
      if (isError(reply) || itemsOf(reply).some(isError)) return false;
    }
    if (mayLogIn(command) && !this.#state.isInTransaction) {
      await this.#connector.learnServers(this.#client).catch(() => this.#client.close());
    }
    return true;
  }

  async #subscribe(command: Command, signal: AbortSignal): Promise<boolean> {
    if (this.#output.isTerminal) this.#output.notice('reading messages. Press Ctrl-C to stop');
    this.#client.write(command);
    for (;;) {
      const reply = await this.#client.read().catch(() => undefined);
      if (signal.aborted) return true;
      if (reply !== undefined) {
        await this.#output.reply(command, reply, signal);
        if (isError(reply)) return false;
        continue;
      }
      this.#output.notice('the connection was lost. Messages are missed until it is back');
      try {
        await sleep(resubscribeMs, undefined, { signal });
        await this.#reconnectIfClosed(command, signal);
        this.#client.write(command);
      } catch (error) {
        if (!signal.aborted) throw error;
      }
    }
  }
}

function isError(reply: Value): boolean {
  return reply.type === 'error';
}

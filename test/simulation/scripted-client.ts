// A client that sends what a scenario tells it to, to one server, and tries nothing by itself.
//
// What it asks and hears goes into the history, by the same rules as with `sim-client.ts`: a
// definite refusal is no operation, and what was answered UNCERTAIN or never stays open to the end.

import Parser from 'redis-parser';
import { transactionOf } from '../checkers/transaction.js';
import { encodeRequest } from '../interop/resp-connection.js';
import type { History, Operation } from './history.js';
import type { SimServer } from './sim-server.js';
import { SimSocket } from './sim-socket.js';

/** One command, or one transaction, and what came of it. */
export interface Asked {
  /**
   * Undefined while nothing was heard. Texts, numbers, null and arrays of them; errors as `-text`,
   * and `-LOST` when the connection ended before.
   */
  reply: unknown;
}

interface Awaited {
  readonly asked: Asked;
  readonly operation: Operation | undefined;
  /** Replies until the one that counts, which is the last. */
  repliesLeft: number;
}

/** What was asked has not taken effect, and never will. */
export const definiteRefusal = /^-(MOVED|CLUSTERDOWN|TRYAGAIN|MISCONF|EXECABORT|UNBLOCKED) /;

export class ScriptedClient {
  readonly #number: number;
  readonly #history: History;
  readonly #socket: SimSocket;
  /** In the order in which they were sent. */
  #awaited: Awaited[] = [];

  /** The server must run. */
  constructor(
    number: number,
    history: History,
    server: SimServer,
    port: 'replica' | 'proxy' = 'replica',
  ) {
    this.#number = number;
    this.#history = history;
    const { world, process } = server;
    const parser = new Parser({
      returnReply: (reply) => this.#onReply(reply),
      returnError: (error) => this.#onReply(`-${error.message}`),
    });
    this.#socket = new SimSocket({
      world,
      delayMsMax: 1,
      toServer: (callback) => process.timers.run(callback),
      client: { onData: (bytes) => parser.execute(bytes), onClose: () => this.#onClose() },
    });
    server.accept(this.#socket, port);
  }

  /** Does not wait for the reply. */
  ask(...command: readonly string[]): Asked {
    return this.#send([command], this.#history.call(this.#number, command));
  }

  /** The commands between MULTI and EXEC; the reply is that of EXEC. */
  transact(...commands: readonly (readonly string[])[]): Asked {
    const operation = this.#history.call(this.#number, transactionOf(commands));
    return this.#send([['MULTI'], ...commands, ['EXEC']], operation);
  }

  /** A command that does nothing to the data, like READONLY. */
  tell(...command: readonly string[]): Asked {
    return this.#send([command], undefined);
  }

  /** Whatever it still waits for, it will not hear of it. */
  leave(): void {
    this.#socket.close();
  }

  /** Closes only its own side, so it still hears what the server sends. */
  end(): void {
    this.#socket.end();
  }

  /** It has heard of everything that it asked. */
  get isIdle(): boolean {
    return this.#awaited.length === 0;
  }

  #send(commands: readonly (readonly string[])[], operation: Operation | undefined): Asked {
    const asked: Asked = { reply: undefined };
    this.#awaited.push({ asked, operation, repliesLeft: commands.length });
    this.#socket.send(Buffer.concat(commands.map((command) => encodeRequest(command))));
    return asked;
  }

  #onReply(reply: unknown): void {
    const awaited = this.#awaited[0]!;
    awaited.repliesLeft -= 1;
    if (awaited.repliesLeft > 0) return;
    this.#awaited.shift();
    awaited.asked.reply = reply;
    const { operation } = awaited;
    if (operation === undefined) return;
    const text = String(reply);
    if (definiteRefusal.test(text)) this.#history.forget(operation);
    else if (!text.startsWith('-UNCERTAIN')) this.#history.return(operation, reply);
  }

  #onClose(): void {
    for (const { asked } of this.#awaited.splice(0))
      asked.reply = '-LOST the connection was closed';
  }
}

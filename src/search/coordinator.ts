// Runs the search commands of one port, for the whole cluster.

import { type ErrorReply, errorReply, type Reply } from '../../resp/internal.js';
import { type Guard, Scheduler, SearchError, type Task } from '../../sqlite-sm/internal.js';
import type { CrossGroupTransaction } from '../transactions/index.js';
import { changeCatalog } from './changes.js';
import type { ClientCall, SearchClient, SearchContext } from './context.js';
import { runCursorCommand } from './cursors.js';
import { GroupAccess, type GroupAccessOptions } from './group-access.js';
import { Query, type QueryResult } from './query.js';
import { QueryMemory } from './query-memory.js';

export interface SearchCoordinatorOptions extends GroupAccessOptions {
  readonly searchSettings: SearchContext['settings'];
}

/** The groups' own timeouts come first, because they can tell the reason. */
const graceMs = 1000;

/** Links take a moment to open, even if all groups have leaders. */
const holdMsMin = 1000;

/** Unlike a `SearchError`, it is not the reply to one call. */
class Interrupted extends Error {}

export class SearchCoordinator {
  readonly #options: SearchCoordinatorOptions;
  readonly #context: SearchContext;

  constructor(options: SearchCoordinatorOptions) {
    const { searchSettings, settings, monotonicMs, random } = options;
    this.#options = options;
    this.#context = {
      access: new GroupAccess(options),
      scheduler: new Scheduler(options),
      memory: new QueryMemory(),
      settings: searchSettings,
      holdMs: () => Math.max(holdMsMin, settings.electionHoldMs),
      monotonicMs,
      random,
    };
  }

  /** Reads indexes, and with `reads` also keys, on one state in each group. */
  query(
    client: SearchClient,
    calls: readonly ClientCall[],
    reads: CrossGroupTransaction | undefined,
    done: (result: QueryResult | ErrorReply) => void,
  ): void {
    const query = new Query(this.#context, client, reads);
    const guard = (): Error | undefined => {
      if (client.isClosed) return new Interrupted('ERR The client has left');
      const isLate = this.#context.monotonicMs() > query.untilMs + graceMs;
      return isLate ? new Interrupted('Timeout limit was reached') : undefined;
    };
    this.#start<QueryResult | ErrorReply>(query.run(calls), guard, done);
  }

  /** Creates, alters or drops an index or an alias. */
  change(client: SearchClient, call: ClientCall, done: (reply: Reply) => void): void {
    this.#start<Reply>(changeCatalog(this.#context, client, call), () => undefined, done);
  }

  cursor(client: SearchClient, call: ClientCall, done: (reply: Reply) => void): void {
    this.#start<Reply>(runCursorCommand(this.#context, client, call), () => undefined, done);
  }

  /** For other commands that ask or change all groups, such as HOLT FEED. */
  run(taskOf: (context: SearchContext) => Task<Reply>, done: (reply: Reply) => void): void {
    this.#start<Reply>(taskOf(this.#context), () => undefined, done);
  }

  stop(): void {
    this.#context.scheduler.stop();
    this.#context.access.stop();
  }

  #start<Result>(
    task: Task<Result>,
    guard: Guard,
    done: (result: Result | ErrorReply) => void,
  ): void {
    this.#context.scheduler.start(task, guard, (error, result) => {
      if (error === undefined) return done(result as Result);
      if (error instanceof SearchError || error instanceof Interrupted) {
        return done(errorReply(error.message));
      }
      this.#options.onEvent('warn', 'a search command has failed', { err: error });
      done(
        errorReply('UNCERTAIN internal error in a search command. The log of the server has more'),
      );
    });
  }
}

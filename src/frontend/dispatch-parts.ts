// What the dispatcher shares with its steps for server commands and transactions.

import type { Timers } from '../../raft/internal.js';
import type { ScriptListener } from '../link/index.js';
import type { SearchCoordinator } from '../search/index.js';
import type { ExecutionTimes, Statistics } from '../statistics/index.js';
import type { AccessChecks } from './access-checks.js';
import type { BlockedClients } from './blocked/blocked-clients.js';
import type { KeyQueue } from './blocked/key-queue.js';
import type { Connection } from './connection/connection.js';
import type { Holds, Outcomes } from './outcomes.js';
import type { RoutingPolicy } from './routing-policy.js';
import type { ServerContext } from './server-context.js';

export interface DispatchedScripts extends ScriptListener {
  /** The read-only command that can run this script instead, if that is known here. */
  readFormOf(args: readonly Buffer[]): string | undefined;
  /**
   * At a proxy: called before a command that runs or manages scripts is sent, by its full name.
   * Returns false when it has to wait for earlier commands of its connection.
   */
  share?(connection: Connection, name: string, args: readonly Buffer[]): boolean;
}

export interface DispatcherOptions {
  readonly policy: RoutingPolicy;
  readonly scripts: DispatchedScripts;
  readonly search: Pick<SearchCoordinator, 'query' | 'change' | 'cursor' | 'run'>;
  /** Omitted: commands such as BLPOP are answered at once, as in a transaction. */
  readonly keys?: KeyQueue;
  readonly holds: Holds;
  readonly blocked: BlockedClients;
  readonly context: ServerContext;
  readonly statistics: Statistics;
  readonly times: ExecutionTimes;
  readonly timers: Pick<Timers, 'after' | 'atTurnEnd'>;
  readonly nowMs: () => number;
  /** A monotonic clock. */
  readonly nowMicroseconds: () => number;
}

export interface DispatchParts extends DispatcherOptions {
  readonly outcomes: Outcomes;
  readonly access: AccessChecks;
}

// Checks commands against the permissions of their client's user, and records refusals for ACL LOG.
//
// Many patterns and many keys can take seconds, so such a check runs in steps.

import type { ErrorReply } from '../../resp/internal.js';
import {
  type CheckedCommand,
  findCommand,
  isCheckCostly,
  type Permissions,
  type Refusal,
  refusalInSteps,
  refusalOf,
} from '../../sqlite-sm/internal.js';
import { refusalReply } from './access.js';
import { clientLine } from './client-line.js';
import type { Connection } from './connection/connection.js';
import type { Session } from './connection/session.js';
import { advance, type Unfinished, unfinished } from './connection/steps.js';
import type { Transaction } from './connection/transaction.js';
import type { ServerContext } from './server-context.js';

export interface AccessChecksOptions {
  readonly context: ServerContext;
  readonly nowMs: () => number;
  /** A monotonic clock. */
  readonly nowMicroseconds: () => number;
  /** The command that is being dispatched. */
  readonly commandName: () => string | undefined;
}

/** Undefined: allowed. */
export type Verdict = ErrorReply | undefined | Unfinished;

interface Check {
  readonly permissions: Permissions;
  readonly steps: ReturnType<typeof refusalInSteps>;
  result: Refusal | undefined | Unfinished;
}

export class AccessChecks {
  readonly #options: AccessChecksOptions;
  /** By what is checked. Results are kept, because a held command is dispatched again. */
  readonly #checks = new WeakMap<object, Check>();

  constructor(options: AccessChecksOptions) {
    this.#options = options;
  }

  check(connection: Connection, command: CheckedCommand, args: readonly Buffer[]): Verdict {
    const { permissions, selectedDatabase: selected } = connection.session;
    if (permissions === undefined) return undefined;
    if (!isCheckCostly(permissions, args)) {
      return this.#verdictOf(connection, refusalOf(permissions, command, args, selected));
    }
    const begin = () => refusalInSteps(permissions, command, args, selected);
    return this.#advance(connection, args, permissions, begin);
  }

  /** Checks the queued data commands again. */
  checkQueued(connection: Connection, transaction: Transaction): Verdict {
    const { permissions } = connection.session;
    if (permissions === undefined) return undefined;
    const begin = () => refusalOfQueued(permissions, transaction);
    return this.#advance(connection, transaction, permissions, begin);
  }

  /** The scripts of a client were refused something. */
  logRefusals(session: Session, refusals: readonly Refusal[]): void {
    const { context, nowMs } = this.#options;
    const client = context.clients().find((each) => each.session === session);
    for (const { lacks, name } of refusals) {
      if (lacks === 'option') continue;
      context.accessLog.add({
        reason: lacks,
        context: 'lua',
        object: name,
        userName: session.userName,
        clientLine: client === undefined ? '' : clientLine(client, nowMs()),
      });
    }
  }

  /** Starts again when the permissions have changed meanwhile. */
  #advance(
    connection: Connection,
    subject: object,
    permissions: Permissions,
    begin: () => Check['steps'],
  ): Verdict {
    let check = this.#checks.get(subject);
    if (check?.permissions !== permissions) {
      check = { permissions, steps: begin(), result: unfinished };
      this.#checks.set(subject, check);
    }
    if (check.result === unfinished) {
      check.result = advance(check.steps, connection, this.#options.nowMicroseconds);
    }
    return check.result === unfinished ? unfinished : this.#verdictOf(connection, check.result);
  }

  #verdictOf(connection: Connection, refusal: Refusal | undefined): ErrorReply | undefined {
    if (refusal === undefined) return undefined;
    const { context, nowMs, commandName } = this.#options;
    const { transaction, isInExec, userName } = connection.session;
    // SORT itself would refuse the option, and Redis does not log that.
    if (refusal.lacks !== 'option') {
      context.accessLog.add({
        reason: refusal.lacks,
        context: transaction === undefined && !isInExec ? 'toplevel' : 'multi',
        object: refusal.name,
        userName,
        clientLine: clientLine(connection, nowMs(), commandName()),
      });
    }
    return refusalReply(refusal, userName);
  }
}

function* refusalOfQueued(permissions: Permissions, transaction: Transaction): Check['steps'] {
  for (const { args, db } of transaction.dataCommands) {
    const refusal = yield* refusalInSteps(permissions, findCommand(args[0]!)!, args, db);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

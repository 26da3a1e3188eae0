// Server commands: those that need no data.

import type { ErrorReply, Reply } from '../../../resp/internal.js';
import type { Command, Work } from '../../../sqlite-sm/internal.js';
import type { CommandFacts, SubcommandFacts } from '../command-facts.js';
import type { Session } from '../connection/session.js';
import type { Transaction } from '../connection/transaction.js';
import type { ServerContext } from '../server-context.js';

export interface AwaitedKeys {
  readonly database: number;
  readonly names: readonly Buffer[];
  /** The wait ends when one of them is deleted. */
  readonly areNeeded: boolean;
}

/** A client that is blocked. Its connection processes nothing else. */
export interface Wait {
  /** Makes the reply when the time is up. */
  readonly reply: () => Reply;
  /** Milliseconds; 0 means no limit. */
  readonly timeoutMs: number;
  /** The keys for which the client waits. */
  readonly keys?: AwaitedKeys;
  /** It takes only a moment, so a client that has ended its side still gets the reply. */
  readonly isBrief?: true;
  /** It does not end when this replica loses its leadership. */
  readonly outlivesLeadership?: true;
  /** It has not looked yet whether it has to wait, and is not counted. */
  readonly isNew?: () => boolean;
  /** An element may be on its way. The wait cannot end before that is known. */
  readonly isBusy?: () => boolean;
  /** Makes sure that `isBusy` ends soon. */
  readonly recall?: () => void;
  /** The time is up: finds out whether `reply` is right, and ends the wait. Omitted: it is. */
  readonly onTimeout?: () => void;
  /** A data command, as an entry would hold it, for when rights are lost while it waits. */
  readonly record?: Buffer;
  /** Called when the wait has ended, for whatever reason. */
  readonly onEnd?: () => void;
}

/** The condition that a server command waits for. `reply` is also used when it is met. */
export interface Blocking extends Wait {
  readonly isDone: () => boolean;
}

export interface ServerCommand extends CommandFacts {
  /** The port's coordinator runs it (`search-steps.ts`), and `run` only repeats its reply. */
  readonly search?: 'query' | 'change' | 'cursor';
  /** CLIENT PAUSE WRITE holds it. */
  readonly isWrite?: true;
  /** It changes the protocol or ends the connection, so it waits for all earlier replies. */
  readonly isBarrier?: true;
  /** Whether these arguments prove by themselves that their sender may use it. */
  readonly needsNoUser?: (context: ServerContext, args: readonly Buffer[]) => boolean;
  /**
   * It depends on the state without being a read, so it waits until its client's writes are
   * applied.
   */
  readonly showsState?: true;
  /**
   * It waits until its client's earlier writes are answered, as when other clients may notice it.
   * For a container: the subcommands that do.
   */
  readonly followsWrites?: true | readonly string[] | undefined;
  /**
   * It shows what groups know, such as the number of keys, so a proxy asks them first. For a
   * container: the subcommands that do.
   */
  readonly asksGroups?: true | readonly string[] | undefined;
  readonly run: Run;
  /** For a command that may take long: `run`, in steps. Undefined: not with these arguments. */
  readonly steps?: RunInSteps | undefined;
  /**
   * For a command in which all ports of the cluster have a part: runs it at a proxy, unless it is
   * in a transaction. `done` is called once, and later commands may follow meanwhile. It is for
   * what has `followsWrites`, because later reads overtake it, and must not overtake writes before
   * it.
   */
  readonly runEverywhere?: RunEverywhere | undefined;
  /** For a container. */
  readonly subcommands?: Readonly<Record<string, Subcommand & SubcommandFacts>>;
  /**
   * For a command that may wait: returns the condition, or the reply at once. `run` never waits.
   * Undefined: `run` answers.
   */
  readonly block?: Block | undefined;
  /**
   * For a container with a subcommand that needs data: returns its row when these arguments name
   * it, and the client may use it.
   */
  readonly findData?:
    | ((args: readonly Buffer[], context: ServerContext, session: Session) => Command | undefined)
    | undefined;
  /** For such a subcommand, if its data command needs other arguments than the client has sent. */
  readonly dataArguments?: (session: Session, args: Buffer[]) => Buffer[] | ErrorReply;
  /** Called when it is queued, if it changes the meaning of the commands queued after it. */
  readonly onQueued?: (transaction: Transaction, session: Session, args: readonly Buffer[]) => void;
}

/** Makes columns optional, in each member of a union. */
type Optional<Row, Column extends keyof Row> = Row extends unknown
  ? Omit<Row, Column> & Partial<Pick<Row, Column>>
  : never;

/** A command as its file declares it. `rows.ts` adds the columns that it leaves out. */
export type CommandRow = Optional<Omit<ServerCommand, 'subcommands'>, 'categories' | 'group'> & {
  readonly subcommands?: Subcommands;
};

export type Run = (context: ServerContext, session: Session, args: readonly Buffer[]) => Reply;

export type RunInSteps = (...call: Parameters<Run>) => Work<Reply> | undefined;

export type Block = (...call: Parameters<Run>) => Blocking | Reply | undefined;

export type RunEverywhere = (
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
  done: (reply: Reply) => void,
) => void;

/**
 * A row of a container (`containers.ts`), with columns as above. A subcommand that runs everywhere
 * follows writes.
 */
export type Subcommand = Optional<SubcommandFacts, 'categories'> & {
  /** Counts from the container's name. */
  readonly arity: number;
  readonly asksGroups?: true;
  readonly run: Run;
  readonly steps?: RunInSteps;
  readonly runEverywhere?: RunEverywhere;
  readonly block?: Block;
};

/** By lower-case name. */
export type Subcommands = Readonly<Record<string, Subcommand>>;

/** Keywords of the protocol are ASCII in any case. */
export function lowerCase(arg: Buffer): string {
  return arg.toString('latin1').toLowerCase();
}

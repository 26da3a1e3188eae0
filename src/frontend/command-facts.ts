// The facts that COMMAND shows about a server command. The columns are those of data commands
// (`sqlite-sm/keyspace/command-api/table.ts`), so that it can show both.

import type { AclCategory, arg, ChannelArguments, CommandKeys } from '../../sqlite-sm/internal.js';

export type ServerCommandFlag =
  | 'admin'
  | 'allow_busy'
  | 'blocking'
  | 'fast'
  | 'loading'
  | 'no_async_loading'
  | 'no_auth'
  | 'no_multi'
  | 'noscript'
  | 'pubsub'
  | 'readonly'
  | 'sentinel'
  | 'skip_slowlog'
  | 'stale'
  | 'write';

export type ServerCategory =
  '@admin' | '@blocking' | '@connection' | '@pubsub' | '@search' | '@transaction';

export interface CommandFacts {
  /** Lower case. */
  readonly name: string;
  /** Number of arguments with the name; negative: at least that many. */
  readonly arity: number;
  /** For COMMAND DOCS. Omitted: there are none. */
  readonly arguments?: readonly arg.Argument[];
  readonly flags: readonly ServerCommandFlag[];
  readonly categories: readonly (AclCategory | ServerCategory)[];
  /** The positions of its keys; omitted when it has none. */
  readonly keys?: CommandKeys;
  /** The channels among its arguments; omitted when it has none. */
  readonly channels?: ChannelArguments;
  readonly tips?: readonly string[];
  readonly group:
    | 'connection'
    | 'cluster'
    | 'generic'
    | 'hash'
    | 'pubsub'
    | 'scripting'
    | 'search'
    | 'sentinel'
    | 'server'
    | 'transactions';
  /** As for a data command. */
  readonly module?: string;
  /** It has no keys, and still needs the right to use the selected database. */
  readonly concernsDatabase?: true;
  readonly since: string;
  readonly summary: string;
  readonly complexity: string;
  /** For a container: by lower-case name. The arity counts from the container's name. */
  readonly subcommands?: Readonly<Record<string, { readonly arity: number } & SubcommandFacts>>;
}

type ShownFacts = Omit<
  CommandFacts,
  'name' | 'arity' | 'keys' | 'channels' | 'group' | 'subcommands'
>;

/** COMMAND does not show a subcommand without facts, such as one that is only refused. */
export type SubcommandFacts = ShownFacts | { readonly [Fact in keyof ShownFacts]?: undefined };

// Answers a script's questions about the server: INFO, COMMAND, PUBSUB and WAIT.
//
// Every replica runs the script, and it may store the answers. So they tell only of the state, and
// of facts that are the same for all replicas: nothing of memory, clients, processes or options.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, type Reply, verbatim } from '../../resp/internal.js';
import { databaseCount } from '../base/command-codec.js';
import { parseInteger } from '../base/integers.js';
import { redisVersionAt } from '../base/redis-version.js';
import { featuresAt } from '../base/versions.js';
import {
  commandQuestions,
  describeAll,
  KnownCommands,
} from '../keyspace/command-api/introspection.js';
import { arityFits, type CommandTable } from '../keyspace/command-api/table.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { hideNewOptions } from '../types/stream/commands/reading.js';
import { withOlderDocs, withOlderKeyFlags } from './older-docs.js';
import { partial, seesPartOfDatabase } from './partial-views.js';

type Line = readonly [string, string | number];

/** By name, with the heading. */
const sections: Readonly<
  Record<string, readonly [string, (keyspace: Keyspace) => readonly Line[]]>
> = {
  server: [
    'Server',
    ({ isWhole, applyVersion }) => [
      ['redis_version', redisVersionAt(applyVersion)],
      ['redis_mode', isWhole ? 'standalone' : 'cluster'],
      ['arch_bits', 64],
    ],
  ],
  // Followers say so, too: the group as a whole has taken the script.
  replication: ['Replication', () => [['role', 'master']]],
  cluster: ['Cluster', ({ isWhole }) => [['cluster_enabled', isWhole ? 0 : 1]]],
  keyspace: ['Keyspace', databaseLines],
};

function databaseLines({ databases, applyVersion }: Keyspace): readonly Line[] {
  const lines: Line[] = [];
  for (let db = 0; db < databaseCount; db++) {
    const keys = databases.count(db);
    // The average of the times to live is an estimate, which replicas need not share.
    let text = `keys=${keys},expires=${databases.volatileCount(db)},avg_ttl=0`;
    if (featuresAt(applyVersion).redis88Scripts) {
      text += `,subexpiry=${databases.volatileHashCount(db)}`;
    }
    if (keys > 0) lines.push([`db${db}`, text]);
  }
  return lines;
}

/** INFO [section …] */
export function info(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const names = args.slice(1).map((arg) => arg.toString('latin1').toLowerCase());
  const hasAll =
    names.length === 0 || names.some((name) => /^(?:all|default|everything)$/.test(name));
  const isPartial = seesPartOfDatabase(keyspace);
  if (isPartial && names.includes('keyspace')) return partial('info|keyspace');
  const texts: string[] = [];
  for (const [name, [title, linesOf]] of Object.entries(sections)) {
    if ((!hasAll && !names.includes(name)) || (isPartial && name === 'keyspace')) continue;
    const lines = linesOf(keyspace).map(([field, value]) => `${field}:${value}\r\n`);
    texts.push(`# ${title}\r\n${lines.join('')}`);
  }
  return verbatim(texts.join('\r\n'), 'txt');
}

/**
 * WAIT numreplicas timeout. A script does not wait, and its own writes are nowhere yet when it
 * asks.
 */
export function wait(args: readonly Buffer[]): Reply {
  const [, replicas, timeout] = args as [Buffer, Buffer, Buffer];
  if (parseInteger(replicas) === undefined) return errors.notInteger;
  const milliseconds = parseInteger(timeout);
  if (milliseconds === undefined) return notTimeout;
  return milliseconds < 0 ? negativeTimeout : 0;
}

const notTimeout: ErrorReply = errorReply('ERR timeout is not an integer or out of range');
const negativeTimeout: ErrorReply = errorReply('ERR timeout is negative');

/**
 * PUBSUB subcommand …. Clients listen at any port, and replicas do not know the same of them. So a
 * script is told that there are none.
 */
export function pubsub(args: readonly Buffer[]): Reply | undefined {
  const [, question, ...names] = args as [Buffer, Buffer, ...Buffer[]];
  switch (question.toString('latin1').toLowerCase()) {
    case 'channels':
    case 'shardchannels':
      return names.length <= 1 ? [] : undefined;
    case 'numpat':
      return names.length === 0 ? 0 : undefined;
    case 'numsub':
    case 'shardnumsub':
      return names.flatMap((name) => [name, 0]);
    default:
      return undefined;
  }
}

/** The commands that COMMAND shows to a script: the data commands that the group has. */
export class ScriptedCommands {
  readonly #table: CommandTable;
  #applyVersion = 0;
  #known: KnownCommands | undefined;

  constructor(table: CommandTable) {
    this.#table = table;
  }

  /**
   * COMMAND [subcommand …]. Undefined: there is no such subcommand, or not with these arguments.
   */
  describe({ applyVersion }: Keyspace, args: readonly Buffer[]): Reply | undefined {
    const known = this.#at(applyVersion);
    const [, name] = args;
    if (name === undefined) return describeAll(known);
    const word = name.toString('latin1').toLowerCase();
    const question = Object.hasOwn(commandQuestions, word) ? commandQuestions[word] : undefined;
    if (question === undefined || !arityFits(question, args.length)) return undefined;
    return question.answer(
      known,
      hideNewOptions(applyVersion, args, word.startsWith('getkeys') ? 2 : 0),
    );
  }

  #at(version: number): KnownCommands {
    if (this.#known !== undefined && this.#applyVersion === version) return this.#known;
    const has = ({ name, applyVersion = 1 }: { name: string; applyVersion?: number }) =>
      applyVersion <= version && !name.includes('|');
    let commands = this.#table.commands.filter(has);
    if (!featuresAt(version).redis88Scripts) commands = commands.map(withOlderKeyFlags);
    if (!featuresAt(version).redis88Commands) commands = commands.map(withOlderDocs);
    this.#known = new KnownCommands(commands);
    this.#applyVersion = version;
    return this.#known;
  }
}

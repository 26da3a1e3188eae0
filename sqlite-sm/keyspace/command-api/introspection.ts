// The answers of COMMAND and its subcommands, for clients and for scripts.
// https://redis.io/docs/latest/commands/command/
//
// Scripts may store these answers, so those about a released command change for scripts only with a
// new apply version.

import { Buffer } from 'node:buffer';
import {
  constantMapReply,
  type ErrorReply,
  errorReply,
  errors,
  mapReply,
  type Reply,
  setReply,
  simpleString,
} from '../../../resp/internal.js';
import { compileGlob } from '../../base/glob.js';
import type * as arg from './argument-docs.js';
import {
  arityFits,
  type Command,
  findSubcommand,
  type KeyRange,
  type KeySpec,
  keyPlaces,
  keysInRange,
} from './table.js';

export type CommandKeys = KeyRange & Pick<Command, 'keyFlags'>;

/** A data command, a command of another table, or a subcommand of one of these. */
export interface DescribedCommand {
  /** Lower case; a subcommand is `container|subcommand`. */
  readonly name: string;
  readonly arity: number;
  readonly arguments?: readonly arg.Argument[];
  readonly flags: readonly string[];
  readonly categories: readonly string[];
  readonly tips: readonly string[];
  readonly since: string;
  readonly summary: string;
  readonly complexity: string;
  readonly group: string;
  readonly module?: string;
  readonly subcommands?: readonly DescribedCommand[];
  /** Data commands have these columns in their rows. */
  readonly keys?: CommandKeys;
}

/** The commands that there are for who asks. */
export class KnownCommands {
  readonly all: readonly DescribedCommand[];
  readonly #byName = new Map<string, DescribedCommand>();

  constructor(all: readonly DescribedCommand[]) {
    this.all = all;
    for (const command of this.withSubcommands) this.#byName.set(command.name, command);
  }

  get withSubcommands(): readonly DescribedCommand[] {
    return this.all.flatMap((command) => [command, ...(command.subcommands ?? [])]);
  }

  find(name: Buffer): DescribedCommand | undefined {
    return this.#byName.get(lowerCase(name));
  }
}

function lowerCase(word: Buffer): string {
  return word.toString('latin1').toLowerCase();
}

function keysOf(command: DescribedCommand): CommandKeys | undefined {
  return 'keySpecs' in command ? (command as Command) : command.keys;
}

/** Clients require exactly 10 elements, and status strings for names, flags and categories. */
function commandInfo(command: DescribedCommand): Reply {
  const keys = keysOf(command);
  return [
    command.name,
    command.arity,
    setReply(
      [...command.flags, ...(keys?.hasCountedKeys ? ['movablekeys'] : [])].map(simpleString),
    ),
    keys?.firstKey ?? 0,
    keys?.lastKey ?? 0,
    keys?.keyStep ?? 0,
    setReply(command.categories.map(simpleString)),
    setReply(command.tips),
    setReply((keys?.keySpecs ?? []).map(keySpecReply)),
    setReply((command.subcommands ?? []).map(commandInfo)),
  ];
}

function keySpecReply(spec: KeySpec): Reply {
  if (spec.keyword !== undefined) {
    const { word, startFrom } = spec.keyword;
    return mapReply([
      ['flags', setReply(spec.flags.map(simpleString))],
      [
        'begin_search',
        specReply('keyword', [
          ['keyword', word],
          ['startfrom', startFrom],
        ]),
      ],
      ['find_keys', rangeReply(spec)],
    ]);
  }
  if (spec.find !== undefined) {
    return mapReply([
      ['notes', spec.notes ?? ''],
      ['flags', setReply(spec.flags.map(simpleString))],
      ['begin_search', specReply('unknown', [])],
      ['find_keys', specReply('unknown', [])],
    ]);
  }
  return mapReply([
    ...(spec.notes === undefined ? [] : [['notes', spec.notes] as const]),
    ['flags', setReply(spec.flags.map(simpleString))],
    ['begin_search', specReply('index', [['index', spec.beginIndex]])],
    [
      'find_keys',
      spec.isCounted
        ? specReply('keynum', [
            ['keynumidx', 0],
            ['firstkey', 1],
            ['keystep', spec.keyStep],
          ])
        : rangeReply(spec),
    ],
  ]);
}

function rangeReply({ lastKey, keyStep, limit }: KeySpec): Reply {
  return specReply('range', [
    ['lastkey', lastKey],
    ['keystep', keyStep],
    ['limit', limit],
  ]);
}

function specReply(type: string, fields: readonly (readonly [string, number | string])[]): Reply {
  return mapReply([
    ['type', type],
    ['spec', mapReply(fields)],
  ]);
}

/** Building all of them again for each COMMAND DOCS causes long garbage collections. */
const commandDocs = new WeakMap<DescribedCommand, [Reply, Reply]>();

function commandDoc(command: DescribedCommand): [Reply, Reply] {
  if (!commandDocs.has(command)) commandDocs.set(command, buildDoc(command));
  return commandDocs.get(command)!;
}

function buildDoc(command: DescribedCommand): [Reply, Reply] {
  const { subcommands = [], module } = command;
  const given = command.arguments ?? [];
  return [
    command.name,
    constantMapReply([
      ['summary', command.summary],
      ['since', command.since],
      ['group', module === undefined ? command.group : 'module'],
      ...(command.complexity === '' ? [] : [['complexity', command.complexity] as const]),
      ...(module === undefined ? [] : [['module', module] as const]),
      ...(given.length === 0 ? [] : [['arguments', given.map(argumentReply)] as const]),
      ...(subcommands.length === 0
        ? []
        : [['subcommands', mapReply(subcommands.map(commandDoc))] as const]),
    ]),
  ];
}

/** With the fields of Redis, in its order; those that do not apply are left out. */
export function argumentReply(argument: arg.Argument): Reply {
  const { name, type, keySpecIndex, token, since, deprecatedSince, flags } = argument;
  const parts = argument.arguments;
  const fields: [string, Reply][] = [
    ['name', name],
    ['type', type],
  ];
  if (parts === undefined) fields.push(['display_text', argument.displayText ?? name]);
  if (keySpecIndex !== undefined) fields.push(['key_spec_index', keySpecIndex]);
  if (token !== undefined) fields.push(['token', token]);
  if (since !== undefined) fields.push(['since', since]);
  if (deprecatedSince !== undefined) fields.push(['deprecated_since', deprecatedSince]);
  if (flags !== undefined) fields.push(['flags', setReply(flags.map(simpleString))]);
  if (parts !== undefined) fields.push(['arguments', parts.map(argumentReply)]);
  return mapReply(fields);
}

type Answer = (known: KnownCommands, args: readonly Buffer[]) => Reply;

/**
 * More than there are commands. Each name gets an answer of kilobytes, so a million of them would
 * crash the server.
 */
const namesMax = 1000;
const tooManyNames = errorReply(`ERR COMMAND takes at most ${namesMax} names`);

function named(
  known: KnownCommands,
  args: readonly Buffer[],
): readonly (DescribedCommand | undefined)[] {
  return args.length === 2 ? known.all : args.slice(2).map((name) => known.find(name));
}

const docs: Answer = (known, args) => {
  if (args.length - 2 > namesMax) return tooManyNames;
  const found = named(known, args).filter((command) => command !== undefined);
  return mapReply(found.map(commandDoc));
};

const infos: Answer = (known, args) => {
  if (args.length - 2 > namesMax) return tooManyNames;
  return named(known, args).map((command) => (command === undefined ? null : commandInfo(command)));
};

// ------------------------------------------------------------------------------ keys

const invalidArguments = errorReply('ERR Invalid arguments specified for command');

/** Clients check for the words "Invalid arguments" and "The command has no key arguments". */
function findKeys(known: KnownCommands, given: readonly Buffer[]): CommandKeys | ErrorReply {
  const command = known.find(given[0]!);
  if (command === undefined) return errorReply('ERR Invalid command specified');
  const keyed = findSubcommand(command, given) ?? command;
  const keys = keysOf(keyed);
  const hasKeys = keys?.keySpecs.some(({ flags }) => !flags.includes('not_key')) === true;
  if (keys === undefined || !hasKeys) {
    return errorReply('ERR The command has no key arguments');
  }
  if (!arityFits(keyed, given.length)) {
    return errorReply('ERR Invalid number of arguments specified for command');
  }
  return keys;
}

const getKeys: Answer = (known, args) => {
  const given = args.slice(2);
  const keys = findKeys(known, given);
  if ('kind' in keys) return keys;
  return keysReply(known, given, keysInRange(keys, given));
};

const getKeysAndFlags: Answer = (known, args) => {
  const given = args.slice(2);
  const keys = findKeys(known, given);
  if ('kind' in keys) return keys;
  const flagsGiven = keys.keyFlags?.(given);
  const found = keys.keySpecs.flatMap((spec) => {
    const flags = setReply((flagsGiven ?? spec.flags).map(simpleString));
    return keyPlaces(spec, given).map((at): Reply => [given[at]!, flags]);
  });
  return keysReply(known, given, found);
};

/** A script may have no keys. */
function keysReply(known: KnownCommands, given: readonly Buffer[], found: readonly Reply[]): Reply {
  const mayHaveNone = known.find(given[0]!)!.flags.includes('no_mandatory_keys');
  return found.length > 0 || mayHaveNone ? found : invalidArguments;
}

// ------------------------------------------------------------------------------ names

/** No command has a longer name, with its subcommand. */
const nameBytesMax = 64;

/** COMMAND LIST [FILTERBY MODULE name | ACLCAT category | PATTERN glob] */
const list: Answer = (known, args) => {
  const all = known.withSubcommands;
  if (args.length === 2) return all.map(({ name }) => name);
  if (args.length !== 5 || lowerCase(args[2]!) !== 'filterby') return errors.syntax;
  const fits = filterOf(lowerCase(args[3]!), lowerCase(args[4]!));
  if (fits === undefined) return errors.syntax;
  return all.filter(fits).map(({ name }) => name);
};

function filterOf(
  kind: string,
  value: string,
): ((command: DescribedCommand) => boolean) | undefined {
  switch (kind) {
    case 'module':
      return ({ module }) => module === value;
    case 'aclcat': {
      const category = `@${value}`;
      return ({ categories }) => categories.some((each) => each === category);
    }
    case 'pattern': {
      const matches = compileGlob(Buffer.from(value, 'latin1'), nameBytesMax);
      return ({ name }) => matches(name);
    }
    default:
      return undefined;
  }
}

/** COMMAND alone. */
export function describeAll({ all }: KnownCommands): Reply {
  return all.map(commandInfo);
}

/** The subcommands of COMMAND that tell something, by name. */
export const commandQuestions: Readonly<
  Record<string, { readonly arity: number; readonly answer: Answer }>
> = {
  count: { arity: 2, answer: ({ all }) => all.length },
  docs: { arity: -2, answer: docs },
  getkeys: { arity: -3, answer: getKeys },
  getkeysandflags: { arity: -3, answer: getKeysAndFlags },
  info: { arity: -2, answer: infos },
  list: { arity: -2, answer: list },
};

// What somebody may do, in the form in which commands are checked.
//
// Permissions are a list of grants, and one grant has to allow a command with all that it touches.
// They know no users and no rules: `src/users/` makes them from these. Who may do everything has
// none, so that nothing is checked.
//
// Scripts are checked when they are applied, and all replicas have to come to the same. So another
// result for the same permissions and arguments needs another apply version.
//
// The check runs for every command of a limited user. So it makes no arrays and no strings, unless
// the keys stand behind a word among the options, or the command is refused.

import type { Buffer } from 'node:buffer';
import { databaseCount } from '../../base/command-codec.js';
import { matchesGlob } from '../../base/glob.js';
import { parseInteger } from '../../base/integers.js';
import type { Work } from '../../base/work.js';
import { isWord } from './arguments.js';
import { type DataCommand, findSubcommand, type KeySpec, keyPlaces } from './table.js';

export type Permissions = readonly Grant[];

export interface Grant {
  /**
   * Full names in lower case, such as `get` and `config|get`. `select|0` allows SELECT with this
   * first argument.
   */
  readonly commands: 'all' | ReadonlySet<string>;
  readonly keys: 'all' | readonly KeyPattern[];
  /** Patterns as KEYS has them. */
  readonly channels: 'all' | readonly Buffer[];
  readonly databases: 'all' | ReadonlySet<number>;
}

export interface KeyPattern {
  readonly pattern: Buffer;
  readonly mayRead: boolean;
  readonly mayWrite: boolean;
}

/** The columns of a command's row that are checked. Those of data commands have them. */
export interface CheckedCommand
  extends Pick<DataCommand, 'name' | 'keySpecs' | 'keyFlags' | 'concernsDatabase'> {
  readonly readsOtherKeys?: DataCommand['readsOtherKeys'];
  readonly channels?: ChannelArguments;
  readonly subcommands?: readonly CheckedCommand[];
}

/** From the first argument on: that one, or all that follow. */
export interface ChannelArguments {
  readonly areMany: boolean;
  /** PSUBSCRIBE gives patterns. A grant has to have the same pattern. */
  readonly arePatterns: boolean;
}

export interface Refusal {
  readonly lacks: 'database' | 'command' | 'key' | 'channel' | 'option';
  /**
   * The command's full name, the key, the channel or the option, with a byte a character, or the
   * number of the database. `all`: the command concerns all databases. Long ones are cut off.
   */
  readonly name: string;
}

/**
 * Says what is missing, and nothing when the command is allowed. If all grants refuse it, the one
 * counts that got furthest, as in Redis. `database` is the selected one.
 */
export function refusalOf(
  permissions: Permissions,
  command: CheckedCommand,
  args: readonly Buffer[],
  database: number,
): Refusal | undefined {
  const row =
    command.subcommands === undefined ? command : (findSubcommand(command, args) ?? command);
  let furthest = 0;
  for (const grant of permissions) {
    const obstacle = obstacleTo(grant, row, args, database);
    if (obstacle === none) return undefined;
    if (obstacle > furthest) furthest = obstacle;
  }
  return describe(furthest, row, args, database);
}

/** Bytes of names times patterns: some tens of microseconds. */
const comparisonsOfStep = 4096;

/** Whether a caller on the event loop should use `refusalInSteps`. */
export function isCheckCostly(permissions: Permissions, args: readonly Buffer[]): boolean {
  let patternCount = 0;
  for (const { keys, channels } of permissions) {
    if (keys !== 'all') patternCount += keys.length;
    if (channels !== 'all') patternCount += channels.length;
  }
  let byteLength = 0;
  for (const arg of args) byteLength += arg.length + 1;
  return patternCount * byteLength > comparisonsOfStep;
}

/** As `refusalOf`, and yields after each few comparisons. */
export function* refusalInSteps(
  permissions: Permissions,
  command: CheckedCommand,
  args: readonly Buffer[],
  database: number,
): Generator<void, Refusal | undefined> {
  const row =
    command.subcommands === undefined ? command : (findSubcommand(command, args) ?? command);
  let furthest = 0;
  for (const grant of permissions) {
    const obstacle =
      obstacleTo({ ...grant, keys: 'all', channels: 'all' }, row, args, database) ||
      (yield* obstacleOfNames(grant, row, args)) ||
      obstacleOfOption(grant, row, args);
    if (obstacle === none) return undefined;
    if (obstacle > furthest) furthest = obstacle;
  }
  return describe(furthest, row, args, database);
}

/**
 * For keys of which clients are told without having named them, in whatever database. Who may only
 * write a key may ask whether it exists.
 */
export function mayKnowKey(permissions: Permissions, key: Buffer): boolean {
  return permissions.some(({ keys }) => keys === 'all' || allowsKey(keys, key, 0));
}

export function mayUseChannel(
  permissions: Permissions,
  channel: Buffer,
  isPattern: boolean,
): boolean {
  return permissions.some(
    ({ channels }) => channels === 'all' || allowsChannel(channels, channel, isPattern),
  );
}

// ------------------------------------------------------------------------------ one grant

// An obstacle is a number: the step that refused, and the place of the argument. So the greatest is
// the one of the grant that got furthest, and a command that another grant allows costs no object.
const none = 0;
const placeBits = 21;
const noDatabase = 1 << placeBits;
const noCommand = 2 << placeBits;
const noKey = 3 << placeBits;
const noChannel = 4 << placeBits;
const noOption = 5 << placeBits;

function obstacleTo(
  grant: Grant,
  row: CheckedCommand,
  args: readonly Buffer[],
  database: number,
): number {
  const { commands, keys, channels, databases } = grant;
  if (databases !== 'all') {
    const at = forbiddenDatabase(databases, row, args, database);
    if (at >= 0) return noDatabase + at;
  }
  if (commands !== 'all' && !commands.has(row.name) && !allowsFirst(commands, row, args)) {
    return noCommand;
  }
  if (keys !== 'all') {
    const at = forbiddenKey(keys, row, args);
    if (at > 0) return noKey + at;
  }
  if (channels !== 'all' && row.channels !== undefined) {
    const { areMany, arePatterns } = row.channels;
    const end = areMany ? args.length : 2;
    for (let at = 1; at < end; at++) {
      if (!allowsChannel(channels, args[at] as Buffer, arePatterns)) return noChannel + at;
    }
  }
  return obstacleOfOption(grant, row, args);
}

function obstacleOfOption({ keys }: Grant, row: CheckedCommand, args: readonly Buffer[]): number {
  if (keys === 'all' || row.readsOtherKeys === undefined) return none;
  const at = row.readsOtherKeys(args);
  return at > 0 && !keys.some(allowsAllReads) ? noOption + at : none;
}

/** The keys and channels of `obstacleTo`, in steps. */
function* obstacleOfNames(
  { keys, channels }: Grant,
  row: CheckedCommand,
  args: readonly Buffer[],
): Work<number> {
  for (const spec of row.keySpecs) {
    const need = needOf(row.keyFlags?.(args) ?? spec.flags);
    if (keys === 'all' || need === undefined) continue;
    for (const at of keyPlaces(spec, args)) {
      const key = args[at] as Buffer;
      if (!(yield* inBatches(keys, key, (some) => allowsKey(some, key, need)))) return noKey + at;
    }
  }
  if (channels === 'all' || row.channels === undefined) return none;
  const { areMany, arePatterns } = row.channels;
  for (let at = 1; at < (areMany ? args.length : 2); at++) {
    const name = args[at] as Buffer;
    const allows = (some: readonly Buffer[]): boolean => allowsChannel(some, name, arePatterns);
    if (!(yield* inBatches(channels, name, allows))) return noChannel + at;
  }
  return none;
}

/** Whether one batch of the patterns allows the name. */
function* inBatches<Pattern>(
  patterns: readonly Pattern[],
  name: Buffer,
  allows: (batch: readonly Pattern[]) => boolean,
): Work<boolean> {
  const size = Math.ceil(comparisonsOfStep / (name.length + 1));
  for (let from = 0; from < patterns.length; from += size) {
    yield;
    if (allows(patterns.slice(from, from + size))) return true;
  }
  return false;
}

/** An argument may be as long as a request, and ACL LOG keeps many refusals. */
const shownBytesMax = 1024;

function describe(
  obstacle: number,
  { name }: CheckedCommand,
  args: readonly Buffer[],
  database: number,
): Refusal {
  const at = obstacle & ((1 << placeBits) - 1);
  const argument = at === 0 ? '' : (args[at] as Buffer).toString('latin1', 0, shownBytesMax);
  switch (obstacle - at) {
    case noDatabase:
      if (ofAllDatabases.has(name)) return { lacks: 'database', name: 'all' };
      if (ofFirstDatabase.has(name)) return { lacks: 'database', name: '0' };
      return { lacks: 'database', name: at === 0 ? String(database) : argument };
    case noKey:
      return { lacks: 'key', name: argument };
    case noChannel:
      return { lacks: 'channel', name: argument };
    case noOption:
      return { lacks: 'option', name: argument.toUpperCase() };
    default:
      return { lacks: 'command', name };
  }
}

// ------------------------------------------------------------------------------ commands

const firstArgumentBytesMax = 64;

/** Whether the command is allowed with this first argument only. */
function allowsFirst(
  commands: ReadonlySet<string>,
  { name }: CheckedCommand,
  args: readonly Buffer[],
): boolean {
  const first = args[1];
  if (first === undefined || first.length > firstArgumentBytesMax || name.includes('|')) {
    return false;
  }
  return commands.has(`${name}|${first.toString('latin1').toLowerCase()}`);
}

// ------------------------------------------------------------------------------ keys

const reading = 1;
const writing = 2;

/** Undefined: it is no key. */
function needOf(flags: KeySpec['flags']): number | undefined {
  let need = 0;
  for (const flag of flags) {
    if (flag === 'not_key') return undefined;
    if (flag === 'access') need |= reading;
    else if (flag === 'update' || flag === 'insert' || flag === 'delete') need |= writing;
  }
  return need;
}

/** Returns the place of the first key that the patterns do not allow, or 0. */
function forbiddenKey(
  patterns: readonly KeyPattern[],
  { keySpecs, keyFlags }: CheckedCommand,
  args: readonly Buffer[],
): number {
  for (const spec of keySpecs) {
    const need = needOf(keyFlags === undefined ? spec.flags : keyFlags(args));
    if (need === undefined) continue;
    if (spec.find !== undefined || spec.isCounted === true) {
      for (const at of keyPlaces(spec, args)) {
        if (!allowsKey(patterns, args[at] as Buffer, need)) return at;
      }
      continue;
    }
    const { beginIndex, lastKey, keyStep } = spec;
    const last = lastKey < 0 ? args.length + lastKey : beginIndex + lastKey;
    for (let at = beginIndex; at <= last; at += keyStep) {
      if (!allowsKey(patterns, args[at] as Buffer, need)) return at;
    }
  }
  return 0;
}

/** A key of which only its existence or size matters needs either right. */
function allowsKey(patterns: readonly KeyPattern[], key: Buffer, need: number): boolean {
  for (const { pattern, mayRead, mayWrite } of patterns) {
    if ((need & reading) !== 0 && !mayRead) continue;
    if ((need & writing) !== 0 && !mayWrite) continue;
    if (matches(pattern, key)) return true;
  }
  return false;
}

/**
 * Whether the command may read, or also write, all keys that begin with these prefixes (latin1). A
 * pattern covers a prefix if it is the beginning of that prefix and a star.
 */
export function mayUsePrefixes(
  permissions: Permissions,
  command: CheckedCommand,
  args: readonly Buffer[],
  database: number,
  prefixes: readonly string[],
  isWrite: boolean,
): boolean {
  return coversPrefixes(usablePrefixes(permissions, command, args, database, isWrite), prefixes);
}

/** Whether one of the lists of `usablePrefixes` covers all these prefixes. */
export function coversPrefixes(
  usable: readonly (readonly string[])[],
  prefixes: readonly string[],
): boolean {
  return usable.some((starts) =>
    prefixes.every((prefix) => starts.some((start) => prefix.startsWith(start))),
  );
}

/** For each grant that allows the command: the prefixes that it may read, or also write. */
export function usablePrefixes(
  permissions: Permissions,
  command: CheckedCommand,
  args: readonly Buffer[],
  database: number,
  isWrite: boolean,
): string[][] {
  const grants = permissions.filter((grant) => obstacleTo(grant, command, args, database) === none);
  return grants.map((grant) => {
    if (grant.keys === 'all') return [''];
    return grant.keys.flatMap(({ pattern, mayRead, mayWrite }) => {
      const start = /^([^*?[\\]*)\*$/.exec(pattern.toString('latin1'))?.[1];
      return start !== undefined && mayRead && (mayWrite || !isWrite) ? start : [];
    });
  });
}

function allowsAllReads({ pattern, mayRead }: KeyPattern): boolean {
  return mayRead && pattern.length === 1 && pattern[0] === star;
}

const star = 0x2a;

/** Keys have at most so many bytes, but longer ones are refused only afterwards. */
const searchedBytesMax = 64 * 1024;

/**
 * A pattern such as `*aaa…b*` could keep a server busy for seconds with one long key. Scripts are
 * checked by all replicas, so the limit is part of the result.
 */
function matches(pattern: Buffer, name: Buffer): boolean {
  return matchesGlob(pattern, name, 4096 + 16 * Math.min(name.length, searchedBytesMax));
}

// ------------------------------------------------------------------------------ channels

function allowsChannel(channels: readonly Buffer[], channel: Buffer, isPattern: boolean): boolean {
  for (const allowed of channels) {
    if (isPattern ? allowed.equals(channel) : matches(allowed, channel)) return true;
  }
  return false;
}

// ------------------------------------------------------------------------------ databases

/** Where commands name databases besides the selected one. */
const databaseArguments: Readonly<Record<string, readonly number[]>> = {
  move: [2],
  select: [1],
  swapdb: [1, 2],
};

/** They delete or give away the keys of every database. */
const ofAllDatabases: ReadonlySet<string> = new Set(['flushall', 'sync']);

/** They tell of database 0, whichever is selected. */
const ofFirstDatabase: ReadonlySet<string> = new Set([
  'cluster|countkeysinslot',
  'cluster|getkeysinslot',
]);

/** Functions belong to no database, but as in Valkey, every write needs the selected one. */
const changeFunctions: ReadonlySet<string> = new Set(
  ['delete', 'flush', 'load', 'restore'].map((name) => `function|${name}`),
);

/** Shard channels have key specs, and belong to no database. */
function isKey({ flags }: KeySpec): boolean {
  return needOf(flags) !== undefined;
}

/**
 * Returns the place of the argument that names a forbidden database, 0 for another one, or -1.
 */
function forbiddenDatabase(
  allowed: ReadonlySet<number>,
  { name, keySpecs, concernsDatabase }: CheckedCommand,
  args: readonly Buffer[],
  selected: number,
): number {
  if (ofAllDatabases.has(name)) return allowed.size === databaseCount ? -1 : 0;
  if (ofFirstDatabase.has(name)) return allowed.has(0) ? -1 : 0;
  if (!allowed.has(selected)) {
    if (concernsDatabase === true || keySpecs.some(isKey) || changeFunctions.has(name)) return 0;
  }
  if (Object.hasOwn(databaseArguments, name)) {
    for (const at of databaseArguments[name] as readonly number[]) {
      if (isForbidden(allowed, args[at])) return at;
    }
  }
  if (name === 'copy') {
    for (let at = 3; at + 1 < args.length; at++) {
      if (isWord(args[at] as Buffer, 'db') && isForbidden(allowed, args[at + 1])) return at + 1;
    }
  }
  return -1;
}

/** What is not a number is refused by the command itself. */
function isForbidden(allowed: ReadonlySet<number>, arg: Buffer | undefined): boolean {
  const database = arg === undefined ? undefined : parseInteger(arg);
  return database !== undefined && !allowed.has(Number(database));
}

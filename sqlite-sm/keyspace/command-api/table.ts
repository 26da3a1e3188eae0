// The facts about a command besides its code.
//
// The rows are data: `COMMAND INFO`, `COMMAND DOCS`, arity errors, routing by key, the separation
// of reads and writes, ACL categories and the documentation are all made from them. The values are
// those of Redis 7.2, or of the version that brought the command.
// https://redis.io/docs/latest/commands/command/

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, type Reply, wrongArity } from '../../../resp/internal.js';
import { loneCommandFactor, recordLimits } from '../../base/budget.js';
import { parseInteger } from '../../base/integers.js';
import { plainArguments } from '../../base/lazy-arguments.js';
import { firstSingleShardDatabase, keySlot, singleShardSlot } from '../../base/slot.js';
import { featureVersions } from '../../base/versions.js';
import type { Keyspace } from '../keyspace.js';
import type { Argument } from './argument-docs.js';
import { isWord } from './arguments.js';
import type { KeyEvents } from './event-rules.js';
import type { Caps } from './reply-caps.js';
import type { Run } from './runs.js';

export type CommandFlag =
  | 'write'
  | 'readonly'
  | 'denyoom'
  | 'fast'
  | 'loading'
  | 'stale'
  | 'blocking'
  | 'noscript'
  | 'skip_monitor'
  | 'allow_busy'
  | 'asking'
  | 'no_mandatory_keys';

export type CommandGroup =
  | 'string'
  | 'bitmap'
  | 'geo'
  | 'hyperloglog'
  | 'hash'
  | 'list'
  | 'set'
  | 'sorted-set'
  | 'stream'
  | 'generic'
  | 'server'
  | 'scripting';

export type AclCategory =
  | '@read'
  | '@write'
  | '@string'
  | '@bitmap'
  | '@geo'
  | '@hyperloglog'
  | '@hash'
  | '@list'
  | '@set'
  | '@sortedset'
  | '@stream'
  | '@keyspace'
  | '@fast'
  | '@slow'
  | '@blocking'
  | '@dangerous'
  | '@scripting';

/** https://redis.io/docs/latest/develop/reference/key-specs/ */
export interface KeySpec {
  readonly flags: readonly KeySpecFlag[];
  /** Position of the first key among the arguments; the name is 0. */
  readonly beginIndex: number;
  /** Relative to the first key; negative counts from the last argument, -1 being itself. */
  readonly lastKey: number;
  readonly keyStep: number;
  /** 2: the keys are the first half of the arguments, 0: all of them. */
  readonly limit: 0 | 2;
  readonly notes?: string;
  /** The argument at `beginIndex` says how many keys follow. `lastKey` is unused then. */
  readonly isCounted?: true;
  /**
   * Finds the keys where a word among the options stands before them. The rest only describes them
   * then.
   */
  readonly find?: (args: readonly Buffer[]) => readonly number[];
  /** The word before the key that `find` finds, and where Redis begins to look for it. */
  readonly keyword?: Keyword;
}

export interface Keyword {
  readonly word: string;
  readonly startFrom: number;
}

export type KeySpecFlag =
  | 'RO'
  | 'RW'
  | 'OW'
  | 'RM'
  | 'access'
  | 'update'
  | 'insert'
  | 'delete'
  /** A name that is hashed like a key, such as a channel of SSUBSCRIBE. */
  | 'not_key'
  | 'variable_flags';

/** The keys for which a command waits: see blocking.ts. */
export interface Awaited {
  /** One of these has to have elements. */
  readonly names: readonly Buffer[];
  /** The type of their values, as TYPE prints it. */
  readonly type: string;
  /** 0: for ever. */
  readonly timeoutMs: number;
  /** @internal The command takes nothing from a key with fewer elements. Default: 1. */
  readonly countMin?: number;
  /** For streams, where what is new stays for others. */
  readonly stream?: AwaitedStreams;
}

export interface AwaitedStreams {
  /** Clients with the same group share what is new; those without one get all of it. */
  readonly group: string | undefined;
  /**
   * The positions of arguments that are the newest id of their key when the command comes: `$`. The
   * keys stand before the ids, in the same order.
   */
  readonly newestAt: readonly number[];
  /** The client also takes entries that have been pending for so long. */
  readonly claimMs?: number;
}

export interface DataCommand {
  /** Lower case. */
  readonly name: string;
  /** Number of arguments with the name; negative: at least that many. */
  readonly arity: number;
  /** For COMMAND DOCS. Left out: there are none. */
  readonly arguments?: readonly Argument[];
  readonly flags: readonly CommandFlag[];
  readonly categories: readonly AclCategory[];
  readonly keySpecs: readonly KeySpec[];
  /** For a row with `variable_flags` in its only key spec: what these arguments do with the key. */
  readonly keyFlags?: (args: readonly Buffer[]) => readonly KeySpecFlag[];
  /**
   * Also how a proxy divides the command among groups, and merges their replies
   * (`src/transactions/spread.ts`). https://redis.io/docs/latest/develop/reference/command-tips/
   */
  readonly tips: readonly string[];
  readonly group: CommandGroup;
  /** The module that has it in Redis. It takes the place of `group`. */
  readonly module?: string;
  /**
   * From which apply version of the group on it exists. Left out: always, and release 0.1.0 knows
   * it. Until then no entry may have it.
   */
  readonly applyVersion?: number;
  /** A higher version that some arguments need. Below it, the command gives its old error. */
  readonly applyVersionFor?: (args: readonly Buffer[]) => number;
  /** The version of Redis that introduced it; `-`: Redis lacks it. */
  readonly since: string;
  /** Its use, as a request: `Delete keys.` */
  readonly summary: string;
  /** With what its letters stand for: `O(N) for N keys`. */
  readonly complexity: string;
  /**
   * Runs the command, with a number of arguments that fits the arity. A client's mistake is a
   * reply, and an exception is a mistake of ours. The result may only depend on the keyspace and
   * the arguments. The reply must not refer to their memory, which is reused.
   */
  readonly run: (keyspace: Keyspace, args: readonly Buffer[]) => Reply;
  /**
   * Replaces `run` outside transactions and scripts, while keyspace events and tracking are off.
   * It has the same result, but may skip the undo log for its last change.
   */
  readonly runAlone?: (keyspace: Keyspace, args: readonly Buffer[]) => Reply;
  /**
   * Where `runAlone` is allowed: prepares for records that repeat the one with these arguments, and
   * changes no state. It checks the arity itself. Undefined: they are executed like any others.
   */
  readonly beginRun?: (keyspace: Keyspace, args: readonly Buffer[]) => Run | undefined;
  /**
   * For a write: the events that clients hear of each key that it has changed
   * (`notify-keyspace-events`), or a function that tells them. Left out: one, called like the
   * command. `new` and `del` need not be named.
   */
  readonly keyEvents?: KeyEvents;
  /**
   * For a write: whether `run` answers OK to these arguments, whatever the state and the time, so
   * that the client need not wait until it is applied. Default: no.
   */
  readonly replyAtCommit?: (args: readonly Buffer[]) => boolean;
  /**
   * For a command that may have to wait: what for. Its `run` replies null when that is not there.
   * Undefined: with these arguments it does not wait.
   */
  readonly awaits?: (args: readonly Buffer[]) => Awaited | ErrorReply | undefined;
  /** @internal The limits that these arguments set for the entries of all keys together. */
  readonly replyCaps?: (args: readonly Buffer[]) => Caps | undefined;
  /** For a write that extends a string: its new length, when it has `length` bytes now. */
  readonly lengthAfter?: (args: readonly Buffer[], length: number) => number;
  /** The reply of `run`, if it does not depend on the state. Then no replica needs to be asked. */
  readonly constantReply?: Reply;
  /**
   * For scripts: it may change the state, although Redis does not flag it as a write. It is
   * accepted even without free space, and the record says so (`Shortage`).
   */
  readonly isLogged?: true;
  /** It runs scripts or manages them, and no script may call it. */
  readonly isScript?: true;
  /** It runs a script. The record says what its user may do, if that is not everything. */
  readonly runsScripts?: true;
  /** For a read whose reply may differ between replicas, although the state is the same. */
  readonly isLocal?: true;
  /** For a command without keys: it concerns the selected database, and no other. */
  readonly concernsDatabase?: true;
  /**
   * For a command that reads keys which its arguments do not name: the place of the option that
   * makes it do so, or 0.
   */
  readonly readsOtherKeys?: (args: readonly Buffer[]) => number;
  /** Keys come and go with their slots, and clients get no keyspace events for that. */
  readonly movesSlots?: true;
  /**
   * For a long read: the same in slices, between which other commands run. Undefined: with these
   * arguments it is not long.
   */
  readonly begin?: (args: readonly Buffer[]) => SlicedRead | undefined;
  /** `begin` gives a read in slices for all valid arguments, and not only for unusual ones. */
  readonly isAlwaysSliced?: true;
  /**
   * For a container, whose second argument names a subcommand. The rows are like this one and
   * called `container|subcommand`; positions and arities count from the container's name. All are
   * reads, unless the container has `isLogged`.
   */
  readonly subcommands?: readonly DataCommand[];
}

/** A long read under way. The state may change between its slices. */
export abstract class SlicedRead {
  abstract readonly commandName: string;
  /** All slices share the bytes of a budget. Each has its own steps. */
  bytesLeft = loneCommandFactor * recordLimits.bytes;
  /** It is part of a transaction of reads: nothing runs between its slices. */
  isInTransaction = false;
  /** It does not count as a use of its keys. */
  isNoTouch = false;
  /** Whether the running slice has used up its time. It may then end before its usual work. */
  isSliceOver?: () => boolean;
  /** @internal A slice can be repeated after a `ColdMiss`. Otherwise it reads cold data at once. */
  mayMiss = false;

  /**
   * Does some milliseconds of work, and returns the reply at the end. If the keyspace
   * `needsNewerStamp` afterwards, nothing has happened, and the slice has to be repeated after an
   * entry with a newer stamp.
   */
  abstract step(keyspace: Keyspace): Reply | undefined;

  /** All slices at once, for an entry. */
  finish(keyspace: Keyspace): Reply {
    for (;;) {
      const reply = this.step(keyspace);
      // In an entry the two times are the same.
      assert(!keyspace.needsNewerStamp, 'Only reads outside the log may need a newer stamp');
      if (reply !== undefined) return reply;
    }
  }
}

/** The positions of the keys among the arguments. */
export type KeyRange = Pick<Command, 'firstKey' | 'lastKey' | 'keyStep' | 'keySpecs'> &
  Partial<Pick<Command, 'hasCountedKeys'>>;

/** A row of the table, with facts that are derived from it once. */
export interface Command extends DataCommand {
  readonly isWrite: boolean;
  /** Clients find it by a server command, such as `memory|usage` by MEMORY, and not by its name. */
  readonly isOfServerCommand: boolean;
  readonly subcommands?: readonly Command[];
  /** First, last and step as in the old form of `COMMAND INFO`; zeros when there are no keys. */
  readonly firstKey: number;
  readonly lastKey: number;
  readonly keyStep: number;
  /** There are more keys than in the range above: an argument gives their number. */
  readonly hasCountedKeys: boolean;
}

/** Whether the command is refused when memory or a disk is full. */
export function needsSpace({ flags }: DataCommand): boolean {
  return flags.includes('denyoom');
}

/** The one key of most commands. */
export function firstKey(...flags: KeySpecFlag[]): KeySpec {
  return { flags, beginIndex: 1, lastKey: 0, keyStep: 1, limit: 0 };
}

/** A second key, as in RENAME. */
export function secondKey(...flags: KeySpecFlag[]): KeySpec {
  return { flags, beginIndex: 2, lastKey: 0, keyStep: 1, limit: 0 };
}

/** All arguments are keys, or every `keyStep`-th. */
export function allKeys(keyStep: number, ...flags: KeySpecFlag[]): KeySpec {
  return { flags, beginIndex: 1, lastKey: -1, keyStep, limit: 0 };
}

/** `numkeys key [key …]`, from `beginIndex` on. */
export function countedKeys(beginIndex: number, ...flags: KeySpecFlag[]): KeySpec {
  return { flags, beginIndex, lastKey: 0, keyStep: 1, limit: 0, isCounted: true };
}

/** Keys anywhere among the options, or none that the arguments name. `notes` says why. */
export function unknownKeys(
  notes: string,
  find: (args: readonly Buffer[]) => readonly number[],
  ...flags: KeySpecFlag[]
): KeySpec {
  return { notes, flags, beginIndex: 0, lastKey: 0, keyStep: 1, limit: 0, find };
}

/** The key behind a word among the options. */
export function keywordKey(
  keyword: Keyword,
  find: (args: readonly Buffer[]) => readonly number[],
  ...flags: KeySpecFlag[]
): KeySpec {
  return { keyword, flags, beginIndex: 0, lastKey: 0, keyStep: 1, limit: 0, find };
}

export function arityFits({ arity }: Pick<DataCommand, 'arity'>, argumentCount: number): boolean {
  return arity < 0 ? argumentCount >= -arity : argumentCount === arity;
}

interface RowWithSubcommands<Row> {
  readonly name: string;
  readonly subcommands?: readonly Row[];
}

/** The subcommand that the second argument names, in any case. */
export function findSubcommand<Row extends RowWithSubcommands<Row>>(
  command: Row,
  args: readonly Buffer[],
): Row | undefined {
  const name = args[1];
  if (name === undefined) return undefined;
  const prefixLength = command.name.length + 1;
  return command.subcommands?.find((row) => isWord(name, row.name.slice(prefixLength)));
}

/**
 * Redis' error when the second argument names no subcommand, or one with another number of
 * arguments.
 */
export function containerRefusal(
  container: Command,
  args: readonly Buffer[],
): ErrorReply | undefined {
  const subcommand = findSubcommand(container, args);
  if (subcommand === undefined) {
    const shown = (args[1] as Buffer).toString('utf8', 0, 128);
    const help = `${container.name.toUpperCase()} HELP`;
    return errorReply(`ERR unknown subcommand '${shown}'. Try ${help}.`);
  }
  return arityFits(subcommand, args.length) ? undefined : wrongArity(subcommand.name);
}

/** The keys among the arguments, as views. The number of arguments must fit the arity. */
export function commandKeys(command: Command, args: readonly Buffer[]): Buffer[] {
  if (command.subcommands !== undefined) {
    const subcommand = findSubcommand(command, args);
    // An unknown subcommand, or one with too few arguments, has no keys: it will answer with an
    // error.
    if (subcommand === undefined || !arityFits(subcommand, args.length)) return [];
    return commandKeys(subcommand, args);
  }
  return keysInRange(command, args);
}

/**
 * The slots that a command needs, given for database `db`. None: it concerns all databases, or what
 * each group has of one.
 */
export function commandSlots(
  command: Command,
  db: number,
  args: readonly Buffer[],
): readonly number[] {
  const slot = singleShardSlot(db);
  const keys = commandKeys(command, args);
  if (slot === undefined) return keys.map((key) => keySlot(key));
  return keys.length > 0 || concernsDatabase(command) ? [slot] : [];
}

/** A script may use keys that it does not name. */
export function concernsDatabase(command: Command): boolean {
  return command.concernsDatabase === true || command.hasCountedKeys;
}

/** The lowest apply version at which a group has the command in database `db`, with `args`. */
export function versionOfCommand(
  { applyVersion = 1, applyVersionFor }: DataCommand,
  db: number,
  args?: readonly Buffer[],
): number {
  const version = Math.max(applyVersion, (args && applyVersionFor?.(args)) ?? 1);
  return db < firstSingleShardDatabase
    ? version
    : Math.max(version, featureVersions.singleShardDatabases);
}

/** As `commandKeys`, of a command without subcommands. Without key specs, no keys are counted. */
export function keysInRange(
  range: Pick<KeyRange, 'firstKey' | 'lastKey' | 'keyStep'> & Partial<KeyRange>,
  args: readonly Buffer[],
): Buffer[] {
  // Most commands have one key. An array that grows by `push` begins with a capacity of 17
  // elements.
  if (range.firstKey === range.lastKey && range.firstKey > 0 && !range.hasCountedKeys) {
    return [args[range.firstKey] as Buffer];
  }
  const keys: Buffer[] = [];
  if (range.hasCountedKeys) {
    const only = range.keySpecs?.length === 1 ? range.keySpecs[0] : undefined;
    if (only?.isCounted && only.find === undefined && only.keyStep === 1) {
      return args.slice(only.beginIndex + 1, endOfCountedKeys(only, args));
    }
    for (const spec of range.keySpecs ?? []) {
      for (const at of keyPlaces(spec, args)) keys.push(args[at] as Buffer);
    }
    return keys;
  }
  if (range.firstKey === 0) return keys;
  const last = range.lastKey < 0 ? args.length + range.lastKey : range.lastKey;
  const read = range.lastKey < 0 ? plainArguments(args) : args;
  for (let i = range.firstKey; i <= last; i += range.keyStep) keys.push(read[i] as Buffer);
  return keys;
}

/**
 * The positions of the keys of one spec. When the count is wrong or not a number, the command is
 * refused whatever the state is, and has no such keys.
 */
export function keyPlaces(spec: KeySpec, args: readonly Buffer[]): readonly number[] {
  if (spec.find !== undefined) return spec.find(args);
  const places: number[] = [];
  if (spec.isCounted) {
    const end = endOfCountedKeys(spec, args);
    for (let i = spec.beginIndex + 1; i < end; i += spec.keyStep) places.push(i);
    return places;
  }
  const { beginIndex, lastKey, keyStep } = spec;
  const last = lastKey < 0 ? args.length + lastKey : beginIndex + lastKey;
  for (let i = beginIndex; i <= last; i += keyStep) places.push(i);
  return places;
}

/** With a wrong count, the keys end where they begin. */
function endOfCountedKeys({ beginIndex, keyStep }: KeySpec, args: readonly Buffer[]): number {
  const first = beginIndex + 1;
  const end = first + Number(parseInteger(args[beginIndex] as Buffer) ?? 0) * keyStep;
  return end > first && end <= args.length ? end : first;
}

/**
 * Finds commands by name. A name is bytes in any case and is looked up for every command of every
 * client, so it is hashed directly instead of being converted to a string.
 */
export class CommandTable {
  readonly commands: readonly Command[];
  readonly #buckets: (readonly Command[] | undefined)[];
  /** Pipelines and log entries often repeat a command. */
  #last: Command | undefined;

  /** Throws on a duplicate name or an inconsistent row, when the program is loaded. */
  constructor(rows: readonly DataCommand[]) {
    this.commands = rows.map(register);
    assert(
      new Set(rows.map((row) => row.name)).size === rows.length,
      'Two commands have the same name',
    );
    const buckets: (Command[] | undefined)[] = new Array(bucketCount).fill(undefined);
    for (const command of this.commands) {
      const hash = hashName(Buffer.from(command.name, 'latin1'));
      const bucket = buckets[hash];
      if (bucket === undefined) buckets[hash] = [command];
      else bucket.push(command);
    }
    this.#buckets = buckets;
  }

  find(name: Uint8Array): Command | undefined {
    if (this.#last !== undefined && isWord(name, this.#last.name)) return this.#last;
    const bucket = this.#buckets[hashName(name)];
    if (bucket === undefined) return undefined;
    for (const command of bucket) {
      if (!isWord(name, command.name)) continue;
      this.#last = command;
      return command;
    }
    return undefined;
  }
}

const bucketCount = 1024;

/** Longer than any command's name. Longer names need not be hashed. */
const nameLengthMax = 32;

function hashName(name: Uint8Array): number {
  const length = Math.min(name.length, nameLengthMax);
  let hash = length;
  for (let i = 0; i < length; i++) hash = (hash * 31 + ((name[i] as number) | 0x20)) | 0;
  return hash & (bucketCount - 1);
}

/** Derives the facts of the table from a row. Throws when the row is inconsistent. */
export function register(row: DataCommand): Command {
  const isWrite = row.flags.includes('write') || row.isLogged === true;
  assert(row.name === row.name.toLowerCase() && row.name.length <= nameLengthMax, row.name);
  assert(row.arity !== 0, `${row.name}: a command has at least its name`);
  const subcommands = row.subcommands?.map(register);
  const isRead = row.flags.includes('readonly') || row.flags.includes('stale');
  // Redis flags the commands of scripts as neither.
  const isEither = row.group === 'scripting' || isWrite !== isRead;
  if (subcommands === undefined) assert(isEither, `${row.name}: either write or readonly`);
  else
    assert(
      isWrite || subcommands.every((each) => !each.isWrite),
      `${row.name}: a container of reads`,
    );
  const isVariable = row.keySpecs.some(({ flags }) => flags.includes('variable_flags'));
  assert(
    isVariable === (row.keyFlags !== undefined),
    `${row.name}: variable flags vary by nothing`,
  );
  assert(isWrite || row.replyAtCommit === undefined, `${row.name}: only a write is committed`);
  const argumentsMin = Math.abs(row.arity);
  for (const spec of row.keySpecs) {
    if (spec.find !== undefined) continue;
    // Only a list of more keys may be empty.
    const firstMax = spec.beginIndex > 1 && spec.lastKey < 0 ? argumentsMin : argumentsMin - 1;
    assert(
      spec.beginIndex >= 1 && spec.beginIndex <= firstMax,
      `${row.name}: its first key may be missing`,
    );
    assert(spec.keyStep >= 1, `${row.name}: keys do not advance`);
  }
  const isOfServerCommand = row.name.includes('|');
  const facts = { isWrite, isOfServerCommand, subcommands, ...keyRangeOf(row) };
  const command: Record<keyof Command, unknown> = blankCommand();
  return Object.assign(command, row, facts) as Command;
}

/**
 * All commands have the same properties in the same order, so that V8 gives them one shape. A
 * request reads some thirty of them, and with a shape for each row every one would be looked up in
 * a hash table.
 */
function blankCommand(): Record<keyof Command, undefined> {
  return {
    name: undefined,
    arity: undefined,
    arguments: undefined,
    flags: undefined,
    categories: undefined,
    keySpecs: undefined,
    keyFlags: undefined,
    tips: undefined,
    group: undefined,
    module: undefined,
    applyVersion: undefined,
    applyVersionFor: undefined,
    since: undefined,
    summary: undefined,
    complexity: undefined,
    run: undefined,
    runAlone: undefined,
    beginRun: undefined,
    keyEvents: undefined,
    replyAtCommit: undefined,
    awaits: undefined,
    replyCaps: undefined,
    lengthAfter: undefined,
    constantReply: undefined,
    isLogged: undefined,
    isScript: undefined,
    runsScripts: undefined,
    isLocal: undefined,
    concernsDatabase: undefined,
    readsOtherKeys: undefined,
    movesSlots: undefined,
    begin: undefined,
    isAlwaysSliced: undefined,
    subcommands: undefined,
    isWrite: undefined,
    isOfServerCommand: undefined,
    firstKey: undefined,
    lastKey: undefined,
    keyStep: undefined,
    hasCountedKeys: undefined,
  };
}

function keyRangeOf(row: DataCommand): Omit<Required<KeyRange>, 'keySpecs'> {
  const ranges = row.keySpecs.filter((each) => !each.isCounted && each.find === undefined);
  const hasCountedKeys = ranges.length < row.keySpecs.length;
  const spec = ranges[0];
  const lastSpec = ranges.at(-1);
  if (spec === undefined || lastSpec === undefined) {
    return { firstKey: 0, lastKey: 0, keyStep: 0, hasCountedKeys };
  }
  // The old form of COMMAND INFO has one range for all specs, so they must follow each other.
  for (const [i, { beginIndex }] of ranges.entries()) {
    assert.equal(beginIndex, spec.beginIndex + i, `${row.name}: a gap between its keys`);
  }
  const lastKey = lastSpec.lastKey < 0 ? lastSpec.lastKey : lastSpec.beginIndex + lastSpec.lastKey;
  return { firstKey: spec.beginIndex, lastKey, keyStep: spec.keyStep, hasCountedKeys };
}

// Commands that concern all keys, or whose keys belong to several groups. Each group gets a part,
// and the replies to the parts are merged.
//
// Two-phase commit runs the parts of a command with keys as a whole. Other commands, and all
// while a group does not support it, are not atomic. When some parts of such a write took effect
// and others did not, the client gets an error that says so, never one that means that nothing
// happened.

import {
  type ErrorReply,
  type Reply,
  simpleString,
  withoutBulks,
  wrongArity,
} from '../../resp/internal.js';
import {
  type Command,
  commandKeys,
  DatabaseSums,
  findCommand,
  keySlot,
  type PackedSums,
  parseSignedCursor,
  slotCount,
} from '../../sqlite-sm/internal.js';
import type { ClusterView } from '../cluster/index.js';
import { crossSlotReply } from '../link/index.js';

/** The part of one group. */
interface Part {
  /** One of the slots that the group owns. */
  readonly slot: number;
  readonly args: Buffer[];
  /** The positions of its keys among all keys. */
  readonly places: readonly number[];
}

/** A group, with one of its slots. */
interface Owner {
  readonly group: number;
  readonly slot: number;
}

export interface Spread {
  readonly parts: readonly Part[];
  /** Called when none of the replies is an error. */
  readonly merge: (replies: readonly Reply[]) => Reply;
}

type Merge = (replies: readonly Reply[], parts: readonly Part[], random?: () => number) => Reply;

/**
 * By the response policy in the tips of a command.
 * https://redis.io/docs/latest/develop/reference/command-tips/
 */
const merges: Readonly<Record<string, Merge>> = {
  agg_sum: (replies) => (replies as readonly number[]).reduce((sum, count) => sum + count, 0),
  agg_logical_and: (replies) => {
    const [first, ...others] = replies as readonly number[][];
    return first!.map((count, at) => Math.min(count, ...others.map((each) => each[at]!)));
  },
  all_succeeded: ([reply]) => reply!,
};

/** For commands whose response policy is `special`, by name. SCAN is below. */
const specialMerges: Readonly<Record<string, Merge>> = {
  'function|stats': ([counts]) => counts!,
  'debug|digest': (replies) => {
    const sums = new DatabaseSums();
    for (const reply of replies) sums.add(reply as PackedSums);
    return simpleString(sums.text);
  },
  randomkey: (replies, _parts, random) => {
    const names = replies.filter((name) => name !== null);
    const share = random?.() ?? keySlot(Buffer.from(names.join())) / slotCount;
    return names[Math.floor(share * names.length)] ?? null;
  },
};

const oneOfThem: Merge = ([reply]) => reply!;
const allOfThem: Merge = (replies) => (replies as readonly Reply[][]).flat();
const inOrderOfKeys: Merge = (replies, parts) => inPlaces(parts, replies);

/** Undefined: the keys of the command have to belong to one group. */
function mergeOf({ name, tips, keySpecs }: Command): Merge | undefined {
  const policy = tips.find((tip) => tip.startsWith('response_policy:'))?.split(':')[1];
  if (policy !== undefined) return merges[policy] ?? specialMerges[name];
  const isDivided = tips.some((tip) => tip.startsWith('request_policy:'));
  if (keySpecs.length === 0) return isDivided ? allOfThem : oneOfThem;
  return isDivided ? inOrderOfKeys : undefined;
}

export function spreadOf(
  command: Command,
  args: readonly Buffer[],
  view: ClusterView,
  random: () => number,
): Spread | ErrorReply {
  if (command.keySpecs.length === 0) return spreadOverGroups(command, args, owners(view), random);
  if (command.name === 'msetex') return spreadMsetex(command, args, view);
  // Otherwise some groups would find their part complete and write it.
  if (!keysAreWhole(command, args.length)) return wrongArity(command.name);
  const merge = mergeOf(command);
  if (merge === undefined) return crossSlotReply;
  const parts = partsByGroup(command, args, view);
  return { parts, merge: (replies) => merge(replies, parts, random) };
}

/** NX and XX concern all keys at once. Each part repeats the other options. */
function spreadMsetex(
  command: Command,
  args: readonly Buffer[],
  view: ClusterView,
): Spread | ErrorReply {
  const end = 2 + 2 * commandKeys(command, args).length;
  const options = args.slice(end);
  const isRepeatable = (option: Buffer) => option.length <= 20 && !/^[nx]x$/i.test(String(option));
  if (options.length > 2 || !options.every(isRepeatable)) return crossSlotReply;
  const parts = partsByGroup(findCommand(Buffer.from('mset'))!, args.slice(1, end), view);
  for (const part of parts) {
    part.args.splice(0, 1, args[0]!, Buffer.from(String(part.places.length)));
    part.args.push(...options);
  }
  return { parts, merge: ([reply]) => reply! };
}

/** Of a command without keys. `random` omitted: RANDOMKEY chooses by the keys that it is given. */
export function spreadOverGroups(
  command: Command,
  args: readonly Buffer[],
  all: readonly Owner[],
  random?: () => number,
): Spread {
  if (command.name === 'scan') return spreadScan(args, all);
  const merge = mergeOf(command) ?? oneOfThem;
  const parts = all.map(({ slot }) => ({ slot, args: argsOfPart(command, args), places: [] }));
  return { parts, merge: (replies) => merge(replies, parts, random) };
}

/** Of a command with keys. Undefined when they have to be together. */
export function spreadOfKeys(
  command: Command,
  args: readonly Buffer[],
  view: ClusterView,
): Spread | undefined {
  if (!command.tips.includes('request_policy:multi_shard')) return undefined;
  const spread = spreadOf(command, args, view, () => 0);
  return 'kind' in spread ? undefined : spread;
}

/** For commands without keys. Digests are added before they become text. */
function argsOfPart({ name }: Command, args: readonly Buffer[]): Buffer[] {
  return name === 'debug|digest' ? [...args, Buffer.from('parts')] : [...args];
}

/** Whether the last key has its other arguments, such as the value in MSET. */
function keysAreWhole({ firstKey, lastKey, keyStep }: Command, argumentCount: number): boolean {
  return lastKey >= 0 || (argumentCount - firstKey) % keyStep === 0;
}

function owners(view: ClusterView): Owner[] {
  return view.map.groups.flatMap(({ group, slots }) =>
    slots.length === 0 ? [] : [{ group, slot: slots[0]![0] }],
  );
}

function partsByGroup(command: Command, args: readonly Buffer[], view: ClusterView): Part[] {
  const parts = new Map<number, { slot: number; args: Buffer[]; places: number[] }>();
  for (const [place, key] of commandKeys(command, args).entries()) {
    const slot = keySlot(key);
    // The keys of a slot without an owner are a part of their own, which waits for an owner.
    const group = view.ownerOf(slot)?.group ?? -1 - slot;
    let part = parts.get(group);
    if (part === undefined) {
      part = { slot, args: args.slice(0, command.firstKey), places: [] };
      parts.set(group, part);
    }
    part.places.push(place);
    const at = command.firstKey + place * command.keyStep;
    part.args.push(...args.slice(at, at + command.keyStep));
  }
  // The path of JSON.MGET follows its keys.
  const rest = command.lastKey < -1 ? args.slice(command.lastKey + 1) : [];
  for (const part of parts.values()) part.args.push(...rest);
  return [...parts.values()];
}

function inPlaces(parts: readonly Part[], replies: readonly Reply[]): Reply {
  const merged: Reply[] = [];
  for (const [at, { places }] of parts.entries()) {
    const values = withoutBulks(replies[at]) as readonly Reply[];
    for (const [index, place] of places.entries()) merged[place] = values[index]!;
  }
  return merged;
}

// ------------------------------------------------------------------------------ SCAN

// Scans one group after the other, by number. The low digits of a cursor are the number of the
// group, and the digits above them are the group's own cursor, where 0 is the beginning of the
// group. A cursor is never 0 before the end, because groups are numbered from 1.

const groupDigits = 2n ** 14n;
const cursorMax = 2n ** 64n - 1n;

function spreadScan(args: readonly Buffer[], all: readonly Owner[]): Spread {
  const step = scanStepOf(
    args,
    all.map(({ group }) => group),
  );
  const { slot } = all.find(({ group }) => group === step.group)!;
  return {
    parts: [{ slot, args: step.args, places: [] }],
    merge: ([reply]) => step.replyOf(reply!),
  };
}

interface ScanStep {
  readonly group: number;
  readonly args: Buffer[];
  readonly replyOf: (ofGroup: Reply) => Reply;
}

/** `all`: the groups with slots, in ascending order. */
export function scanStepOf(args: readonly Buffer[], all: readonly number[]): ScanStep {
  const given = parseCursor(args[1]!.toString('latin1'));
  const cursor = given ?? 0n;
  const from = Number(cursor % groupDigits);
  // The group may be gone; then the scan continues with the next one. After the last group the scan
  // ends.
  const found = all.findIndex((group) => group >= from);
  const at = found < 0 ? all.length - 1 : found;
  const current = all[at]!;
  const begin = found < 0 ? cursorMax : 0n;
  const own = current === from ? cursor / groupDigits : begin;
  // An invalid cursor is refused by the group that is asked.
  const ownText = given === undefined ? args[1]! : Buffer.from(String(own));
  return {
    group: current,
    args: args.with(1, ownText),
    replyOf: (reply) => {
      const [ownNext, names] = reply as readonly [Buffer | string, Reply];
      return [String(nextCursor(BigInt(String(ownNext)), current, all[at + 1])), names];
    },
  };
}

/** Parses a cursor as the groups do. */
function parseCursor(text: string): bigint | undefined {
  const cursor = parseSignedCursor(text);
  return cursor === undefined ? undefined : BigInt.asUintN(64, cursor);
}

function nextCursor(own: bigint, group: number, nextGroup: number | undefined): bigint {
  if (own !== 0n) return own * groupDigits + BigInt(group);
  return BigInt(nextGroup ?? 0);
}

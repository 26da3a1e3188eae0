// What the user of a script may do, as bytes in the script's record.
//
// All replicas have to refuse the same, also when some of them know more commands than others. So
// commands are named one by one: those that are allowed, or, where there are fewer of them, those
// that are not among all that scripts had at an apply version. Only commands that scripts can call
// are named. What a later version brings is allowed to whoever may run all commands.
//
//   reply-codec.ts packs   [format, user, apply version, [command set, …], [grant, …]]
//   a command set          [whether it differs by these from all at the apply version, names]
//   a grant                [commands, keys, channels, databases], each null when all are allowed
//     commands             the number of a command set: many selectors have the same
//     keys                 each behind a byte: 1 to read, 2 to write, 3 for both
//     databases            a number with a bit for each
//
// Who may do everything has no such bytes.

import { Buffer } from 'node:buffer';
import { MalformedReplyError, packedReply, type Reply, unpackReply } from '../../resp/internal.js';
import { databaseCount } from '../base/command-codec.js';
import { applyVersionMax } from '../base/versions.js';
import type { Grant, KeyPattern } from '../keyspace/command-api/permissions.js';
import { ownCommands } from '../scripts/own-commands.js';
import type { ScriptUser } from '../scripts/script-users.js';
import { commandTable } from './commands.js';

const format = 1;
/** Half of an entry. Enough for every user without selectors (`userLimits`). */
export const permissionsBytesMax = 128 * 1024;

const mayRead = 1;
const mayWrite = 2;

/** The result may be longer than `permissionsBytesMax`: then the user can run no scripts. */
export function encodePermissions({ name, permissions }: ScriptUser): Buffer {
  const sets = [...new Set(permissions.map(({ commands }) => commands))].filter(
    (commands) => commands !== 'all',
  );
  const grants = permissions.map((grant) => packGrant(grant, sets));
  const user = Buffer.from(name, 'latin1');
  return packedReply([format, user, applyVersionMax, sets.map(packCommands), grants]);
}

function packGrant(
  { commands, keys, channels, databases }: Grant,
  sets: readonly ReadonlySet<string>[],
): Reply {
  return [
    commands === 'all' ? null : sets.indexOf(commands),
    keys === 'all' ? null : keys.map(packKey),
    channels === 'all' ? null : channels,
    databases === 'all' ? null : bitsOf(databases),
  ];
}

function bitsOf(databases: ReadonlySet<number>): number {
  let bits = 0;
  for (let db = 0; db < databaseCount; db++) if (databases.has(db)) bits += 2 ** db;
  return bits;
}

function packCommands(allowed: ReadonlySet<string>): Reply {
  const known = commandsAt(applyVersionMax);
  const named = [...allowed].filter((name) => known.has(name) || isOfFirstArgument(name));
  const listed = named.join(' ');
  const differing = differenceOf(known, new Set(named)).join(' ');
  return differing.length < listed.length ? [true, differing] : [false, listed];
}

/** `select|0` allows SELECT with this argument. */
function isOfFirstArgument(name: string): boolean {
  const [command, argument] = name.split('|') as [string, string?];
  const row = commandTable.find(Buffer.from(command)) ?? ownCommands.get(command);
  return argument !== undefined && row !== undefined && row.subcommands === undefined;
}

function packKey({ pattern, ...may }: KeyPattern): Buffer {
  const rights = (may.mayRead ? mayRead : 0) + (may.mayWrite ? mayWrite : 0);
  return Buffer.concat([Buffer.of(rights), pattern]);
}

/** Malformed bytes allow nothing. Throwing instead would crash every replica that applies them. */
export function decodePermissions(bytes: Buffer): ScriptUser {
  try {
    const [version, name, applyVersion, packed, grants] = unpackReply(bytes) as Packed;
    if (version !== format) return nobody;
    const sets = packed.map((set) => unpackCommands(set, applyVersion));
    return {
      name: name.toString('latin1'),
      permissions: grants.map((grant) => unpackGrant(grant, sets)),
    };
  } catch (error) {
    if (!(error instanceof MalformedReplyError || error instanceof TypeError)) throw error;
    return nobody;
  }
}

const nobody: ScriptUser = { name: '', permissions: [] };

type PackedSet = readonly [isDifference: boolean, names: Buffer];
type PackedGrant = readonly [
  commands: number | null,
  keys: readonly Buffer[] | null,
  channels: readonly Buffer[] | null,
  databases: number | null,
];
type Packed = readonly [
  format: number,
  user: Buffer,
  applyVersion: number,
  sets: readonly PackedSet[],
  grants: readonly PackedGrant[],
];

function unpackGrant(
  [commands, keys, channels, databases]: PackedGrant,
  sets: readonly ReadonlySet<string>[],
): Grant {
  return {
    commands: commands === null ? 'all' : (sets[commands] ?? noCommands),
    keys: keys === null ? 'all' : keys.map(unpackKey),
    // The bytes are those of an entry, and this is kept.
    channels: channels === null ? 'all' : channels.map((pattern) => Buffer.from(pattern)),
    databases: databases === null ? 'all' : databasesOf(databases),
  };
}

const noCommands: ReadonlySet<string> = new Set();

function unpackCommands(
  [isDifference, text]: PackedSet,
  applyVersion: number,
): ReadonlySet<string> {
  const names = new Set(text.length === 0 ? [] : text.toString('latin1').split(' '));
  return isDifference ? new Set(differenceOf(commandsAt(applyVersion), names)) : names;
}

function unpackKey(packed: Buffer): KeyPattern {
  const rights = packed[0] ?? 0;
  return {
    pattern: Buffer.from(packed.subarray(1)),
    mayRead: (rights & mayRead) !== 0,
    mayWrite: (rights & mayWrite) !== 0,
  };
}

function databasesOf(bits: number): ReadonlySet<number> {
  const all = Array.from({ length: databaseCount }, (_, db) => db);
  return new Set(all.filter((db) => Math.floor(bits / 2 ** db) % 2 === 1));
}

/** What is in one of them only. */
function differenceOf(one: ReadonlySet<string>, other: ReadonlySet<string>): string[] {
  return [
    ...[...one].filter((name) => !other.has(name)),
    ...[...other].filter((name) => !one.has(name)),
  ];
}

let known: ReadonlySet<string> = new Set();
let knownVersion = 0;

/**
 * The full names of the commands that scripts could call at an apply version. They never change
 * once it is released.
 */
function commandsAt(version: number): ReadonlySet<string> {
  if (version === knownVersion) return known;
  const rows = [
    ...commandTable.commands.filter(({ isScript }) => isScript !== true),
    ...ownCommands.values(),
  ];
  const names = rows
    .flatMap((row) => [row, ...(row.subcommands ?? [])])
    .filter((row) => !('applyVersion' in row) || (row.applyVersion ?? 1) <= version)
    .map(({ name }) => name);
  known = new Set(names);
  knownVersion = version;
  return known;
}

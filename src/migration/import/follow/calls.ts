// The commands that an import sends to Holt.

import {
  type Command,
  findCommand,
  type NamedKey,
  usedKeys,
} from '../../../../sqlite-sm/internal.js';

export interface Call {
  readonly command: Command;
  readonly db: number;
  readonly args: readonly Buffer[];
}

export function callOf(db: number, words: readonly (Buffer | string)[]): Call {
  const args = words.map((word) => (typeof word === 'string' ? Buffer.from(word) : word));
  return { command: findCommand(args[0]!)!, db, args };
}

export function isKeyword(arg: Buffer | undefined, word: string): boolean {
  return arg?.length === word.length && arg.toString('latin1').toLowerCase() === word;
}

export function keysOf({ command, db, args }: Call): NamedKey[] {
  return usedKeys(command, db, args);
}

export function writtenKeys(call: Call): NamedKey[] {
  const { name, keySpecs } = call.command;
  const keys = keysOf(call);
  if (keys.length < 2 || name === 'xreadgroup') return keys;
  if (name === 'copy') return keys.slice(-1);
  if (keySpecs[0]!.flags.includes('RO')) return keys.slice(1);
  return keySpecs[1]?.flags.includes('RO') ? keys.slice(0, 1) : keys;
}

/** Gives a key the results of DUMP and PEXPIRETIME. */
export function putCall({ db, name }: NamedKey, payload: Buffer | null, expiry: string): Call {
  if (payload === null) return callOf(db, ['del', name]);
  const ttl = expiry === '-1' ? '0' : expiry;
  return callOf(db, ['restore', name, ttl, payload, 'absttl', 'replace']);
}

/** Positions store these, so the form stays. */
export function idOf({ db, name }: NamedKey): string {
  return `${db} ${name.toString('latin1')}`;
}

export function keyOfId(id: string): NamedKey {
  const blank = id.indexOf(' ');
  return { db: Number(id.slice(0, blank)), name: Buffer.from(id.slice(blank + 1), 'latin1') };
}

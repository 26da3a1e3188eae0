// What the types need to tell a Redis replica of their writes (redis-interop/effects/).

import type { Buffer } from 'node:buffer';
import { type Reply, withoutBulks } from '../../../resp/internal.js';
import type { NamedKey } from '../../base/named-key.js';
import type { ElementNote } from '../../keyspace/containers/collection-data.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { RdbFormat } from '../../rdb/file-parts.js';
import { sealPayload } from '../../rdb/footer.js';
import { RdbWriter } from '../../rdb/writer.js';

export type Word = Uint8Array | string | number | bigint;

export const effectBytesMax = 128 * 1024 * 1024;

/** Collects the commands for one replica. */
export interface EffectWriter {
  readonly format: RdbFormat;
  /** The replica has been dropped, and further effects are ignored. */
  readonly isClosed: boolean;
  add(db: number, words: readonly Word[]): void;
  select(db: number): void;
  /** Reports something that the replica cannot store. It goes on following. */
  lose(reason: string): void;
}

/** A write that has just run without an error. */
export interface Applied {
  readonly keyspace: Keyspace;
  readonly db: number;
  readonly name: string;
  readonly args: readonly Buffer[];
  readonly reply: Reply;
  /** The keys that it has changed, in order. */
  readonly keys: readonly NamedKey[];
  /** Only for a rule that `needsNotes`. */
  readonly notes: readonly ElementNote[] | undefined;
}

export interface EffectRule {
  (log: EffectWriter, applied: Applied): void;
  readonly needsNotes?: true;
}

/** A rule that gets the notes which its type has taken during the command. */
export function withNotes<Note extends ElementNote>(
  rule: (log: EffectWriter, applied: Applied, notes: readonly Note[]) => void,
): EffectRule {
  const put: EffectRule = (log, applied) => rule(log, applied, applied.notes as Note[]);
  return Object.assign(put, { needsNotes: true } as const);
}

/** One command, if a key has changed. */
export function rewrite(wordsOf: (applied: Applied, key: Buffer) => readonly Word[]): EffectRule {
  return (log, applied) => {
    for (const { db } of applied.keys) log.select(db);
    const [key] = applied.keys;
    if (key !== undefined) log.add(applied.db, wordsOf(applied, key.name));
  };
}

export const unchanged = rewrite(({ args }) => args);

/** BLPOP becomes LPOP of the key that it has served. */
export const withoutBlocking = rewrite(({ name }, key) => [name.slice(1), key]);

/** For LMPOP and its like. `pops` has the command for each side. */
export function popMany(pops: Readonly<Record<string, string>>): EffectRule {
  return rewrite(({ name, args, reply }, key) => {
    const countAt = name.startsWith('b') ? 2 : 1;
    const side = String(args[countAt + Number(String(args[countAt])) + 1]).toLowerCase();
    return [pops[side]!, key, elementsOf((reply as Reply[])[1]!).length];
  });
}

export function elementsOf(given: Reply): readonly Buffer[] {
  const reply = withoutBulks(given) as Buffer | Buffer[] | { readonly members: Buffer[] };
  if (Array.isArray(reply)) return reply;
  return 'members' in reply ? reply.members : [reply];
}

export function collectionOf(keyspace: Keyspace, { db, name }: NamedKey): Collection | undefined {
  const keys = keyspace.databases.all[db]!;
  const entry = keys.find(name);
  return entry < 0 ? undefined : keyspace.collections.at(keys, entry);
}

/** Sends a value with RESTORE. `dump` is as in `TypeDefinition`. */
export function restore(
  log: EffectWriter,
  { db, name }: NamedKey,
  dump: (writer: RdbWriter) => number,
): void {
  let bytesLeft = effectBytesMax;
  const write = (byteLength: number): void => {
    bytesLeft -= byteLength;
    if (bytesLeft < 0) throw new Error('its result is too large');
  };
  const writer = new RdbWriter({ write });
  const version = dump(writer);
  log.add(db, ['RESTORE', name, 0, sealPayload(writer.written, version), 'REPLACE']);
}

// How writes to hashes reach a Redis replica.

import { Buffer } from 'node:buffer';
import { mapKeyOf } from '../../base/map-key.js';
import type { NamedKey } from '../../base/named-key.js';
import {
  type Applied,
  collectionOf,
  type EffectWriter,
  restore,
  type Word,
  withNotes,
} from '../shared/effects.js';
import type { FieldNote, Hash } from './hash.js';
import { dumpHash } from './rdb.js';

const fieldTimes = 'expiry times of hash fields';

export const hashEffectRules = {
  'hdel hexpire hexpireat hgetdel hgetex hincrby hincrbyfloat': withNotes(putFields),
  'hpersist hpexpire hpexpireat hsetex hsetnx': withNotes(putFields),
};

export function replicateHash(log: EffectWriter, key: NamedKey, hash: Hash): void {
  if (hash.expiring === undefined) return restore(log, key, (writer) => dumpHash(writer, hash));
  // Redis and Valkey have different dumps for fields that expire.
  log.add(key.db, ['DEL', key.name]);
  const fields = new FieldEffects();
  hash.walk(Number.NEGATIVE_INFINITY, (each) => {
    fields.add(Buffer.from(each.name), Buffer.from(each.value!), each.detail);
    return true;
  });
  fields.write(log, key);
}

function putFields(log: EffectWriter, applied: Applied, notes: readonly FieldNote[]): void {
  const { keyspace, db, name } = applied;
  const [key] = applied.keys;
  if (key === undefined) return;
  const hash = collectionOf(keyspace, key) as Hash | undefined;
  // The Redis replica may still have fields that have expired.
  if (hash === undefined) return log.add(db, ['DEL', key.name]);
  const setsValues = name.startsWith('hset') || name.startsWith('hincr');
  const seen = new Set<string>();
  const fields = new FieldEffects();
  const deletion: Word[] = ['HDEL', key.name];
  for (const { field } of notes) {
    if (seen.size === seen.add(mapKeyOf(Buffer.from(field))).size) continue;
    const expiresMs = hash.expiryOf(field);
    if (expiresMs === undefined) deletion.push(field);
    else {
      // Redis 8.8 ignores HPERSIST for a field whose old time has passed meanwhile, but not HSET.
      const value = setsValues || expiresMs === null ? hash.get(field) : undefined;
      fields.add(field, value, expiresMs ?? undefined);
    }
  }
  fields.write(log, key);
  if (deletion.length > 2) log.add(db, deletion);
}

/** One command for all values, and one for each time. */
class FieldEffects {
  readonly #pairs: Word[] = [];
  readonly #byTime = new Map<number, Word[]>();

  /** Without a value, only its time has changed. */
  add(field: Uint8Array, value: Buffer | undefined, expiresMs: number | undefined): void {
    if (value !== undefined) this.#pairs.push(field, value);
    if (expiresMs === undefined) return;
    if (!this.#byTime.has(expiresMs)) this.#byTime.set(expiresMs, []);
    this.#byTime.get(expiresMs)!.push(field);
  }

  write(log: EffectWriter, { db, name }: NamedKey): void {
    if (this.#pairs.length > 0) log.add(db, ['HSET', name, ...this.#pairs]);
    for (const [ms, fields] of this.#byTime) {
      if (log.format === 'redis-7.2') return log.lose(fieldTimes);
      log.add(db, ['HPEXPIREAT', name, ms, 'FIELDS', fields.length, ...fields]);
    }
  }
}

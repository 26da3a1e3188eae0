// Effects that give a Redis replica the present value or expiry of a key.

import type { NamedKey } from '../../base/named-key.js';
import { stringType } from '../../base/type-codes.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { collectionDefinitionOf } from '../../types/registry.js';
import { type Applied, unchanged } from '../../types/shared/effects.js';
import type { EffectLog } from './effect-log.js';

export function putValues(log: EffectLog, { keyspace, keys }: Applied): void {
  for (const key of keys) if (!log.isClosed) putValue(log, keyspace, key);
}

/** Redis refuses COPY if the module of the value does not support it, as that of vector sets. */
export function putCopy(log: EffectLog, applied: Applied): void {
  const isOfModule = applied.keys.some(({ db, name }) => {
    const keys = applied.keyspace.databases.all[db]!;
    const entry = keys.find(name);
    if (entry < 0 || keys.type(entry) === stringType) return false;
    return collectionDefinitionOf(keys.type(entry)).module !== undefined;
  });
  if (isOfModule) putValues(log, applied);
  else unchanged(log, applied);
}

function putValue(log: EffectLog, keyspace: Keyspace, key: NamedKey): void {
  const { db, name } = key;
  const keys = keyspace.databases.all[db]!;
  const entry = keys.find(name);
  if (entry < 0) return log.add(db, ['DEL', name]);
  const expiry = keys.expiry(entry);
  if (keys.type(entry) === stringType) {
    const value = keys.blocks.peekValue(entry);
    return log.add(db, ['SET', name, value, ...(expiry === null ? [] : ['PXAT', expiry])]);
  }
  const definition = collectionDefinitionOf(keys.type(entry));
  log.checkModule(definition.module?.name);
  definition.replicate(log, key, keyspace.collections.at(keys, entry));
  if (expiry !== null) log.add(db, ['PEXPIREAT', name, expiry]);
}

export function putExpiry(log: EffectLog, { keyspace, db, keys: changed }: Applied): void {
  const keys = keyspace.databases.all[db]!;
  for (const { name } of changed) {
    const entry = keys.find(name);
    const expiry = entry < 0 ? null : keys.expiry(entry);
    if (expiry !== null) log.add(db, ['PEXPIREAT', name, expiry]);
    else log.add(db, [entry < 0 ? 'DEL' : 'PERSIST', name]);
  }
}

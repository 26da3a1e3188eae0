// Writes to documents in a replication stream, from or to Redis. The versions of RedisJSON, and
// valkey-json, disagree on some of them. For those, the resulting document is copied instead.

import type { Buffer } from 'node:buffer';
import type { byProtocol } from '../../../resp/internal.js';
import { Budget } from '../../base/budget.js';
import { type Applied, collectionOf, type EffectWriter, rewrite } from '../shared/effects.js';
import { pathArguments } from './commands/path-arguments.js';
import { parseSetOptions } from './commands/setting.js';
import type { JsonDocument } from './document.js';
import { JsonError } from './errors.js';
import { parsePath } from './path/parser.js';
import { isSingle } from './path/syntax.js';
import { parseJson } from './text/parser.js';

const deletions = new Set(['json.del', 'json.forget']);

/** For an import, which sees only the command. */
export function dependsOnServer(name: string, args: readonly Buffer[]): boolean {
  if (hasUnportableResult(name, args)) return true;
  // Redis 8.8 deletes the key with the last member or element of the root.
  if (!deletions.has(name) || args[2] === undefined) return false;
  return parsePath(args[2], new Budget()).steps.length === 1;
}

function hasUnportableResult(name: string, args: readonly Buffer[]): boolean {
  // A power depends on the C library.
  return name === 'json.numpowby' || !pathArguments(name, args).every(isPortable);
}

/** Whether it has no filter, selects no value twice, and has only names that all servers accept. */
function isPortable(path: Buffer): boolean {
  if (path.length > 1 && (path.includes('+') || path.includes('~'))) return false;
  try {
    const { steps } = parsePath(path, new Budget());
    return steps.every(
      (step) => isSingle(step) || step.kind === 'wildcard' || step.kind === 'slice',
    );
  } catch (error) {
    if (error instanceof JsonError) return false;
    throw error;
  }
}

/** The effect of any write, for a Redis replica. */
export function putWrite(log: EffectWriter, applied: Applied): void {
  const { keyspace, name, args, keys } = applied;
  if (keys.length === 0) return;
  if (!hasUnportableResult(name, args) && !hasEmptied(applied) && !mayBeUnsigned(applied)) {
    return putCommand(log, applied);
  }
  for (const key of keys) {
    if (log.isClosed) return;
    const { text } = collectionOf(keyspace, key) as JsonDocument;
    log.add(key.db, ['JSON.SET', key.name, '$', text.slice(0)]);
    const database = keyspace.databases.all[key.db]!;
    const expiry = database.expiry(database.find(key.name));
    if (expiry !== null) log.add(key.db, ['PEXPIREAT', key.name, expiry]);
  }
}

function hasEmptied({ keyspace, name, keys }: Applied): boolean {
  if (!deletions.has(name)) return false;
  return (collectionOf(keyspace, keys[0]!) as JsonDocument | undefined)?.text.isEmpty(0) === true;
}

/**
 * Some servers take an integer from 2^63 on for a float. If the document had one, the operand or a
 * result is at least half as large, or the operand is 0.
 */
function mayBeUnsigned({ name, args, reply }: Applied): boolean {
  if (name !== 'json.numincrby' && name !== 'json.nummultby') return false;
  const [operand, results] = [
    String(args[3]),
    String((reply as ReturnType<typeof byProtocol>).replies[0]),
  ];
  const isZeroFactor = name === 'json.nummultby' && Number(operand) === 0;
  return isZeroFactor || /(?<![\d.])(?:[4-9]|\d\d)\d{18}/.test(`${operand} ${results}`);
}

/** Servers before Redis 8.8 lack FPHA, so they get the rounded numbers. */
const putCommand = rewrite(({ keyspace, name, args }) => {
  if (name !== 'json.set') return args;
  const { condition, format } = parseSetOptions(args);
  if (format === undefined) return args;
  const { text } = parseJson(args[3]!, keyspace.budget, format);
  return [...args.slice(0, 3), text, ...(condition === undefined ? [] : [condition])];
});

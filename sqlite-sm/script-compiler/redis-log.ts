// The part of the table `redis` that scripts have in common with libraries that are being loaded.

import { LuaError, type LuaTable, type Machine, type Value } from '../../lua/index.js';
import { redisVersion, redisVersionAt } from '../base/redis-version.js';
import { applyVersionMax } from '../base/versions.js';
import { tableWith } from './conversions.js';

/** An error, as `redis.pcall` returns it. */
export function failure({ heap }: Machine, text: string): LuaTable {
  return tableWith(heap, 'err', `ERR ${text}`);
}

/** The same error, to be thrown. */
export function raised(machine: Machine, text: string): LuaError {
  return new LuaError(failure(machine, text));
}

/** The time for reading a long text would not be counted, and all valid numbers are short. */
export function numberOf(value: Value): number {
  return typeof value === 'string' && value.length > 30 ? Number.NaN : Number(value);
}

const levelMax = 3;

/** All replicas run the script, so its messages go nowhere. Mistakes are told as in Redis. */
export function log(machine: Machine, args: readonly Value[]): Value[] {
  if (args.length < 2) throw raised(machine, 'redis.log() requires two arguments or more.');
  const level = numberOf(args[0]);
  if (Number.isNaN(level)) throw raised(machine, 'First argument must be a number (log level).');
  if (level < 0 || level > levelMax) throw raised(machine, 'Invalid debug level.');
  return [];
}

export const logLevels = { LOG_DEBUG: 0, LOG_VERBOSE: 1, LOG_NOTICE: 2, LOG_WARNING: 3 };

function versionNumbers(version: string) {
  const [major, minor, patch] = version.split('.').map(Number) as [number, number, number];
  return { REDIS_VERSION: version, REDIS_VERSION_NUM: (major << 16) | (minor << 8) | patch };
}

export const presentVersion = versionNumbers(redisVersionAt(applyVersionMax));
/** Without the feature `redis88Commands`. */
export const version74 = versionNumbers(redisVersion);
/** Without the feature `correctedLua`. */
export const releasedVersion = versionNumbers('7.2.0');

import { redis88ApplyVersion } from './schema.js';

/** The version of Redis whose data commands a group has before `redis88ApplyVersion`. */
export const redisVersion = '7.4.0';

/**
 * Clients choose commands by this version. It is not 8.8, which has arrays. Scripts see it and may
 * store it, so another one needs a new apply version.
 */
export function redisVersionAt(applyVersion: number): string {
  return applyVersion < redis88ApplyVersion ? redisVersion : '8.6.0';
}

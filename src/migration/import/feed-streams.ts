// The streams of change feeds. Holt writes them itself, so they are expected to differ from the
// source of an import, and from the past.

import { hasCode } from './endpoint.js';
import { type Caller, databaseSizes } from './follow/groups.js';

/** Of the selected database. None for an older release, or a user who may not list feeds. */
export async function feedStreams(holt: Caller): Promise<Buffer[]> {
  const [names] = await holt.callAll([['HOLT', 'FEED', 'LIST']]).catch((error) => {
    if (hasCode(error, 'ERR') || hasCode(error, 'NOPERM')) return [[]];
    throw error;
  });
  return names as Buffer[];
}

export function isAmong(name: Buffer, streams: readonly Buffer[]): boolean {
  return streams.some((stream) => stream.equals(name));
}

/** Of all databases. It leaves database 0 selected. */
export async function countKeysWithoutFeeds(holt: Caller): Promise<number> {
  let count = 0;
  for (const [db, size] of (await databaseSizes(holt)).entries()) {
    const database = inDatabase(holt, db);
    const streams = size === 0 ? [] : await feedStreams(database);
    count += streams.length === 0 ? size : await countOthers(database, streams);
  }
  return count;
}

/** A stream appears with its first event, which may be delivered during the count. */
async function countOthers(database: Caller, streams: readonly Buffer[]): Promise<number> {
  const read = async (...words: (string | Buffer)[]) =>
    Number((await database.callAll([words]))[0]);
  for (;;) {
    const existing = await read('EXISTS', ...streams);
    const size = await read('DBSIZE');
    if (existing === (await read('EXISTS', ...streams))) return size - existing;
  }
}

function inDatabase(holt: Caller, db: number): Caller {
  return {
    callAll: async (commands) =>
      (await holt.callAll([['SELECT', `${db}`], ...commands, ['SELECT', '0']])).slice(1, -1),
  };
}

// Measures how long a load makes others wait: one client reads a key that is in memory meanwhile.

import { type Load, runLoad } from './load.js';
import { getAnyVersion, set } from './requests.js';
import type { Server } from './server.js';

/** No load uses this key. */
const hotKey = 999_999_999_999;
const hotValueBytes = 64;
const hotGetsPerSecond = 200;

export async function setHotKey(server: Server): Promise<void> {
  const exchange = () => set(hotKey, 0, hotValueBytes);
  await runLoad(server.port, { clients: 1, requests: 1, exchange });
}

export async function besideHotGets(server: Server, load: Load) {
  const end = new AbortController();
  const [{ perSecond, requests }, gets] = await Promise.all([
    runLoad(server.port, load).finally(() => end.abort()),
    runLoad(server.port, {
      clients: 1,
      perSecond: hotGetsPerSecond,
      ended: end.signal,
      exchange: () => getAnyVersion(hotKey, hotValueBytes),
    }),
  ]);
  return { perSecond, requests, longestGetMs: gets.longestMs };
}

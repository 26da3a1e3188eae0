// Measures how long a load makes others wait: one client reads a key that is in memory meanwhile.

import { setTimeout as sleep } from 'node:timers/promises';
import { type Load, runLoad } from './load.js';
import { command, getAnyVersion, set } from './requests.js';
import type { Server } from './server.js';

/** No load uses this key. */
const hotKey = 999_999_999_999;
const hotValueBytes = 64;
const hotGetsPerSecond = 200;
const writesPerSecond = 20;
const connectMs = 300;

export async function setHotKey(server: Server): Promise<void> {
  const exchange = () => set(hotKey, 0, hotValueBytes);
  await runLoad(server.port, { clients: 1, requests: 1, exchange });
}

function hotGets(ended: AbortSignal): Load {
  const exchange = () => getAnyVersion(hotKey, hotValueBytes);
  return { clients: 1, perSecond: hotGetsPerSecond, ended, exchange };
}

export async function besideHotGets(server: Server, load: Load) {
  const end = new AbortController();
  const [{ perSecond, requests }, gets] = await Promise.all([
    runLoad(server.port, load).finally(() => end.abort()),
    runLoad(server.port, hotGets(end.signal)),
  ]);
  return { perSecond, requests, longestGetMs: gets.longestMs };
}

/** With a second client that writes, because a group can serve reads while its log stands still. */
export async function besideOthers<Result>(server: Server, work: () => Promise<Result>) {
  const end = new AbortController();
  const exchange = () => command(['SET', 'other', 'value'], '+OK\r\n');
  const [result, gets, sets] = await Promise.all([
    // The others connect first, because a wait during that is not measured.
    sleep(connectMs)
      .then(work)
      .finally(() => end.abort()),
    runLoad(server.port, hotGets(end.signal)),
    runLoad(server.port, { clients: 1, perSecond: writesPerSecond, ended: end.signal, exchange }),
  ]);
  return { result, longestMs: Math.max(gets.longestMs, sets.longestMs) };
}

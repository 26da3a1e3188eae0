// Asks base ports as clients of Redis Sentinel do.

import assert from 'node:assert/strict';
import type { ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

export const askForMaster = ['SENTINEL', 'get-master-addr-by-name', 'mymaster'];

/** Sends the commands over a connection of their own, and returns the last reply. */
export async function askBasePort(
  server: ServerUnderTest,
  ...commands: readonly (readonly string[])[]
): Promise<unknown> {
  const connection = await RespConnection.open(server.basePort);
  try {
    return (await connection.pipeline(commands)).at(-1);
  } finally {
    connection.close();
  }
}

/** Waits until all these servers name the same one of them. */
export function commonMaster(servers: readonly ServerUnderTest[]): Promise<ServerUnderTest> {
  return eventually('the servers name the same master', async () => {
    const replies = await Promise.all(servers.map((server) => askBasePort(server, askForMaster)));
    for (const reply of replies) assert.deepEqual(reply, replies[0]);
    return servers.find(({ basePort }) => `127.0.0.1,${basePort}` === String(replies[0]));
  });
}

// A client of Redis Sentinel that writes until it is ended: sentinel_node.mjs LIBRARY KEY PORT ...
//
// Adds 0, 1, 2 … to the set KEY, and prints each number that was acknowledged. PASSWORD is that of
// the servers. TIMEOUT is in seconds; without it the library has its defaults.

import { setTimeout as pause } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';

const [library, key, ...ports] = process.argv.slice(2);
const sentinels = ports.map((port) => ({ host: '127.0.0.1', port: Number(port) }));
const password = process.env.PASSWORD;
const timeoutMs = process.env.TIMEOUT && Number(process.env.TIMEOUT) * 1000;

const libraries = {
  ioredis() {
    const client = new Redis({
      sentinels,
      name: 'mymaster',
      password,
      sentinelPassword: password,
      ...(timeoutMs && { failoverDetector: true, sentinelCommandTimeout: timeoutMs }),
    });
    client.on('error', report);
    return (number) => client.sadd(key, number);
  },
  async 'node-redis'() {
    const watched = timeoutMs && { socket: { socketTimeout: timeoutMs }, pingInterval: 1000 };
    const client = createSentinel({
      name: 'mymaster',
      sentinelRootNodes: sentinels,
      nodeClientOptions: { password },
      sentinelClientOptions: { password, ...watched },
    });
    client.on('error', report);
    await client.connect();
    return (number) => client.sAdd(key, String(number));
  },
};

function report(error) {
  console.error(String(error));
}

const add = await libraries[library]();
for (let number = 0; ; number += 1) {
  await add(number).then(() => console.log(String(number)), report);
  await pause(20);
}

// socket.io, unchanged: socket_io.mjs ROUNDS {channels|shards|streams} BASE-PORT …
//
// Starts a socket.io server for each port, which passes on its events through Holt there, and emits
// events to the sockets of all. Exits with 0 when every socket got every event once.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { createAdapter, createShardedAdapter } from '@socket.io/redis-adapter';
import { createAdapter as createStreamsAdapter } from '@socket.io/redis-streams-adapter';
import { createClient } from 'redis';
import { Server } from 'socket.io';
import { io } from 'socket.io-client';
import { anotherRound } from './rounds.mjs';

const [kind, ...ports] = process.argv.slice(3);
const makeAdapter = {
  channels: async (port) => createAdapter(await connect(port), await connect(port)),
  shards: async (port) => createShardedAdapter(await connect(port), await connect(port)),
  streams: async (port) => createStreamsAdapter(await connect(port)),
}[kind];
const sockets = [];
const servers = [];

async function connect(port) {
  const client = createClient({ url: `redis://127.0.0.1:${port}` });
  client.on('error', () => undefined);
  await client.connect();
  return client;
}

for (const port of ports) {
  const web = http.createServer().listen(0, '127.0.0.1');
  await once(web, 'listening');
  const server = new Server(web, { adapter: await makeAdapter(port) });
  server.on('connection', (socket) => socket.join('room'));
  servers.push(server);
  const socket = io(`http://127.0.0.1:${web.address().port}`, { transports: ['websocket'] });
  const received = [];
  socket.on('count', (count) => received.push(count));
  sockets.push(received);
  await new Promise((resolve) => socket.once('connect', resolve));
}

// The servers know of each other when each sees the sockets of all.
for (const server of servers) {
  while ((await server.in('room').fetchSockets()).length < ports.length) await sleep(50);
}

let count = 0;
while (anotherRound()) {
  servers[count % servers.length].to('room').emit('count', count);
  count += 1;
  await sleep(2);
}
const deadlineMs = Date.now() + 60_000;
while (sockets.some(({ length }) => length < count) && Date.now() < deadlineMs) await sleep(50);
// An event that comes twice comes soon after.
await sleep(1000);
const expected = Array.from({ length: count }, (_, at) => at);
for (const received of sockets) {
  assert.deepEqual(
    received.toSorted((a, b) => a - b),
    expected,
  );
}
const everybody = await servers[0].in('room').fetchSockets();
assert.equal(everybody.length, ports.length);
process.exit(0);

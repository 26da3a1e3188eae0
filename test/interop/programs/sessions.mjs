// connect-redis with express-session, unchanged: sessions.mjs ROUNDS BASE-PORT …
//
// Starts a web server for each port. Visitors turn to one after another. Exits with 0
// when each server knew all earlier visits of each visitor.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { RedisStore } from 'connect-redis';
import session from 'express-session';
import { createClient } from 'redis';
import { anotherRound } from './rounds.mjs';

const ports = process.argv.slice(3).map(Number);
const visitorCount = 5;

async function startWebServer(port) {
  const client = createClient({ url: `redis://127.0.0.1:${port}` });
  await client.connect();
  const store = new RedisStore({ client, prefix: 'session:' });
  const withSession = session({ store, secret: 'otter', resave: false, saveUninitialized: false });
  const server = http.createServer((request, response) => {
    withSession(request, response, (error) => {
      if (error !== undefined) {
        response.statusCode = 500;
        response.end(String(error));
        return;
      }
      request.session.visits = (request.session.visits ?? 0) + 1;
      response.end(String(request.session.visits));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `http://127.0.0.1:${server.address().port}`;
}

async function visit(servers) {
  let cookie = '';
  let visits = 0;
  while (visits < servers.length || anotherRound()) {
    const response = await fetch(servers[visits % servers.length], { headers: { cookie } });
    visits += 1;
    assert.equal(await response.text(), String(visits));
    cookie = response.headers.get('set-cookie')?.split(';')[0] ?? cookie;
  }
}

const servers = await Promise.all(ports.map(startWebServer));
await Promise.all(Array.from({ length: visitorCount }, () => visit(servers)));
process.exit(0);

// Who gets to use the console, tried with plain HTTP requests.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { localHosts, makeAuthority, makeCertificate } from '../certificates.js';
import { ConsoleServer } from './console-server.js';
import { eventually } from './eventually.js';

describe('Access to the console', () => {
  let server: ConsoleServer;
  const fileOf = (name: string) => join(server.cwd, 'holt-data', name);
  const token = () => `token=${fs.readFileSync(fileOf('console-token'), 'utf8').trim()}`;

  before(() => {
    server = new ConsoleServer();
    return server.start();
  });
  after(() => server.dispose());

  async function post(path: string, body = '', headers = {}, tls?: https.RequestOptions) {
    const origin = tls ? server.origin.replace('http', 'https') : server.origin;
    const options = { method: 'POST', agent: false, headers: { origin, ...headers }, ...tls };
    const request = (tls ? https : http).request(`${origin}/console/${path}`, options);
    const [response] = await once(request.end(body), 'response');
    return { status: response.statusCode as number, text: (await text(response)).trim() };
  }
  const statusOf = async (...request: Parameters<typeof post>) => (await post(...request)).status;

  async function connect(form: string) {
    const login = await post('login', form);
    assert.equal(login.status, 200, login.text);
    const headers = { 'holt-login': login.text };
    const { text: id } = await post('open', '', headers);
    let next = 0;
    const send = (line: string, sequence = next++) =>
      post(`exchange/${id}/${sequence}`, `${line}\r\n`, headers);
    return { headers, send };
  }

  async function run(line: string): Promise<void> {
    assert.doesNotMatch(String(await server.call(line)), /^-/);
  }

  it('needs a secret, also without passwords', async () => {
    assert.equal(fs.statSync(fileOf('console-token')).mode & 0o777, 0o600);
    assert.equal(await statusOf('open'), 401);
    for (const form of ['', 'token=', 'token=wrong', 'user=default&password=any']) {
      assert.equal(await statusOf('login', form), 401, form);
    }
    const { send, headers } = await connect(token());
    assert.match((await send('CLIENT INFO')).text, /addr=127.0.0.1:.* name=console .*user=default/);
    await post('logout', '', headers);
    assert.equal((await send('PING')).status, 401);
    assert.doesNotMatch(String(await server.call('CLIENT LIST')), /name=console/);
  });

  it('refuses other origins and hosts, on its own routes only', async () => {
    for (const headers of [
      { origin: 'http://other.example' },
      { origin: 'http://127.0.0.1:1' },
      { origin: 'null' },
      { 'sec-fetch-site': 'same-site' },
      { host: 'other.example', origin: 'http://other.example' },
    ]) {
      assert.equal(await statusOf('login', token(), headers), 403, JSON.stringify(headers));
    }
    const withoutOrigin = await fetch(`${server.origin}/console/login`, {
      method: 'POST',
      body: token(),
    });
    assert.equal(withoutOrigin.status, 403);
    const metrics = await fetch(`${server.origin}/metrics`, {
      headers: { origin: 'http://other.example' },
    });
    assert.equal(metrics.status, 200);
    assert.equal(await statusOf('../metrics'), 405);
  });

  it('runs a repeated request once, and refuses oversized ones', async () => {
    const { send } = await connect(token());
    assert.equal((await send(`SET n ${'1'.repeat(4 * 2 ** 20)}`, 0)).status, 413);
    assert.equal((await send('INCR n', 0)).text, ':1');
    assert.equal((await send('INCR n', 0)).status, 502);
    assert.equal(await server.call('GET n'), '1');
    assert.equal(await statusOf('login', 'x'.repeat(20_000)), 413);
  });

  it('limits its connections, and closes them like others', async () => {
    const { send, headers } = await connect(token());
    for (let count = 0; count < 16; count++) await post('open', '', headers);
    assert.equal((await send('PING')).status, 410);
    await run('CONFIG SET maxclients 17');
    assert.equal(await statusOf('open', '', headers), 503);
    assert.equal(await server.call('CLIENT KILL TYPE normal'), 16);
    const other = await connect(token());
    assert.equal((await other.send('QUIT')).text, '+OK');
    assert.equal((await other.send('PING')).status, 410);
  });

  it('keeps a user within its permissions', async () => {
    await run('ACL SETUSER reader on >pw %R~app:* +@all -@dangerous');
    const { send } = await connect('user=reader&password=pw');
    for (const line of ['RESET', 'AUTH default any', 'HELLO 2 AUTH default any']) {
      assert.match((await send(line)).text, /cannot change its user/);
    }
    assert.equal((await send('GET app:1')).text, '$-1');
    for (const line of ['GET n', 'SET app:1 x', 'HOLT BACKUP HISTORY LIST']) {
      assert.match((await send(line)).text, /^-NOPERM/);
    }
  });

  it('ends a login when its secret becomes invalid', async () => {
    const create = 'SETUSER app on >pw +@all';
    for (const changes of [
      ['SETUSER app off'],
      ['SETUSER app <pw >new'],
      ['SETUSER app nopass'],
      ['DELUSER app', create],
    ]) {
      await run(`ACL ${create}`);
      const { send } = await connect('user=app&password=pw');
      for (const change of changes) await run(`ACL ${change}`);
      assert.equal((await send('PING')).status, 401, changes[0]);
    }
    await run('ACL SETUSER admin on >pw ~* &* +@all');
    for (const rule of ['>pw', 'off']) {
      const { send } = await connect(token());
      await run(`ACL SETUSER default ${rule}`);
      assert.equal((await send('PING')).status, 401);
      assert.equal(await statusOf('login', token()), 401);
      await run('ACL SETUSER default on nopass');
    }
  });

  it('stops checking passwords after repeated wrong ones', async () => {
    await eventually(
      'it refuses',
      async () => (await statusOf('login', 'user=app&password=no')) === 429,
    );
    assert.match(String(await server.call('ACL LOG 1')), /auth.*HTTP,username,app/);
  });

  it('[slow] is off in the directory of an earlier release', async () => {
    fs.rmSync(fileOf('console-enabled'));
    await server.start();
    assert.equal(await statusOf('login', token()), 405);
    assert.equal((await fetch(`${server.origin}/console/`)).status, 404);
    assert.equal(await (await server.holt('console').prints(/--console yes/)).exited, 1);
  });

  it('[slow] obeys the options for TLS', async () => {
    const issuer = makeAuthority(server.cwd, 'ca');
    const own = makeCertificate(server.cwd, 'own', { name: 'own', by: issuer, hosts: localHosts });
    const earlier = token();
    await server.start(
      '--console=yes',
      `--tls-cert-file=${own.cert}`,
      `--tls-key-file=${own.key}`,
      `--tls-ca-cert-file=${issuer.cert}`,
      '--tls=optional',
    );
    assert.equal(await statusOf('login', earlier), 401);
    const { send, headers } = await connect(token());
    await run('CONFIG SET tls required tls-auth-clients yes');
    assert.equal((await send('PING')).status, 403);
    const [ca, cert, key] = [issuer.cert, own.cert, own.key].map((path) => fs.readFileSync(path));
    assert.equal(await statusOf('open', '', headers, { ca }), 403);
    const { text: id } = await post('open', '', headers, { ca, cert, key });
    const reply = await post(`exchange/${id}/0`, 'PING\r\n', headers, { ca, cert, key });
    assert.equal(reply.text, '+PONG');
  });
});

import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import net from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { checkPort } from '../../../src/frontend/client-port.js';
import { parseBind } from '../../../src/options/bind-addresses.js';

async function freePort(): Promise<number> {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as net.AddressInfo;
  server.close();
  await once(server, 'close');
  return port;
}

describe('The check of a client port', () => {
  const { lookup } = dns;
  afterEach(() => Object.assign(dns, { lookup }));

  it('ends, and closes a client that came in the middle', async () => {
    const port = await freePort();
    let closed: Promise<unknown> | undefined;
    // The client comes when the first address is listened on, and the second is being looked up.
    // That must be a name: newer versions of Node ask for no address.
    const lookupLater = async (host: string, ...more: readonly unknown[]): Promise<void> => {
      const isSecond = host === 'second.example';
      if (isSecond) {
        const client = net.connect(port, '127.0.0.1');
        closed = once(client.resume(), 'close');
        await once(client, 'connect');
        // The server accepts it in the same turn.
        await setImmediate();
      }
      Reflect.apply(lookup, dns, [isSecond ? '127.0.0.2' : host, ...more]);
    };
    Object.assign(dns, { lookup: lookupLater });
    await checkPort(parseBind('127.0.0.1 second.example'), port);
    assert.notEqual(closed, undefined);
    await closed;
  });
});

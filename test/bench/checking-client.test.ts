import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Client } from '../../bench/beyond-memory/client.js';

/** The server sends `answer` one byte at a time, and closes the connection. */
async function exchangeWith(answer: string): Promise<void> {
  const server = net.createServer({ noDelay: true }, async (socket) => {
    socket.on('error', () => {}).resume();
    for (const character of answer) await nextTurn(socket.write(character));
    socket.end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new Client((server.address() as net.AddressInfo).port);
  try {
    await client.send({ request: ['GET\r\n'], reply: ['$5\r\n', Buffer.from('abc'), 2, '\r\n'] });
  } finally {
    client.close();
    server.close();
  }
}

describe('The client of the benchmark beyond memory', () => {
  it('accepts the expected reply in pieces', () => exchangeWith('$5\r\nabc??\r\n'));

  it('rejects an error, another value and half a reply', async () => {
    await assert.rejects(exchangeWith('-OOM\r\n'), /unexpected reply "-/);
    await assert.rejects(exchangeWith('$5\r\nabX??\r\n'), /unexpected reply/);
    await assert.rejects(exchangeWith('$5\r\nabc'), /closed the connection/);
  });
});

// A server on loopback that answers as a test says.

import { once } from 'node:events';
import net from 'node:net';
import { RequestParser } from '../../../resp/index.js';

/** The bytes of the reply. Undefined: it closes the connection instead. */
export type Answer = (args: readonly string[]) => string | undefined;

export class MockServer {
  readonly requests: string[] = [];
  readonly #server: net.Server;
  readonly #sockets = new Set<net.Socket>();

  static async start(answer: Answer): Promise<MockServer> {
    const mock = new MockServer(answer);
    mock.#server.listen(0, '127.0.0.1');
    await once(mock.#server, 'listening');
    return mock;
  }

  private constructor(answer: Answer) {
    this.#server = net.createServer((socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
      // The client has gone.
      socket.on('error', () => socket.destroy());
      const parser = new RequestParser();
      parser.authenticated = true;
      socket.on('data', (chunk: Buffer) => {
        parser.feed(chunk);
        for (let args = parser.next(); args !== undefined; args = parser.next()) {
          const words = args.map(String);
          const reply = words[0] === 'PING' ? '+PONG\r\n' : answer(words);
          if (reply === undefined) {
            socket.destroy();
            return;
          }
          if (words[0] !== 'PING') this.requests.push(words.join(' '));
          socket.write(reply);
        }
      });
    });
  }

  get port(): number {
    return (this.#server.address() as net.AddressInfo).port;
  }

  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
    await once(this.#server, 'close');
  }
}

// Somebody who sits between the servers of a cluster, and reads along.
//
// The servers listen on 127.0.0.2 and know each other as 127.0.0.1, where the wiretap takes their
// connections and passes everything on. It also does so for the ports of clients, which it does not
// read.

import net from 'node:net';
import type { ServerUnderTest } from './cluster-under-test.js';

const busPortOffset = 10_000;
/** For the proxy, and for the replicas that a server may get. */
const portsPerServer = 4;

export class Wiretap {
  /** For `ClusterOptions`. */
  static readonly serverArguments = ['--bind', '127.0.0.2'];

  readonly #word: Buffer;
  readonly #listeners: net.Server[] = [];
  readonly #sockets = new Set<net.Socket>();
  /** What has passed between servers. */
  byteCount = 0;
  /** How often the word was read since it was last set to 0. */
  foundCount = 0;

  /** Looks for `word` in all that servers send each other. */
  constructor(word: string) {
    this.#word = Buffer.from(word);
  }

  async open(servers: readonly ServerUnderTest[]): Promise<void> {
    for (const { basePort } of servers) {
      for (let port = basePort; port < basePort + portsPerServer; port += 1) {
        await this.#listen(port, false);
        await this.#listen(port + busPortOffset, true);
      }
    }
  }

  close(): void {
    for (const listener of this.#listeners) listener.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #listen(port: number, isRead: boolean): Promise<void> {
    const listener = net.createServer({ noDelay: true }, (near) => {
      const far = net.connect({ host: '127.0.0.2', port, noDelay: true });
      this.#pass(near, far, isRead);
      this.#pass(far, near, isRead);
    });
    this.#listeners.push(listener);
    return new Promise((resolve, reject) => {
      listener.once('error', reject);
      listener.listen(port, '127.0.0.1', resolve);
    });
  }

  #pass(from: net.Socket, to: net.Socket, isRead: boolean): void {
    this.#sockets.add(from);
    /** The end of what was read, which may be the first part of the word. */
    let end = Buffer.alloc(0);
    from.on('data', (chunk: Buffer) => {
      if (isRead) {
        const text = Buffer.concat([end, chunk]);
        this.byteCount += chunk.length;
        if (text.includes(this.#word)) this.foundCount += 1;
        end = text.subarray(Math.max(0, text.length - this.#word.length + 1));
      }
      if (!to.write(chunk)) from.pause();
    });
    to.on('drain', () => from.resume());
    // 'close' follows.
    from.on('error', () => {});
    from.on('close', () => {
      this.#sockets.delete(from);
      to.destroy();
    });
  }
}

// The clients that are connected to a port now.

import type { Connection } from './connection/connection.js';
import type { Session } from './connection/session.js';
import type { ClientView } from './server-context.js';

export class ConnectedClients {
  readonly #connections = new Set<Connection>();

  add(connection: Connection): void {
    this.#connections.add(connection);
  }

  remove(connection: Connection): void {
    this.#connections.delete(connection);
  }

  get count(): number {
    return this.#connections.size;
  }

  [Symbol.iterator](): Iterator<Connection> {
    return this.#connections.values();
  }

  get views(): readonly ClientView[] {
    return [...this.#connections];
  }

  sessionOf(id: number): Session | undefined {
    for (const { session } of this.#connections) if (session.id === id) return session;
    return undefined;
  }
}

// The cache of a client with CLIENT TRACKING. When the client has processed the bytes that contain
// the reply to its own write, the cache must not hold a value from before that write.

import assert from 'node:assert/strict';

export class ClientCache {
  readonly #values = new Map<string, unknown>();
  /** Cached keys that the client has overwritten, with the command. */
  readonly #overwritten = new Map<string, string>();

  onRead(key: string, value: unknown): void {
    this.#values.set(key, value);
    this.#overwritten.delete(key);
  }

  /** The reply says that the command has changed the key. */
  onWritten(key: string, command: string): void {
    if (this.#values.has(key)) this.#overwritten.set(key, command);
  }

  /** Null: all keys. */
  onInvalidated(keys: readonly string[] | null): void {
    for (const key of keys ?? [...this.#values.keys()]) {
      this.#values.delete(key);
      this.#overwritten.delete(key);
    }
  }

  /** All bytes that arrived together are processed, and the application runs again. */
  check(): void {
    for (const [key, command] of this.#overwritten) {
      assert.fail(`A stale cache: ${key} is still ${this.#values.get(key)} after ${command}`);
    }
  }
}

// Makes glibc return its free pages to the system, which it does not do by itself unless they are
// at the end of a heap.
//
// Node.js has no call for that, but SQLite calls any function of a library as the entry point of
// an extension. See docs/decisions/memory.md#returning-memory.

import { type Connection, connect } from './driver.js';

/** The binding takes the name of the entry point, which its types leave out. */
interface Loader {
  loadExtension(library: string, entryPoint: string): Connection;
}

/** Returns why nothing could be called, where the C library is not glibc. */
export function trimAllocator(): string | undefined {
  const connection = connect(':memory:');
  try {
    (connection as Loader).loadExtension('libc.so.6', 'malloc_trim');
    return undefined;
  } catch (error) {
    const { message } = error as Error;
    // SQLite takes the result 1, "memory was released", for a failure of the extension.
    return message.startsWith('error during initialization') ? undefined : message;
  } finally {
    connection.close();
  }
}

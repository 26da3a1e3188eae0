/**
 * Saves sealed segments and graphs, so that a start need not index all keys again. It is a cache:
 * whatever fails or is damaged is just not there. Calls take effect in order, and call back in a
 * later turn.
 */
export interface SegmentFiles {
  /** The names that begin with the id of an index. */
  list(indexId: string, done: (names: readonly string[]) => void): void;
  /** The parts as they were written, each aligned to 8 bytes. */
  read(name: string, done: (parts: readonly Uint8Array[] | undefined) => void): void;
  /** The parts never change. A file of this name is replaced atomically. */
  write(name: string, parts: readonly Uint8Array[], done?: (isWritten: boolean) => void): void;
  remove(name: string): void;
  /** Removes the segments of all other indexes. */
  keepOnly(indexIds: readonly string[]): void;
}

import type { SegmentFiles } from '../../../sqlite-sm/index.js';

/** Saved segments in memory. `later` calls back in another turn. */
export class MemorySegments implements SegmentFiles {
  readonly saved = new Map<string, readonly Uint8Array[]>();
  later: (callback: () => void) => void;

  constructor(later: (callback: () => void) => void) {
    this.later = later;
  }

  list(indexId: string, done: (names: readonly string[]) => void): void {
    const names = [...this.saved.keys()].filter((name) => name.startsWith(`${indexId}-`));
    this.later(() => done(names));
  }

  read(name: string, done: (parts: readonly Uint8Array[] | undefined) => void): void {
    const parts = this.saved.get(name)?.map((part) => new Uint8Array(part));
    this.later(() => done(parts));
  }

  write(name: string, parts: readonly Uint8Array[], done?: (isWritten: boolean) => void): void {
    this.saved.set(
      name,
      parts.map((part) => new Uint8Array(part)),
    );
    if (done !== undefined) this.later(() => done(true));
  }

  remove(name: string): void {
    this.saved.delete(name);
  }

  keepOnly(indexIds: readonly string[]): void {
    for (const name of this.saved.keys()) {
      if (!indexIds.some((id) => name.startsWith(`${id}-`))) this.saved.delete(name);
    }
  }
}

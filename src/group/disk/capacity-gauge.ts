// The space that a server could use: what is free, together with what its own files take.
//
// That sum changes only through other programs, except while files are being deleted. A pruned
// snapshot leaves the account at once, but the file system may take seconds to show its space as
// free. Without the correction here, every snapshot would end with a disk that seems too small.

/** ZFS and Btrfs show freed space with their next commit, usually within this time. */
const deletionMs = 15_000;

export class CapacityGauge {
  #usedBytes = 0;
  /** The last two results. One alone may have counted a file while it was changing hands. */
  #results = [0, 0];
  #deletions: { readonly atMs: number; readonly bytes: number }[] = [];

  measure(freeBytes: number, usedBytes: number, nowMs: number): number {
    this.#deletions = this.#deletions.filter(({ atMs }) => nowMs - atMs < deletionMs);
    const deletedBytes = this.#usedBytes - usedBytes;
    if (deletedBytes > 0) this.#deletions.push({ atMs: nowMs, bytes: deletedBytes });
    this.#usedBytes = usedBytes;
    const seenBytes = freeBytes + usedBytes;
    const missingBytes = Math.max(0, Math.min(...this.#results) - seenBytes);
    const deletingBytes = this.#deletions.reduce((sum, { bytes }) => sum + bytes, 0);
    const result = seenBytes + Math.min(missingBytes, deletingBytes);
    this.#results = [this.#results[1]!, result];
    return result;
  }
}

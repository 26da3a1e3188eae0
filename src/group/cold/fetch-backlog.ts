// Limits the commands that a leader has accepted and not applied, by the cold reads that they need.
//
// A read waits until all committed entries are applied, even if its own key is in memory. A SET is
// answered at its commit, so clients that overwrite cold keys get far ahead of the disk: 256 KiB of
// such commands are 2,500 reads, for which every GET would then wait half a second.

/** About 50 ms on a cloud disk, and enough to keep all threads busy while more entries commit. */
const pendingReadsMax = 256;
/** How much of their weight the earlier entries keep with each new one. */
const keptShare = 0.9;

export class FetchBacklog {
  /** Exponentially decaying sums over recent entries: their payloads, and their cold reads. */
  #bytes = 0;
  #reads = 0;

  /** How many bytes of commands like the recent ones may be pending. */
  get bytesMax(): number {
    return this.#reads === 0 ? Infinity : (pendingReadsMax * this.#bytes) / this.#reads;
  }

  onEntry(payloadBytes: number): void {
    this.#bytes = keptShare * this.#bytes + payloadBytes;
    this.#reads *= keptShare;
  }

  /** An entry can need several fetches. */
  onFetch(readCount: number): void {
    this.#reads += readCount;
  }
}

// Decides whether a new segment is filled with zeros, or is a sparse file
// (docs/decisions/log.md#preallocation).
//
// Zeros double the bytes that the log writes. Without them, each durable write also commits the
// allocation of its blocks, which costs more requests and a few blocks of the file system.

/** A cloud volume takes as long for this many zeros as for one more request. */
const largeFrameBytes = 128 * 1024;
/** More than a file system writes to commit an allocation. */
const mediumFrameBytes = 32 * 1024;
/** A write is slow if it takes this long, and several times as long as the fastest one. */
const slowMsMin = 8;
const slowFactor = 4;
/** With this share of the bytes in slow writes, throughput limits the disk, and not latency. */
const saturatedShare = 2 / 3;
/** The weight of each write in the moving average of their sizes. */
const weight = 1 / 16;
/** The share of slow writes covers about so many bytes, but at least four writes. */
const windowBytes = 1024 * 1024;

export class ZeroFilling {
  #frameBytes = 0;
  #lastFrameBytes = 0;
  #slowShare = 0;
  #fastestMs = Number.POSITIVE_INFINITY;

  onFrame(byteLength: number): void {
    this.#lastFrameBytes = byteLength;
    this.#frameBytes += weight * (byteLength - this.#frameBytes);
  }

  /** The duration of the last frame's write. */
  onTimed(milliseconds: number): void {
    this.#fastestMs = Math.min(this.#fastestMs, milliseconds);
    const isSlow = milliseconds >= Math.max(slowMsMin, slowFactor * this.#fastestMs);
    const byteWeight = Math.min(this.#lastFrameBytes / windowBytes, 1 / 4);
    this.#slowShare += byteWeight * (Number(isSlow) - this.#slowShare);
  }

  /** `hasFullSize`: the log has outgrown its first, smaller segments. */
  prefersSparse(hasFullSize: boolean): boolean {
    if (this.#slowShare >= saturatedShare) return this.#frameBytes >= mediumFrameBytes;
    return hasFullSize && this.#frameBytes >= largeFrameBytes;
  }
}

// Keeps what a shard has sent until Holt has applied it, so that the source never waits for Holt.
//
//   shard-N.rdb             the first copy
//   shard-N.OFFSET.stream   the replication stream from that offset on
//   shard-N.json            the copy that they belong to, the replication id, and the boot id
//
// Nothing is synced. After a reboot or on a new mount the files are ignored, and the source is
// asked again.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { bootId, DirectoryError, mountId } from '../../../disk/index.js';
import type { ShardPosition } from './position.js';

interface Label {
  readonly copy: string;
  readonly boot: string;
  readonly mount: string | undefined;
  readonly replicationId: string;
}

const segmentBytes = 16 * 1024 * 1024;
const arrivalStepMs = 50;
const spoolFile = /^shard-\d+\.(?:rdb|json|\d+\.stream)$/;

export class Spool {
  /** Undefined before the source has named it. */
  replicationId: string | undefined;
  /** The offset after the last byte. */
  end = 0;
  rdbBytes = 0;
  readonly #directory: string;
  readonly #prefix: string;
  readonly #copy: string;
  /** The offsets of the segments. */
  #starts: number[] = [];
  /** When the bytes up to an offset arrived. Those of an earlier run count as the first ones. */
  #arrivals: { end: number; readonly ms: number }[] = [];

  /** Other files in the directory stay. */
  static clear(directory: string, prefix = ''): void {
    for (const name of fs.readdirSync(directory)) {
      if (spoolFile.test(name) && name.startsWith(prefix)) fs.rmSync(join(directory, name));
    }
  }

  constructor(directory: string, shard: number, copy: string) {
    this.#directory = directory;
    this.#prefix = `shard-${shard}.`;
    this.#copy = copy;
  }

  /** Undefined unless the files belong to this copy, this boot and this mount. */
  get label(): Label | undefined {
    try {
      const label = JSON.parse(fs.readFileSync(this.#path('json'), 'utf8')) as Label;
      const isIntact = label.boot === bootId() && label.mount === mountId(this.#directory);
      return label.copy === this.#copy && isIntact ? label : undefined;
    } catch {
      return undefined;
    }
  }

  /** Keeps the files of an earlier run if they continue the position without a gap. */
  resume({ replicationId, offset }: ShardPosition): void {
    const { label } = this;
    const starts = fs
      .readdirSync(this.#directory)
      .filter((name) => name.startsWith(this.#prefix) && name.endsWith('.stream'))
      .map((name) => Number(name.split('.')[1]))
      .sort((a, b) => a - b);
    const ends = starts.map((start) => start + fs.statSync(this.#path(`${start}.stream`)).size);
    const isWhole = starts.every((start, at) =>
      at > 0 ? start === ends[at - 1] : start <= offset,
    );
    // Another importer may have followed a failover, whose history differs from this one.
    if (label?.replicationId !== replicationId || !isWhole || (ends.at(-1) ?? 0) <= offset) {
      return this.reset(replicationId, offset);
    }
    this.replicationId = replicationId;
    this.#starts = starts;
    this.end = ends.at(-1)!;
  }

  reset(replicationId: string, offset: number): void {
    Spool.clear(this.#directory, this.#prefix);
    this.#starts = [];
    this.end = offset;
    this.rename(replicationId);
  }

  /** After a failover, the same history has a new id. */
  rename(replicationId: string): void {
    this.replicationId = replicationId;
    const mount = mountId(this.#directory);
    const label: Label = { copy: this.#copy, boot: bootId(), mount, replicationId };
    this.#write('json', JSON.stringify(label), 'w');
  }

  appendRdb(bytes: Buffer): void {
    this.#write('rdb', bytes);
    this.rdbBytes += bytes.length;
  }

  /** At least one byte, from an offset below `rdbBytes`. */
  readRdb(offset: number, bytesMax: number): Buffer {
    assert(offset < this.rdbBytes, 'Only spooled bytes of the copy are read');
    return this.#read('rdb', offset, Math.min(bytesMax, this.rdbBytes - offset));
  }

  removeRdb(): void {
    fs.rmSync(this.#path('rdb'));
  }

  append(bytes: Buffer): void {
    const last = this.#starts.at(-1);
    if (last === undefined || this.end - last >= segmentBytes) this.#starts.push(this.end);
    this.#write(`${this.#starts.at(-1)}.stream`, bytes);
    this.end += bytes.length;
    const [arrival, ms] = [this.#arrivals.at(-1), Date.now()];
    if (arrival !== undefined && ms - arrival.ms < arrivalStepMs) arrival.end = this.end;
    else this.#arrivals.push({ end: this.end, ms });
  }

  /** Never too early, so that no key expires before its time. */
  arrivalMsOf(offset: number): number {
    return (this.#arrivals.find(({ end }) => end >= offset)?.ms ?? Date.now()) + arrivalStepMs;
  }

  /** At least one byte, from an offset below `end`. */
  read(offset: number, bytesMax: number): Buffer {
    assert(offset < this.end, 'Only spooled bytes of the stream are read');
    const start = this.#starts.findLast((each) => each <= offset)!;
    return this.#read(`${start}.stream`, offset - start, Math.min(bytesMax, this.end - offset));
  }

  #read(name: string, position: number, bytesMax: number): Buffer {
    const bytes = Buffer.allocUnsafe(bytesMax);
    const descriptor = fs.openSync(this.#path(name), 'r');
    try {
      const length = fs.readSync(descriptor, bytes, 0, bytesMax, position);
      if (length === 0) throw new DirectoryError(`The spool in "${this.#directory}" was truncated`);
      return bytes.subarray(0, length);
    } finally {
      fs.closeSync(descriptor);
    }
  }

  /** Deletes the segments before the offset. */
  trim(offset: number): void {
    this.#arrivals = this.#arrivals.filter(({ end }) => end > offset);
    while (this.#starts.length > 1 && this.#starts[1]! <= offset) {
      fs.rmSync(this.#path(`${this.#starts.shift()}.stream`));
    }
  }

  #write(name: string, data: Buffer | string, flag = 'a'): void {
    try {
      fs.writeFileSync(this.#path(name), data, { flag, mode: 0o600 });
    } catch (cause) {
      throw new DirectoryError(
        `Cannot write the spool in "${this.#directory}": ${(cause as Error).message}. Free some ` +
          'space or choose another --spool, and run this again',
      );
    }
  }

  #path(name: string): string {
    return join(this.#directory, this.#prefix + name);
  }
}

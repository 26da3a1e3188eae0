// Sends an RDB file to a client that has asked with SYNC, as Redis does without a disk:
//
//   \n …                    every second, while snapshots are taken
//   $EOF:mark\r\n           40 random characters; or an error, and nothing else
//   the file
//   mark                    left out when the export fails, so that the client notices
//
// `holt export` gets the mark in any case, and then a line: `+` and the summary, or an error.
// The connection ends with the transfer, except for a follower (PSYNC), whose stream follows.

import { randomBytes } from 'node:crypto';
import type { Timers } from '../../raft/internal.js';
import type { ExportRequest, Exports } from '../migration/export/index.js';

/** A connection that carries no replies any more. */
export interface ByteStream {
  isClosed(): boolean;
  /** `done` is called when the system has taken the bytes, or the connection has ended. */
  write(bytes: Buffer, done: () => void): void;
  destroy(): void;
}

export interface RdbTransfer {
  readonly exports: Pick<Exports, 'run'>;
  readonly request: ExportRequest;
  readonly stream: ByteStream;
  readonly wantsSummary: boolean;
  /** For a follower. */
  readonly replicationId?: string;
  /** Asked before each chunk, and every second. */
  readonly whyToStop: () => string | undefined;
  readonly timers: Pick<Timers, 'every'>;
}

/** A client that takes no chunk for so long is cut off, as by `repl-timeout` of Redis. */
export const stalledSecondsMax = 60;

/** Never rejects. */
export async function transferRdb(transfer: RdbTransfer): Promise<void> {
  const { exports, request, stream, wantsSummary, replicationId, whyToStop, timers } = transfer;
  const isFollower = replicationId !== undefined;
  const mark = randomBytes(20).toString('hex');
  const head = `${isFollower ? `+FULLRESYNC ${replicationId} 0\r\n` : ''}$EOF:${mark}\r\n`;
  const stop = new AbortController();
  let hasBegun = false;
  /** Undefined while the client is not waited for. */
  let stalledSeconds: number | undefined;
  let onWritten = (): void => {};

  const check = (): void => {
    const isStalled = (stalledSeconds ?? 0) > stalledSecondsMax;
    const reason =
      (stream.isClosed() ? 'the client has left' : whyToStop()) ??
      (isStalled ? `the client has read nothing for ${stalledSecondsMax} s` : undefined);
    if (reason === undefined) return;
    stop.abort(new Error(reason));
    onWritten();
  };
  const cancelChecks = timers.every(1000, () => {
    if (stalledSeconds !== undefined) stalledSeconds += 1;
    else if (!hasBegun) stream.write(Buffer.from('\n'), () => {});
    check();
  });
  const wait = (bytes: Buffer): Promise<void> =>
    new Promise((resolve) => {
      stalledSeconds = 0;
      onWritten = resolve;
      stream.write(bytes, resolve);
    });
  const write = async (chunk: Buffer): Promise<void> => {
    check();
    stop.signal.throwIfAborted();
    const bytes = hasBegun ? chunk : Buffer.concat([Buffer.from(head), chunk]);
    hasBegun = true;
    await wait(bytes);
    stop.signal.throwIfAborted();
    stalledSeconds = undefined;
  };

  let last: string;
  try {
    const summary = await exports.run(request, write, stop.signal);
    last = wantsSummary ? `${mark}+${JSON.stringify(summary)}\r\n` : mark;
  } catch (error) {
    // After this code Redis logs the reason and tries again, instead of falling back to SYNC.
    const code = isFollower ? 'NOMASTERLINK Cannot be followed' : 'ERR Cannot export';
    const line = `-${code}: ${(error as Error).message.replace(/[\r\n]/g, ' ')}\r\n`;
    if (!hasBegun) last = line;
    else last = wantsSummary ? mark + line : '';
  }
  hasBegun = true;
  // A client that has not taken the last chunk may never read again.
  if (stalledSeconds === undefined) await wait(Buffer.from(last));
  cancelChecks();
  if (!isFollower || last !== mark || stop.signal.aborted) stream.destroy();
}

// Options of a Raft replica. The names are those that users of raft-java and LogCabin know.

import assert from 'node:assert/strict';

export interface RaftOptions {
  /**
   * A follower that has not heard from a leader for one to two times this asks for votes; a leader
   * that has not heard from a majority for this long steps down. Milliseconds, 100 … 60,000.
   *
   * 1000: a loop that stalls for some hundred milliseconds (a slow disk, a large command) must not
   * end a leadership.
   */
  readonly electionTimeoutMilliseconds: number;
  /**
   * Time between two heartbeats of a leader. Milliseconds, at most a third of the election timeout.
   * A leader with nothing else to send waits for a quarter to a third of that timeout, if that is
   * longer.
   */
  readonly heartbeatPeriodMilliseconds: number;
  /**
   * Size that log segments grow to. A group's first segment has 1 MiB and each next one is twice as
   * large, so that a small group stays small. Bytes, 1 MiB … 1 GiB.
   */
  readonly maxSegmentFileSize: number;
  /**
   * An entry is closed when its payload reaches this size; a larger command gets its own entry.
   * Bytes.
   *
   * 256 KiB: the next entry is written while this one is applied. With 1 MiB, the 4 KiB commands of
   * two hundred clients were all in one entry, and disk and processor took turns.
   */
  readonly entryBytesMax: number;
  /** Commands in one entry. Limits the time for which applying it blocks the loop. */
  readonly entryCommandsMax: number;
  /**
   * Appends under way to one follower. They have to cover what a busy leader proposes in a round
   * trip, with some to spare: 1,000 clients with values of 4 KiB fill eight appends at a time. With
   * a smaller window, a follower that has once fallen behind never catches up.
   */
  readonly inFlightAppendsMax: number;
  readonly inFlightBytesMax: number;
  /**
   * Entries that a learner may lack when it is promoted: from then on commits may wait for it.
   *
   * 100: an entry has what gathered during one log write, so these are some tenths of a second of
   * writes, and commits do not wait longer than for an election.
   */
  readonly catchupMargin: number;
  /**
   * How long a client waits for the outcome of its command after the leadership was lost, before it
   * is told that the outcome is unknown. Milliseconds.
   */
  readonly uncertainAfterMilliseconds: number;
  /**
   * How long a read may wait at a follower, for the leader's answer and for the state to be new
   * enough. After that the client is sent to the leader. Milliseconds, 10 … 60,000.
   *
   * 500: a lost request is repeated after two heartbeats, twice within this time. A leader that is
   * gone for longer is about to be replaced, and until then no replica can answer.
   */
  readonly followerReadTimeoutMilliseconds: number;
  /**
   * How a leader makes sure that it still leads when it answers a read.
   *
   * - `readIndex`: a majority confirms it after the read arrived.
   * - `lease`: a majority confirmed it shortly before. This saves the round, and relies on clocks
   *   (see `raft/node/lease.ts`). Only the leader's mode matters.
   */
  readonly readMode: 'readIndex' | 'lease';
  /**
   * A snapshot is taken when the log since the last one exceeds both this and half of the size of
   * that snapshot. Bytes, 0 … 1 TiB; with 0 and an empty state every entry is followed by a
   * snapshot.
   *
   * 512 MiB: a snapshot writes the whole state, and with half of this value large writes are
   * slower. The disk has the space for the log, and a restart after a power loss has to apply it.
   */
  readonly snapshotMinLogSize: number;
  /**
   * A snapshot is also taken when the last one is this old and anything was applied since. Seconds,
   * 1 … 31,536,000 (a year).
   *
   * 3600: otherwise, where little is written, the log would reach back for weeks, and a restart
   * would have to apply it.
   */
  readonly snapshotPeriodSeconds: number;
  /**
   * How many snapshots are kept, with the log after the oldest of them. Those that are held are
   * kept as well. 1 … 1000.
   *
   * 1: each takes the space of the whole state. More of them reach further back, and are a second
   * chance when one is damaged on the disk.
   */
  readonly snapshotsKept: number;
}

const MiB = 1024 * 1024;

export const defaultRaftOptions: RaftOptions = Object.freeze({
  electionTimeoutMilliseconds: 1000,
  heartbeatPeriodMilliseconds: 100,
  maxSegmentFileSize: 64 * MiB,
  entryBytesMax: 256 * 1024,
  entryCommandsMax: 1024,
  inFlightAppendsMax: 16,
  inFlightBytesMax: 16 * MiB,
  catchupMargin: 100,
  uncertainAfterMilliseconds: 1500,
  followerReadTimeoutMilliseconds: 500,
  readMode: 'readIndex',
  snapshotMinLogSize: 512 * MiB,
  snapshotPeriodSeconds: 3600,
  snapshotsKept: 1,
});

export function resolveRaftOptions(given: Partial<RaftOptions>): RaftOptions {
  const options = { ...defaultRaftOptions, ...given };
  assertRange(options, 'electionTimeoutMilliseconds', 100, 60_000);
  assertRange(options, 'heartbeatPeriodMilliseconds', 10, options.electionTimeoutMilliseconds / 3);
  assertRange(options, 'maxSegmentFileSize', MiB, 1024 * MiB);
  assertRange(options, 'entryBytesMax', 4096, 16 * MiB);
  assertRange(options, 'entryCommandsMax', 1, 65_536);
  assertRange(options, 'inFlightAppendsMax', 1, 256);
  assertRange(options, 'inFlightBytesMax', MiB, 1024 * MiB);
  assertRange(options, 'catchupMargin', 0, 1_000_000);
  assertRange(options, 'uncertainAfterMilliseconds', 0, 60_000);
  assertRange(options, 'followerReadTimeoutMilliseconds', 10, 60_000);
  assertRange(options, 'snapshotMinLogSize', 0, 1024 * 1024 * MiB);
  assertRange(options, 'snapshotPeriodSeconds', 1, 31_536_000);
  assertRange(options, 'snapshotsKept', 1, 1000);
  return Object.freeze(options);
}

function assertRange(
  options: RaftOptions,
  name: Exclude<keyof RaftOptions, 'readMode'>,
  least: number,
  most: number,
): void {
  const value = options[name];
  assert(
    value >= least && value <= most,
    `Option ${name} is ${value}, expected ${least} to ${most}`,
  );
}

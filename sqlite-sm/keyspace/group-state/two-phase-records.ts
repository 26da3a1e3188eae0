// Encodes the log entries of a two-phase commit (sharding/two-phase-commit/README.md).
//
// They are in logs and snapshots, so the format stays. Each is a list that resp/reply-codec.ts
// packs. What is read has views of the bytes.

import { Buffer } from 'node:buffer';
import { packedReply, type Reply, unpackReply } from '../../../resp/internal.js';
import type { CommandNumbers } from '../../base/command-codec.js';
import type { EventClass, KeyEvent } from '../command-api/event-rules.js';

/** The prepare record, with which a participant locks slots. */
export interface Hold {
  /** Unique among all groups. */
  readonly batchId: string;
  /** The group that decides the batch. */
  readonly coordinator: number;
  readonly slots: readonly number[];
  /** Records of `encodeTransaction`: what each transaction of the batch does in this group. */
  readonly parts: readonly Buffer[];
}

/** The commit or abort record of a participant, which unlocks the slots. */
export interface Release {
  /** The number of the lock. */
  readonly lock: number;
  /** The places of the parts that take effect, ascending. */
  readonly parts: readonly number[];
  /**
   * By place: records that run instead of those of the hold. Only with the feature
   * `twoPhaseCorrections`.
   */
  readonly corrected?: ReadonlyMap<number, Buffer>;
  /** Left out: no key is replaced. */
  readonly contents?: ChangedContents;
}

/** The keys that commands have changed in the coordinator's scratch keyspace. */
export interface ChangedContents {
  /** Of `packPieces`. */
  readonly keys: Buffer;
  readonly events: readonly KeyEvent[];
}

/** A commit record that the coordinator keeps until the participant has it in its log. */
export interface UnacknowledgedCommit {
  readonly group: number;
  /** The number of the participant's lock. */
  readonly lock: number;
  /** Of `packRelease`. */
  readonly release: Buffer;
}

export interface DecidedCommand extends CommandNumbers {
  /** Undefined: it is too long to be kept. */
  readonly reply: Reply | undefined;
}

export interface EvaluatedScript {
  readonly sha1: string;
  /** Its bytes, each as a character. */
  readonly source: string;
}

/** The coordinator's decision record. */
export interface Decision {
  /** The commits of earlier batches that participants have acknowledged since. */
  readonly acknowledged: readonly Pick<UnacknowledgedCommit, 'group' | 'lock'>[];
  /** The commits of this batch, which are still unacknowledged. */
  readonly unacknowledged: readonly UnacknowledgedCommit[];
  /** The commands that take effect, by rising number within each session. */
  readonly commands: readonly DecidedCommand[];
  /** Scripts that came with EVAL, and that EVALSHA can run from now on. */
  readonly scripts: readonly EvaluatedScript[];
}

export function packHold({ batchId, coordinator, slots, parts }: Hold): Buffer {
  return packedReply([batchId, coordinator, slots, parts]);
}

export function readHold(bytes: Buffer): Hold {
  const [batchId, coordinator, slots, parts] = read<[Buffer, number, number[], Buffer[]]>(bytes);
  return { batchId: batchId.toString(), coordinator, slots, parts };
}

export function packRelease({ lock, parts, corrected, contents }: Release): Buffer {
  const packed = parts.map((place) => {
    const record = corrected?.get(place);
    return record === undefined ? place : [place, record];
  });
  const more = contents === undefined ? [] : [contents.keys, packEvents(contents.events)];
  return packedReply([lock, packed, ...more]);
}

type PackedRelease = [lock: number, parts: (number | [number, Buffer])[], ...contents: Buffer[]];
type ReadRelease = Required<Omit<Release, 'contents'>> & { readonly contents: Buffer[] };

/** Keys and events stay packed: they become the arguments of a command. */
export function readRelease(bytes: Buffer): ReadRelease {
  const [lock, packed, ...contents] = read<PackedRelease>(bytes);
  const parts = packed.map((part) => (typeof part === 'number' ? part : part[0]));
  const corrected = new Map(packed.filter((part) => typeof part !== 'number'));
  return { lock, parts, corrected, contents };
}

function packEvents(events: readonly KeyEvent[]): Buffer {
  return packedReply(
    events.map(({ eventClass, event, database, name }) => [eventClass, event, database, name]),
  );
}

/** The names are copies, because the events outlive their entry. */
export function readEvents(bytes: Buffer): KeyEvent[] {
  return read<[Buffer, Buffer, number, Buffer][]>(bytes).map(([letter, event, database, name]) => ({
    eventClass: letter.toString() as EventClass,
    event: event.toString(),
    database,
    name: Buffer.from(name),
  }));
}

export function packDecision({
  acknowledged,
  unacknowledged,
  commands,
  scripts,
}: Decision): Buffer {
  return packedReply([
    acknowledged.map(({ group, lock }) => [group, lock]),
    unacknowledged.map(({ group, lock, release }) => [group, lock, release]),
    commands.map(({ session, number, confirmed, reply }) =>
      reply === undefined ? [session, number, confirmed] : [session, number, confirmed, reply],
    ),
    scripts.map(({ sha1, source }) => [sha1, Buffer.from(source, 'latin1')]),
  ]);
}

type PackedDecision = [
  acknowledged: [number, number][],
  unacknowledged: [number, number, Buffer][],
  commands: [number, number, number, Reply?][],
  scripts: [Buffer, Buffer][],
];

export function readDecision(bytes: Buffer): Decision {
  const [acknowledged, unacknowledged, commands, scripts] = read<PackedDecision>(bytes);
  return {
    acknowledged: acknowledged.map(([group, lock]) => ({ group, lock })),
    unacknowledged: unacknowledged.map(([group, lock, release]) => ({ group, lock, release })),
    commands: commands.map(([session, number, confirmed, reply]) => {
      return { session, number, confirmed, reply };
    }),
    scripts: scripts.map(([sha1, source]) => {
      return { sha1: sha1.toString(), source: source.toString('latin1') };
    }),
  };
}

function read<Packed>(bytes: Buffer): Packed {
  return unpackReply(bytes) as Packed;
}

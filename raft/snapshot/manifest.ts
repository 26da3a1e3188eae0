// `manifest.json`: which state a snapshot holds, and what its files must be.
//
//   {
//     "format": 1,
//     "snapshotId": …, "clusterId": …, "group": …,
//     "index": …, "term": …, "stamp": …, "createdMs": …,
//     "membership": { "index": …, … as in a configuration entry },
//     "files": [ { "name": …, "byteLength": …, "crc32": … }, … ],
//     "crc32": "0a1b2c3d"
//   }
//
// It is JSON so that a person who finds a snapshot years later can read what it is. The last member
// is the crc of all bytes before it, so that any changed byte is detected. The other files are
// verified by the checksums in here.

import { crc32 } from 'node:zlib';
import type { LogIndex, Term } from '../core/index.js';
import { attempt, RaftError, shown } from '../errors.js';
import { encodeMembership, isRecord, type Membership, membershipOf } from '../membership.js';

export const manifestName = 'manifest.json';
/** A snapshot with a file of this name is not removed. */
export const heldName = 'held';

export interface SnapshotFile {
  /** A name in the snapshot's directory. */
  readonly name: string;
  readonly byteLength: number;
  readonly crc32: number;
}

export interface SnapshotManifest {
  readonly format: 1;
  /** 32 hexadecimal digits, random. */
  readonly snapshotId: string;
  readonly clusterId: string;
  readonly group: number;
  /** The last entry whose effects are included. */
  readonly index: LogIndex;
  readonly term: Term;
  /** The stamp of that entry, milliseconds since the epoch. */
  readonly stamp: number;
  /** Wall clock of the replica that took it, milliseconds since the epoch. */
  readonly createdMs: number;
  /** The membership in effect at that entry. */
  readonly membership: Membership;
  readonly files: readonly SnapshotFile[];
}

/** A snapshot on the disk. */
export interface Snapshot {
  /** Its directory. */
  readonly path: string;
  readonly manifest: SnapshotManifest;
}

/** Total size of the state machine's files. */
export function snapshotBytes({ files }: SnapshotManifest): number {
  return files.reduce((sum, { byteLength }) => sum + byteLength, 0);
}

/** Enough for a hundred thousand files. A manifest is offered to other replicas in one piece. */
export const manifestBytesMax = 16 * 1024 * 1024;

export function encodeManifest(manifest: SnapshotManifest): Buffer {
  const { membership, files, ...rest } = manifest;
  const payload = JSON.parse(encodeMembership(membership).toString('utf8'));
  const fields = { ...rest, membership: { index: membership.index, ...payload }, files };
  const text = JSON.stringify(fields, undefined, 2).slice(0, -'\n}'.length);
  const head = Buffer.from(`${text},\n`);
  return Buffer.concat([head, crcLine(head)]);
}

/** `path`: the snapshot, for error messages. Throws `RaftError`. */
export function decodeManifest(bytes: Buffer, path: string): SnapshotManifest {
  if (bytes.length > manifestBytesMax) {
    const what = `its manifest has ${bytes.length} bytes, and the limit is ${manifestBytesMax}`;
    throw new RaftError('DAMAGED', `Cannot use the snapshot "${path}": ${what}`);
  }
  const head = bytes.subarray(0, Math.max(0, bytes.length - crcLineBytes));
  if (!bytes.subarray(head.length).equals(crcLine(head))) {
    throw new RaftError('DAMAGED', `Cannot use the snapshot "${path}": its manifest is damaged`);
  }
  // The checksum proves that these bytes were written, not that they make sense.
  let found: unknown;
  attempt(() => {
    found = JSON.parse(bytes.toString('utf8'));
  });
  const wrong = whatIsWrongWith(found);
  if (wrong !== undefined) {
    const code = wrong.startsWith('its format') ? 'VERSION' : 'DAMAGED';
    throw new RaftError(code, `Cannot use the snapshot "${path}": ${wrong}`);
  }
  const { crc32: _crc, membership, ...rest } = found as SnapshotManifest & { crc32: unknown };
  return { ...rest, membership: membershipOf(membership, membership.index) };
}

function crcLine(head: Buffer): Buffer {
  return Buffer.from(`  "crc32": "${crc32(head).toString(16).padStart(8, '0')}"\n}\n`);
}

const crcLineBytes = crcLine(Buffer.alloc(0)).length;

/**
 * Returns the end of a sentence; undefined when nothing is wrong. The members are checked
 * elsewhere.
 */
function whatIsWrongWith(found: unknown): string | undefined {
  if (!isRecord(found)) return 'its manifest is not an object';
  if (found.format !== 1) return `its format is ${shown(found.format)}, expected 1`;
  if (!isId(found.snapshotId)) return 'it has no id';
  if (!isId(found.clusterId)) return 'it has no cluster id';
  for (const name of ['group', 'index', 'term', 'stamp', 'createdMs'] as const) {
    const value = found[name];
    if (!isNatural(value)) return `its ${name} is ${shown(value)}`;
  }
  if (!isRecord(found.membership)) return 'it has no membership';
  const { index } = found.membership;
  if (!isNatural(index)) return `the index of its membership is ${shown(index)}`;
  if (!Array.isArray(found.files)) return 'it has no list of files';
  for (const file of found.files) {
    if (!isRecord(file)) return `it cannot have the file ${shown(file)}`;
    const { name, byteLength, crc32: sum } = file;
    if (!isFileName(name)) return `it cannot have a file "${shown(name)}"`;
    if (!isNatural(byteLength)) return `its file "${name}" has ${shown(byteLength)} bytes`;
    if (!isNatural(sum) || sum > 0xffff_ffff) return `its file "${name}" has no checksum`;
  }
  return undefined;
}

function isId(value: unknown): boolean {
  return typeof value === 'string' && /^[0-9a-f]{32}$/.test(value);
}

export function isNatural(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** A manifest may come from another replica: its names must not lead out of the directory. */
export function isFileName(name: unknown): name is string {
  if (typeof name !== 'string' || name === manifestName || name === heldName) return false;
  return /^\w[\w.-]*$/.test(name);
}

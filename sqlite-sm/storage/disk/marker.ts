// Can the contents of live.db be trusted?
//
// The database is written without fsync. While the operating system runs, the kernel has every byte
// that was written, so the file of a killed process is intact. After a power loss nothing is
// certain: SQLite's own checks do not detect a page that was never written back. The same holds for
// a copy of the directory, which may have been made at any moment.
//
// So a small file next to the database, written durably, names the boot of the operating system and
// the exact file (device, inode, birth time) that is trusted:
//
//   open    marker fits           → the database is intact
//           anything else         → it is made again from a snapshot and the log
//   delete  1. marker  2. live.db, -wal, -shm     in this order: a crash between the two steps
//   create  1. live.db 2. marker                  leaves no marker, and so no trust
//
// A volume that is detached by force loses unsynced pages without a reboot. So the marker of an
// open database also names the mount, and a database is synced before it is marked as closed.
//
// An old live.db that was copied into this file has the same inode. So while the database is
// closed, the marker also has the times at which the file, its WAL and its journal last changed.
// The kernel sets these times, and no copy restores them.
//
// The marker of a replica that has stopped cleanly is of another kind: see clean-stop.ts.
//
// Not detected: an old copy in the file of a process that was killed, and a block device that was
// set back under a running system.

import { Buffer } from 'node:buffer';
import type { FileIdentity, MachineFiles } from '../../base/effects.js';
import type { DatabaseOptions } from '../database.js';
import {
  type CleanStop,
  cleanStopLines,
  clearNonce,
  type DatabaseOwner,
  findMismatch,
  parseCleanStop,
  setNonce,
} from './clean-stop.js';

const formatVersion = 1;

export interface MarkerVerdict {
  /** The database has everything that was written to it. */
  readonly isTrusted: boolean;
  /** A phrase for the log line, as in `the marker is of another boot`. */
  readonly reason: string;
}

const trusted: MarkerVerdict = { isTrusted: true, reason: 'the marker fits' };

export function checkMarker(
  files: MachineFiles,
  databasePath: string,
  bootId: string,
  replicaId?: string,
): MarkerVerdict {
  const bytes = files.readFile(markerPath(databasePath));
  const identity = files.stat(databasePath);
  if (bytes === undefined) {
    return distrust(identity === undefined ? 'there is no database yet' : 'there is no marker');
  }
  if (identity === undefined) return distrust('there is a marker but no database');
  const stop = parseCleanStop(bytes);
  if (stop !== undefined) {
    const mismatch = findMismatch(databasePath, stop, { files, bootId, replicaId });
    return mismatch === undefined ? trusted : distrust(mismatch);
  }
  const lines = bytes.toString('latin1').split('\n');
  const isClosed = lines[0] === closedFormat;
  // Releases before 0.15.0 named no mount.
  const hasMount = lines[0]!.startsWith(mountedFormat);
  const openLine = hasMount ? openFormat(files, databasePath) : format;
  const expected = markerLines(identity, bootId, isClosed ? closedFormat : openLine);
  const changes = isClosed ? changeLines(files, databasePath) : [];
  // There is one empty line more than fields, because a complete marker ends with a line feed.
  if (lines.length !== expected.length + changes.length + 1 || lines.at(-1) !== '') {
    return distrust('the marker is damaged');
  }
  // After a reboot the mount differs as well, but the reboot is the reason.
  if (hasMount && lines[0] !== openLine) {
    return distrust(`the marker is of another ${lines[1] === expected[1] ? 'mount' : 'boot'}`);
  }
  const wrong = expected.findIndex((line, i) => line !== lines[i]);
  if (wrong >= 0) return distrust(`the marker is of another ${fieldNames[wrong]}`);
  if (changes.some((line, i) => line !== lines[expected.length + i])) {
    return distrust('the database was changed after it was closed');
  }
  return trusted;
}

/** The last step of creating a database. */
export function writeMarker(files: MachineFiles, databasePath: string, bootId: string): void {
  const firstLine = openFormat(files, databasePath);
  write(files, databasePath, markerLines(identityOf(files, databasePath), bootId, firstLine));
}

/**
 * Before a database that is trusted is opened: from here on it changes. Returns a reason if it
 * cannot be trusted after all. Throws the errors of SQLite and `readMeta`.
 */
export function markOpen(path: string, owner: DatabaseOwner & DatabaseOptions): string | undefined {
  const { files, bootId } = owner;
  const marker = files.readFile(markerPath(path));
  if (marker?.toString('latin1').startsWith(`${openFormat(files, path)}\n`) !== false) return;
  const isMarked = attempt(() => writeMarker(files, path, bootId));
  // As on a full disk. After a kill the database is made anew.
  if (!isMarked) removeMarker(files, path);
  const stop = parseCleanStop(marker);
  if (stop === undefined) return;
  const isSameEntry = clearNonce(path, stop, owner);
  if (isSameEntry && attempt(() => files.makeDurable?.(path))) return;
  removeMarker(files, path);
  return isSameEntry ? 'the database cannot be synced' : 'the marker is of another entry';
}

/** After the last connection to a whole database was closed. */
export function markClosed(
  files: MachineFiles,
  databasePath: string,
  bootId: string,
  replicaId?: string,
): void {
  // Without a marker the database is not trusted.
  if (files.stat(markerPath(databasePath)) === undefined) return;
  let stop: CleanStop | undefined;
  if (replicaId !== undefined && files.makeDurable !== undefined) {
    // Where that fails, the database is trusted only in this boot.
    attempt(() => {
      stop = setNonce(databasePath, { files, bootId }, replicaId);
    });
  }
  const paths = [databasePath, `${databasePath}-wal`].filter((path) => files.stat(path));
  if (!paths.every((path) => attempt(() => files.makeDurable?.(path)))) {
    // The kernel may drop the pages that it could not write.
    attempt(() => removeMarker(files, databasePath));
    return;
  }
  // Where that fails, as on a full disk, the database is trusted as after a kill.
  attempt(() => {
    if (stop !== undefined) return write(files, databasePath, cleanStopLines(stop));
    const fields = markerLines(identityOf(files, databasePath), bootId, closedFormat);
    write(files, databasePath, [...fields, ...changeLines(files, databasePath)]);
  });
}

function attempt(step: () => void): boolean {
  try {
    step();
    return true;
  } catch {
    return false;
  }
}

/** The first step of deleting or replacing a database. */
export function removeMarker(files: MachineFiles, databasePath: string): void {
  files.unlinkDurably(markerPath(databasePath));
}

export function markerPath(databasePath: string): string {
  return `${databasePath}.marker`;
}

function write(files: MachineFiles, databasePath: string, lines: readonly string[]): void {
  const text = lines.map((line) => `${line}\n`).join('');
  files.writeFileDurably(markerPath(databasePath), Buffer.from(text, 'latin1'));
}

function identityOf(files: MachineFiles, databasePath: string): FileIdentity {
  const identity = files.stat(databasePath);
  if (identity !== undefined) return identity;
  throw new Error(`Cannot mark "${databasePath}" as trusted: the file is missing`);
}

const fieldNames = ['format', 'boot', 'device', 'inode', 'birth time'] as const;
const format = `holt live database marker ${formatVersion}`;
const closedFormat = `${format}, closed`;
const mountedFormat = `${format}, open on mount `;

function openFormat(files: MachineFiles, databasePath: string): string {
  const mount = files.mountId?.(databasePath);
  return mount === undefined ? format : mountedFormat + mount;
}

function markerLines(identity: FileIdentity, bootId: string, firstLine: string): string[] {
  return [
    firstLine,
    `boot ${bootId}`,
    `device ${identity.device}`,
    `inode ${identity.inode}`,
    `birth ${identity.birthMs}`,
  ];
}

function changeLines(files: MachineFiles, databasePath: string): string[] {
  return ['', '-wal', '-journal'].map((suffix) => {
    const stat = files.stat(databasePath + suffix);
    return `changed${suffix} ${stat?.changedNs ?? stat?.modifiedNs ?? 'never'}`;
  });
}

function distrust(reason: string): MarkerVerdict {
  return { isTrusted: false, reason };
}

// HOLT BACKUP: a snapshot of this replica, read in pieces by `holt backup`.
//
//   HOLT BACKUP BEGIN [cut]                takes a snapshot; returns its manifest as JSON
//   HOLT BACKUP READ id file offset        up to 256 KiB; empty after the end
//   HOLT BACKUP END id                     the snapshot is no longer needed
//   HOLT BACKUP USERS                      the users as JSON, or nil
//   HOLT BACKUP HISTORY …                  see backup-history.ts

import fs from 'node:fs';
import { join } from 'node:path';
import type { Snapshot } from '../../../raft/internal.js';
import { errorReply, errors, okReply, type Reply } from '../../../resp/internal.js';
import { isOutvoted, sizeOfCut } from '../../cluster/index.js';
import { usersForBackup } from '../../users/index.js';
import { noStateReply } from '../client-errors.js';
import type { ServerContext } from '../server-context.js';
import { historyHelp, runHistory } from './backup-history.js';
import { withNewSnapshot } from './holt-snapshot.js';
import { parseCount } from './numbers.js';
import { type Blocking, lowerCase } from './table.js';
import { whenSettled } from './when-settled.js';

/** A read blocks the loop. This much is read from the page cache in a tenth of a millisecond. */
const pieceBytes = 256 * 1024;
/** The one file that the manifest itself does not list. */
const manifestName = 'manifest.json';

export const backupHelp = [
  'BACKUP BEGIN [<cut>]',
  '    Take a snapshot of this replica, and return its manifest. It is kept until END, or until',
  '    nothing was read of it for a minute. Replicas of all groups that are given the same cut',
  '    take their snapshots while no command over several groups takes effect.',
  'BACKUP READ <id> <file> <offset>',
  '    Return up to 256 KiB of a file of it, empty at the end.',
  'BACKUP END <id>',
  '    Release the snapshot.',
  'BACKUP USERS',
  '    Return the users as JSON, or nil if there are neither users nor a password.',
  ...historyHelp,
];

const hasOtherData = errorReply('ERR the data of this replica differs from that of the others');
const noPin = errorReply(
  'ERR no such backup: it was ended, or nothing was read of it for too long',
);

/** `words`: from BACKUP on. */
export function runBackup(context: ServerContext, words: readonly Buffer[]): Reply | Blocking {
  const action = lowerCase(words[1]!);
  if ((action === 'begin' || action === 'history') && differs(context)) return hasOtherData;
  if (action === 'history') return runHistory(context, words.slice(2));
  if (action === 'begin' && words.length === 2) return begin(context);
  if (action === 'begin' && words.length === 3) return beginAtCut(context, words[2]!.toString());
  if (action === 'read' && words.length === 5) return read(context, words);
  if (action === 'users' && words.length === 2) {
    const users = usersForBackup(context.users.all, !context.users.areOfCluster);
    return users === undefined ? null : Buffer.from(users);
  }
  if (action === 'end' && words.length === 3) {
    return context.replica?.pins.end(words[2]!.toString('latin1')) ? okReply : noPin;
  }
  return errors.syntax;
}

function differs({ problems, topology }: ServerContext): boolean {
  return isOutvoted(problems(), topology.selfId, topology.members.length);
}

function begin({ replica }: ServerContext): Reply | Blocking {
  if (replica === undefined) return noStateReply;
  return withNewSnapshot(replica, (snapshot, answer) => {
    replica.pins.begin(snapshot);
    answer(manifestOf(snapshot));
  });
}

function manifestOf({ manifest }: Snapshot): Reply {
  return Buffer.from(JSON.stringify(manifest));
}

function beginAtCut(context: ServerContext, cut: string): Reply | Blocking {
  const pinAtCut = context.replica?.snapshots.pinAtCut;
  if (pinAtCut === undefined || sizeOfCut(cut) === undefined) return errors.syntax;
  return whenSettled(context, pinAtCut(cut), manifestOf);
}

function read({ replica }: ServerContext, words: readonly Buffer[]): Reply {
  const snapshot = replica?.pins.use(words[2]!.toString('latin1'));
  if (snapshot === undefined) return noPin;
  const name = words[3]!.toString('latin1');
  const offset = parseCount(words[4]!);
  if (offset === undefined || offset < 0 || !Number.isSafeInteger(offset)) return errors.notInteger;
  if (!hasFile(snapshot, name)) return errorReply('ERR the snapshot has no such file');
  return readPiece(join(snapshot.path, name), offset);
}

/** A name must be one of the snapshot's files before it becomes part of a path. */
function hasFile({ manifest }: Snapshot, name: string): boolean {
  return name === manifestName || manifest.files.some((file) => file.name === name);
}

function readPiece(path: string, offset: number): Reply {
  const piece = Buffer.allocUnsafeSlow(pieceBytes);
  const descriptor = fs.openSync(path, 'r');
  try {
    return piece.subarray(0, fs.readSync(descriptor, piece, 0, pieceBytes, offset));
  } finally {
    fs.closeSync(descriptor);
  }
}

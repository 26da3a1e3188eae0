// A replica that has run out of disk space is restarted, and its process goes on.
//
// The account keeps Holt from filling its own disk, but another program can take the last byte
// between two measurements. After a failed write the replica cannot know what its files contain, so
// it has to read them again, as after a crash.

import fs from 'node:fs';
import { diskSpace } from '../../disk/index.js';

/** The messages of the kernel and of SQLite. They survive the way from another thread. */
const noSpaceText = /\bENOSPC\b|\bEDQUOT\b|database or disk is full/;
/** SQLite says no more than this if it has no space for the index of its WAL. */
const ioErrorText = /disk I\/O error/;
const fullBytesMax = 1024 * 1024;

/** `directory`: that of the replica that has failed. */
export function isOutOfSpace(error: unknown, directory: string): boolean {
  if (!(error instanceof Error)) return false;
  if (noSpaceText.test(error.message) || isOutOfSpace(error.cause, directory)) return true;
  return ioErrorText.test(error.message) && isFull(directory);
}

function isFull(directory: string): boolean {
  try {
    return diskSpace(fs.statfsSync(directory)).freeBytes < fullBytesMax;
  } catch {
    // The disk is broken, which the error that is being judged reports.
    return false;
  }
}

/** The message of the error by which a replica asks to be restarted for `promoteIfStuck`. */
export const noRoomForSnapshot = 'the disk has no room for the snapshot that would shorten the log';

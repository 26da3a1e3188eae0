// What the users of scripts may do, in the records of the scripts.
//
// It may be longer than all the rest. Most scripts of an entry have the same few users, so what the
// open entry has already is not written again.
//
//   entry   EVALSHA … [permissions] │ SET … │ EVALSHA … [place] │ EVALSHA … [place]
//                           ▲───────────────────────────┴──────────────────┘

import type { ErrorReply } from '../../resp/index.js';
import {
  addPermissions,
  permissionsBytesMax,
  sharedPermissionsBytes,
  sharePermissions,
  usersApplyVersion,
} from '../../sqlite-sm/index.js';
import { limitedUserReply, type PendingCommand } from '../link/index.js';
import { tooManyRulesReply } from './client-errors.js';
import type { CommandLog, CommandVersions } from './command-log.js';

/** The answer where the group cannot run scripts of such a user. */
export function refusalOfScripts(
  permissions: Buffer | undefined,
  versions: CommandVersions,
  slot: number,
): ErrorReply | undefined {
  if (permissions === undefined) return undefined;
  if (permissions.length > permissionsBytesMax) return tooManyRulesReply;
  return versions.has(usersApplyVersion, slot) ? undefined : limitedUserReply;
}

/** Users that are remembered. */
const placesMax = 16;

/** Bytes in the buffer of an entry. */
interface Place {
  readonly start: number;
  readonly end: number;
}

export class ScriptPermissions {
  readonly #log: Pick<CommandLog, 'batchBuffer' | 'offsetOfNext' | 'reserve'>;
  /** Where permissions were written, the last first. */
  #places: readonly Place[] = [];

  constructor(log: Pick<CommandLog, 'batchBuffer' | 'offsetOfNext' | 'reserve'>) {
    this.#log = log;
  }

  /** Puts a record into the log. `write` writes it at an offset, without the permissions. */
  append(
    recordBytes: number,
    permissions: Buffer,
    pending: PendingCommand,
    write: (offset: number) => void,
  ): void {
    const log = this.#log;
    const place = this.#find(permissions, recordBytes);
    const addedBytes = place === undefined ? permissions.length : sharedPermissionsBytes;
    const offset = log.reserve(recordBytes + addedBytes, pending);
    write(offset);
    if (place !== undefined) {
      sharePermissions(log.batchBuffer, offset, place.start, permissions.length);
      return;
    }
    const end = addPermissions(log.batchBuffer, offset, permissions);
    this.#places = [
      { start: end - permissions.length, end },
      ...this.#places.slice(0, placesMax - 1),
    ];
  }

  /** Where the entry has them in which the record will be. */
  #find(permissions: Buffer, recordBytes: number): Place | undefined {
    const log = this.#log;
    if (this.#places.length === 0) return undefined;
    const offset = log.offsetOfNext?.(recordBytes + sharedPermissionsBytes);
    if (offset === undefined) return undefined;
    const { batchBuffer } = log;
    // The places may be those of earlier entries. What the buffer has there now is what counts.
    return this.#places.find(
      ({ start, end }) =>
        end <= offset &&
        end - start === permissions.length &&
        permissions.compare(batchBuffer, start, end) === 0,
    );
  }
}

// The options with which servers found a cluster by themselves.

import fs from 'node:fs';
import { parseServerAddress } from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import { baseAddressText } from '../metadata/index.js';
import {
  isBackupLocation,
  notABackupLocationText,
  parseDuration,
  type ServerOptions,
} from '../options/index.js';

/** With fewer, one founder would be a majority of the metadata group. */
const foundersMin = 3;
/** Each founder asks all others several times a second. More servers join afterwards. */
const foundersMax = 15;
/** The thread pool is sized before the source is read, and idle threads cost little. */
const restoredGroupsGuess = 8;

/** Each as `host:port`. Throws `DirectoryError`. */
export function foundersOf({ founders }: ServerOptions): string[] {
  const words = founders.split(/\s+/).filter((word) => word !== '');
  return words.map((word) => baseAddressText(parseServerAddress(word)));
}

/** The number of groups for which an empty server prepares. */
export function expectedGroups({ founders, foundingFrom, foundingGroups }: ServerOptions): number {
  if (founders === '') return 0;
  return foundingFrom === '' ? foundingGroups : restoredGroupsGuess;
}

/** The file may come and go while the server runs. */
export function isFoundingPermitted({ foundingPermitFile }: ServerOptions): boolean {
  return foundingPermitFile !== '' && fs.existsSync(foundingPermitFile);
}

/** Throws `DirectoryError`. */
export function assertFounders(options: ServerOptions): void {
  assertSource(options);
  if (options.founders === '') {
    if (options.foundingPermitFile === '') return;
    throw new DirectoryError('Option founding-permit-file needs the option founders');
  }
  const founders = foundersOf(options);
  const { length } = founders;
  if (length < foundersMin || length > foundersMax || new Set(founders).size < length) {
    throw new DirectoryError(
      `Option founders is "${options.founders}", expected ${foundersMin} to ${foundersMax} ` +
        'different servers as host:port, separated by spaces',
    );
  }
  if (options.join === '' || options.joinAs === '' || options.busSecret === '') {
    throw new DirectoryError(
      'Option founders needs join (a name of all servers), join-as, and a bus secret',
    );
  }
  parseServerAddress(options.join);
}

function assertSource(options: ServerOptions): void {
  const { founders, foundingFrom, foundingUntil, foundingKeyFile } = options;
  if (foundingFrom === '') {
    if (foundingUntil === '' && foundingKeyFile === '') return;
    throw new DirectoryError('Options founding-until and founding-key-file need founding-from');
  }
  if (founders === '') {
    throw new DirectoryError(
      'Option founding-from needs the option founders. Without founders, use `holt restore`',
    );
  }
  if (!isBackupLocation(foundingFrom))
    throw new DirectoryError(notABackupLocationText('Option founding-from'));
  if (parseDuration(foundingUntil, 'ms') !== undefined) {
    throw new DirectoryError(
      'Option founding-until takes no age, which would be another time at each founder. Give a ' +
        'time such as 2026-03-01T12:00:00Z',
    );
  }
  // CONFIG GET would show it.
  if (foundingKeyFile.includes('AGE-SECRET-KEY-'))
    throw new DirectoryError('Option founding-key-file takes the path of a file, not the key');
}

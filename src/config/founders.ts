// The options with which servers found a cluster by themselves.

import fs from 'node:fs';
import { parseServerAddress } from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import { baseAddressText } from '../metadata/index.js';
import type { ServerOptions } from '../options/index.js';

/** With fewer, one founder would be a majority of the metadata group. */
const foundersMin = 3;
/** Each founder asks all others several times a second. More servers join afterwards. */
const foundersMax = 15;

/** Each as `host:port`. Throws `DirectoryError`. */
export function foundersOf({ founders }: ServerOptions): string[] {
  const words = founders.split(/\s+/).filter((word) => word !== '');
  return words.map((word) => baseAddressText(parseServerAddress(word)));
}

/** The file may come and go while the server runs. */
export function isFoundingPermitted({ foundingPermitFile }: ServerOptions): boolean {
  return foundingPermitFile !== '' && fs.existsSync(foundingPermitFile);
}

/** Throws `DirectoryError`. */
export function assertFounders(options: ServerOptions): void {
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

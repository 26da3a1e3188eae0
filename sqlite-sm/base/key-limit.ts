// The longest name that a client may give to a key.

import { errorReply } from '../../resp/internal.js';

export const keyBytesMax = 64 * 1024;

export const keyTooLong = errorReply(`ERR key is longer than the limit of ${keyBytesMax} bytes`);

export function isTooLongForKey(name: Uint8Array): boolean {
  return name.length > keyBytesMax;
}

// Since Redis 8.6, modules can attach metadata to any key. It precedes the type of the value, in
// files and in payloads of DUMP:
//
//   │ opcode │ count │ u32 name, version and flags │ parts, as in a module's value │ …

import type { RdbReader } from './reader.js';
import { skipModuleParts } from './skip-value.js';

/** Valkey uses the same number for a slot import. */
export const keyMetadataOpcode = 243;

/** The module allows a server without it to drop the metadata. */
const optionalFlag = 1;

/** Skips what follows the opcode. Returns whether all of it may be dropped. */
export function skipKeyMetadata(reader: RdbReader): boolean {
  let isOptional = true;
  for (let left = reader.count(); left > 0; left--) {
    if ((reader.take(4).readUInt32LE() & optionalFlag) === 0) isOptional = false;
    skipModuleParts(reader);
  }
  return isOptional;
}

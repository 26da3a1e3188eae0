// All data commands in one table.

import { bitfieldCommands } from './bitfields.js';
import { bitmapCommands } from './bitmaps.js';
import { digestCommands } from './digest.js';
import { dumpCommands } from './dump.js';
import { expiryCommands } from './expiry.js';
import { geoCommands } from './geo/index.js';
import { hashCommands } from './hashes/index.js';
import { hyperLogLogCommands } from './hyperloglogs.js';
import { importCommands } from './importing.js';
import { keyCommands } from './keys.js';
import { listCommands } from './lists/index.js';
import { objectCommands } from './object.js';
import { scanCommands } from './scan.js';
import { scriptingCommands } from './scripts/index.js';
import { serverCommands } from './server.js';
import { setCommands } from './sets/index.js';
import { sortCommands } from './sort.js';
import { sortedSetCommands } from './sorted-sets/index.js';
import { streamCommands } from './streams/index.js';
import { stringCommands } from './strings/index.js';
import { type Command, CommandTable, type DataCommand } from './table.js';

export { internalCommands } from './internal/index.js';

export const dataCommands: readonly DataCommand[] = [
  ...stringCommands,
  ...bitmapCommands,
  ...bitfieldCommands,
  ...hyperLogLogCommands,
  ...hashCommands,
  ...setCommands,
  ...sortedSetCommands,
  ...geoCommands,
  ...listCommands,
  ...streamCommands,
  ...keyCommands,
  ...dumpCommands,
  ...scanCommands,
  ...digestCommands,
  ...sortCommands,
  ...objectCommands,
  ...expiryCommands,
  ...scriptingCommands,
  ...serverCommands,
  ...importCommands(findCommand),
];

export const commandTable = new CommandTable(dataCommands);

/** Finds a data command by its name, in any case; `undefined` when there is none. */
export function findCommand(name: Uint8Array): Command | undefined {
  return commandTable.find(name);
}

// Gives a group new commands: its leader proposes this command when all members know them. Clients
// cannot send it.

import { Buffer } from 'node:buffer';
import { errors, type Reply } from '../../../resp/internal.js';
import { FatalMachineError } from '../../base/errors.js';
import { parseInteger } from '../../base/integers.js';
import { applyVersionMax } from '../../base/versions.js';
import { internalCommand } from '../../keyspace/command-api/rows.js';
import type { Keyspace } from '../../keyspace/keyspace.js';

/** The version never becomes lower. Returns the version after the command. */
function raiseVersion(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const version = parseInteger(args[1] as Buffer);
  if (version === undefined || version < 1) return errors.notInteger;
  if (version > applyVersionMax) {
    throw new FatalMachineError(
      'unsupportedVersion',
      `Cannot apply entries of apply version ${version}: this program knows ${applyVersionMax}`,
    );
  }
  keyspace.raiseApplyVersion(Number(version));
  return keyspace.applyVersion;
}

/** The arguments of `raiseVersionCommand`. */
export function raiseVersionArgs(version: number): Buffer[] {
  return [raiseVersionCommand.name, String(version)].map((word) => Buffer.from(word));
}

export const raiseVersionCommand = internalCommand({
  name: 'holt|raise-version',
  arity: 2,
  since: '7.2.0',
  summary: 'Raise the version that says what commands mean in the group.',
  complexity: 'O(1)',
  run: raiseVersion,
});

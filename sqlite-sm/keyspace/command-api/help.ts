// HELP of the containers among the data commands, and the error that refers to it.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, type Reply, simpleString } from '../../../resp/internal.js';
import { featuresAt } from '../../base/versions.js';
import type { Keyspace } from '../keyspace.js';
import { type HelpedContainer, releasedHelp } from './released-help.js';

/** In the form that Redis gives it. `lines`: about all subcommands but HELP. */
export function helpText(container: HelpedContainer, lines: readonly string[]): Reply {
  return [
    `${container} <subcommand> [<argument> ...], with one of these subcommands:`,
    ...lines,
    'HELP',
    '    Show this text.',
  ].map(simpleString);
}

export function helpReply(
  { applyVersion, isOutsideLog }: Keyspace,
  container: HelpedContainer,
  lines: readonly string[],
): Reply {
  const isReleased = !isOutsideLog && !featuresAt(applyVersion).presentHelp;
  return isReleased ? releasedHelp(container, applyVersion) : helpText(container, lines);
}

export function wrongSubcommand(containerName: string, args: readonly Buffer[]): ErrorReply {
  const shown = (args[1] as Buffer).toString('utf8', 0, 128);
  return errorReply(
    `ERR unknown subcommand or wrong number of arguments for '${shown}'. ` +
      `Try ${containerName} HELP.`,
  );
}

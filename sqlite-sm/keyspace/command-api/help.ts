// HELP of the containers among the data commands.

import { type Reply, simpleString } from '../../../resp/internal.js';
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

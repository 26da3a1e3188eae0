// Recognises transactions whose scripts would take too long, before they enter the log.
//
// Before apply version 7 each script of a transaction has its own step limit. A leader that cannot
// raise the version makes a dry run of the scripts instead, with one budget and on empty keys. This
// finds endless loops, but not loops that depend on the data.

import { isErrorReply } from '../../resp/internal.js';
import {
  beyondBudget,
  commandKeys,
  type DecodedCommand,
  findCommand,
  type SqliteStateMachine,
} from '../../sqlite-sm/internal.js';
import { recordOf } from '../transactions/index.js';

/** So many scripts take some seconds at most, each within its own limit. */
const harmlessCountMax = 4;

export function hasManyScripts(commands: readonly DecodedCommand[]): boolean {
  return commands.length > harmlessCountMax && scriptsOf(commands).length > harmlessCountMax;
}

/** Whether the scripts among the commands stay within the budget of a dry run. */
export function passesDryRun(
  machine: Pick<SqliteStateMachine, 'twoPhase' | 'timeMs'>,
  commands: readonly DecodedCommand[],
): boolean {
  const scripts = scriptsOf(commands);
  const keys = scripts.flatMap(({ db, args }) =>
    commandKeys(findCommand(args[0]!)!, args).map((name) => ({ db, name })),
  );
  const { workbench: scratch } = machine.twoPhase;
  try {
    scratch.begin([], machine.timeMs);
    const { replies } = scratch.run(recordOf({ watched: [], commands: scripts }), keys);
    const list = Array.isArray(replies) ? replies : [replies];
    return !list.some((reply) => isErrorReply(reply) && reply.text === beyondBudget.text);
  } finally {
    scratch.end();
  }
}

/** Not FUNCTION LOAD: the dry run shares the libraries of the group. */
function scriptsOf(commands: readonly DecodedCommand[]): DecodedCommand[] {
  return commands.filter(({ args }) => {
    const command = findCommand(args[0]!);
    return command?.runsScripts === true || command?.name === 'script|load';
  });
}

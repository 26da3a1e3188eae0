// The shell's `help` command.

import type { Command } from './command.js';
import { print } from './output.js';
import type { Session } from './session.js';

const overview = `Type a command, such as: SET greeting "hello world"
  help COMMAND   its syntax and purpose
  help @GROUP    the commands of a group
  Tab            complete a command or keyword; twice to list them
  Up, Down       earlier commands
  Ctrl-C         stop a command or subscription, or clear the line
  clear          clear the screen
  exit, Ctrl-D   leave
`;

export async function printHelp(session: Session, [, ...topic]: Command): Promise<void> {
  const text = (await session.docs())?.help(topic.join(' '));
  const missing = 'Help for commands needs a login that may run COMMAND DOCS';
  await print([topic.length === 0 ? overview : '', text ?? missing]);
}

// Runs the command of the command line, the lines of standard input, or an interactive shell.

import { isatty } from 'node:tty';
import { parseAddress } from '../../options/index.js';
import { accessHint, accessOf } from '../../tooling/access.js';
import { UsageError } from '../../tooling/exit.js';
import { findServer } from '../../tooling/find-server.js';
import { endWithReader } from '../closed-pipe.js';
import { type Command, isSubscription, keywordAt } from './command.js';
import { printHelp } from './help.js';
import { commandOf, partsOf } from './input.js';
import { InteractiveShell } from './interactive.js';
import { parseShellArguments } from './options.js';
import { type Format, notice, standardOutput } from './output.js';
import { Session } from './session.js';

type Arguments = ReturnType<typeof parseShellArguments>;

/** `words`: those after `holt cli`. Ends the process. */
export async function startShell(words: string[]): Promise<never> {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') fail(error);
  });
  endWithReader();
  try {
    return process.exit((await run(parseShellArguments(words))) ? 0 : 1);
  } catch (error) {
    return fail(error as Error);
  }
}

function fail(error: Error): never {
  notice(error.message + accessHint(error.message));
  process.exit(error instanceof UsageError ? 2 : 1);
}

/** Returns false after an error reply. */
async function run(args: Arguments): Promise<boolean> {
  const command: (string | Buffer)[] = [...args.command];
  const isInteractive = command.length === 0 && isatty(0);
  const session = sessionOf(args, formatOf(args, isInteractive));
  if (args.stdin) for await (const all of partsOf(process.stdin)) command.push(all);
  await session.open({ mayFailOver: command.length === 0 || isSubscription(command) });
  if (command.length > 0) return runCommand(session, command);
  if (!isInteractive) return runLines(session);
  await new InteractiveShell(session, await session.docs()).run();
  return true;
}

function sessionOf(args: Arguments, format: Format): Session {
  const found = findServer(args, { effect: 'changes', isQuiet: true });
  const address = parseAddress(found.connect);
  if (address === undefined) throw new UsageError('--connect takes HOST:PORT');
  const { user, password, tls } = accessOf(found);
  const settings = {
    auth: user || password ? ['AUTH', ...(user ? [user] : []), password] : undefined,
    hello: args.resp3 || args.json ? ['HELLO', '3'] : undefined,
    select: args.db === undefined ? undefined : ['SELECT', args.db],
  };
  return new Session({ ...address, tls }, settings, standardOutput(format));
}

function formatOf(args: Arguments, isInteractive: boolean): Format {
  if (args.json) return 'json';
  if (args['no-raw']) return 'quoted';
  if (args.raw || !process.stdout.isTTY) return 'raw';
  return isInteractive ? 'pretty' : 'quoted';
}

async function runCommand(session: Session, command: Command): Promise<boolean> {
  if (keywordAt(command, 0) !== 'help') return session.run(command);
  await printHelp(session, command);
  return true;
}

/** Continues after an error reply, as redis-cli does, but not after a line without a reply. */
async function runLines(session: Session): Promise<boolean> {
  let hasSucceeded = true;
  let number = 1;
  try {
    for await (const line of partsOf(process.stdin, '\n')) {
      const hasByteOrderMark = number === 1 && line.toString('utf8', 0, 3) === '\ufeff';
      const command = commandOf(line.subarray(hasByteOrderMark ? 3 : 0));
      if (['exit', 'quit'].includes(keywordAt(command, 0))) break;
      if (command.length > 0 && !(await runCommand(session, command))) hasSucceeded = false;
      number++;
    }
  } catch (cause) {
    throw new Error(`stopped at line ${number}: ${(cause as Error).message}`, { cause });
  }
  return hasSucceeded;
}

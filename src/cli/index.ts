// The commands of the program `holt`.

export { exitWith } from '../tooling/exit.js';
export { endWithReader } from './closed-pipe.js';
export { holtCommands } from './commands.js';
export { checkPathArguments } from './path-arguments.js';
export { commandLineOptions, runServer } from './server.js';
export { runStart, startOptions } from './start/start.js';

// The commands of the program `holt`.

export { endWithReader } from './closed-pipe.js';
export { holtCommands } from './commands.js';
export { exitWith } from './exit.js';
export { checkPathArguments } from './path-arguments.js';
export { commandLineOptions, runServer } from './server.js';
export { runStart, startOptions } from './start/start.js';

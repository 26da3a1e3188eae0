// The web console on a server's HTTP port. See README.md.

export { WebConsole } from './routes.js';
export { consoleTokenPath, createToken } from './token.js';

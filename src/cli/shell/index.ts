// `holt cli`. The entry of a bundle that must stay free of the server's code
// (docs/decisions/tools.md#the-shell).

export { wantsHelp } from './options.js';
export { startShell } from './run.js';

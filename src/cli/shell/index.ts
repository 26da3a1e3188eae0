// `holt cli`. The entry of a bundle that must stay free of the server's code (decision 121).

export { wantsHelp } from './options.js';
export { startShell } from './run.js';

// The commands of the program `holt`.

export { accessHint, accessOptions } from './access.js';
export { runAdopt } from './adopt.js';
export { runBackup } from './backup.js';
export { endWithReader } from './closed-pipe.js';
export { clusterCommands } from './cluster.js';
export { exportOptions, runExport } from './export.js';
export { runHealth } from './health.js';
export { runImport } from './import.js';
export { runInit } from './init.js';
export { membersCommands } from './members.js';
export { suggestion } from './nearest-name.js';
export { runRecover } from './recover.js';
export { commandLineOptions } from './resolve-options.js';
export { runRestore } from './restore.js';
export { runServer } from './server.js';
export { runSnapshot } from './snapshot.js';
export { runStop } from './stop.js';
export { runVerify } from './verify.js';

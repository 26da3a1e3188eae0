// The commands of the program `holt`.

export { accessOptions } from './access.js';
export { runAdopt } from './adopt.js';
export { runBackup } from './backup.js';
export { endWithReader } from './closed-pipe.js';
export { clusterCommands } from './cluster.js';
export { defaultDirectory } from './data-directory.js';
export { exitWith } from './exit.js';
export { exportOptions, runExport } from './export.js';
export { runHealth } from './health.js';
export { runCompare } from './import/compare.js';
export { runCutover, runEndImport } from './import/cutover.js';
export { excludeOption } from './import/exclusion.js';
export { runFailback } from './import/failback/failback.js';
export { defaultSpool } from './import/follow/follow.js';
export { runImport } from './import/import.js';
export { skipOption } from './import/replicas.js';
export { sourceAccessOptions, sourceOptions } from './import/source.js';
export { runInit } from './init.js';
export { membersCommands } from './members.js';
export { runRecover } from './recover.js';
export { runRestore } from './restore.js';
export { commandLineOptions, runServer } from './server.js';
export { runSnapshot } from './snapshot.js';
export { runToken } from './start/secrets.js';
export { runStart, startOptions } from './start/start.js';
export { runStop } from './stop.js';
export { runVerify } from './verify.js';

// Makes the directories of new servers.

export {
  checkNoServers,
  initCluster,
  makeServer,
  makeServers,
  newSecret,
  type PlannedServer,
  planCluster,
  warnOfPorts,
} from './directories.js';

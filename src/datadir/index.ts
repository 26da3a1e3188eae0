// A server's data directory: its layout and `identity.json`.

export {
  firstMap,
  foundingIdentity,
  foundingPlanOf,
  foundingReplicas,
  type HostedReplica,
  hostedReplica,
  type Identity,
  identityPath,
  initialMembership,
  joinedIdentity,
  newIdentities,
  ownMember,
  portsOf,
  readIdentity,
  recordInitialized,
  serverOf,
  writeIdentity,
} from './identity.js';
export {
  groupDirectory,
  hasServer,
  serverDirectory,
  serverIn,
  serversIn,
} from './server-directory.js';

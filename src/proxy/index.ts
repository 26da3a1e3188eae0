// Plain clients at any server, and the links to the leaders of groups. See README.md.

export { ClusterProxy } from './cluster-proxy.js';

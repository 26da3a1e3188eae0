// The client of the `holt` program, the cluster scripts, and servers that join a cluster.

export {
  type Access,
  AdminClient,
  type AdminReply,
  AdminReplyError,
  onlyTls,
  type RawReply,
} from './admin-client.js';
export { connectTo, type Endpoint } from './connect.js';

// The exports of `holt/resp`: the Redis protocol as values. Nothing here uses sockets.
//
// `RequestParser` turns a connection's bytes into commands, and enforces limits. `ReplyBuffer`
// turns replies into bytes for RESP2 or RESP3. README.md explains these names.

export * from './deprecated.js';
export {
  bigNumber,
  double,
  type ErrorReply,
  errorReply,
  isErrorReply,
  mapReply,
  nullArrayReply,
  okReply,
  pushReply,
  type Reply,
  setReply,
  simpleString,
  verbatim,
} from './reply.js';
export { encodeReply, type ProtocolVersion, ReplyBuffer } from './reply-encoder.js';
export { RequestParser } from './request-parser.js';
export { defaultRequestLimits, type RequestLimits } from './request-scanner.js';

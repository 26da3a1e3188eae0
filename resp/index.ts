// The exports of `holt/resp`: the Redis protocol as values. Nothing here uses sockets.
//
// In: `RequestParser` turns a connection's bytes into commands, and enforces limits. Out: commands
// return a `Reply`, and `ReplyBuffer` turns replies into bytes for RESP2 or RESP3. Between servers
// and in the state, `packReply` and `unpackReply` preserve replies without loss.

export { BulkWriter, isBulks, withoutBulks } from './bulks.js';
export { commandName } from './command-name.js';
export { constantMapReply } from './constant-maps.js';
export { doubleText, longDoubleText } from './double-text.js';
export { splitInlineCommand } from './inline-command.js';
export * from './reply.js';
export {
  MalformedReplyError,
  packedPieces,
  packedReply,
  packedReplyLength,
  packReply,
  replyDigitsMax,
  scriptReplyLevelsMax,
  unpackKept,
  unpackReply,
  unpackToSend,
} from './reply-codec.js';
export { type ByteSink, encodeReply, type ProtocolVersion, ReplyBuffer } from './reply-encoder.js';
export { InPlaceParser, RepeatedRequests } from './request-arguments.js';
export { RequestParser } from './request-parser.js';
export { defaultRequestLimits, type RequestLimits } from './request-scanner.js';
export { putUint32, uint32At, viewOf } from './views.js';

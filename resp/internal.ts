// What the rest of Holt imports. The package does not export this file, so names may come and go.
// Those of index.ts are public as `holt/resp`, and must keep working.

export { BulkWriter, eachBulk, isBulks, putDigits, withoutBulks } from './bulks.js';
export { commandName } from './command-name.js';
export { constantMapReply } from './constant-maps.js';
export { doubleText, longDoubleText } from './double-text.js';
export { encodedLength } from './encoded-length.js';
export { splitInlineCommand } from './inline-command.js';
export {
  type BulksReply,
  byProtocol,
  type DoubleReply,
  double,
  type ErrorReply,
  errorReply,
  errors,
  isErrorReply,
  longDouble,
  type MapReply,
  mapReply,
  nullArrayReply,
  okReply,
  pairMapReply,
  pairsReply,
  pongReply,
  pushReply,
  queuedReply,
  type Reply,
  type SetReply,
  type SimpleStringReply,
  setReply,
  severalReplies,
  simpleString,
  type TaggedReply,
  verbatim,
  verbatimBytes,
  wrongArity,
} from './reply.js';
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
export { encodeReply, type ProtocolVersion, ReplyBuffer } from './reply-encoder.js';
export { InPlaceParser, RepeatedRequests } from './request-arguments.js';
export { RequestParser } from './request-parser.js';
export { defaultRequestLimits } from './request-scanner.js';
export { allocateKept } from './short-buffers.js';
export { putUint32, uint32At, viewOf } from './views.js';

// Internals of the server that earlier releases exported from `holt/resp`. They keep working, but
// they are not documented, and new programs should not use them. Nothing is added to this list.

export {
  /** @deprecated */
  BulkWriter,
  /** @deprecated */
  isBulks,
  /** @deprecated */
  withoutBulks,
} from './bulks.js';
export {
  /** @deprecated */
  commandName,
} from './command-name.js';
export {
  /** @deprecated */
  constantMapReply,
} from './constant-maps.js';
export {
  /** @deprecated */
  doubleText,
  /** @deprecated */
  longDoubleText,
} from './double-text.js';
export {
  /** @deprecated */
  splitInlineCommand,
} from './inline-command.js';
export {
  /** @deprecated */
  type BigNumberReply,
  /** @deprecated */
  type BulksReply,
  /** @deprecated */
  type ByProtocolReply,
  /** @deprecated */
  byProtocol,
  /** @deprecated */
  type DoubleReply,
  /** @deprecated */
  errors,
  /** @deprecated */
  type LongDoubleReply,
  /** @deprecated */
  longDouble,
  /** @deprecated */
  type MapReply,
  /** @deprecated */
  type NullArrayReply,
  /** @deprecated */
  type PairMapReply,
  /** @deprecated */
  type PairsReply,
  /** @deprecated */
  type PushReply,
  /** @deprecated */
  pairMapReply,
  /** @deprecated */
  pairsReply,
  /** @deprecated */
  pongReply,
  /** @deprecated */
  queuedReply,
  /** @deprecated */
  type SetReply,
  /** @deprecated */
  type SeveralReplies,
  /** @deprecated */
  type SimpleStringReply,
  /** @deprecated */
  severalReplies,
  /** @deprecated */
  type TaggedReply,
  /** @deprecated */
  type VerbatimReply,
  /** @deprecated */
  verbatimBytes,
  /** @deprecated */
  wrongArity,
} from './reply.js';
export {
  /** @deprecated */
  MalformedReplyError,
  /** @deprecated */
  packedPieces,
  /** @deprecated */
  packedReply,
  /** @deprecated */
  packedReplyLength,
  /** @deprecated */
  packReply,
  /** @deprecated */
  replyDigitsMax,
  /** @deprecated */
  scriptReplyLevelsMax,
  /** @deprecated */
  unpackKept,
  /** @deprecated */
  unpackReply,
  /** @deprecated */
  unpackToSend,
} from './reply-codec.js';
export type {
  /** @deprecated */
  ByteSink,
} from './reply-encoder.js';
export {
  /** @deprecated */
  InPlaceParser,
  /** @deprecated */
  RepeatedRequests,
} from './request-arguments.js';
export {
  /** @deprecated */
  putUint32,
  /** @deprecated */
  uint32At,
  /** @deprecated */
  viewOf,
} from './views.js';

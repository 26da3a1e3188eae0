// One value for every reply, whatever protocol version the client speaks.
//
// A command returns a `Reply` and does not know whether RESP2 or RESP3 will carry it: the encoder
// decides that a map becomes a flat array for a RESP2 client, a double a bulk string, and so on.
// The common cases are JavaScript's own types, so that the hot path allocates nothing:
//
//   number, bigint   integer            Uint8Array, string   bulk string
//   null             null               boolean              RESP3 boolean, RESP2 integer 0 or 1
//   array            array
//
// Everything else is one of the small tagged objects below.
// https://redis.io/docs/latest/develop/reference/protocol-spec/

import { type Buffer, isUtf8 } from 'node:buffer';

export type Reply =
  null | boolean | number | bigint | string | Uint8Array | readonly Reply[] | TaggedReply;

export type TaggedReply =
  | SimpleStringReply
  | ErrorReply
  | NullArrayReply
  | DoubleReply
  | LongDoubleReply
  | BigNumberReply
  | VerbatimReply
  | MapReply
  | PairsReply
  | PairMapReply
  | SetReply
  | PushReply
  | SeveralReplies
  | ByProtocolReply
  | BulksReply;

/** `+text`. The text contains no CR or LF. */
export interface SimpleStringReply {
  readonly kind: 'simple';
  readonly text: string;
}

/** `-CODE sentence`. A client's mistake or a refusal: returned, never thrown. */
export interface ErrorReply {
  readonly kind: 'error';
  /** Code and sentence, as in `ERR syntax error`. CR and LF are replaced when encoded. */
  readonly text: string;
}

/** `*-1` in RESP2 (an aborted EXEC, a timed out BLPOP), `_` in RESP3. */
export interface NullArrayReply {
  readonly kind: 'nullArray';
}

/** `,3.14` in RESP3, a bulk string in RESP2. */
export interface DoubleReply {
  readonly kind: 'double';
  readonly value: number;
}

/** As a double, with up to 17 digits behind the point: what Redis has as a `long double`. */
export interface LongDoubleReply {
  readonly kind: 'longDouble';
  readonly value: number;
}

/** `(123…` in RESP3, a bulk string in RESP2. */
export interface BigNumberReply {
  readonly kind: 'bigNumber';
  readonly value: bigint;
}

/** `=…txt:…` in RESP3, a bulk string in RESP2. For INFO and similar commands. */
export interface VerbatimReply {
  readonly kind: 'verbatim';
  /** Three letters. Only scripts have others. */
  readonly format: 'txt' | 'mkd';
  readonly text: string;
  /** Sent instead of the text, which cannot have them all. */
  readonly bytes?: Uint8Array;
}

/** `%` in RESP3, a flat array of twice the length in RESP2. */
export interface MapReply {
  readonly kind: 'map';
  readonly entries: readonly (readonly [Reply, Reply])[];
}

/**
 * An array of pairs in RESP3, a flat array in RESP2: fields or members in order, with their values.
 */
export interface PairsReply {
  readonly kind: 'pairs';
  readonly pairs: readonly (readonly [Reply, Reply])[];
}

/** `%` in RESP3, an array of pairs in RESP2: streams with their entries. */
export interface PairMapReply {
  readonly kind: 'pairMap';
  readonly entries: readonly (readonly [Reply, Reply])[];
}

/** For the commands of Redis' modules whose two replies have different shapes. */
export interface ByProtocolReply {
  readonly kind: 'byProtocol';
  readonly replies: readonly [resp2: Reply, resp3: Reply];
}

/** `~` in RESP3, an array in RESP2. */
export interface SetReply {
  readonly kind: 'set';
  readonly members: readonly Reply[];
}

/** `>` in RESP3, an array in RESP2. Sent out of band, not as the reply to a command. */
export interface PushReply {
  readonly kind: 'push';
  readonly items: readonly Reply[];
}

/** Several replies to one command, as SUBSCRIBE gives one for each channel. */
export interface SeveralReplies {
  readonly kind: 'several';
  readonly replies: readonly Reply[];
}

/**
 * Nothing but bulk strings, in the form in which they are sent: see `BulkWriter`. The state machine
 * gives such replies only to an owner that asks for them. Search also puts other encoded elements
 * into them, and gives those only to the encoder.
 */
export interface BulksReply {
  readonly kind: 'bulks';
  /**
   * In a map, keys and values take turns. Pairs have doubles as their values, which are here as
   * text.
   */
  readonly as: 'array' | 'set' | 'map' | 'pairs';
  readonly count: number;
  /** The length of all strings but the doubles. */
  readonly textBytes: number;
  readonly pieces: readonly Buffer[];
}

export function simpleString(text: string): SimpleStringReply {
  return { kind: 'simple', text };
}

export function errorReply(text: string): ErrorReply {
  return { kind: 'error', text };
}

export function double(value: number): DoubleReply {
  return { kind: 'double', value };
}

export function longDouble(value: number): LongDoubleReply {
  return { kind: 'longDouble', value };
}

export function bigNumber(value: bigint): BigNumberReply {
  return { kind: 'bigNumber', value };
}

export function verbatim(text: string, format: 'txt' | 'mkd' = 'txt'): VerbatimReply {
  return { kind: 'verbatim', format, text };
}

/** Any bytes. As in Redis, the format is cut or filled to three letters. */
export function verbatimBytes(bytes: Buffer, format: string): VerbatimReply {
  const letters = format
    .padEnd(3)
    .slice(0, 3)
    .replace(/[^!-~]/g, ' ') as VerbatimReply['format'];
  const text = bytes.toString();
  return isUtf8(bytes) ? verbatim(text, letters) : { ...verbatim(text, letters), bytes };
}

export function mapReply(entries: readonly (readonly [Reply, Reply])[]): MapReply {
  return { kind: 'map', entries };
}

export function pairsReply(pairs: readonly (readonly [Reply, Reply])[]): PairsReply {
  return { kind: 'pairs', pairs };
}

export function byProtocol(resp2: Reply, resp3: Reply): ByProtocolReply {
  return { kind: 'byProtocol', replies: [resp2, resp3] };
}

export function pairMapReply(entries: readonly (readonly [Reply, Reply])[]): PairMapReply {
  return { kind: 'pairMap', entries };
}

export function setReply(members: readonly Reply[]): SetReply {
  return { kind: 'set', members };
}

export function pushReply(items: readonly Reply[]): PushReply {
  return { kind: 'push', items };
}

export function severalReplies(replies: readonly Reply[]): SeveralReplies {
  return { kind: 'several', replies };
}

export function isErrorReply(reply: Reply): reply is ErrorReply {
  return (
    typeof reply === 'object' && reply !== null && (reply as Partial<ErrorReply>).kind === 'error'
  );
}

/** The most frequent replies. The encoder recognizes these objects by identity. */
export const okReply: SimpleStringReply = Object.freeze(simpleString('OK'));
export const pongReply: SimpleStringReply = Object.freeze(simpleString('PONG'));
export const queuedReply: SimpleStringReply = Object.freeze(simpleString('QUEUED'));
export const nullArrayReply: NullArrayReply = Object.freeze({ kind: 'nullArray' });

/** Error texts shared by several commands, exactly as Redis 7.2 prints them. */
export const errors = Object.freeze({
  syntax: errorReply('ERR syntax error'),
  notInteger: errorReply('ERR value is not an integer or out of range'),
  notFloat: errorReply('ERR value is not a valid float'),
  outOfRange: errorReply('ERR index out of range'),
  noSuchKey: errorReply('ERR no such key'),
  wrongType: errorReply('WRONGTYPE Operation against a key holding the wrong kind of value'),
});

export function wrongArity(commandName: string): ErrorReply {
  return errorReply(`ERR wrong number of arguments for '${commandName}' command`);
}

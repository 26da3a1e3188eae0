// The frames between two servers that pass on messages. Their heads are those of
// `../link/frames.ts`.
//
//   sender ─▶ receiver
//   message, shardMessage  number: of the question how many clients get it, or 0; body: length of
//                          the channel u32, channel, text
//   question               number: its own; body: the question, packed as a reply
//   ping
//
//   receiver ─▶ sender
//   answer                 number: of the question; body: the reply
//   pong

import { packedReplyLength, packReply, type Reply, unpackReply } from '../../resp/internal.js';
import {
  encodeFrame,
  type Frame,
  FrameError,
  frameHeadBytes,
  writeFrameHead,
} from '../link/index.js';
import type { Message } from './message-exchange.js';

export const messageKind = Object.freeze({
  message: 1,
  shardMessage: 2,
  question: 3,
  ping: 4,
  answer: 17,
  pong: 18,
});

const lengthBytes = 4;

export function messageFrame(number: number, { channel, text, isSharded }: Message): Buffer {
  const bodyBytes = lengthBytes + channel.length + text.length;
  const frame = Buffer.allocUnsafe(frameHeadBytes + bodyBytes);
  const kind = isSharded ? messageKind.shardMessage : messageKind.message;
  const start = frame.writeUInt32LE(
    channel.length,
    writeFrameHead(frame, 0, kind, number, bodyBytes),
  );
  frame.set(channel, start);
  frame.set(text, start + channel.length);
  return frame;
}

/** Views of the frame. */
export function readMessage({ kind, body }: Frame): Message {
  const length = body.length < lengthBytes ? body.length : body.readUInt32LE(0);
  const end = lengthBytes + length;
  if (end > body.length) throw new FrameError('a channel is truncated');
  return {
    channel: body.subarray(lengthBytes, end),
    text: body.subarray(end),
    isSharded: kind === messageKind.shardMessage,
  };
}

export function questionFrame(number: number, question: readonly Buffer[]): Buffer {
  return replyFrame(messageKind.question, number, question);
}

export function readQuestion({ body }: Frame): readonly Buffer[] {
  const words = unpackReply(body);
  const isQuestion = Array.isArray(words) && words.length > 0 && words.every(Buffer.isBuffer);
  if (!isQuestion) throw new FrameError('a question is none');
  return words as readonly Buffer[];
}

export function answerFrame(number: number, reply: Reply): Buffer {
  return replyFrame(messageKind.answer, number, reply);
}

function replyFrame(kind: number, number: number, reply: Reply): Buffer {
  const bodyBytes = packedReplyLength(reply);
  const frame = Buffer.allocUnsafe(frameHeadBytes + bodyBytes);
  packReply(frame, writeFrameHead(frame, 0, kind, number, bodyBytes), reply);
  return frame;
}

export function pingFrame(): Buffer {
  return encodeFrame(messageKind.ping, 0);
}

export function pongFrame(): Buffer {
  return encodeFrame(messageKind.pong, 0);
}

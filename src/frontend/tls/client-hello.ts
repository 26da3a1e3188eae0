// The first message of a TLS client. A server answers it with a signature, which is the expensive
// part of a handshake, so it has to be there as a whole before its turn comes.
//
//   record: 0x16, version (2), length (2), a piece of the message    usually one, sometimes several
//   message: 0x01, length (3), contents

import type { Socket } from 'node:net';

/** The first byte of a TLS handshake. No request of Redis begins with it. */
export const handshakeByte = 0x16;

const recordHeaderBytes = 5;
const messageHeaderBytes = 4;
/** What is longer is left to OpenSSL, which refuses it. */
const helloBytesMax = 32 * 1024;

/**
 * `first` is what `socket` has received so far. Calls back once, with everything up to the end of
 * the message, or without it after `timeoutMs`. Does not call back when the socket closes.
 */
export function receiveHello(
  socket: Socket,
  first: Buffer,
  timeoutMs: number,
  done: (received: Buffer | undefined) => void,
): void {
  if (isWhole(first)) return done(first);
  let received = first;
  const end = (): void => {
    clearTimeout(timer);
    socket.off('data', onData);
    socket.off('close', end);
  };
  const onData = (chunk: Buffer): void => {
    received = Buffer.concat([received, chunk]);
    if (!isWhole(received)) return;
    end();
    done(received);
  };
  const timer = setTimeout(() => {
    end();
    done(undefined);
  }, timeoutMs);
  socket.on('data', onData);
  socket.on('close', end);
}

/** True as well when this is no such message. */
function isWhole(bytes: Buffer): boolean {
  if (bytes.length > helloBytesMax) return true;
  const pieces: Buffer[] = [];
  let at = 0;
  while (at + recordHeaderBytes <= bytes.length) {
    if (bytes[at] !== handshakeByte || bytes[at + 1] !== 3) return true;
    const start = at + recordHeaderBytes;
    at = start + bytes.readUInt16BE(at + 3);
    pieces.push(bytes.subarray(start, at));
  }
  const message = Buffer.concat(pieces);
  if (message.length < messageHeaderBytes) return false;
  return message[0] !== 1 || message.length >= messageHeaderBytes + message.readUIntBE(1, 3);
}

// Reads an open socket into one buffer, again and again. Otherwise Node.js allocates memory for
// each piece and passes it through a stream. With TLS a piece has 16 KiB at most, and that costs
// most of what encryption adds at the receiver.
//
// Node.js has the option `onread` for this, but not for sockets that it accepts or that get TLS
// later. So this sets what the option would set, and leaves the socket as it is if a version of
// Node.js keeps that elsewhere.

import type { Socket } from 'node:net';

/** A record of TLS, and what Node.js reads at once without TLS. */
const encryptedPieceBytes = 16 * 1024;
const plainPieceBytes = 64 * 1024;

interface SocketInside {
  [field: symbol]: unknown;
  readonly _handle?: { useUserBuffer?(buffer: Buffer): void } | null;
}

/** From now on a chunk of the event `data` is valid only until its listeners return. */
export function reuseReadBuffer(socket: Socket): void {
  const inside = socket as unknown as SocketInside;
  const [bufferField, callbackField] = ['kBuffer', 'kBufferCb'].map((name) =>
    Object.getOwnPropertySymbols(socket).find(({ description }) => description === name),
  );
  const { _handle: handle } = inside;
  if (!bufferField || !callbackField || handle?.useUserBuffer === undefined) return;
  const buffer = Buffer.allocUnsafeSlow(
    'encrypted' in socket ? encryptedPieceBytes : plainPieceBytes,
  );
  inside[bufferField] = buffer;
  inside[callbackField] = (length: number): boolean => {
    const chunk = buffer.subarray(0, length);
    // What the stream still holds has to come first.
    if (socket.readableLength > 0 || !socket.readableFlowing) socket.push(Buffer.from(chunk));
    else socket.emit('data', chunk);
    return true;
  };
  handle.useUserBuffer(buffer);
}

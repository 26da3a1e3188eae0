// A follower of the floor: checks, writes, acknowledges and applies each entry.

import tls from 'node:tls';
import { crc32 } from 'node:zlib';
import {
  answer,
  headBytes,
  key,
  message,
  nextBegin,
  question,
  ring,
  secure,
  stored,
  type WriteLog,
} from './log.js';
import { applySets } from './values.js';

export function follow(port: number, writeLog: WriteLog): void {
  const server = tls.createServer({ ...secure, pskCallback: () => key }, (socket) =>
    serve(socket, writeLog),
  );
  server.listen(port, '127.0.0.1', () => process.send!('ready'));
  process.on('disconnect', () => process.exit());
}

function serve(socket: tls.TLSSocket, writeLog: WriteLog): void {
  let [begin, filled, isWriting] = [0, 0, false];
  const unwritten: number[] = [];
  const write = (): void => {
    if (isWriting || unwritten.length === 0) return;
    isWriting = true;
    const at = unwritten.shift()!;
    writeLog(at, ring.readInt32LE(at), () => {
      isWriting = false;
      socket.write(message(stored, ring.readInt32LE(at + 8)));
      applySets(ring, at + headBytes, at + ring.readInt32LE(at));
      write();
    });
  };
  socket.setNoDelay(true).on('data', (chunk: Buffer) => {
    for (let at = 0; at < chunk.length;) {
      const wanted = filled < headBytes ? headBytes : ring.readInt32LE(begin);
      const end = Math.min(chunk.length, at + wanted - filled);
      const copied = chunk.copy(ring, begin + filled, at, end);
      at += copied;
      filled += copied;
      if (filled < headBytes || filled < ring.readInt32LE(begin)) continue;
      if (ring.readInt32LE(begin + 4) === question) socket.write(message(answer, 0));
      else {
        const checksum = crc32(ring.subarray(begin + headBytes, begin + filled));
        if (checksum !== ring.readUInt32LE(begin + 12)) throw new Error('An entry is damaged');
        unwritten.push(begin);
        begin = nextBegin(begin, filled);
      }
      filled = 0;
    }
    write();
  });
}

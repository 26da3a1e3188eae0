// The entries of the floor: in aligned memory, in a file that is written in a circle, and between
// the processes. All three places have the same bytes.
//
//   │ length │ kind │ number │ checksum │ requests, as the clients sent them … │

import fs from 'node:fs';

export const [append, question, stored, answer] = [1, 2, 3, 4];
export const headBytes = 16;
export const secure = { ciphers: 'TLS_AES_128_GCM_SHA256', minVersion: 'TLSv1.3' } as const;
export const key = Buffer.alloc(32, 7);

const logBytes = 256 << 20;
const lastBegin = 15 << 20;
declare const WebAssembly: { Memory: new (pages: { initial: number }) => { buffer: ArrayBuffer } };
/** The memory of WebAssembly is aligned as O_DIRECT needs it. An entry may have 17 MiB. */
export const ring = Buffer.from(new WebAssembly.Memory({ initial: 512 }).buffer);

export type WriteLog = (at: number, byteLength: number, done: () => void) => void;

export function openLog(path: string): WriteLog {
  fs.writeFileSync(path, Buffer.alloc(logBytes), { flush: true });
  const { O_RDWR, O_DSYNC, O_DIRECT } = fs.constants;
  const log = fs.openSync(path, O_RDWR | O_DSYNC | O_DIRECT);
  let end = 0;
  return (at, byteLength, done) => {
    const length = sectors(byteLength);
    if (end + length > logBytes) end = 0;
    fs.write(log, ring, at, length, end, (error) => {
      if (error !== null) throw error;
      done();
    });
    end += length;
  };
}

/** Where in the ring the entry after this one begins. */
export function nextBegin(begin: number, byteLength: number): number {
  const next = begin + sectors(byteLength);
  return next > lastBegin ? 0 : next;
}

export function message(kind: number, number: number): Buffer {
  const bytes = Buffer.allocUnsafe(headBytes);
  bytes.writeInt32LE(headBytes, 0);
  bytes.writeInt32LE(kind, 4);
  bytes.writeInt32LE(number, 8);
  return bytes;
}

function sectors(byteLength: number): number {
  return (byteLength + 4095) & ~4095;
}

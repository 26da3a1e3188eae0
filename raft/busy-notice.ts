// A notice that the sender's event loop is busy and cannot write to its link. Another thread sends
// it, on a connection of its own and in place of a hello (`effects/nodejs-watchdog.ts`).
//
//   notice (128 bytes): magic "HOLTBUSY", number u64, HMAC-SHA-256 of both, zero
//
// The key comes from the handshake of the link, so a notice counts only while that link is open.
// The numbers rise, so a recorded notice is worthless. It is not encrypted, because it has no data.

import { createHmac, timingSafeEqual } from 'node:crypto';

const magic = Buffer.from('HOLTBUSY', 'latin1');
/** As many as a hello has (`net/handshake.ts`). */
const noticeBytes = 128;
const signedBytes = magic.length + 8;
const signatureBytes = 32;

/** `number` is at least 1, and higher than that of all earlier notices with this key. */
export function encodeBusyNotice(key: Uint8Array, number: number): Buffer {
  const notice = Buffer.alloc(noticeBytes);
  magic.copy(notice);
  notice.writeBigUInt64LE(BigInt(number), magic.length);
  signatureOf(key, notice).copy(notice, signedBytes);
  return notice;
}

export function isBusyNotice(bytes: Buffer): boolean {
  return magic.equals(bytes.subarray(0, magic.length));
}

/** Recognizes the notices for one link. */
export class BusyNotices {
  readonly #key: Buffer;
  #lastNumber = 0n;

  constructor(key: Buffer) {
    this.#key = key;
  }

  /** Whether the notice is for this link, and new. */
  accept(notice: Buffer): boolean {
    const given = notice.subarray(signedBytes, signedBytes + signatureBytes);
    const number = notice.readBigUInt64LE(magic.length);
    if (number <= this.#lastNumber) return false;
    if (!timingSafeEqual(given, signatureOf(this.#key, notice))) return false;
    this.#lastNumber = number;
    return true;
  }
}

function signatureOf(key: Uint8Array, notice: Buffer): Buffer {
  return createHmac('sha256', key).update(notice.subarray(0, signedBytes)).digest();
}

import type { Buffer } from 'node:buffer';
import { hash } from 'node:crypto';

/** V8 hashes strings from 16 KiB on by their length alone. This leaves space for a prefix. */
const plainBytesMax = 16_000;

/** The key of a client's name in a `Map` or `Set`, in which long names would all collide. */
export function mapKeyOf(name: Buffer): string {
  // No name of bytes has the first character of a digest.
  return name.length <= plainBytesMax ? name.toString('latin1') : `\u0100${hash('sha256', name)}`;
}

/** For a name as latin1. One map must not have keys of both functions. */
export function mapKeyOfText(name: string): string {
  return name.length <= plainBytesMax ? name : `\u0100${hash('sha256', name)}`;
}

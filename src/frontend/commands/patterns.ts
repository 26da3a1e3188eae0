// The limit of glob patterns in server commands.

import { type ErrorReply, errorReply } from '../../../resp/internal.js';

/** This part of a pattern may be compared again at every byte of every name. */
const wildcardBytesMax = 512;

const tooComplex = errorReply(
  `ERR a pattern may have up to ${wildcardBytesMax} bytes from its first * or [ on`,
);

export function refusalOfPattern(pattern: Buffer): ErrorReply | undefined {
  if (pattern.length <= wildcardBytesMax) return undefined;
  const head = pattern.subarray(0, pattern.length - wildcardBytesMax);
  return head.includes('*') || head.includes('[') ? tooComplex : undefined;
}

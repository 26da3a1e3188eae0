// Maps that never change and are sent often, such as the docs of a command. Each is measured and
// encoded once.

import type { Buffer } from 'node:buffer';
import { type MapReply, mapReply } from './reply.js';

interface Known {
  /** The result of `packedReplyLength`, by level. */
  readonly lengths: number[];
  readonly encoded: Partial<Record<2 | 3, Buffer>>;
}

export const constantMaps = new WeakMap<MapReply, Known>();

/** Nothing in `entries` may change afterwards. */
export function constantMapReply(entries: MapReply['entries']): MapReply {
  const reply = mapReply(entries);
  constantMaps.set(reply, { lengths: [], encoded: {} });
  return reply;
}

// Divides the cold reads of a batch into parts that share one fetch. Left to the dispatcher, each
// would be parsed, confirmed and fetched alone.

import { type ColdData, coldByteLength } from '../../../sqlite-sm/internal.js';
import { type ClientReads, largeReplyBytes } from '../../link/index.js';

/** All reads of a part wait for its slowest piece of data, so parts are kept small. */
const piecesMax = 16;

interface Part {
  readonly clients: ClientReads[];
  readonly needed: ColdData[];
  byteLength: number;
}

export class PostponedReads {
  readonly parts: Part[] = [];

  /**
   * Returns false if the read is left to the dispatcher: a large read, or a read in a pipeline. For
   * a pipeline, `ColdReads` also fetches the data of the later reads in advance.
   */
  add(client: ClientReads, args: readonly Buffer[], needed: readonly ColdData[]): boolean {
    const byteLength = coldByteLength(needed);
    if (client.unansweredCount > 1 || byteLength >= largeReplyBytes) return false;
    const part = this.#partFor(needed.length, byteLength);
    part.clients.push(client);
    for (const data of needed) part.needed.push(data);
    part.byteLength += byteLength;
    client.postpone(args);
    return true;
  }

  #partFor(pieceCount: number, byteLength: number): Part {
    const last = this.parts.at(-1);
    const hasSpace = last !== undefined && last.byteLength + byteLength < largeReplyBytes;
    if (hasSpace && last.needed.length + pieceCount <= piecesMax) return last;
    const part: Part = { clients: [], needed: [], byteLength: 0 };
    this.parts.push(part);
    return part;
  }
}

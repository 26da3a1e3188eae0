// The values of the floor: one hash table and one slab. A value is kept as its reply.

const slab = Buffer.allocUnsafeSlow(1 << 30);
const table = new Int32Array(1 << 20);
const cellMask = table.length - 1;
const nothing = Buffer.from('$-1\r\n');
let slabUsed = 8;
let [nameAt, nameEnd, valueEnd] = [0, 0, 0];

/** Reads a request into the variables above. Returns its end, or -1 if it is incomplete. */
export function parse(bytes: Buffer, at: number, end: number): number {
  const count = bytes[at + 1]! - 48;
  at += 4;
  for (let i = 0; i < count; i += 1) {
    let length = 0;
    for (at += 1; at < end && bytes[at] !== 13; at += 1) length = length * 10 + bytes[at]! - 48;
    at += 2;
    if (at + length + 2 > end) return -1;
    if (i === 1) {
      nameAt = at;
      nameEnd = at + length;
    } else valueEnd = at + length;
    at += length + 2;
  }
  return at > end ? -1 : at;
}

function cellOfName(bytes: Buffer): number {
  let hash = 0;
  for (let i = nameAt; i < nameEnd; i += 1) hash = Math.imul(hash ^ bytes[i]!, 16777619);
  for (let cell = (hash ^ (hash >>> 15)) & cellMask; ; cell = (cell + 1) & cellMask) {
    const at = table[cell]!;
    let i = nameAt;
    while (at !== 0 && i < nameEnd && slab[at + 8 + i - nameAt] === bytes[i]) i += 1;
    if (at === 0 || i === nameEnd) return cell;
  }
}

/** A value is replaced in place when the new one has the same length. */
export function applySets(bytes: Buffer, at: number, end: number): void {
  while (at < end) {
    at = parse(bytes, at, end);
    const cell = cellOfName(bytes);
    const replyBytes = valueEnd - nameEnd;
    let place = table[cell]!;
    if (place === 0 || slab.readInt32LE(place) !== replyBytes) {
      place = slabUsed;
      table[cell] = place;
      slabUsed += 8 + nameEnd - nameAt + replyBytes;
      slab.writeInt32LE(replyBytes, place);
      bytes.copy(slab, place + 8, nameAt, nameEnd);
    }
    bytes.copy(slab, place + 8 + nameEnd - nameAt, nameEnd + 2, valueEnd + 2);
  }
}

/** Writes the replies into `out`, and returns their length. */
export function answerGets(bytes: Buffer, out: Buffer): number {
  let length = 0;
  for (let at = 0; at < bytes.length;) {
    at = parse(bytes, at, bytes.length);
    const place = table[cellOfName(bytes)]!;
    const from = place + 8 + nameEnd - nameAt;
    if (place === 0) length += nothing.copy(out, length);
    else length += slab.copy(out, length, from, from + slab.readInt32LE(place));
  }
  return length;
}

// Decodes a run: consecutive records that differ only in their last arguments and their numbers.
//
//   │ length │ kind, database, argument count, command, shared arguments │ name │ value │
//            └───────────────────────── prefix ──────────────────────────┘
//
// `decodeRecord` has checked the first record, so the prefix of the others is only compared with
// its bytes. Any other record ends the run and is left to `decodeRecord`, also a malformed one.

import type { Buffer } from 'node:buffer';
import { viewOf } from '../../resp/internal.js';
import {
  type CommandNumbers,
  commandByteLength,
  numberedHeadBytes,
  numberedKind,
  plainOffset,
} from '../base/command-codec.js';
import { prefetchedMax } from '../memory/prefetch.js';
import { shortRecordBytes } from './records-ahead.js';

const lengthBytes = 4;

export class RunDecoder {
  /** The records of the last `decode`. `names` is empty if only the values differ. */
  names: Buffer[] = [];
  readonly values: Buffer[] = [];
  readonly numbers: (CommandNumbers | undefined)[] = [];
  readonly ends: number[] = [];
  readonly #payload: Buffer;
  readonly #memory: ArrayBufferLike;
  readonly #view: DataView;
  readonly #first: number;
  readonly #prefixEnd: number;
  readonly #hasNames: boolean;

  /** `offset` and `args` are those of the first record. */
  constructor(payload: Buffer, offset: number, args: readonly Buffer[], hasNames: boolean) {
    this.#payload = payload;
    this.#memory = payload.buffer;
    this.#view = new DataView(this.#memory, payload.byteOffset, payload.length);
    this.#first = plainOffset(payload, offset);
    this.#prefixEnd = commandByteLength(args.slice(0, hasNames ? -2 : -1));
    this.#hasNames = hasNames;
  }

  /** Decodes up to `prefetchedMax` records, and returns their number. */
  decode(from: number): number {
    const view = this.#view;
    const { length, byteOffset } = this.#payload;
    const names: Buffer[] = [];
    let count = 0;
    for (let offset = from; count < prefetchedMax && offset + this.#prefixEnd < length; count++) {
      const end = offset + view.getUint32(offset, true);
      const isNumbered = view.getUint32(offset + lengthBytes, true) === numberedKind;
      const start = isNumbered ? offset + numberedHeadBytes : offset;
      const nameStart = start + this.#prefixEnd + lengthBytes;
      if (end > length || nameStart > end || start + view.getUint32(start, true) !== end) break;
      if (end - offset > shortRecordBytes || !this.#hasPrefix(start)) break;
      const nameLength = view.getUint32(nameStart - lengthBytes, true);
      const valueStart = this.#hasNames ? nameStart + nameLength + lengthBytes : nameStart;
      if (valueStart > end) break;
      if (valueStart + view.getUint32(valueStart - lengthBytes, true) !== end) break;
      const numbers = isNumbered ? numbersAt(view, offset) : undefined;
      if (isNumbered && numbers === undefined) break;
      if (this.#hasNames) names.push(viewOf(this.#memory, byteOffset + nameStart, nameLength));
      this.values[count] = viewOf(this.#memory, byteOffset + valueStart, end - valueStart);
      this.numbers[count] = numbers;
      this.ends[count] = end;
      offset = end;
    }
    this.names = names;
    return count;
  }

  /** Compares words, of which the last two may overlap. */
  #hasPrefix(start: number): boolean {
    const view = this.#view;
    const first = this.#first;
    const last = this.#prefixEnd - 4;
    for (let at = lengthBytes; at < last; at += 4) {
      if (view.getInt32(start + at, true) !== view.getInt32(first + at, true)) return false;
    }
    return view.getInt32(start + last, true) === view.getInt32(first + last, true);
  }
}

/** Undefined if one of them is out of range. */
function numbersAt(view: DataView, offset: number): CommandNumbers | undefined {
  const session = uint64At(view, offset + 8);
  const number = uint64At(view, offset + 16);
  const confirmed = uint64At(view, offset + 24);
  if (Math.max(session, number, confirmed) > Number.MAX_SAFE_INTEGER) return undefined;
  return { session, number, confirmed };
}

function uint64At(view: DataView, at: number): number {
  return view.getUint32(at + 4, true) * 2 ** 32 + view.getUint32(at, true);
}

// What the reader of a data type gets and returns.

import type { Bytes } from '../bytes.js';
import type { Connection } from '../connection.js';
import type { Page } from '../loading.js';
import type { Edit } from './edits.js';

export interface PageRequest {
  readonly connection: Connection;
  readonly key: Bytes;
  readonly cursor: string;
  /** The number of elements, or of a string's bytes. */
  readonly length: number;
  readonly path: Bytes;
}

export type Cell =
  | Bytes
  | { readonly note: string }
  | { readonly pairs: readonly Bytes[][] }
  /** A link to a part of a JSON document. */
  | { readonly name: Bytes; readonly path: Bytes };

/** It has either text or rows. */
export interface ValuePage extends Page {
  readonly note?: string;
  readonly text?: string;
  readonly heads?: readonly string[];
  readonly rows?: readonly { readonly cells: Cell[]; readonly edits?: Edit[] }[];
  readonly edits?: Edit[];
}

/** For types whose cursor is a position. */
export function rangeOf(cursor: string, size: number, length: number) {
  const first = Number(cursor);
  return {
    first,
    last: first + size - 1,
    next: first + size < length ? `${first + size}` : undefined,
  };
}

// What the reader of a data type gets and returns.

import type { Bytes } from '../bytes.js';
import { type Connection, checked } from '../connection.js';
import type { Page } from '../loading.js';
import type { Route } from '../route.js';
import type { Edit } from './edits.js';

export interface PageRequest {
  readonly connection: Connection;
  readonly key: Bytes;
  readonly cursor: string;
  /** The number of elements, or of a string's bytes. */
  readonly length: number;
  readonly path: Bytes;
  /** In a vector set, the vector or element whose neighbours are wanted. */
  readonly near: Bytes | undefined;
}

export type Cell =
  | Bytes
  | { readonly note: string }
  | { readonly pairs: readonly Bytes[][] }
  /** A link within the value, as to a part of a JSON document. */
  | { readonly name: Bytes; readonly to: Route }
  | { readonly action: string; readonly to: Route };

/** It has either formats or rows. */
export interface ValuePage extends Page {
  readonly note?: string;
  /** The ways to show it as text, of which the first is the default. */
  readonly formats?: { readonly JSON?: string; readonly Text?: string; readonly Hex?: string };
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

/** The reply to `command key name` for each name. */
export async function askEach<Result>(
  command: string,
  { connection, key }: PageRequest,
  names: Bytes[],
) {
  const replies = await connection.pipeline(names.map((name) => [command, key, name]));
  return new Map(names.map((name, at) => [name, checked(replies[at]!) as Result]));
}

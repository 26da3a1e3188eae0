// A hash or a JSON document, as indexes and queries read it.

import { type Bytes, bytesOfText, textOfBytes } from './bytes.js';

/** It is valid only during the call that gets it. Its methods may throw `SearchError`. */
export interface Document {
  readonly key: Bytes;
  readonly isJson: boolean;
  /**
   * Of a hash: the value of the field, if it exists. Of a JSON document: the JSON text of each
   * value that the path selects, and none if the path is invalid.
   */
  read(identifier: Bytes): readonly Bytes[];
  /**
   * Names and values in turn. A JSON document is one field, `$`. The list may end once it has more
   * fields than an aggregation can load.
   */
  readAll(): readonly Bytes[];
}

/** The contents of a JSON string, given its JSON text. Other texts stay as they are. */
export function unquoted(json: Bytes): Bytes {
  if (json[0] !== '"') return json;
  if (!json.includes('\\')) return json.slice(1, -1);
  return bytesOfText(JSON.parse(textOfBytes(json)) as string);
}

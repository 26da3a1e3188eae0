// The fields that FT.SEARCH returns for a hit.

import { type BulksReply, BulkWriter } from '../../../resp/internal.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import { unquoted } from '../base/document.js';
import { keyProperty } from '../expressions/document-values.js';
import { numberText } from '../expressions/values.js';
import type { StoredDocument } from '../replica/stored-document.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { ReturnedField, SearchArguments } from './search-arguments.js';

/** What is copied from the document. */
export interface Loaded {
  readonly fields: BulksReply;
  readonly byteLength: number;
}

export class HitContents {
  /** The distances among the fields, with their positions in `Hit.distances`. */
  readonly #distances: readonly (readonly [name: Bytes, at: number])[];
  /** Each has an identifier as its source. */
  readonly #fields: readonly ReturnedField[];
  readonly #hasAll: boolean;
  /** Of all these. A hash may have fields of the same names. */
  readonly #names: readonly Bytes[];
  /** From dialect 3 on, a path stands for the array of all its values. */
  readonly #hasArrays: boolean;
  readonly #isLegacy: boolean;

  constructor(search: SearchArguments, definition: IndexDefinition, aliases: readonly Bytes[]) {
    const { returned, order, options } = search;
    // As in Redis, a reply with all fields begins with the distances and the field of SORTBY.
    const named =
      returned ??
      [...aliases, ...(order ? [order.name] : [])].map((name) => ({ source: name, name }));
    const unique = [...new Map(named.map((field) => [field.name, field])).values()];
    const identifierOf = (source: Bytes): Bytes =>
      definition.fields.find(({ name }) => name === source)?.identifier ?? source;
    this.#distances = unique.flatMap(({ source, name }) =>
      aliases.includes(source) ? [[name, aliases.indexOf(source)] as const] : [],
    );
    this.#fields = unique.flatMap(({ source, name }) =>
      aliases.includes(source) ? [] : [{ source: identifierOf(source), name }],
    );
    this.#hasAll = returned === undefined;
    this.#names = unique.map(({ name }) => name);
    this.#hasArrays = definition.keyType === 'JSON' && options.dialect >= 3;
    this.#isLegacy = definition.isLegacy === true;
  }

  load(document: StoredDocument): Loaded {
    const writer = new BulkWriter();
    for (const { source, name } of this.#fields) this.#write(writer, document, source, name);
    if (this.#hasAll && this.#hasArrays) this.#write(writer, document, '$', '$');
    else if (this.#hasAll) document.writeAll(writer, this.#names);
    const fields = writer.reply('map');
    return { fields, byteLength: fields.textBytes + 8 * fields.count };
  }

  replyOf({ fields }: Loaded, distances: readonly (number | undefined)[]): BulksReply {
    if (this.#distances.length === 0) return fields;
    const writer = new BulkWriter();
    for (const [name, at] of this.#distances) {
      if (distances[at] === undefined) continue;
      writer.add(bufferOf(name));
      writer.add(bufferOf(String(Number(distances[at].toPrecision(12)))));
    }
    const { count, textBytes, pieces } = writer.reply('map');
    return {
      ...fields,
      count: count + fields.count,
      textBytes: textBytes + fields.textBytes,
      pieces: [...pieces, ...fields.pieces],
    };
  }

  #write(writer: BulkWriter, document: StoredDocument, identifier: Bytes, name: Bytes): void {
    const value = this.#valueOf(document, identifier);
    if (value === undefined) return;
    writer.add(bufferOf(name));
    writer.add(bufferOf(value));
  }

  #valueOf(document: StoredDocument, identifier: Bytes): Bytes | undefined {
    const values = document.read(identifier);
    const [first] = values;
    if (first === undefined) {
      return identifier === keyProperty && !this.#isLegacy ? document.key : undefined;
    }
    if (!document.isJson) return first;
    if (this.#hasArrays) return `[${values.join()}]`;
    return float.test(first) && !this.#isLegacy ? floatText(first) : scalarOf(first);
  }
}

const float = /^-?\d+[.e]/;

/** As Redis prints it, unless its 12 digits would change the number. */
function floatText(json: Bytes): Bytes {
  const text = numberText(Number(json));
  return Number(text) === Number(json) ? text : json;
}

/** As Redis returns a JSON value. */
function scalarOf(json: Bytes): Bytes | undefined {
  if (json === 'true' || json === 'false') return json === 'true' ? '1' : '0';
  return json === 'null' ? undefined : unquoted(json);
}

// The fields that FT.SEARCH returns for a hit.

import { type BulksReply, BulkWriter } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import { packedRowBytesMax } from '../aggregate/limits.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import { unquoted } from '../base/document.js';
import { languageOf } from '../documents/extraction.js';
import type { StoredDocument } from '../documents/stored-document.js';
import { keyProperty } from '../expressions/document-values.js';
import { numberText } from '../expressions/values.js';
import { type FieldText, Highlighter } from '../highlights/highlighter.js';
import { scoredTerms } from '../matching/scoring.js';
import type { Selection } from '../matching/selection.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { ReturnedField, SearchArguments } from './search-arguments.js';

/** What is copied from the document. */
export interface Loaded {
  readonly fields: BulksReply;
  /** The fields for the highlighter. It needs pauses, so it cannot run while they are copied. */
  readonly texts: readonly (FieldText & { readonly name: Bytes })[];
  readonly byteLength: number;
}

export class HitContents {
  /** The distances among the fields, with their positions in `Hit.distances`. */
  readonly #distances: readonly (readonly [name: Bytes, at: number])[];
  /** Each has an identifier as its source. */
  readonly #fields: ReturnedField[] = [];
  /** The same for those that the highlighter rewrites, with their positions in the schema. */
  readonly #texts: (ReturnedField & { readonly field: number })[] = [];
  readonly #highlighter: Highlighter | undefined;
  readonly #definition: IndexDefinition;
  readonly #hasAll: boolean;
  /** Of all these, and of the payload. A hash's own fields of these names are left out. */
  readonly #names: readonly Bytes[];
  /** From dialect 3 on, a path stands for the array of all its values. */
  readonly #hasArrays: boolean;
  readonly #isLegacy: boolean;

  constructor(search: SearchArguments, definition: IndexDefinition, { aliases, query }: Selection) {
    const { returned, order, options } = search;
    const { fields, keyType, payloadField } = definition;
    this.#definition = definition;
    this.#highlighter =
      (search.highlight ?? search.summary) &&
      new Highlighter(definition, scoredTerms(query.filter, definition).words.keys(), search);
    const rewritten = [...(this.#highlighter?.fields.keys() ?? [])];
    // As in Redis, a reply with all fields begins with the distances and the field of SORTBY.
    const named = returned ?? [
      ...[...aliases, ...(order ? [order.name] : [])].map((name) => ({ source: name, name })),
      ...rewritten.map((at) => {
        const { name, identifier } = fields[at]!;
        return { source: name, name: keyType === 'JSON' ? name : identifier };
      }),
    ];
    const unique = [...new Map(named.map((field) => [field.name, field])).values()];
    this.#distances = unique.flatMap(({ source, name }) =>
      aliases.includes(source) ? [[name, aliases.indexOf(source)] as const] : [],
    );
    for (const { source: given, name } of unique) {
      if (aliases.includes(given)) continue;
      const at = fields.findIndex((each) => each.name === given);
      const source = at < 0 ? given : fields[at]!.identifier;
      const field = rewritten.find((each) =>
        at < 0 ? fields[each]!.identifier === given : each === at,
      );
      if (field === undefined) this.#fields.push({ source, name });
      else this.#texts.push({ source, name, field });
    }
    this.#hasAll = returned === undefined;
    this.#names = unique
      .map(({ name }) => name)
      .concat(keyType === 'HASH' ? (payloadField ?? []) : []);
    this.#hasArrays = definition.keyType === 'JSON' && options.dialect >= 3;
    this.#isLegacy = definition.isLegacy === true;
  }

  load(document: StoredDocument): Loaded {
    const writer = new BulkWriter();
    for (const { source, name } of this.#fields) this.#write(writer, document, source, name);
    if (this.#hasAll && this.#hasArrays) this.#write(writer, document, '$', '$');
    else if (this.#hasAll) document.writeAll(writer, this.#names);
    const fields = writer.reply('map');
    let byteLength = fields.textBytes + 8 * fields.count;
    const texts = [];
    for (const { source, name, field } of this.#texts) {
      const values = document.read(source);
      const text = this.#valueOf(document, source, values);
      if (text === undefined) continue;
      const isJson = this.#hasArrays || (document.isJson && !values[0]?.startsWith('"'));
      const language = languageOf(document, this.#definition);
      const strings = isJson ? [] : values.slice(1).filter((value) => value.startsWith('"'));
      const others = strings.map(unquoted);
      texts.push({ name, field, text, isJson, language, others });
      for (const each of [text, ...others]) byteLength += each.length + 64;
    }
    return { fields, texts, byteLength };
  }

  *replyOf(
    { fields, texts }: Loaded,
    distances: readonly (number | undefined)[],
  ): Work<BulksReply> {
    if (this.#distances.length + texts.length === 0) return fields;
    const writer = new BulkWriter();
    for (const [name, at] of this.#distances) {
      if (distances[at] === undefined) continue;
      writer.add(bufferOf(name));
      writer.add(bufferOf(String(Number(distances[at].toPrecision(12)))));
    }
    let leftBytes = packedRowBytesMax;
    for (const text of texts) {
      const rewritten = yield* this.#highlighter!.rewrite(text, leftBytes);
      leftBytes -= rewritten.length;
      yield;
      writer.add(bufferOf(text.name));
      writer.add(rewritten);
      yield;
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
    const value = this.#valueOf(document, identifier, document.read(identifier));
    if (value === undefined) return;
    writer.add(bufferOf(name));
    writer.add(bufferOf(value));
  }

  #valueOf(
    document: StoredDocument,
    identifier: Bytes,
    values: readonly Bytes[],
  ): Bytes | undefined {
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

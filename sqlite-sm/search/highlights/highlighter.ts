// Rewrites the text fields of a hit for HIGHLIGHT and SUMMARIZE. Nothing is escaped for HTML.

import { Buffer } from 'node:buffer';
import type { Work } from '../../base/work.js';
import { type Bytes, bufferOf, shown } from '../base/bytes.js';
import { unquoted } from '../base/document.js';
import { SearchError } from '../base/errors.js';
import type { TextTerm } from '../query/syntax.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { Highlight, Summary } from './arguments.js';
import { type Fragment, fragmentsOf } from './fragments.js';
import { type FoundWords, WordFinder } from './word-finder.js';

/** The value of a text field in a hit. */
export interface FieldText {
  /** Its position in the schema. */
  readonly field: number;
  readonly text: Bytes;
  readonly language: string;
  /** The text is JSON, whose strings are rewritten. */
  readonly isJson: boolean;
  /** The other strings at its JSON path. If `text` has no match, the first with one is shown. */
  readonly others?: readonly Bytes[];
}

const chunkBytes = 16 * 1024;

/** Collects a text of many small pieces outside V8's heap. */
class Output {
  readonly #chunks: Buffer[] = [];
  #pending: Bytes = '';
  #leftBytes: number;
  /** What is added is a part of a JSON string. */
  isInString = false;

  constructor(bytesMax: number) {
    this.#leftBytes = bytesMax;
  }

  add(given: Bytes): void {
    const text = this.isInString ? JSON.stringify(given).slice(1, -1) : given;
    this.#leftBytes -= text.length;
    if (this.#leftBytes < 0)
      throw new SearchError('A hit with its highlights has more than 16 MiB');
    this.#pending += text;
    if (this.#pending.length < chunkBytes) return;
    this.#chunks.push(bufferOf(this.#pending));
    this.#pending = '';
  }

  finish(): Buffer {
    return Buffer.concat([...this.#chunks, bufferOf(this.#pending)]);
  }
}

export class Highlighter {
  /** By the positions of the fields that it rewrites. */
  readonly fields = new Map<number, { highlight?: Highlight; summary?: Summary }>();
  readonly #finder: WordFinder;

  constructor(
    definition: IndexDefinition,
    terms: Iterable<TextTerm>,
    { highlight, summary }: { readonly highlight?: Highlight; readonly summary?: Summary },
  ) {
    const flag = definition.options.find((each) => each === 'NOHL' || each === 'NOOFFSETS');
    if (flag) throw new SearchError(`Cannot use HIGHLIGHT or SUMMARIZE on an index with ${flag}`);
    this.#finder = new WordFinder(definition, terms);
    if (highlight)
      for (const at of textFieldsOf(definition, highlight)) this.fields.set(at, { highlight });
    if (!summary) return;
    for (const at of textFieldsOf(definition, summary)) {
      this.fields.set(at, { ...this.fields.get(at), summary });
    }
  }

  *rewrite(value: FieldText, bytesMax: number): Work<Buffer> {
    const output = new Output(bytesMax);
    if (value.isJson) yield* this.#writeJson(output, value);
    else yield* this.#write(output, { ...value, text: yield* this.#matchingText(value) });
    return output.finish();
  }

  *#matchingText({ text, others = [], field, language }: FieldText): Work<Bytes> {
    for (const each of others.length > 0 ? [text, ...others] : []) {
      const { terms } = yield* this.#finder.find(each, field, language);
      if (terms.some((term) => term > 0)) return each;
      yield;
    }
    return text;
  }

  *#writeJson(output: Output, value: FieldText): Work {
    const { text } = value;
    let [written, opening] = [0, -1];
    for (let at = 0, steps = 0; at < text.length; at++) {
      if (++steps % 65_536 === 0) yield;
      if (text[at] === '\\') at++;
      else if (text[at] === '"' && opening < 0) opening = at;
      else if (text[at] === '"') {
        output.add(text.slice(written, opening + 1));
        output.isInString = true;
        yield* this.#write(output, { ...value, text: unquoted(text.slice(opening, at + 1)) });
        output.isInString = false;
        [written, opening] = [at, -1];
        yield;
      }
    }
    output.add(text.slice(written));
  }

  *#write(output: Output, { field, text: whole, language }: FieldText): Work {
    const { highlight, summary } = this.fields.get(field)!;
    const text = summary ? whole.replace(/^[\t-\r ]+/, '') : whole;
    const words = yield* this.#finder.find(text, field, language);
    const fragments = summary ? yield* fragmentsOf(words, summary) : [];
    for (const fragment of fragments) {
      yield* writeFragment(output, text, words, fragment, highlight);
      output.add(summary!.separator);
    }
    if (fragments.length > 0) return;
    // As in Redis, the summary of a text without a match is its beginning.
    const end = summary
      ? Math.min(words.count, summary.fragmentCount * summary.wordCount)
      : words.count;
    yield* writeFragment(output, text, words, { first: 0, end }, highlight);
  }
}

function* writeFragment(
  output: Output,
  text: Bytes,
  { starts, ends, terms, count }: FoundWords,
  { first, end }: Fragment,
  highlight: Highlight | undefined,
): Work {
  let written = first === 0 ? 0 : starts[first]!;
  // Adjacent characters of Chinese, Japanese and Korean share their tags.
  let isOpen = false;
  for (let at = first; highlight !== undefined && at < end; at++) {
    if (at % 256 === 255) yield;
    if (terms[at] === 0) continue;
    if (!isOpen) output.add(text.slice(written, starts[at]) + highlight.open);
    written = ends[at]!;
    isOpen = at + 1 < end && terms[at + 1] !== 0 && starts[at + 1] === written;
    output.add(text.slice(starts[at], written) + (isOpen ? '' : highlight.close));
  }
  output.add(text.slice(written, end === count ? text.length : ends[end - 1]));
}

function textFieldsOf({ fields }: IndexDefinition, option: Highlight | Summary): number[] {
  const [wanted, known] = [new Set(option.fields), new Set(fields.map(({ name }) => name))];
  const unknown = option.fields.find((name) => !known.has(name));
  if (unknown !== undefined)
    throw new SearchError(`Property \`${shown(unknown)}\` is not in schema`);
  return fields.flatMap(({ type, name }, at) =>
    type === 'TEXT' && (wanted.size === 0 || wanted.has(name)) ? [at] : [],
  );
}

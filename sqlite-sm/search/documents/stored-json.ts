// A JSON document in the keyspace, read within a budget of its own.

import type { Buffer } from 'node:buffer';
import type { BulkWriter } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import type { JsonText } from '../../types/json/json-text.js';
import { selectWithPauses } from '../../types/json/path/select.js';
import { openBracket } from '../../types/json/text/characters.js';
import { Output } from '../../types/json/text/output.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import type { Runner } from '../base/long-read.js';
import type { ReadContext } from './read-context.js';
import { type StoredDocument, valueSteps } from './stored-document.js';

const rootName = bufferOf('$');
/** The floats of a shorter value are formatted without a pause. */
const shortValueBytes = 16 * 1024;

export class StoredJson implements StoredDocument {
  readonly key: Bytes;
  readonly isJson = true;
  readonly #text: JsonText;
  readonly #context: ReadContext;
  readonly #run: Runner;

  constructor(key: Bytes, text: JsonText, context: ReadContext, run: Runner) {
    this.key = key;
    this.#text = text;
    this.#context = context;
    this.#run = run;
  }

  read(identifier: Bytes): readonly Bytes[] {
    if (identifier === '$') return [this.#run(this.#whole()).toString('latin1')];
    return this.#run(this.#values(identifier, false));
  }

  readElements(identifier: Bytes): readonly Bytes[] {
    return this.#run(this.#values(identifier, true));
  }

  readAll(): readonly Bytes[] {
    return ['$', ...this.read('$')];
  }

  writeAll(writer: BulkWriter): void {
    writer.add(rootName);
    writer.add(this.#run(this.#whole()));
  }

  *#whole(): Work<Buffer> {
    const text = this.#text;
    const output = new Output(text.budget);
    output.expect(text.length);
    while (output.length < text.length) {
      text.writeTo(
        output,
        output.length,
        text.sequence.ends[text.sequence.indexAt(output.length)]!,
      );
      if (text.isPauseDue()) yield;
    }
    return output.written;
  }

  *#values(identifier: Bytes, spreadsArrays: boolean): Work<Bytes[]> {
    const text = this.#text;
    if (text.isPauseDue()) yield;
    const cached = this.#context.cachedPath(identifier);
    const steps = cached === undefined ? yield* this.#context.parsePath(identifier) : cached;
    const matches = steps === null ? [] : yield* selectWithPauses(text, steps);
    const values: Bytes[] = [];
    for (let at = 0; at < matches.length; at++) {
      const { start } = matches[at]!;
      const isSpread = spreadsArrays && text.byteAt(start) === openBracket;
      for (let from = isSpread ? text.firstChild(start) : start; from >= 0;) {
        const end = text.endOf(from);
        text.budget.spend(valueSteps);
        text.budget.write(end - from);
        if (end - from > shortValueBytes) yield* this.#formatFloats(from, end);
        values.push(text.slice(from, end).toString('latin1'));
        if (text.isPauseDue()) yield;
        from = isSpread ? text.nextChild(end) : -1;
      }
    }
    return values;
  }

  /** The text keeps the results for `slice`, which cannot be paused. */
  *#formatFloats(start: number, end: number): Work {
    const text = this.#text;
    const { sequence } = text;
    for (let at = sequence.indexAt(start); sequence.startOf(at) < end; at++) {
      text.textOf(sequence.pieces[at]!);
      if (text.isPauseDue()) yield;
    }
  }
}

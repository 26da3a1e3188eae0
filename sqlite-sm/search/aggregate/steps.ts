// The steps of a pipeline, as the client has written them.

import { Arguments, badArguments } from '../base/arguments.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { type Expression, parseExpression } from '../expressions/parser.js';
import { pipelineBytesMax, propertiesMax, stepsMax } from './limits.js';
import { parseReducer, type Reducer } from './reducers.js';
import { propertyName, type SortKey } from './rows.js';

export interface Load {
  /** The name of a field of the schema or of a hash, or a JSONPath. */
  readonly identifier: Bytes;
  readonly name: Bytes;
}

export type Step =
  | { readonly kind: 'apply'; readonly expression: Expression; readonly name: Bytes }
  | { readonly kind: 'filter'; readonly expression: Expression }
  | { readonly kind: 'limit'; readonly offset: number; readonly count: number }
  /** `count` is infinite without MAX. */
  | { readonly kind: 'sort'; readonly keys: readonly SortKey[]; readonly count: number }
  | {
      readonly kind: 'group';
      readonly keys: readonly Bytes[];
      readonly reducers: readonly Reducer[];
    };

export class StepReader {
  readonly steps: Step[] = [];
  readonly loads: Load[] = [];
  loadsAll = false;
  readonly #args: Arguments;
  #bytes = 0;
  #properties = 0;

  constructor(args: Arguments) {
    this.#args = args;
  }

  /** Returns false, and takes nothing, if the next argument does not begin a step. */
  read(): boolean {
    const args = this.#args;
    if (args.accept('LOAD')) this.#load();
    else if (args.accept('APPLY')) this.#apply();
    else if (args.accept('FILTER')) this.#filter();
    else if (args.accept('GROUPBY')) this.#group();
    else if (args.accept('SORTBY')) this.#sort();
    else if (args.accept('LIMIT')) this.#limit();
    else return false;
    if (this.steps.length <= stepsMax) return true;
    throw new SearchError(`An aggregation may have at most ${stepsMax} steps`);
  }

  #load(): void {
    if (this.steps.some(({ kind }) => kind === 'group')) {
      throw new SearchError('LOAD cannot be applied after projectors or reducers');
    }
    if (this.#args.accept('*')) {
      this.loadsAll = true;
      return;
    }
    for (const list = this.#list('LOAD'); !list.isAtEnd;) {
      const identifier = this.#property(list, 'LOAD');
      this.loads.push({ identifier, name: list.accept('AS') ? list.take('AS') : identifier });
    }
  }

  #apply(): void {
    const text = this.#text('APPLY');
    const name = this.#args.accept('AS') ? this.#text('AS') : text;
    this.steps.push({ kind: 'apply', expression: parseExpression(text), name });
  }

  #filter(): void {
    this.steps.push({ kind: 'filter', expression: parseExpression(this.#text('FILTER')) });
  }

  #group(): void {
    const keys: Bytes[] = [];
    for (const list = this.#list('GROUPBY'); !list.isAtEnd;) {
      keys.push(this.#property(list, 'GROUPBY'));
    }
    const reducers: Reducer[] = [];
    while (this.#args.accept('REDUCE')) {
      this.#countProperty();
      const name = this.#text('REDUCE');
      const operands = this.#texts('REDUCE');
      const alias = this.#args.accept('AS') ? this.#text('AS') : undefined;
      reducers.push(parseReducer(name, operands, alias));
    }
    this.steps.push({ kind: 'group', keys, reducers });
  }

  #sort(): void {
    const keys: SortKey[] = [];
    let max = 0;
    for (const list = this.#list('SORTBY'); !list.isAtEnd;) {
      // node-redis counts MAX among the arguments.
      if (list.accept('MAX')) max = list.integer('MAX');
      else if (list.keyword === 'ASC' || list.keyword === 'DESC') {
        throw badArguments('SORTBY', `Expected a property before ${list.keyword}`);
      } else {
        const name = this.#property(list, 'SORTBY');
        keys.push({ name, isDescending: !list.accept('ASC') && list.accept('DESC') });
      }
    }
    if (this.#args.accept('MAX')) max = this.#args.integer('MAX');
    // Builders write clauses in the order of their calls, and `LIMIT … SORTBY …` is a page of the
    // sorted rows in Redis.
    const [before, last] = [this.steps.at(-2), this.steps.at(-1)];
    const at = this.steps.length - (last?.kind === 'limit' && before?.kind !== 'sort' ? 1 : 0);
    this.steps.splice(at, 0, { kind: 'sort', keys, count: max || Number.POSITIVE_INFINITY });
  }

  #limit(): void {
    const offset = this.#args.integer('LIMIT');
    this.steps.push({ kind: 'limit', offset, count: this.#args.integer('LIMIT') });
  }

  #property(list: Arguments, option: string): Bytes {
    this.#countProperty();
    return propertyName(list.take(option));
  }

  #countProperty(): void {
    if (++this.#properties <= propertiesMax) return;
    throw new SearchError(
      `An aggregation may list at most ${propertiesMax} properties and reducers`,
    );
  }

  #list(option: string): Arguments {
    return new Arguments(this.#texts(option));
  }

  #texts(option: string): Bytes[] {
    const texts: Bytes[] = [];
    for (let count = this.#args.integer(option); count > 0; count--) texts.push(this.#text(option));
    return texts;
  }

  #text(option: string): Bytes {
    const text = this.#args.take(option);
    this.#bytes += Math.max(text.length, 1);
    if (this.#bytes <= pipelineBytesMax) return text;
    throw new SearchError(
      `The expressions and names of an aggregation may have at most ${pipelineBytesMax} bytes`,
    );
  }
}

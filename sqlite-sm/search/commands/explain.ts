// FT.EXPLAIN and FT.EXPLAINCLI. For KNN on an HNSW field, each group adds a line with its plan.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { Selection } from '../matching/selection.js';
import { explain } from '../query/explain.js';
import { parseQuery, prepareQueries } from '../query/parser.js';
import type { ParsedQuery } from '../query/syntax.js';
import type { IndexDefinition, VectorField } from '../schema/definition.js';
import type { Call } from './call.js';
import { parseSearch } from './search-arguments.js';

const planStart = 'PLAN {';

export function explainCall(args: readonly Bytes[], dialect: number, asLines: boolean): Call {
  const { index, query, options } = parseSearch(args, dialect);
  const replyOf = (text: Bytes): Reply =>
    asLines ? text.split('\n').map(bufferOf) : bufferOf(text);
  // A part is a whole reply, which is what a coordinator of release 0.13 takes it for.
  function* merge([first, ...others]: readonly Reply[]): Work<Reply> {
    const plans = others.flatMap((part) => textOf(part).split('\n').slice(-2, -1));
    yield;
    const added = plans.filter((line) => line.startsWith(planStart)).map((line) => `${line}\n`);
    return replyOf(textOf(first!) + added.join(''));
  }
  let prepared: IndexDefinition | undefined;
  function prepare(this: Call, definition: IndexDefinition): Work {
    prepared = definition;
    return prepareQueries([query], definition, options, this.group?.synonyms);
  }
  if (!/=>\s*\[\s*KNN/i.test(query)) {
    return {
      kind: 'catalog',
      index,
      merge,
      prepare,
      answer([entry]) {
        const definition = prepared ?? (JSON.parse(entry!.definition) as IndexDefinition);
        return replyOf(explain(parseQuery(query, definition, options), definition));
      },
    };
  }
  return {
    kind: 'contents',
    index,
    timeoutMs: options.timeoutMs,
    merge,
    prepare,
    plan(_, { definition }) {
      const parsed = parseQuery(query, definition, options);
      const text = explain(parsed, definition);
      const selection = selectionOf(parsed, definition);
      return {
        begin(keep) {
          selection?.begin(keep);
          return function* (view) {
            if (selection === undefined) return replyOf(text);
            return replyOf(`${text}${planStart}${yield* selection.explainNearest(view)}}\n`);
          };
        },
      };
    },
  };
}

/** Undefined if there is no choice, or the query cannot run, such as with a vector for show. */
function selectionOf(query: ParsedQuery, definition: IndexDefinition): Selection | undefined {
  const field = query.nearest && (definition.fields[query.nearest.field] as VectorField);
  try {
    return field?.algorithm === 'HNSW' ? new Selection(query, definition, undefined) : undefined;
  } catch (error) {
    if (error instanceof SearchError) return undefined;
    throw error;
  }
}

function textOf(part: Reply): Bytes {
  if (typeof part === 'string') return part;
  if (Array.isArray(part)) return part.map(textOf).join('\n');
  return (part as Buffer).toString('latin1');
}

// FILTER of FT.CREATE.

import type { Bytes } from '../base/bytes.js';
import type { Document } from '../base/document.js';
import { SearchError } from '../base/errors.js';
import type { IndexDefinition } from '../schema/definition.js';
import { compile } from './compile.js';
import { fieldsByName, keyProperty, loadedBytesMax, scalarOf } from './document-values.js';
import { parseExpression } from './parser.js';
import { RowBudget } from './row-budget.js';
import { type Cell, isTrue, ValueError } from './values.js';

const propertiesMax = 100;

/**
 * Undefined if the index has no filter. The filter may also name fields that the schema lacks. A
 * condition on a missing field is false, and a value of the wrong type makes the whole filter
 * false. It throws `SearchError` for a document that exceeds a limit.
 */
export function compileKeyFilter(
  definition: IndexDefinition,
): ((document: Document) => boolean) | undefined {
  if (definition.filter === undefined) return undefined;
  const names: Bytes[] = [];
  const budget = new RowBudget();
  const positionOf = (name: Bytes): number => {
    if (!names.includes(name) && names.push(name) > propertiesMax) {
      throw new SearchError(`A filter may name at most ${propertiesMax} fields`);
    }
    return names.indexOf(name);
  };
  const expression = parseExpression(definition.filter);
  const evaluate = compile(expression, {
    positionOf,
    parameters: new Map(),
    budget,
    toleratesMissing: !definition.isLegacy,
  });
  const fields = fieldsByName(definition);

  function cellsOf(document: Document): Cell[] {
    let bytes = 0;
    return names.map((name) => {
      if (name === keyProperty) return document.key;
      const field = fields.get(name);
      const [text] = document.read(field?.identifier ?? name);
      if (text === undefined) return undefined;
      bytes += text.length;
      if (bytes <= loadedBytesMax) return scalarOf(text, document.isJson, field, budget);
      throw new SearchError(`A filter may read at most ${loadedBytesMax} bytes of a document`);
    });
  }

  return (document) => {
    budget.reset();
    try {
      return isTrue(evaluate(cellsOf(document)));
    } catch (error) {
      if (error instanceof ValueError) return false;
      throw error;
    }
  };
}

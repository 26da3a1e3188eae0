// How the contents of a document become values.

import type { Bytes } from '../base/bytes.js';
import { unquoted } from '../base/document.js';
import { parseNumber } from '../base/numbers.js';
import type { Field, IndexDefinition } from '../schema/definition.js';
import type { RowBudget } from './row-budget.js';
import type { Scalar } from './values.js';

export const keyProperty = '__key';
export const scoreProperty = '__score';

/** The most that is read of one document, because copying it cannot be paused. */
export const loadedBytesMax = 4 * 1024 * 1024;

/** By their names, and by their identifiers where no field has that name. */
export function fieldsByName({ fields }: IndexDefinition): Map<Bytes, Field> {
  const found = new Map<Bytes, Field>();
  for (const field of fields) found.set(field.identifier, field);
  for (const field of fields) found.set(field.name, field);
  return found;
}

/** `text` is from `Document.read`. `field` is undefined if the schema does not have it. */
export function scalarOf(
  text: Bytes,
  isJson: boolean,
  field: Field | undefined,
  budget: RowBudget,
): Scalar {
  if (!isJson) return field?.type === 'NUMERIC' ? (parseNumber(text) ?? text) : text;
  switch (text[0]) {
    case '"':
      if (text.includes('\\')) budget.spendOn(text);
      return unquoted(text);
    case '[':
    case '{':
      return text;
    case 'n':
      return null;
    case 't':
      return 1;
    case 'f':
      return 0;
    default:
      return Number(text);
  }
}

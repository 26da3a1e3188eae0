// `@field:[WITHIN $shape]`, and the other relations between shapes.

import type { Work } from '../../base/work.js';
import { SearchError } from '../base/errors.js';
import { relations } from '../shapes/relations.js';
import { parseShape } from '../shapes/well-known-text.js';
import type { Fields, Reference } from './fields.js';
import { none } from './nodes.js';
import type { Scanner } from './scanner.js';
import type { Query } from './syntax.js';

/** Behind the opening bracket. Undefined, and takes nothing, if no relation follows. */
export function* readShapeClause(
  scanner: Scanner,
  fields: Fields,
  reference: Reference,
): Work<Query | undefined> {
  const relation = relations.find((each) => scanner.acceptKeyword(each));
  if (relation === undefined) return undefined;
  if (scanner.isDialect1) throw new SearchError('Syntax error: shapes need DIALECT 2 or higher');
  const { isUnindexed } = fields.typed(scanner, reference, 'GEOSHAPE')!;
  if (scanner.peekPunctuation() !== '$') throw scanner.error();
  scanner.countShape();
  const shape = yield* parseShape(scanner.parameter());
  scanner.expect(']');
  return isUnindexed ? none : { kind: 'shape', field: reference.position!, relation, shape };
}

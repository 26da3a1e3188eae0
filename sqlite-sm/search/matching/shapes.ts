// Finds the documents whose shape has a relation to that of a query. Most are decided by their box.

import type { Work } from '../../base/work.js';
import type { Segment } from '../contents/segment.js';
import type { ShapeQuery } from '../query/syntax.js';
import { boxOf } from '../shapes/geometry.js';
import { holds, prepare } from '../shapes/relations.js';
import { type Documents, difference, filtered, noDocuments, Union } from './document-sets.js';

export function* matchShapes(
  segment: Segment,
  { field, relation, shape }: ShapeQuery,
  candidates: Documents,
): Work<Documents> {
  const column = segment.shapes.get(field);
  if (column === undefined) return noDocuments;
  const all = filtered(candidates, (document) => column.has(document));
  yield;
  const [box, asked] = [boxOf(shape), prepare(shape)];
  const near = filtered(all, (document) => column.meets(document, box));
  const found = new Union();
  if (relation === 'DISJOINT') found.addAll(difference(all, near));
  for (const document of near) {
    yield;
    if (yield* holds(prepare(column.shapeOf(document)), relation, asked)) found.add(document);
  }
  return found.finish();
}

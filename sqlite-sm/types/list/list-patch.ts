// Changes a long list by the positions of its elements, as a slot move sends them: see
// `Collection.patch`. The elements keep the positions that they have at the source.

import type { Element, NumberRange } from '../../base/element.js';
import { endOf, type RowLog, tellElements } from '../../memory/element-block.js';
import { isCold, type ListNodes } from './list-nodes.js';
import { pageOf } from './list-segment.js';

export function patchNodes(
  nodes: ListNodes,
  rows: RowLog,
  removed: readonly NumberRange[],
  elements: readonly Element[],
): void {
  for (const [from, to] of removed) removePositions(nodes, rows, from, to);
  for (const block of pageOf(elements.toSorted((a, b) => a.number - b.number)).blocks) {
    const number = removePositions(nodes, rows, block.position, endOf(block));
    nodes.insert(number, nodes.make([block.bytes.subarray(block.start, block.end)]), block);
    tellElements(rows, block, 0, block.count);
  }
}

/** Returns the number that a node with these positions would have. */
function removePositions(nodes: ListNodes, rows: RowLog, from: number, to: number): number {
  const first = cutAt(nodes, from);
  const end = cutAt(nodes, to);
  if (first === end) return first;
  rows.remove(nodes.at(first).position, nodes.endOf(nodes.at(end - 1)));
  nodes.remove(first, end);
  return first;
}

/** Divides a node that reaches across the position. Returns how many nodes are before it then. */
function cutAt(nodes: ListNodes, position: number): number {
  for (;;) {
    const number = nodes.findPosition(position);
    if (number === nodes.length) return number;
    const node = nodes.at(number);
    if (node.position >= position) return number;
    if (isCold(node)) {
      const blockAt = nodes.pageOf(node).blocks.findIndex((block) => endOf(block) > position);
      nodes.thaw(number, blockAt, false);
    } else nodes.split(number, position - node.position);
  }
}

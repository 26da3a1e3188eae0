// The positions of the nodes of a long list.
//
// Between two nodes a stretch of positions is left out, for elements that are inserted there. Where
// none is left, the nodes around are moved apart: as few as have enough unused positions between
// their neighbours, so that a great many insertions at one place rewrite few rows each.

import { endOf, type RowLog, tellElements } from '../../memory/element-block.js';
import { isCold, type ListNodes } from './list-nodes.js';

/** Between two nodes. */
export const gap = 2 ** 16;
/** Where less is left between nodes, more of them are moved apart. */
export const gapMin = 2 ** 8;

/** Unused positions in front of a node. */
export function freeBefore(nodes: ListNodes, number: number): number {
  if (number === 0) return Number.POSITIVE_INFINITY;
  return nodes.at(number).position - nodes.endOf(nodes.at(number - 1));
}

export function freeBehind(nodes: ListNodes, number: number): number {
  return number === nodes.length - 1 ? Number.POSITIVE_INFINITY : freeBefore(nodes, number + 1);
}

/**
 * Spreads out the fewest nodes around this one that have enough unused positions. Returns the
 * number that it has then, because cold nodes among them become several hot ones.
 */
export function makeSpace(nodes: ListNodes, rows: RowLog, number: number): number {
  const { position } = nodes.at(number);
  let from = Math.max(0, number - 1);
  let to = thawAll(nodes, from, number + 1);
  while (gapWithin(nodes, from, to) < gapMin) {
    const width = to - from;
    from = Math.max(0, from - width);
    to = thawAll(nodes, from, Math.min(nodes.length, to + width));
  }
  const numberNow = nodes.findPosition(position);
  spread(nodes, rows, from, to);
  return numberNow;
}

/** Makes the nodes from one number up to another hot. Returns the number at which they end then. */
export function thawAll(nodes: ListNodes, from: number, to: number): number {
  const behind = nodes.length - to;
  for (let number = from; number < nodes.length - behind; number++) {
    if (isCold(nodes.at(number))) nodes.thaw(number, 0, false);
  }
  return nodes.length - behind;
}

/** The free positions around each of these nodes when all gaps are equal. */
function gapWithin(nodes: ListNodes, from: number, to: number): number {
  let free = freeBefore(nodes, from);
  for (let number = from; number < to; number++) free += freeBehind(nodes, number);
  return Math.min(gap, Math.floor(free / (to - from + 1)));
}

/** Gives hot nodes new positions with equal gaps, and writes their rows anew. */
export function spread(nodes: ListNodes, rows: RowLog, from: number, to: number): void {
  const space = gapWithin(nodes, from, to);
  let position = 0;
  if (from > 0) position = nodes.endOf(nodes.at(from - 1)) + space;
  else if (to < nodes.length) {
    position = nodes.at(to).position;
    for (let number = 0; number < to; number++) position -= nodes.at(number).count + space;
  }
  for (let number = from; number < to; number++) {
    const node = nodes.at(number);
    rows.remove(node.position, endOf(node));
    nodes.change(number, node, { position });
    position += node.count + space;
  }
  // The rows are written last, because they may take positions that other nodes have left.
  for (let number = from; number < to; number++) {
    const node = nodes.at(number);
    tellElements(rows, nodes.locate(node), 0, node.count);
  }
}

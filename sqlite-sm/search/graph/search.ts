// Finds the nearest labels that pass a filter, or leaves that to a scan.
//
// The graph is searched without the filter, so much wider as the filter is selective. Its nodes are
// then offered in order. If too few of them pass, the search is repeated with a larger ef, until
// a scan is cheaper. So a filter does not cost recall, even if it rejects all that is near.

import type { Work } from '../../base/work.js';
import { sortInSlices } from '../base/sorting.js';
import type { GraphQuery } from './estimator.js';
import { keptOf, type Near } from './graph.js';
import { type GraphIndex, idOf } from './graph-index.js';

/** Keeps the nearest labels by their exact distances. */
export interface Collector {
  /** It has as many as are wanted. */
  readonly isFull: boolean;
  /** It takes none that is farther away. */
  readonly limit: number;
  /** `isRepeated`: it has the same vector as the label before. Returns whether a pause is due. */
  offer(label: number, isRepeated: boolean): boolean;
  /** `offer` has thrown this. Waits until it can be repeated, or throws it again. */
  awaitOffer?(thrown: unknown, following: Uint32Array): Work;
  clear(): void;
  /** These are about to be offered. */
  prefetch?(labels: Uint32Array): void;
}

export interface Wanted {
  readonly count: number;
  /** EF_RUNTIME: the candidates of a search without a filter. */
  readonly ef: number;
  /** So many vectors pass the filter, at most. A scan compares them all. */
  readonly matchCount: number;
  /** Use the graph even if a scan seems cheaper. */
  readonly prefersGraph: boolean;
}

/** Its recall is above 0.95 on usual data. */
export const defaultEf = 100;
/** Keeping more nodes in order takes longer than comparing them. */
const efMax = 8192;
/** A unit of ef takes as long as scanning so many vectors. */
const scannedPerEf = 12;
const prefetchedMax = 32;
const followingMax = 512;
/** The owners of a node are listed without a pause. */
const equalVectorsMax = 16_384;

/** The ef of the first attempt. Undefined: a scan is cheaper. */
export function plannedEf(index: GraphIndex, wanted: Wanted): number | undefined {
  const { count, matchCount } = wanted;
  const ef = Math.round(Math.max(wanted.ef, count) * Math.max(1, index.nodeCount / matchCount));
  return isCheap(index, wanted, ef) ? ef : undefined;
}

function isCheap(index: GraphIndex, { matchCount, prefersGraph }: Wanted, ef: number): boolean {
  const cost = ef * scannedPerEf * index.graphs.length + index.unlinkedCount;
  return ef <= efMax && (prefersGraph || cost < matchCount);
}

/** Returns false, with an empty collector, if the caller has to scan. */
export function* searchGraphs(
  index: GraphIndex,
  query: GraphQuery,
  wanted: Wanted,
  collector: Collector,
): Work<boolean> {
  let ef = plannedEf(index, wanted) ?? Number.POSITIVE_INFINITY;
  for (; isCheap(index, wanted, ef); ef *= 4) {
    const found = yield* nearestOfAll(index, query, ef);
    const likely = index.firstLabelsOf(found, Math.min(wanted.count + 2, prefetchedMax));
    collector.prefetch?.(likely);
    const usedCount = yield* offerInOrder(index, query, found, collector);
    // What is wanted lies well within the ef, as it would without a filter.
    if (usedCount * Math.max(1, wanted.ef / wanted.count / 2) <= keptOf(ef)) return true;
    collector.clear();
    if (found.length < ef) break;
  }
  return false;
}

function* nearestOfAll(index: GraphIndex, query: GraphQuery, ef: number): Work<Near[]> {
  const { graphs } = index;
  let all: Near[] = [];
  for (const graph of graphs) all = all.concat(yield* graph.nearest(query, ef));
  const isSorted = all.every((near, at) => at === 0 || all[at - 1]!.estimate < near.estimate);
  if (isSorted) return all.slice(0, keptOf(ef));
  const sorted = yield* sortInSlices(all, (a, b) => a.estimate - b.estimate || a.node - b.node);
  const isNew = (near: Near, at: number): boolean =>
    near.node !== sorted[at - 1]?.node || near.graph !== sorted[at - 1]!.graph;
  return sorted.filter(isNew).slice(0, keptOf(ef));
}

/**
 * Stops at a node that is too far even if its estimate is wrong. Returns how many nodes it took to
 * fill the collector, or infinity if there is no such node.
 */
function* offerInOrder(
  index: GraphIndex,
  query: GraphQuery,
  found: readonly Near[],
  collector: Collector,
): Work<number> {
  let usedCount = 0;
  for (let rank = 0; rank < found.length; rank++) {
    const { graph, node, estimate } = found[rank]!;
    if (!collector.isFull) usedCount++;
    if (collector.limit < Number.POSITIVE_INFINITY) {
      const error = graph.pages.errorOf(node);
      if (estimate - index.quantizer.marginOf(query, estimate, error) > collector.limit)
        return usedCount;
    }
    const labels = index.labelsOf(idOf(graph, node), equalVectorsMax);
    if (labels === undefined) break;
    for (let at = 0; at < labels.length;) {
      try {
        if (collector.offer(labels[at]!, at > 0)) yield;
        at++;
      } catch (thrown) {
        if (collector.awaitOffer === undefined) throw thrown;
        yield* collector.awaitOffer(thrown, index.firstLabelsOf(found.slice(rank), followingMax));
      }
    }
  }
  return Number.POSITIVE_INFINITY;
}

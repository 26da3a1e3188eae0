import type { Element } from '../../base/element.js';
import type { Work } from '../../base/work.js';
import type { Large } from '../../memory/large-values.js';
import type { Nearest } from './nearest.js';

/**
 * The graph that a replica has built for a set (search/replica/set-indexer.ts). It is no part of
 * the state, so only reads outside scripts and transactions may use it.
 */
export interface SetGraph {
  /** Offers the elements that are probably the nearest. */
  offerNearest(nearest: Nearest, ef: number | undefined): Work;
  /** For each level from 0 on, the numbers of its neighbours. Undefined if it is not linked yet. */
  neighboursOf(element: Element): number[][] | undefined;
}

/** By the rows of a set, but not by a copy: gives the graph for a search of its present state. */
export const setGraphs = new WeakMap<Large, () => SetGraph>();

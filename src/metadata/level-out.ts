// Evens out replicas or leaderships among servers with few moves.
//
// Every server is to have as many as any other, or one more. A server with more gives to one with
// fewer by the shortest chain of moves. Mostly this is a single move. Where no item may go from the
// first server to the last, one goes to a third server, which passes on another item. When no chain
// is left, the distribution cannot be improved.

export interface Move<Item> {
  readonly item: Item;
  readonly source: number;
  readonly target: number;
}

/**
 * `loads`: the items on each server, by its number. `targetsOf`: the servers to which an item may
 * move at the present loads; it may include its own server. The moves are returned in the order in
 * which they are to be made. Whole chains are added until there are `movesMax` moves.
 */
export function levelOut<Item>(
  loads: ReadonlyMap<number, readonly Item[]>,
  targetsOf: (item: Item) => Iterable<number>,
  onMoved: (move: Move<Item>) => void = () => {},
  movesMax = Number.POSITIVE_INFINITY,
): Move<Item>[] {
  const current = new Map([...loads].map(([server, items]) => [server, new Set(items)]));
  const moves: Move<Item>[] = [];
  /** Servers from which no item can move to where it is needed. */
  const stuck = new Set<number>();
  while (moves.length < movesMax) {
    const fullest = fullestOf(current, stuck);
    if (fullest.length === 0) break;
    const chain = shortestChain(current, fullest, targetsOf);
    if (chain === undefined) {
      for (const server of fullest) stuck.add(server);
      continue;
    }
    // Start at the end of the chain: each server gives before it receives, so no item is ever in
    // two places.
    for (const move of chain.toReversed()) {
      current.get(move.source)!.delete(move.item);
      current.get(move.target)!.add(move.item);
      onMoved(move);
      moves.push(move);
    }
  }
  return moves;
}

/**
 * The servers with the most items, unless they have at most one more than the servers with the
 * fewest.
 */
function fullestOf<Item>(
  loads: ReadonlyMap<number, ReadonlySet<Item>>,
  stuck: ReadonlySet<number>,
): number[] {
  let fullest: number[] = [];
  let most = 0;
  let fewest = Number.POSITIVE_INFINITY;
  for (const [server, { size }] of loads) {
    fewest = Math.min(fewest, size);
    if (stuck.has(server) || size < most) continue;
    if (size > most) fullest = [];
    most = size;
    fullest.push(server);
  }
  return most > fewest + 1 ? fullest : [];
}

/**
 * Searches breadth first, from the fullest servers to any server that has at least two items less.
 */
function shortestChain<Item>(
  loads: ReadonlyMap<number, ReadonlySet<Item>>,
  fullest: readonly number[],
  targetsOf: (item: Item) => Iterable<number>,
): Move<Item>[] | undefined {
  const most = loads.get(fullest[0]!)!.size;
  const reachedBy = new Map<number, Move<Item> | undefined>();
  for (const server of fullest) reachedBy.set(server, undefined);
  const queue = [...fullest];
  for (const source of queue) {
    let best: Move<Item> | undefined;
    for (const item of loads.get(source)!) {
      for (const target of targetsOf(item)) {
        const size = loads.get(target)?.size;
        if (size === undefined || reachedBy.has(target)) continue;
        const move = { item, source, target };
        reachedBy.set(target, move);
        queue.push(target);
        const isLow = size <= most - 2;
        if (isLow && (best === undefined || size < loads.get(best.target)!.size)) best = move;
      }
    }
    if (best !== undefined) return chainTo(best, reachedBy);
  }
  return undefined;
}

function chainTo<Item>(
  last: Move<Item>,
  reachedBy: ReadonlyMap<number, Move<Item> | undefined>,
): Move<Item>[] {
  const chain = [last];
  for (let move = reachedBy.get(last.source); move !== undefined;) {
    chain.unshift(move);
    move = reachedBy.get(move.source);
  }
  return chain;
}

// Spreads each server's leaders over its threads. A replica cannot change its thread, so servers
// exchange leaderships instead:
//
//   server 1   thread 1: A B   thread 2: -            thread 1: B   thread 2: C
//   server 2   thread 1: -     thread 2: C D    ─▶    thread 1: A   thread 2: D
//
// A chain of transfers ends at its first server or at one with fewer leaders, so servers stay
// balanced. It also lowers the sum of the squared thread loads, so repeated plans terminate.

import type { Move } from './level-out.js';

/** The groups on each thread of a server. Empty for a server with one thread. */
export type ThreadGroups = readonly (readonly number[])[];

interface Thread<Item> {
  readonly server: number;
  readonly groups: readonly number[];
  readonly led: Item[];
}

/**
 * One chain of moves, or none. `loads` and `targetsOf` are those of `levelOut`. A part of a chain
 * would unbalance the servers, so `movesMax` must be what the caller can do at once.
 */
export function levelThreads<Item extends { readonly group: number }>(
  loads: ReadonlyMap<number, readonly Item[]>,
  targetsOf: (item: Item) => Iterable<number>,
  threadGroups: (server: number) => ThreadGroups,
  movesMax: number,
): Move<Item>[] {
  const threads = new Map<number, Thread<Item>[]>();
  for (const [server, items] of loads) {
    const used = threadGroups(server).filter((groups) => groups.length > 0);
    const own = (used.length > 0 ? used : [[]]).map((groups) => ({ server, groups, led: [] }));
    for (const item of items) threadOf<Item>(own, item.group).led.push(item);
    threads.set(server, own);
  }
  const transfersFrom = ({ server: source, led }: Thread<Item>): Move<Item>[] =>
    led
      .flatMap((item) => [...targetsOf(item)].map((target) => ({ item, source, target })))
      .filter(({ target }) => target !== source && threads.has(target));
  for (const first of [...threads.values()].flat()) {
    const isLow = ({ led }: Thread<Item>): boolean => led.length <= first.led.length - 2;
    if (!threads.get(first.server)!.some(isLow)) continue;
    const mayGain = (server: number): boolean =>
      server === first.server || loads.get(server)!.length < loads.get(first.server)!.length;
    const isEnd = (thread: Thread<Item>): boolean => isLow(thread) && mayGain(thread.server);
    const chain = shortestChain(first, threads, transfersFrom, isEnd);
    if (chain !== undefined && chain.length <= movesMax) return chain;
  }
  return [];
}

function threadOf<Item>(threads: readonly Thread<Item>[], group: number): Thread<Item> {
  return threads.find(({ groups }) => groups.includes(group)) ?? threads[0]!;
}

/** Searches breadth first. In a chain, a thread gains at most one leader and loses at most one. */
function shortestChain<Item extends { readonly group: number }>(
  first: Thread<Item>,
  threads: ReadonlyMap<number, readonly Thread<Item>[]>,
  transfersFrom: (thread: Thread<Item>) => readonly Move<Item>[],
  isEnd: (thread: Thread<Item>) => boolean,
): Move<Item>[] | undefined {
  const chains = new Map<Thread<Item>, Move<Item>[]>([[first, []]]);
  for (const [source, chain] of chains) {
    for (const move of transfersFrom(source)) {
      const siblings = threads.get(move.target)!;
      const target = threadOf(siblings, move.item.group);
      if (isEnd(target)) return [...chain, move];
      // That server passes on a leader of the same thread, or of a busier one.
      const next = siblings.filter(
        (each) => each === target || each.led.length > target.led.length,
      );
      for (const each of next.filter((one) => !chains.has(one))) chains.set(each, [...chain, move]);
    }
  }
  return undefined;
}

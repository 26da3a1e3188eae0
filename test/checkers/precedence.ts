// Which operation must come before which. One order of them all exists unless there is a cycle.

import { describeOperation, type Operation } from './operation.js';

/** An operation, or a moment at which one has returned. */
interface Vertex {
  readonly operation: Operation | undefined;
  readonly later: Edge[];
  readonly earlier: Edge[];
}

interface Edge {
  readonly from: Vertex;
  readonly to: Vertex;
  readonly reason: string;
}

export class Precedence {
  readonly #vertices = new Map<Operation, Vertex>();
  readonly #moments: Vertex[] = [];

  /** What has returned comes before what is called afterwards. */
  constructor(operations: readonly Operation[]) {
    for (const operation of operations) this.#vertices.set(operation, vertexOf(operation));
    const returned = operations
      .filter(({ returnedAt }) => returnedAt !== undefined)
      .toSorted((a, b) => a.returnedAt! - b.returnedAt!);
    // A chain of moments needs three edges for an operation, and not one for each pair.
    const reason = 'returned before this was called';
    for (const operation of operations.toSorted((a, b) => a.invokedAt - b.invokedAt)) {
      const moments = this.#moments;
      while ((returned[moments.length]?.returnedAt ?? operation.invokedAt) < operation.invokedAt) {
        const moment = vertexOf(undefined);
        link(this.#vertices.get(returned[moments.length]!)!, moment, reason);
        if (moments.length > 0) link(moments.at(-1)!, moment, reason);
        moments.push(moment);
      }
      if (moments.length > 0) link(moments.at(-1)!, this.#vertices.get(operation)!, reason);
    }
  }

  /** `reason` says what the earlier one did, and calls the later one "this". */
  add(earlier: Operation, later: Operation, reason: string): void {
    if (earlier !== later) link(this.#vertices.get(earlier)!, this.#vertices.get(later)!, reason);
  }

  /** In words. Undefined: there is none. */
  findCycle(): string | undefined {
    const left = this.#withoutBeginnings();
    const [first] = left;
    if (first === undefined) return undefined;
    // Each that is left has another one before it, so the way back comes to a cycle.
    const seen = new Set<Vertex>();
    let vertex = first;
    while (!seen.has(vertex) || vertex.operation === undefined) {
      seen.add(vertex);
      vertex = vertex.earlier.find(({ from }) => left.has(from))!.from;
    }
    const lines = shortestCycleThrough(vertex)
      .filter(({ to }) => to.operation !== undefined)
      .map(({ to, reason }) => `    ${reason}:\n  ${describeOperation(to.operation!)}`);
    const heading = 'No order explains these operations:';
    return [heading, `  ${describeOperation(vertex.operation)}`, ...lines].join('\n');
  }

  /** What is left when those that nothing comes before are taken away, again and again. */
  #withoutBeginnings(): ReadonlySet<Vertex> {
    const left = new Set([...this.#vertices.values(), ...this.#moments]);
    const counts = new Map([...left].map((vertex) => [vertex, vertex.earlier.length]));
    const free = [...left].filter(({ earlier }) => earlier.length === 0);
    for (const vertex of free) {
      left.delete(vertex);
      for (const { to } of vertex.later) {
        counts.set(to, counts.get(to)! - 1);
        if (counts.get(to) === 0) free.push(to);
      }
    }
    return left;
  }
}

function vertexOf(operation: Operation | undefined): Vertex {
  return { operation, later: [], earlier: [] };
}

function link(from: Vertex, to: Vertex, reason: string): void {
  const edge = { from, to, reason };
  from.later.push(edge);
  to.earlier.push(edge);
}

function shortestCycleThrough(start: Vertex): readonly Edge[] {
  const reachedBy = new Map<Vertex, Edge>();
  const reached = [start];
  for (const vertex of reached) {
    for (const edge of vertex.later) {
      if (reachedBy.has(edge.to)) continue;
      reachedBy.set(edge.to, edge);
      reached.push(edge.to);
    }
  }
  const cycle = [reachedBy.get(start)!];
  while (cycle[0]!.from !== start) cycle.unshift(reachedBy.get(cycle[0]!.from)!);
  return cycle;
}

// Looks ahead in a stream that can be read only once.

export type Chunks<Chunk> = AsyncGenerator<Chunk, void, void>;

/** Returns the first chunks, with at least `size` in total if there are enough, and all chunks. */
export async function peek<Chunk extends { readonly length: number }>(
  chunks: Chunks<Chunk>,
  size: number,
  sizeOf = (chunk: Chunk): number => chunk.length,
): Promise<[first: Chunk[], all: Chunks<Chunk>]> {
  const first: Chunk[] = [];
  for (let total = 0; total < size;) {
    const next = await chunks.next();
    if (next.done) break;
    first.push(next.value);
    total += sizeOf(next.value);
  }
  async function* all(): Chunks<Chunk> {
    while (first.length > 0) yield first.shift()!;
    yield* chunks;
  }
  return [[...first], all()];
}

export function countNewlines(text: string): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count++;
  return count;
}

import { batchBytes, batchKeys } from '../../migration/import/endpoint.js';

/** Takes no item before it is needed, so only one batch is in memory. */
export function* batchesOf<Item>(
  items: Iterable<Item>,
  bytesOf: (item: Item) => number,
): Generator<Item[], void, void> {
  const batch: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    bytes += bytesOf(item);
    batch.push(item);
    if (batch.length < batchKeys && bytes < batchBytes) continue;
    yield batch.splice(0);
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}

// Finds documents in lists that are sorted by document.

/** The first position from `from` on whose document is at least `document`, or `end`. */
export function seek(list: Uint16Array, from: number, end: number, document: number): number {
  let low = from;
  let step = 1;
  while (low + step <= end && list[low + step - 1]! < document) {
    low += step;
    step *= 2;
  }
  let high = Math.min(low + step - 1, end);
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (list[middle]! < document) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The first position of the document among the first `count`; -1 if it is not there. */
export function positionOf(list: Uint16Array, document: number, count = list.length): number {
  // Most lists have every document once.
  const isThere = document < count && list[document] === document;
  if (isThere && (document === 0 || list[document - 1] !== document)) return document;
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (list[middle]! < document) low = middle + 1;
    else high = middle;
  }
  return low < count && list[low] === document ? low : -1;
}

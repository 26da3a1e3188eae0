export const k1 = 1.2;
export const b = 0.75;

export function idfOf(documentCount: number, count: number): number {
  return Math.log(1 + (Math.max(0, documentCount - count) + 0.5) / (count + 0.5));
}

/** `length`: that of the document, divided by the average. */
export function bm25(factor: number, frequency: number, length: number): number {
  return factor * frequency * ((k1 + 1) / (frequency + k1 * (1 - b + b * length)));
}

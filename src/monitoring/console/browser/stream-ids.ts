// The time in the id of a stream's message.

/** Applications may choose ids of their own, such as a count. Only these are taken for times. */
const [earliestMs, latestMs] = [Date.UTC(2001, 0), Date.UTC(2200, 0)];

/** The id, and its time in the browser's zone and language if it is one. */
export function idText(id: string, separator: string): string {
  const ms = Number.parseInt(id, 10);
  return ms >= earliestMs && ms < latestMs ? id + separator + new Date(ms).toLocaleString() : id;
}

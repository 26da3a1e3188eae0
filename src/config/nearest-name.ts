// Suggests a name that may have been meant by an unknown one.

/** The end of a sentence that says that the name is unknown. */
export function suggestion(name: string, known: Iterable<string>): string {
  const nearest = nearestName(name, known);
  return nearest === undefined ? '' : ` (did you mean ${nearest}?)`;
}

/** The most similar known name; undefined when none is similar enough. */
export function nearestName(name: string, known: Iterable<string>): string | undefined {
  let nearest: string | undefined;
  let fewest = Number.POSITIVE_INFINITY;
  for (const candidate of known) {
    // `election-timeout` for `election-timeout-ms`: a whole word is missing.
    const isPart = isBeginning(name, candidate) || isBeginning(candidate, name);
    const edits = isPart ? 1 : editDistance(name, candidate);
    const isLike = edits <= Math.max(1, Math.floor(name.length / 4));
    if (!isLike || edits >= fewest) continue;
    nearest = candidate;
    fewest = edits;
  }
  return nearest;
}

/** Whether `part` consists of the first words of `whole`. */
function isBeginning(part: string, whole: string): boolean {
  return whole.startsWith(part) && /^[-_]/.test(whole.slice(part.length));
}

/** Counts inserted, removed, replaced and swapped letters. */
function editDistance(one: string, other: string): number {
  let before: number[] = [];
  let previous = Array.from({ length: other.length + 1 }, (_, at) => at);
  for (let row = 1; row <= one.length; row += 1) {
    const current = [row];
    for (let column = 1; column <= other.length; column += 1) {
      const isSame = one[row - 1] === other[column - 1];
      let edits = Math.min(
        previous[column]! + 1,
        current[column - 1]! + 1,
        previous[column - 1]! + (isSame ? 0 : 1),
      );
      const isExchange = one[row - 1] === other[column - 2] && one[row - 2] === other[column - 1];
      if (isExchange) edits = Math.min(edits, before[column - 2]! + 1);
      current.push(edits);
    }
    before = previous;
    previous = current;
  }
  return previous[other.length]!;
}

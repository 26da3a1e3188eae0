// Rows of texts in aligned columns.

/** A longer cell, such as the slots of a group after balancing, does not widen the other rows. */
const paddedWidthMax = 100;

export function table(rows: readonly (readonly string[])[]): string[] {
  const widths = rows[0]!.map((_, at) =>
    rows.reduce((width, row) => Math.max(width, row[at]!.length), 0),
  );
  return rows.map((row) =>
    row
      .map((text, at) => text.padEnd(Math.min(widths[at]!, paddedWidthMax)))
      .join('  ')
      .trimEnd(),
  );
}

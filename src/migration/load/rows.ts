// What the readers of all formats deliver.

import { UsageError } from '../../tooling/exit.js';
import { type Chunks, peek } from './chunks.js';
import type { KeyTemplate } from './key-template.js';
import { BadRow, listed, quoted, type Report } from './report.js';

/** Types and the schema are inferred from the first rows, within both of these limits. */
const sampleRows = 10_000;
const sampleCharacters = 2_000_000;
/** Without a limit, a quote that never closes would bring the rest of the file into memory. */
export const rowCharactersMax = 8 * 1024 * 1024;

export interface Row {
  /** Where it begins. */
  readonly line: number;
  readonly key: string;
  /** A JSON document, or the fields and values of a hash in turns. */
  readonly value: string | readonly string[];
}

export interface RowSource {
  readonly batches: Chunks<Row[]>;
  /** The first rows, with typed values. */
  sample(): Iterable<object>;
}

/** Returns the first rows, and all batches. The sizes of the batches do not affect the sample. */
export async function takeSample<Item>(
  batches: Chunks<Item[]>,
  charactersOf: (item: Item) => number,
): Promise<[sample: Item[], all: Chunks<Item[]>]> {
  const sizeOf = (item: Item): number =>
    Math.max(charactersOf(item), sampleCharacters / sampleRows);
  const [first, all] = await peek(batches, sampleCharacters, (items) =>
    items.reduce((sum, item) => sum + sizeOf(item), 0),
  );
  let total = 0;
  const sample = first.flat().filter((item) => {
    const fits = total < sampleCharacters;
    total += sizeOf(item);
    return fits;
  });
  return [sample, all];
}

/** Reports bad rows. They have numbers too, so that repairing one does not change later keys. */
export async function* convertRows<Item extends { readonly line: number }>(
  batches: Chunks<Item[]>,
  report: Report,
  convert: (item: Item, number: number) => Row | BadRow,
): Chunks<Row[]> {
  let number = 0;
  for await (const items of batches) {
    const rows: Row[] = [];
    for (const item of items) {
      const row = convert(item, ++number);
      if (row instanceof BadRow) report.badRow(item.line, row.reason);
      else rows.push(row);
    }
    yield rows;
  }
}

/** `missing`: a field of the template that the file lacks. Throws `UsageError`. */
export function checkTemplate(
  template: KeyTemplate | undefined,
  missing: string | undefined,
  names: Iterable<string>,
  remedy = '',
): asserts template is KeyTemplate {
  if (template !== undefined && missing === undefined) return;
  const problem =
    missing === undefined
      ? "Give --key-template with a unique field, as in 'item:{id}', or 'item:{#}' for row numbers"
      : `The field ${quoted(missing)} of --key-template is not in the file`;
  throw new UsageError(`${problem}. The file has: ${listed(names) || 'no fields'}${remedy}`);
}

export interface Counts {
  readonly storedCount: number;
  /** Keys that were there already. */
  readonly keptCount: number;
}

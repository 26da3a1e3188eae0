// Opens a CSV file: its layout, its column names and their types.

import { UsageError } from '../../../tooling/exit.js';
import { counted } from '../../export/index.js';
import type { Chunks } from '../chunks.js';
import type { KeyTemplate } from '../key-template.js';
import type { LoadArguments } from '../options.js';
import { listed, quoted, type Report } from '../report.js';
import { checkTemplate, convertRows, type RowSource, takeSample } from '../rows.js';
import { findColumn, findLayout, type Layout } from './layout.js';
import { type CsvRecord, CsvSplitter } from './records.js';
import { Table } from './table.js';

/** `head`: the start of `text`. Throws `DirectoryError`. */
export async function openCsv(
  head: string,
  text: Chunks<string>,
  template: KeyTemplate | undefined,
  args: LoadArguments,
  report: Report,
): Promise<RowSource> {
  const delimiter = args.delimiter ?? (args.format === 'tsv' ? '\t' : undefined);
  const layout = findLayout(head, template?.fields ?? [], { ...args, delimiter });
  const names = uniqueNames(args.columns?.split(',') ?? layout.header!.cells, report);
  const isMissing = (name: string): boolean => findColumn(names, name) < 0;
  const remedy = '. If that is not the header, give --header-line, --delimiter or --columns';
  checkTemplate(template, template?.fields.find(isMissing), names, remedy);
  const unknown = args.text?.find(isMissing);
  if (unknown !== undefined) {
    throw new UsageError(`--text ${quoted(unknown)} is none of the columns: ${listed(names)}`);
  }
  const isHeaderGuessed = template.fields.length === 0 && !args.headerLine && !args.columns;
  if (isHeaderGuessed && names.some((name) => Number.isFinite(Number(name)))) {
    report.warn(`the header is ${listed(names)}. If that is a row, give --columns`);
  }
  const above = head.split('\n', (layout.header?.line ?? 1) - 1);
  if (args.headerLine === undefined && above.join('').trim() !== '') {
    report.warn(
      `skipped ${counted(above.length, 'line')} above the header in line ${above.length + 1}. ` +
        'If that is wrong, give --header-line',
    );
  }
  const skipped = above.reduce((sum, line) => sum + line.length + 1, 0);
  const [sample, all] = await takeSample(recordsOf(text, skipped, layout, !args.unquoted), sizeOf);
  const table = new Table(names, layout, template, args, report);
  table.inferTypes(sample);
  return {
    batches: convertRows(all, report, (record, number) => table.rowOf(record, number)),
    sample: () => table.objectsOf(sample),
  };
}

/** `skipped`: the number of characters above the header, which need not be valid CSV. */
async function* recordsOf(
  text: Chunks<string>,
  skipped: number,
  { delimiter, header }: Layout,
  hasQuotes: boolean,
): Chunks<CsvRecord[]> {
  const splitter = new CsvSplitter(delimiter, hasQuotes, header?.line);
  const withoutHeader = (records: CsvRecord[]): CsvRecord[] =>
    records[0]?.line === header?.line ? records.slice(1) : records;
  for await (const chunk of text) {
    for (const records of splitter.add(chunk.slice(skipped), false)) yield withoutHeader(records);
    skipped = Math.max(0, skipped - chunk.length);
  }
  for (const records of splitter.add('', true)) yield withoutHeader(records);
}

function sizeOf({ cells }: CsvRecord): number {
  return cells.reduce((sum, cell) => sum + cell.length + 1, 0);
}

/** A column without a name of its own gets its position, as in `column_1` or `title_4`. */
function uniqueNames(cells: readonly string[], report: Report): string[] {
  const given = cells.map((cell) => cell.trim());
  const taken = new Set(given);
  const seen = new Set(['']);
  return given.map((name, at) => {
    if (!seen.has(name)) {
      seen.add(name);
      return name;
    }
    let unique = `${name || 'column'}_${at + 1}`;
    while (taken.has(unique)) unique += '_';
    if (name !== '') report.warn(`the repeated column ${quoted(name)} becomes ${quoted(unique)}`);
    return unique;
  });
}

// `holt import` for CSV and JSON files (docs/loading.md, docs/decisions/tools.md#the-loader). The
// file is read once:
//
//   input.ts ─▶ encoding.ts ─┬─▶ csv/ or json/ ─▶ load-rows.ts ─▶ writer.ts
//                            └─▶ load-export.ts

import v8 from 'node:v8';
import { databaseCount } from '../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../disk/index.js';
import { fieldOf } from '../../options/index.js';
import { UsageError } from '../../tooling/exit.js';
import { withReplica } from '../../tooling/with-replica.js';
import { counted } from '../export/index.js';
import { Endpoint, isError } from '../import/endpoint.js';
import { isSourceUrl } from '../import/source.js';
import { peek } from './chunks.js';
import { openCsv } from './csv/source.js';
import { decode } from './encoding.js';
import { isExportLine } from './export-lines.js';
import { inputName, readBytes } from './input.js';
import { openJson } from './json/source.js';
import { KeyFilter } from './key-filter.js';
import { KeyTemplate } from './key-template.js';
import { checkLanguage } from './language.js';
import { loadExport } from './load-export.js';
import { loadRows } from './load-rows.js';
import { type LoadArguments, loadOptions } from './options.js';
import { printable, Report } from './report.js';
import type { Counts } from './rows.js';
import { inferSchema } from './schema.js';
import { checkIndex, commandText, createIndex, type SearchIndex } from './search-index.js';

/** The format, the delimiter and the header are found in this many characters. */
const headCharacters = 256 * 1024;
/** A server without a leader answers with an error much sooner. */
const answerMs = 120_000;
const csvFlags = ['delimiter', 'header-line', 'columns', 'decimal', 'text', 'null', 'unquoted'];

/** Stores the file, or without a server only checks it. */
type Load = (holt: Endpoint | undefined, filter: KeyFilter) => Promise<Counts>;

export async function runLoad(args: LoadArguments): Promise<void> {
  // Rows in flight survive collections, to which V8 would respond with a much larger heap.
  v8.setFlagsFromString('--no-allocation-site-pretenuring');
  v8.setFlagsFromString('--heap-growing-percent=30');
  v8.setFlagsFromString('--semi-space-growth-factor=1');
  if (!(await loadFile(args, new Report(process.stdout, process.stderr)))) process.exitCode = 1;
}

/** Returns false if rows were left out, of the database or the index. Throws `DirectoryError`. */
export async function loadFile(args: LoadArguments, report: Report): Promise<boolean> {
  const filter = new KeyFilter(args.exclude, report);
  try {
    checkArguments(args);
    const load = await openFile(args, report);
    const run = async (holt?: Endpoint): Promise<boolean> => {
      if (holt !== undefined) await select(holt, args.database);
      printSummary(await load(holt, filter), filter, args, report);
      const isIndexed = !holt || !args.index || (await checkIndex(holt, args.index, report));
      return isIndexed && report.badRowCount === 0;
    };
    if (args.dryRun) return await run();
    const connect = args.connect!;
    return await withReplica(
      { ...args, connect },
      (client) => run(new Endpoint(client, connect)),
      answerMs,
    );
  } catch (error) {
    if (error instanceof DirectoryError) error.message = printable(error.message);
    throw error;
  } finally {
    report.end();
    filter.close();
    await report.drained();
  }
}

function checkArguments(args: LoadArguments): void {
  if (isSourceUrl(args.file)) {
    refuseFlags(args, Object.keys(loadOptions), 'is for CSV and JSON files. A server has --check');
  }
  refuseFlags(args, ['check', 'follow'], 'is for a running server. A file has --dry-run');
  for (const [flag, option] of Object.entries(loadOptions)) {
    const value = Reflect.get(args, fieldOf(flag));
    if (value === '' || (Array.isArray(value) && !('array' in option))) {
      throw new UsageError(`--${flag} needs one value`);
    }
  }
  if (args.index === undefined) refuseFlags(args, ['language'], 'needs --index');
  if (args.language !== undefined) checkLanguage(args.language);
  const { database = 0, headerLine = 1 } = args;
  if (!Number.isInteger(database) || database < 0 || database >= databaseCount) {
    throw new UsageError(`--database needs a number from 0 to ${databaseCount - 1}`);
  }
  if (!Number.isInteger(headerLine) || headerLine < 1) {
    throw new UsageError(
      '--header-line counts from 1. For a file without a header, give --columns',
    );
  }
}

function refuseFlags(args: LoadArguments, flags: readonly string[], reason: string): void {
  const given = flags.find((flag) => Reflect.get(args, fieldOf(flag)) !== undefined);
  if (given !== undefined) throw new UsageError(`--${given} ${reason}`);
}

/** Reads the first rows, so that most mistakes are found before anything is written. */
async function openFile(args: LoadArguments, report: Report): Promise<Load> {
  const template = args.keyTemplate === undefined ? undefined : new KeyTemplate(args.keyTemplate);
  if (args.index !== undefined && template?.prefix === '') {
    throw new UsageError("--index needs a --key-template with a prefix, as in 'book:{id}'");
  }
  const decoded = decode(readBytes(args.file, report.progress), args.encoding, report);
  const [first, text] = await peek(decoded, headCharacters);
  const head = first.join('').slice(0, headCharacters);
  const isEmpty = head.trim() === '';
  if (template === undefined && (isEmpty || isExportLine(head))) {
    refuseFlags(args, ['as', 'index', 'rows', ...csvFlags], 'needs --key-template');
    return (holt, filter) => loadExport(text, holt, filter, args, report);
  }
  if (isEmpty) throw new DirectoryError(`There are no rows in ${inputName(args.file)}`);
  if (isExportLine(head)) {
    report.warn('this looks like a file of `holt export`. To restore it, leave out --key-template');
  }
  const isJson = looksLikeJson(head, args);
  if (isJson) refuseFlags(args, csvFlags, 'is for CSV. If this is not JSON, give --format csv');
  else refuseFlags(args, ['rows'], 'is for JSON. If this is not CSV, give --format json');
  const { batches, sample } = await (isJson ? openJson : openCsv)(
    head,
    text,
    template,
    args,
    report,
  );
  let index: SearchIndex | undefined;
  if (args.index !== undefined) {
    const isHash = args.as === 'hash';
    const { schema, language } = inferSchema(sample(), isHash, report);
    index = {
      name: args.index,
      keyType: isHash ? 'HASH' : 'JSON',
      prefix: template!.prefix,
      schema,
      language: args.language ?? language,
    };
    report.print(commandText(index));
  }
  return async (holt, filter) => {
    if (holt !== undefined && index !== undefined) await createIndex(holt, index, report);
    return loadRows(batches, holt, filter, args, report);
  };
}

/** Also finds a missing password, without which a server would disconnect at a long command. */
async function select(holt: Endpoint, database = 0): Promise<void> {
  const result = (await holt.attempt([['SELECT', String(database)]]))[0]!;
  if (isError(result) && (database !== 0 || result.code !== 'NOPERM')) throw result;
}

function looksLikeJson(head: string, { format, file }: LoadArguments): boolean {
  if (format !== undefined) return format.startsWith('json');
  return /\.(json|jsonl|ndjson)(\.gz)?$/i.test(file) || /^\s*(\{\s*["}]|\[\s*[{[\]])/.test(head);
}

function printSummary(
  { storedCount, keptCount }: Counts,
  { admittedCount, excludedCount }: KeyFilter,
  { file, connect, dryRun }: LoadArguments,
  report: Report,
): void {
  report.end();
  const from = `from ${inputName(file)}`;
  if (dryRun) report.print(`would import ${counted(admittedCount, 'key')} ${from}`);
  else report.print(`imported ${counted(storedCount, 'key')} ${from} to ${connect}`);
  if (keptCount > 0) {
    report.print(`left ${counted(keptCount, 'existing key')} unchanged. --replace overwrites keys`);
  }
  if (excludedCount > 0) report.print(`left out ${counted(excludedCount, 'key')} for --exclude`);
  if (report.badRowCount > 0) report.print(`left out ${counted(report.badRowCount, 'bad row')}`);
}

// The options of `holt import` for CSV and JSON, and how such a file is told from an RDB file.

import fs from 'node:fs';
import { type ArgumentsOf, repeatable } from '../../tooling/arguments.js';
import type { ServerArguments } from '../../tooling/find-server.js';
import { textAt } from '../import/import-file.js';

/** For yargs. None has a default value, because any of them selects the loader. */
export const loadOptions = {
  'key-template': {
    type: 'string',
    describe: "The key for each row of CSV or JSON, as in 'book:{id}'. {#} counts the rows",
  },
  as: { choices: ['json', 'hash'], describe: 'What a row becomes', defaultDescription: 'json' },
  index: { type: 'string', describe: 'Infer a schema, and create a search index with this name' },
  language: {
    type: 'string',
    describe: 'With --index: the language of the texts, such as german',
    defaultDescription: 'english, unless they have Chinese, Japanese or Korean characters',
  },
  'dry-run': {
    type: 'boolean',
    describe: 'Only check a CSV or JSON file, and show its first keys',
  },
  format: {
    choices: ['csv', 'tsv', 'jsonl', 'json'],
    describe: 'The format, if it is not detected',
  },
  encoding: { type: 'string', describe: 'The encoding, such as windows-1250 or shift_jis' },
  rows: { type: 'string', describe: 'JSON: the path of the array with the rows, as in data.items' },
  delimiter: { type: 'string', describe: 'CSV: what separates the fields, if it is not detected' },
  'header-line': { type: 'number', describe: 'CSV: the line with the names of the columns' },
  columns: { type: 'string', describe: 'CSV: names to use if there is no header, as in id,title' },
  decimal: { choices: ['point', 'comma'], describe: 'CSV: the decimal mark of numbers' },
  text: repeatable('CSV: a column that stays text, even with numbers. Repeatable'),
  null: repeatable('CSV: a text that means no value, such as N/A. Repeatable'),
  unquoted: { type: 'boolean', describe: 'CSV: quotation marks are ordinary characters' },
} as const;

export type LoadOptions = ArgumentsOf<typeof loadOptions>;

export interface LoadArguments extends LoadOptions, ServerArguments {
  /** A path, or `-` for standard input. */
  readonly file: string;
  readonly replace?: boolean | undefined;
  readonly database?: number | undefined;
  readonly exclude?: readonly string[] | undefined;
}

/** `args`: as yargs returns them. Without these options, an RDB file may have any name. */
export function isForLoader(args: LoadArguments): boolean {
  if (args.file === '-' || Object.keys(loadOptions).some((name) => name in args)) return true;
  const start = startOf(args.file);
  if (start === undefined || /^(REDIS|VALKEY)\d{3}/.test(start)) return false;
  return start.startsWith('{"') || /\.(csv|tsv|json|jsonl|ndjson)(\.gz)?$/i.test(args.file);
}

/** Undefined unless it is a readable, regular file. The RDB importer then reports why. */
function startOf(file: string): string | undefined {
  try {
    return fs.statSync(file).isFile() ? textAt(file, 0, 16) : undefined;
  } catch {
    return undefined;
  }
}

// The options of a server from four sources: command line > variable > config file > default.

import fs from 'node:fs';
import { join } from 'node:path';
import { hasServer, serverDirectory } from '../datadir/index.js';
import { DirectoryError, firstLine, readFileIfExists } from '../disk/index.js';
import {
  fieldOf,
  looksLikeAddress,
  notAPathText,
  type OptionName,
  type OptionRow,
  type OptionValue,
  optionRows,
  parseOption,
  rangeText,
  redactAddress,
  type ServerOptions,
  variableOf,
} from '../options/index.js';
import { readConfigFile } from './config-file.js';
import { suggestion } from './nearest-name.js';

/** Values by option, as they were written, and a name for the source. */
export interface Source {
  readonly name: (option: string) => string;
  readonly get: (option: string) => string | undefined;
}

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Throws `DirectoryError` with name, value and range of a wrong option. `given`: the command line
 * as yargs returns it.
 */
export function resolveOptions(
  given: Readonly<Record<string, unknown>>,
  environment: Environment,
): ServerOptions {
  return optionsFrom(optionSources(given, environment));
}

/** In the order of their precedence. Throws `DirectoryError`. */
export function optionSources(
  given: Readonly<Record<string, unknown>>,
  environment: Environment,
): Source[] {
  const sources: Source[] = [
    {
      name: (option) => `--${option}`,
      get: (option) => lastText(given[option]),
    },
    // Variables from a file with CRLF line ends contain the CR.
    {
      name: variableOf,
      get: (option) => environment[variableOf(option)]?.replace(/\r$/, ''),
    },
  ];
  const path = firstGiven(sources, ['config'])?.text;
  if (path !== undefined) sources.push(sourceOf(readConfigFile(path), path));
  return sources;
}

export function sourceOf(values: ReadonlyMap<string, string>, origin: string): Source {
  return { name: (option) => `${option} in ${origin}`, get: (option) => values.get(option) };
}

export function givenText(sources: readonly Source[], option: string): string | undefined {
  return firstGiven(sources, [option])?.text;
}

/** Throws `DirectoryError`. */
export function optionsFrom(sources: readonly Source[]): ServerOptions {
  const values: Record<string, OptionValue> = {};
  for (const [name, row] of optionRows) values[fieldOf(name)] = optionValue(name, row, sources);
  const dir = serverDirectory(values.dir as string);
  // A server that an earlier release has created there keeps starting, and reports a problem.
  if (looksLikeAddress(dir) && !hasServer(dir))
    throw new DirectoryError(notAPathText('Option dir'));
  values.dir = dir;
  values.archive = redactAddress(values.archive as string);
  values.backupDir = redactAddress(values.backupDir as string);
  values.foundingFrom = redactAddress(values.foundingFrom as string);
  values.requirepass = secretOf(['requirepass', 'requirepass-file'], sources) ?? '';
  values.busSecret = secretOf(['bus-secret', 'bus-secret-file'], sources) ?? ownBusSecret(dir);
  const options = values as unknown as ServerOptions;
  assertHeartbeat(options);
  return options;
}

/**
 * Set automatically: Kubernetes sets them for a service called `holt`, in each container next to
 * it.
 */
const serviceVariable = /^HOLT_(SERVICE_(HOST|PORT.*)|PORT_\d+_.*)$/;

/** A sentence for each variable that looks like an option but is unknown, and may be misspelt. */
export function unknownVariables(environment: Environment): Map<string, string> {
  const known = [...optionRows.keys(), 'config', 'token'].map(variableOf);
  const unknown = Object.entries(environment)
    .filter(([name]) => name.startsWith('HOLT_') && !known.includes(name))
    .filter(([name, value]) => !serviceVariable.test(name) && !value?.includes('://'));
  return new Map(
    unknown.map(([name]) => [
      name,
      `${name} is not an option and has no effect${suggestion(name, known)}`,
    ]),
  );
}

interface Given {
  readonly option: string;
  readonly text: string;
  readonly source: Source;
  /** For messages. */
  readonly from: string;
}

function firstGiven(sources: readonly Source[], options: readonly string[]): Given | undefined {
  for (const source of sources) {
    for (const option of options) {
      const text = source.get(option);
      if (text !== undefined) return { option, text, source, from: source.name(option) };
    }
  }
  return undefined;
}

function optionValue(name: string, row: OptionRow, sources: readonly Source[]): OptionValue {
  const found = firstGiven(sources, [name]);
  if (found === undefined) {
    if (row.isRequired !== true) return row.default;
    throw new DirectoryError(`Option ${name} is missing: ${row.meaning}`);
  }
  try {
    return parseOption(row, found.text);
  } catch (cause) {
    throw new DirectoryError(
      `Option ${found.from} is "${found.text}", expected ${rangeText(row)}`,
      { cause },
    );
  }
}

/** When an option is given twice, yargs returns a list: the last one counts. */
function lastText(value: unknown): string | undefined {
  const last: unknown = Array.isArray(value) ? value.at(-1) : value;
  return typeof last === 'string' ? last : undefined;
}

/** The secret itself or the file that contains it, from the first source that has either. */
function secretOf(
  options: readonly [secret: OptionName, file: OptionName],
  sources: readonly Source[],
): string | undefined {
  const found = firstGiven(sources, options);
  if (found === undefined) return undefined;
  if (found.option === options[1]) return readSecret(found);
  if (found.text !== '') return found.text;
  // An empty variable, as a template leaves it, must not hide the file that is named beside it.
  const file = firstGiven([found.source], [options[1]]);
  return file === undefined || file.text === '' ? '' : readSecret(file);
}

/** A file without a secret is an error: the server would silently run unprotected. */
function readSecret({ option, text: path, from }: Given): string {
  let secret: string;
  try {
    secret = firstLine(fs.readFileSync(path));
  } catch (cause) {
    const { message } = cause as Error;
    throw new DirectoryError(`Cannot read "${path}" (${from}): ${message}`, { cause });
  }
  const refusal = (reason: string) =>
    new DirectoryError(`Cannot use "${path}" (${from}): its first line ${reason}`);
  if (secret === '') throw refusal('is empty, and must be the secret');
  if (/^#+(?:\s|$)/.test(secret)) throw refusal('is a comment, and must be the secret');
  // No client could send the password. Servers all decode a bus secret in the same way.
  if (option === 'requirepass-file' && secret.includes('\uFFFD')) throw refusal('is not UTF-8');
  return secret;
}

/** The file that `holt init` wrote. */
function ownBusSecret(directory: string): string {
  return firstLine(readFileIfExists(join(directory, 'bus-secret')) ?? Buffer.alloc(0));
}

function assertHeartbeat({ heartbeatPeriodMs, electionTimeoutMs }: ServerOptions): void {
  const most = Math.floor(electionTimeoutMs / 3);
  if (heartbeatPeriodMs <= most) return;
  throw new DirectoryError(
    `Option heartbeat-period-ms is "${heartbeatPeriodMs}", ` +
      `expected an integer from 10 to ${most}, a third of election-timeout-ms`,
  );
}

// `holt start redis.conf`: translates a configuration of Redis or Valkey into options of Holt.

import fs from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { matchesGlob } from '../../../sqlite-sm/index.js';
import { addOption, type ConfigLine, configLines, readConfigText } from '../../config/index.js';
import { identityPath } from '../../datadir/index.js';
import { DirectoryError } from '../../disk/index.js';
import { optionRows, parseOption, rangeText, redisLogLevels } from '../../options/index.js';
import { defaultDirectory } from '../data-directory.js';
import { verdictOn } from './redis-directives.js';

export interface RedisConfig {
  /** Options of Holt, and `port`. */
  readonly values: ReadonlyMap<string, string>;
  /** Lines for the operator about what was ignored. */
  readonly summary: readonly string[];
}

/** Throws a `DirectoryError` that lists all lines that Holt cannot honour. */
export function readRedisConfig(path: string): RedisConfig {
  const reader = new ConfigReader();
  reader.read(path);
  return reader.finish(path);
}

class ConfigReader {
  readonly #values = new Map<string, string>();
  readonly #ports = new Map<string, { readonly port: number; readonly where: string }>();
  readonly #ignored = new Map<string, string>();
  /** The files that are being read, outermost first. */
  readonly #open: string[] = [];
  readonly #notes: string[] = [];
  readonly #problems = new Set<string>();

  /** Redis changes to `dir`, so its other paths are relative to that. */
  get #directory(): string {
    return resolve(this.#values.get('dir') ?? '.');
  }

  read(path: string): void {
    if (this.#open.includes(resolve(path))) throw new DirectoryError(`${path} includes itself`);
    const lines = configLines(readConfigText(path), path);
    this.#open.push(resolve(path));
    for (const line of lines) {
      const problem = line.problem ?? this.#take(line);
      if (problem !== undefined) this.#problems.add(`${line.where}: ${problem}`);
    }
    this.#open.pop();
  }

  finish(path: string): RedisConfig {
    this.#choosePort();
    if (this.#problems.size > 0) {
      const head = `Cannot honour these lines of ${path}. Change or remove them:`;
      throw new DirectoryError([head, ...this.#problems].join('\n  '));
    }
    this.#resolvePaths();
    const count = this.#ignored.size;
    const examples = [...this.#ignored.keys()].slice(0, 4).join(', ') + (count > 4 ? ', …' : '');
    const settings = count === 1 ? '1 setting' : `${count} settings`;
    const ignored = `${path}: ignored ${settings} for Redis' internals (${examples})`;
    return { values: this.#values, summary: [...(count > 0 ? [ignored] : []), ...this.#notes] };
  }

  /** Returns what is wrong with the line, without values that may be secrets. */
  #take({ words, where }: ConfigLine): string | undefined {
    const name = words[0]!.toLowerCase();
    const value = words.slice(1).join(' ');
    if (name === 'include') return this.#include(resolve(this.#directory, value));
    if (name === 'port' || name === 'tls-port') {
      if (!/^\d{1,5}$/.test(value)) return `${name}: expected a number`;
      this.#ports.set(name, { port: Number(value), where });
      return undefined;
    }
    if (name === 'loglevel') {
      const level = value.toLowerCase().replace(/^nothing$/, 'error');
      return this.#takeOption(['log-level', String(redisLogLevels[level] ?? level)]);
    }
    const verdict = verdictOn(name, value);
    if (verdict === undefined) return this.#takeOption([name, ...words.slice(1)]);
    if (verdict.kind === 'ignored') this.#ignored.set(name, value);
    if (verdict.kind === 'noted') {
      this.#notes.push(`${where}: ${name} has no effect: ${verdict.reason}`);
    }
    return verdict.kind === 'refused' ? `${name}: ${verdict.reason}` : undefined;
  }

  #takeOption(words: readonly string[]): string | undefined {
    const problem = addOption(this.#values, words);
    if (problem !== undefined) return problem;
    const row = optionRows.get(words[0]!)!;
    try {
      parseOption(row, words.slice(1).join(' '));
      return undefined;
    } catch {
      return `${words[0]}: expected ${rangeText(row)}`;
    }
  }

  #include(pattern: string): string | undefined {
    try {
      for (const path of filesMatching(pattern)) this.read(path);
      return undefined;
    } catch (error) {
      return `include: ${(error as Error).message}`;
    }
  }

  #choosePort(): void {
    const [plain, secure] = [this.#ports.get('port'), this.#ports.get('tls-port')];
    if (secure === undefined || secure.port === 0) {
      if (plain?.port === 0) this.#problems.add(`${plain.where}: port 0 needs a tls-port`);
      else if (plain !== undefined) this.#values.set('port', `${plain.port}`);
    } else if (plain?.port === 0) {
      this.#values.set('port', `${secure.port}`).set('tls', 'required');
    } else {
      this.#problems.add(
        `${secure.where}: tls-port: Holt uses one port for both kinds of clients. Remove this ` +
          'line to accept TLS on `port`, or add `port 0` to require it',
      );
    }
  }

  #resolvePaths(): void {
    const directory = this.#directory;
    for (const [name, value] of this.#values) {
      if (name.endsWith('file') && value !== '') this.#values.set(name, resolve(directory, value));
    }
    if (fs.existsSync(identityPath(directory))) return;
    // Redis' files stay apart from ours.
    const own = join(directory, defaultDirectory);
    if (this.#values.has('dir')) this.#values.set('dir', own);
    const data = [
      this.#ignored.get('dbfilename') ?? 'dump.rdb',
      this.#ignored.get('appenddirname') ?? 'appendonlydir',
      this.#ignored.get('appendfilename') ?? 'appendonly.aof',
    ].find((name) => fs.existsSync(join(directory, name)));
    if (data === undefined || fs.existsSync(own)) return;
    this.#notes.push(`${join(directory, data)} is not loaded: see \`holt import --help\``);
  }
}

/** The last part of the path may have wildcards. */
function filesMatching(pattern: string): string[] {
  const [folder, name] = [dirname(pattern), basename(pattern)];
  if (!/[*?[]/.test(name)) return [pattern];
  return fs
    .readdirSync(folder)
    .filter((each) => !each.startsWith('.') && matchesGlob(Buffer.from(name), Buffer.from(each)))
    .sort()
    .map((each) => join(folder, each));
}

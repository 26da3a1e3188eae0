// `holt start redis.conf`: translates a configuration of Redis or Valkey into options of Holt.

import fs from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { matchesGlob } from '../../../sqlite-sm/internal.js';
import { addOption, type ConfigLine, configLines, readConfigText } from '../../config/index.js';
import { identityPath } from '../../datadir/index.js';
import { DirectoryError } from '../../disk/index.js';
import {
  optionRows,
  parseOption,
  rangeText,
  redisLogLevels,
  resolveUnlessAddress,
} from '../../options/index.js';
import { defaultDirectory } from '../../tooling/data-directory.js';
import { defaultUserPassword, verdictOnPassword } from './redis-default-user.js';
import { type Verdict, verdictOn, verdictOnModule } from './redis-directives.js';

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

/** Together they give the address that a node of a Redis Cluster announces to clients. */
const announcing =
  /^cluster-(preferred-endpoint-type|announce-(ip|hostname|client-ipv[46]|(client-)?(tls-)?port))$/;

interface Given {
  readonly value: string;
  readonly where: string;
}

class ConfigReader {
  readonly #values = new Map<string, string>();
  readonly #ports = new Map<string, { readonly port: number; readonly where: string }>();
  readonly #ignored = new Map<string, string>();
  readonly #announced = new Map<string, Given>();
  #isCluster = false;
  /** The rule for its password. */
  #defaultUser: Given | undefined;
  /** The files that are being read, outermost first. */
  readonly #open: string[] = [];
  readonly #notes: string[] = [];
  readonly #problems = new Set<string>();

  /** Redis changes to `dir`, so its other paths are relative to that. */
  get #directory(): string {
    return resolveUnlessAddress('.', this.#values.get('dir') ?? '.');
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
    this.#chooseAnnounced();
    this.#checkDefaultUser();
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
    if (name === 'include') return this.#include(resolve(this.#directory, value), where);
    if (name === 'port' || name === 'tls-port') {
      if (!/^\d{1,5}$/.test(value)) return `${name}: expected a number`;
      this.#ports.set(name, { port: Number(value), where });
      return undefined;
    }
    if (name === 'loglevel') {
      const level = value.toLowerCase().replace(/^nothing$/, 'error');
      return this.#takeOption(['log-level', String(redisLogLevels[level] ?? level)]);
    }
    if (name === 'availability-zone') return this.#takeOption(['zone', value]);
    if (name === 'cluster-enabled') this.#isCluster = value.toLowerCase() === 'yes';
    if (announcing.test(name)) {
      this.#announced.set(name, { value, where });
      return undefined;
    }
    const rule = name === 'user' ? defaultUserPassword(words.slice(1)) : undefined;
    if (rule !== undefined) {
      this.#defaultUser = { value: rule, where };
      return undefined;
    }
    const verdict =
      name === 'loadmodule' ? verdictOnModule(words.slice(1)) : verdictOn(name, value);
    if (verdict === undefined) return this.#takeOption([name, ...words.slice(1)]);
    return this.#follow(verdict, name, { value, where });
  }

  /** Returns the problem, if the line is refused. */
  #follow(verdict: Verdict, name: string, { value, where }: Given): string | undefined {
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

  #include(pattern: string, where: string): string | undefined {
    try {
      const paths = filesMatching(pattern);
      if (paths.length === 0) this.#notes.push(`${where}: no file matches ${pattern}`);
      for (const path of paths) this.read(path);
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

  /** As in Redis, these lines count only with `cluster-enabled yes`. */
  #chooseAnnounced(): void {
    if (!this.#isCluster) {
      for (const [name, { value }] of this.#announced) this.#ignored.set(name, value);
      return;
    }
    const endpointType = this.#announced.get('cluster-preferred-endpoint-type')?.value;
    const hostname = endpointType?.toLowerCase() === 'hostname' ? ['hostname'] : [];
    const tls = this.#values.get('tls') === 'required' ? ['client-tls-port', 'tls-port'] : [];
    const candidates = {
      'announce-host': [...hostname, 'client-ipv4', 'client-ipv6', 'ip'],
      'announce-base-port': [...tls, 'client-port', 'port'],
    };
    for (const [option, names] of Object.entries(candidates)) {
      const given = names
        .map((name) => this.#announced.get(`cluster-announce-${name}`))
        .find((each) => each !== undefined && each.value !== '' && each.value !== '0');
      if (given === undefined || this.#values.has(option)) continue;
      const problem = this.#takeOption([option, given.value]);
      if (problem !== undefined) this.#problems.add(`${given.where}: ${problem}`);
      else this.#notes.push(`${given.where}: used as ${option} ${given.value}`);
    }
  }

  #checkDefaultUser(): void {
    if (this.#defaultUser === undefined) return;
    const { value: rule, where } = this.#defaultUser;
    if (rule.startsWith('>') && !this.#values.get('requirepass')) {
      this.#values.set('requirepass', rule.slice(1));
    }
    const verdict = verdictOnPassword(rule, this.#values.get('requirepass') ?? '');
    const problem = this.#follow(verdict, 'user', this.#defaultUser);
    if (problem !== undefined) this.#problems.add(`${where}: ${problem}`);
  }

  #resolvePaths(): void {
    const directory = this.#directory;
    for (const [name, value] of this.#values) {
      if (name.endsWith('file') && value !== '') {
        this.#values.set(name, resolveUnlessAddress(directory, value));
      }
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

const wildcard = /[*?[]/;

/** As in Redis, a pattern may match nothing, but a plain path has to exist. */
function filesMatching(pattern: string): string[] {
  if (!wildcard.test(pattern) || fs.existsSync(pattern)) return [pattern];
  const name = basename(pattern);
  return filesMatching(dirname(pattern))
    .filter((folder) => fs.existsSync(`${folder}/.`))
    .flatMap((folder) =>
      fs
        .readdirSync(folder)
        .filter((each) => name.startsWith('.') || !each.startsWith('.'))
        .filter((each) => matchesGlob(Buffer.from(name), Buffer.from(each)))
        .sort()
        .map((each) => join(folder, each)),
    );
}

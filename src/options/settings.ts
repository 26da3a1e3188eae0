// The options of a running server: CONFIG GET shows them and CONFIG SET changes them.
//
// Each port has a copy, because replicas share nothing. A change at one port is published, and
// comes back to that port in the same way as to the others:
//
//   CONFIG SET ─▶ set ─▶ publish ─▶ Server ─▶ take, at the proxy and at every replica

import { type ErrorReply, errorReply } from '../../resp/internal.js';
import { exposedHost, parseBind } from './bind-addresses.js';
import { OptionSearch } from './option-search.js';
import { OptionValueError, parseOption } from './option-values.js';
import {
  fieldOf,
  type OptionName,
  type OptionRow,
  type OptionValue,
  optionRows,
  type ServerOptions,
} from './options.js';
import {
  olderNames,
  type RedisParameter,
  redisLogLevels,
  redisParameters,
} from './redis-parameters.js';
import { tlsObstacleOf } from './tls-options.js';

export type SettingsChange = Readonly<Partial<ServerOptions>>;

/** Returns the option and the reason when this server must not have the change. */
export type SettingCheck = (
  change: SettingsChange,
  present: ServerOptions,
) => { readonly option: OptionName; readonly reason: string } | undefined;

/** Parameters that differ between the ports, as CONFIG GET shows them. */
export type PortParameters = Readonly<Record<'cluster-enabled' | 'port' | 'replicaof', string>>;

export interface SettingsHooks {
  readonly check?: SettingCheck;
  /** Sends a change to every port of the server. By default there is only this one. */
  readonly publish?: (change: SettingsChange) => void;
}

export class Settings {
  /**
   * The present values. Read them again for each use, because CONFIG SET changes them. They include
   * what clients have set of `redisParameters`.
   */
  readonly values: ServerOptions;
  readonly #hooks: SettingsHooks;

  constructor(options: ServerOptions, hooks: SettingsHooks = {}) {
    this.values = { ...options };
    this.#hooks = hooks;
  }

  /**
   * Takes options that were set at a port of this server. Returns those that had other values here;
   * undefined when there are none.
   */
  take(options: SettingsChange): SettingsChange | undefined {
    const now: Readonly<Record<string, OptionValue>> = this.values;
    const change = Object.entries(options).filter(([field, value]) => now[field] !== value);
    if (change.length === 0) return undefined;
    Object.assign(this.values, Object.fromEntries(change));
    return Object.fromEntries(change);
  }

  /** For CONFIG GET, with the values of this moment. */
  search(ofPort: PortParameters): OptionSearch {
    return new OptionSearch(this.#shown(ofPort));
  }

  /** As CONFIG GET shows it. Not for a parameter of a port. */
  textOf(name: string): string | undefined {
    return this.#shown({}).get(name);
  }

  #shown(ofPort: Partial<PortParameters>): Map<string, string> {
    const now: Readonly<Record<string, OptionValue>> = this.values;
    const shown = new Map<string, string>();
    for (const [name, row] of [...redisParameters, ...optionRows]) {
      if (row.isHidden !== true) shown.set(name, String(now[fieldOf(name)] ?? row.default));
    }
    for (const [name, value] of Object.entries(ofPort)) shown.set(name, value);
    for (const [older, name] of olderNames) shown.set(older, shown.get(name)!);
    shown.set(redisLogLevel, wordOf(this.values.logLevel));
    return new Map([...shown].sort(([one], [other]) => (one < other ? -1 : 1)));
  }

  /** Sets `name value …`: all of them, or none with the error of Redis. */
  set(words: readonly string[]): ErrorReply | undefined {
    const parsed = this.parse(words);
    if ('refusal' in parsed) return parsed.refusal;
    this.publish(parsed.change);
    return undefined;
  }

  publish(change: SettingsChange): void {
    const { publish } = this.#hooks;
    if (publish === undefined) this.take(change);
    else publish(change);
  }

  /** Changes nothing yet. */
  parse(
    words: readonly string[],
  ): { readonly change: SettingsChange } | { readonly refusal: ErrorReply } {
    const names: string[] = [];
    for (let at = 0; at < words.length; at += 2) {
      const name = nameOf(words[at]!);
      const row = rowOf(name);
      if (row === undefined) {
        const text = `ERR Unknown option or number of arguments for CONFIG SET - '${words[at]}'`;
        return { refusal: errorReply(text) };
      }
      const obstacle = obstacleOf(name, row);
      if (obstacle !== undefined) return { refusal: failed(words[at]!, obstacle) };
      if (names.includes(name)) {
        return { refusal: failed(words[at]!, 'duplicate parameter') };
      }
      names.push(name);
    }
    const change: Record<string, OptionValue> = {};
    for (const [at, name] of names.entries()) {
      try {
        const present = this.values[fieldOf(name)];
        change[fieldOf(name)] = parse(name, words[at * 2]!, words[at * 2 + 1]!, present);
      } catch (error) {
        if (!(error instanceof OptionValueError)) throw error;
        return { refusal: failed(words[at * 2]!, error.message) };
      }
    }
    const refusal = this.#hooks.check?.(change, this.values);
    return refusal === undefined ? { change } : { refusal: failed(refusal.option, refusal.reason) };
  }
}

/**
 * A change must not lead to what a start would refuse: a server that other machines can reach needs
 * a password, and there cannot be more clients than the system allows.
 */
export function checkFor(bind: string, clientsMax: number): SettingCheck {
  const exposed = exposedHost(parseBind(bind));
  return (change, present) => {
    const { requirepass, maxclients = 0, tls, tlsAuthClients, tlsAuthClientsUser } = change;
    if ((tls ?? tlsAuthClients ?? tlsAuthClientsUser) !== undefined) {
      const obstacle = tlsObstacleOf({ ...present, ...change });
      if (obstacle !== undefined) return obstacle;
    }
    if (requirepass === '' && exposed !== undefined) {
      const reason = `a server that listens on ${exposed} needs a password`;
      return { option: 'requirepass', reason };
    }
    if (maxclients <= clientsMax) return undefined;
    const reason = 'The operating system is not able to handle the specified number of clients';
    return { option: 'maxclients', reason: `${reason}, try with ${clientsMax}` };
  };
}

const redisLogLevel = 'loglevel';

/** The first of the Redis words that stand for this level. */
function wordOf(level: ServerOptions['logLevel']): string {
  const found = Object.entries(redisLogLevels).find(([, known]) => known === level);
  return found === undefined ? 'warning' : found[0];
}

/** The name under which the parameter is stored. */
function nameOf(given: string): string {
  const name = given.toLowerCase();
  return name === redisLogLevel ? 'log-level' : (olderNames.get(name) ?? name);
}

function rowOf(name: string): OptionRow | RedisParameter | undefined {
  const row = optionRows.get(name) ?? redisParameters.get(name);
  return row?.isHidden === true ? undefined : row;
}

/** The reason why the parameter cannot be set at all. */
function obstacleOf(name: string, row: OptionRow | RedisParameter): string | undefined {
  const immutable = "can't set immutable config";
  if ('takes' in row) return row.takes === 'nothing' ? immutable : undefined;
  return row.isMutable === true ? undefined : `${immutable}: start the server with --${name}`;
}

/** Throws `OptionValueError`. */
function parse(
  name: string,
  given: string,
  text: string,
  present: OptionValue | undefined,
): OptionValue {
  if (given.toLowerCase() === redisLogLevel) {
    const choices = Object.keys(redisLogLevels);
    const word = parseOption({ type: 'choice', choices, default: '', meaning: '' }, text);
    return redisLogLevels[word]!;
  }
  const row = rowOf(name)!;
  const value = parseOption(row, text, present);
  if ('takes' in row && row.takes === 'same' && value !== row.default) {
    throw new OptionValueError(`it is always "${row.default}" here. ${row.meaning}`);
  }
  return value;
}

function failed(name: string, reason: string): ErrorReply {
  return errorReply(`ERR CONFIG SET failed (possibly related to argument '${name}') - ${reason}`);
}

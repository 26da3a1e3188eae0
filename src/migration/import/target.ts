// Writes keys and libraries to Holt, and lists those that it cannot store.

import { isEmptyCollection, LargeValue, type RdbKey } from '../../../sqlite-sm/internal.js';
import { AdminReplyError } from '../../cluster/index.js';
import { DirectoryError } from '../../disk/index.js';
import { type Dumped, type Endpoint, isError, type Result, type Words } from './endpoint.js';
import { restoreBytesMax, storeInPieces } from './in-pieces.js';

export type Key = Dumped & Pick<RdbKey, 'db' | 'name' | 'idleSeconds' | 'frequency'>;

/** The version and the checksum. */
const footerBytes = 10;
/** The most bytes of a name that a message shows. */
const shownBytesMax = 100;
const plainNameBytesMax = 1024;
const batchesAhead = 2;

export class Target {
  restored = 0;
  /** Keys that were there already. */
  kept = 0;
  emptyCount = 0;
  libraries = 0;
  /** The first key whose field times were lowered. */
  clamped: Pick<Key, 'name' | 'db'> | undefined;
  keptLibraries = 0;
  /** A line for each key or library. */
  readonly refusals: string[] = [];
  readonly endpoint: Endpoint;
  readonly #replaces: boolean;
  readonly #underWay: Promise<void>[] = [];
  #db = 0;

  constructor(endpoint: Endpoint, replaces: boolean) {
    this.endpoint = endpoint;
    this.#replaces = replaces;
  }

  async select(db: number): Promise<void> {
    if (db === this.#db) return;
    // A command that is sent again has to find its database selected.
    await this.flush();
    await this.endpoint.call('SELECT', String(db));
    this.#db = db;
  }

  /** Into the selected database. It may return before the keys are stored: see `flush`. */
  async restore(keys: readonly Key[]): Promise<void> {
    const sent = this.#restore(keys);
    // It is awaited later.
    sent.catch(() => {});
    if (this.#underWay.push(sent) > batchesAhead) await this.#underWay.shift();
  }

  async flush(): Promise<void> {
    await Promise.all(this.#underWay.splice(0));
  }

  async load(source: Buffer): Promise<void> {
    const [name = ''] = /(?<=^#!.*\bname=)\w+/.exec(source.toString('latin1')) ?? [];
    const found = await this.endpoint.call('FUNCTION', 'LIST', 'LIBRARYNAME', name);
    if ((found as readonly unknown[]).length > 0 && !this.#replaces) {
      this.keptLibraries++;
      return;
    }
    // When it is sent again, some of the groups may have it.
    const result = (await this.endpoint.attempt([['FUNCTION', 'LOAD', 'REPLACE', source]]))[0]!;
    if (isError(result)) this.refusals.push(`left out the library "${name}": ${reasonOf(result)}`);
    else this.libraries++;
  }

  refuse(key: Pick<Key, 'name' | 'db'>, reason: string): void {
    this.refusals.push(`left out the key ${keyText(key)}: ${reason}`);
  }

  async #restore(all: readonly Key[]): Promise<void> {
    this.clamped ??= all.find(({ isClamped }) => isClamped);
    const others = await this.#setTogether(all);
    // A server closes the connection when a command is too long.
    const keys = others.filter(fitsCommand);
    const results = await this.endpoint.attempt(keys.map((key) => this.#commandOf(key)));
    for (const [at, result] of results.entries()) this.#count(keys[at]!, result);
    for (const key of others) if (!fitsCommand(key)) this.#count(key, await this.#storeLarge(key));
  }

  async #storeLarge(key: Key): Promise<Result> {
    if (key.expiresMs !== undefined && key.expiresMs <= Date.now()) {
      // The value does not matter then.
      return (await this.endpoint.attempt([this.#commandOf({ ...key, text: key.name })]))[0]!;
    }
    const contents = key.payload.subarray(0, -footerBytes);
    const version = key.payload.readUInt16LE(contents.length);
    const value = LargeValue.open(contents, version, Math.random);
    if (value !== undefined) return storeInPieces(this.endpoint, key, value, this.#replaces);
    return new AdminReplyError(
      `ERR it has ${contents.length} bytes, and a command may have ${restoreBytesMax}`,
    );
  }

  #count(key: Key, result: Result): void {
    if (result === null) this.kept++;
    else if (!isError(result)) this.restored++;
    else if (result.code === 'BUSYKEY') this.kept++;
    // Anything else is about all keys.
    else if (result.code !== 'ERR') throw this.#stopped(key, result);
    else if (isEmptyCollection(key.payload.subarray(0, -footerBytes))) this.emptyCount++;
    else this.refuse(key, reasonOf(result));
  }

  /** Sets the short strings without an expiry in one command. Returns the keys that are left. */
  async #setTogether(keys: readonly Key[]): Promise<readonly Key[]> {
    const isPlain = ({ name, text, expiresMs }: Key): boolean =>
      text !== undefined && expiresMs === undefined && name.length <= plainNameBytesMax;
    const plain = keys.filter(isPlain);
    if (plain.length === 0) return keys;
    const command: (string | Buffer)[] = [this.#replaces ? 'MSET' : 'MSETNX'];
    for (const { name, text } of plain) command.push(name, text!);
    const result = (await this.endpoint.attempt([command]))[0]!;
    if (result === 0 || isError(result)) return keys;
    this.restored += plain.length;
    return keys.filter((key) => !isPlain(key));
  }

  #commandOf({ name, expiresMs, payload, text, idleSeconds, frequency }: Key): Words {
    if (text !== undefined && expiresMs !== undefined) {
      return ['SET', name, text, 'PXAT', String(expiresMs), ...(this.#replaces ? [] : ['NX'])];
    }
    const command = ['RESTORE', name, String(expiresMs ?? 0), payload, 'ABSTTL'];
    if (this.#replaces) command.push('REPLACE');
    if (idleSeconds !== undefined) command.push('IDLETIME', String(idleSeconds));
    if (frequency !== undefined) command.push('FREQ', String(frequency));
    return command;
  }

  #stopped(key: Key, error: AdminReplyError): DirectoryError {
    const kept = this.#replaces ? '' : ': existing keys are left as they are';
    return new DirectoryError(
      `The import stopped at the key ${keyText(key)}: ${reasonOf(error)}. Run it again to ` +
        `continue${kept}`,
    );
  }
}

function fitsCommand({ name, payload }: Key): boolean {
  return name.length + payload.length - footerBytes <= restoreBytesMax;
}

export function keyText({ name, db }: Pick<Key, 'name' | 'db'>): string {
  const shown = name.length > shownBytesMax ? `${name.toString('utf8', 0, shownBytesMax)}…` : name;
  return `${JSON.stringify(String(shown))} of database ${db}`;
}

export function clampedNote(key: Pick<Key, 'name' | 'db'>): string {
  return (
    'hash fields that would expire after the year 4199 expire then, which is the limit of Holt ' +
    `and Redis. The first is in the key ${keyText(key)}`
  );
}

export function foreignNote(key: Pick<Key, 'name' | 'db'>): string {
  return (
    'keys on a shard that does not own their slot are left out. An abandoned migration leaves ' +
    `such keys behind. The first is ${keyText(key)}`
  );
}

const partOfKeys = 'this port has only a part of the keys. Give the base port of a server';

export async function checkBasePort(holt: Endpoint): Promise<void> {
  const info = await holt.info('server');
  if (!info.has('holt_version')) throw new DirectoryError(`${holt.name} is not Holt`);
  if (info.get('redis_mode') === 'cluster') throw new DirectoryError(`${holt.name}: ${partOfKeys}`);
}

export function reasonOf({ code, message }: AdminReplyError): string {
  return code === 'MOVED' ? partOfKeys : message.replace(/^ERR /, '');
}

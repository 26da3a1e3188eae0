// A running Redis or Valkey to copy from: a single server, a Sentinel's master, or a cluster.

import querystring from 'node:querystring';
import { keySlot, slotCount } from '../../../sqlite-sm/internal.js';
import type { Access } from '../../cluster/index.js';
import { DirectoryError, firstLine, readRequiredFile } from '../../disk/index.js';
import { type Address, addressText, parseAddress } from '../../options/index.js';
import type { ArgumentsOf } from '../../tooling/arguments.js';
import { bySize, Endpoint, slotsMoved } from './endpoint.js';
import { Exclusion } from './exclusion.js';
import type { Key } from './target.js';

/** For yargs. */
export const sourceAccessOptions = {
  'source-password-file': {
    type: 'string',
    describe: "File whose first line is the source's password",
  },
  'source-cacert': { type: 'string', describe: "For rediss://: the source's CA certificate" },
  'source-cert': { type: 'string', describe: 'For rediss://: a client certificate' },
  'source-key': { type: 'string', describe: 'The private key of that certificate' },
} as const;

export const sourceOptions = {
  ...sourceAccessOptions,
  'source-master': { type: 'string', describe: 'For a Sentinel with several masters: which one' },
  'sentinel-password-file': {
    type: 'string',
    describe: "File whose first line is the Sentinel's password, if it is not the master's",
  },
  'sentinel-user': {
    type: 'string',
    implies: 'sentinel-password-file',
    describe: 'The user for that password. Default: `default`',
  },
} as const;

export interface SourceArguments extends ArgumentsOf<typeof sourceOptions> {
  readonly exclude?: readonly string[] | undefined;
}

const escapingHint =
  'In a password, write # as %23, / as %2F, ? as %3F and @ as %40, or use --source-password-file';

export function isSourceUrl(text: string): boolean {
  return /^(?:redis|valkey)s?:\/\//.test(text);
}

/** Its methods throw `DirectoryError`. */
export class Source {
  /** The URL without credentials. */
  readonly name: string;
  /** The masters, by their first slots. */
  readonly shards: Endpoint[] = [];
  /** The database in the URL. Undefined: all. */
  readonly database: number | undefined;
  /** The server in the URL. */
  readonly address: Address;
  readonly access: Access;
  readonly #sentinelAccess: Access | undefined;
  /** How long a server may take to answer. Undefined: minutes, as a large DUMP may. */
  answerMs: number | undefined;
  exclusion: Exclusion;
  /** Called by `scan` for each key that it leaves out. */
  onSkipped: (name: Buffer, reason: 'excluded' | 'foreign') => void = () => {};
  readonly #masterName: string | undefined;
  readonly #opened = new Map<Endpoint, Address>();
  #sentinel: Endpoint | undefined;
  /** The masters of a cluster at the last `connect`, in case the node in the URL fails. */
  #seeds: Address[] = [];
  /** Only for a cluster: the master of each slot. */
  #owners: Endpoint[] | undefined;
  /** Of each shard, at the start. */
  #layouts: string[] = [];

  constructor(text: string, args: SourceArguments) {
    const url = isSourceUrl(text) && URL.canParse(text) ? new URL(text) : undefined;
    const address = url && parseAddress(`${url.hostname}:${url.port || 6379}`);
    if (!url || !address || !/^\/?\d*$/.test(url.pathname + url.search + url.hash)) {
      throw new DirectoryError(
        'The source must be redis[s]://[USER[:PASSWORD]@]HOST[:PORT][/DB]' +
          (text.includes('@') ? `. ${escapingHint}` : ''),
      );
    }
    this.name = `${url.protocol}//${url.host}${url.pathname}`;
    this.database = url.pathname.length > 1 ? Number(url.pathname.slice(1)) : undefined;
    this.address = address;
    this.access = accessOf(url, args);
    this.#masterName = args.sourceMaster;
    this.exclusion = new Exclusion(args.exclude);
    const { sentinelUser: user = '', sentinelPasswordFile: path } = args;
    if (path === undefined) return;
    this.#sentinelAccess = { ...this.access, user, password: firstLine(readRequiredFile(path)) };
  }

  get isCluster(): boolean {
    return this.#owners !== undefined;
  }

  get hasSentinel(): boolean {
    return this.#sentinel !== undefined;
  }

  /** When it is called again, it finds the present masters. */
  async connect(): Promise<void> {
    this.close();
    const [first, info] = await this.#openFirst();
    if (info.has('holt_version')) {
      throw new DirectoryError('The source is Holt. Use `holt export` or `holt backup` there');
    }
    this.#sentinel = info.has('sentinel_masters') ? first : undefined;
    if (this.#sentinel === undefined && this.#sentinelAccess !== undefined) {
      throw new DirectoryError(
        `--sentinel-password-file needs a Sentinel, and ${first.name} is none`,
      );
    }
    if (this.#sentinel !== undefined) this.shards.push(await this.#openMaster(info));
    else if (info.get('cluster_enabled') === '1') await this.#openCluster(first);
    else this.shards.push(first);
    this.#layouts = await this.#readLayouts();
    for (const shard of this.shards) {
      // In a cluster the key may belong to another shard, which also shows that it has the command.
      const [reply] = await shard.attempt([['PEXPIRETIME', 'key']]);
      shard.hasExactTimes = !/unknown command/i.test(String(reply));
    }
  }

  close(): void {
    for (const endpoint of this.#opened.keys()) endpoint.close();
    this.#opened.clear();
    this.shards.length = 0;
  }

  addressOf(shard: Endpoint): Address {
    return this.#opened.get(shard)!;
  }

  /** For each slot, the position of its master in `shards`. */
  get shardOfSlots(): Uint16Array {
    const owners = this.#owners ?? [];
    const positions = new Map(this.shards.map((shard, at) => [shard, at]));
    return new Uint16Array(slotCount).map((_, slot) => positions.get(owners[slot]!) ?? 0);
  }

  ownerOf(name: Buffer): Endpoint {
    return this.#owners?.[keySlot(name)] ?? this.shards[0]!;
  }

  /** As in `Endpoint`, for all shards together. */
  async keyCounts(): Promise<Map<number, number>> {
    const sums = new Map<number, number>();
    for (const shard of this.shards) {
      for (const [db, count] of await shard.keyCounts()) {
        if ((this.database ?? db) === db) sums.set(db, count + (sums.get(db) ?? 0));
      }
    }
    return sums;
  }

  async keyCount(): Promise<number> {
    return [...(await this.keyCounts()).values()].reduce((sum, count) => sum + count, 0);
  }

  async select(db: number): Promise<boolean> {
    return (await Promise.all(this.shards.map((shard) => shard.select(db)))).every(Boolean);
  }

  /** Without excluded keys, and those that an abandoned migration has left on the wrong shard. */
  async *scan(shard: Endpoint): AsyncGenerator<Buffer[], void, void> {
    for await (const page of shard.scan()) {
      yield page.filter((name) => {
        if (this.ownerOf(name) !== shard) this.onSkipped(name, 'foreign');
        else if (this.exclusion.has(name)) this.onSkipped(name, 'excluded');
        else return true;
        return false;
      });
    }
  }

  /** The keys of the selected database, which is `db`, in batches. A key may come twice. */
  async *keys(db: number): AsyncGenerator<Key[], void, void> {
    for (const shard of this.shards) {
      for await (const page of this.scan(shard)) {
        for (const names of await bySize(shard, page, (name) => name)) {
          const dumps = await shard.dump(names);
          yield dumps.flatMap((dump, at) => (dump ? { db, name: names[at]!, ...dump } : []));
        }
      }
    }
  }

  async libraries(): Promise<Map<string, Buffer> | undefined> {
    const all = await Promise.all(this.shards.map((shard) => shard.libraries()));
    if (all.includes(undefined)) return undefined;
    return new Map(all.flatMap((libraries) => [...libraries!]));
  }

  /** A scan misses the keys of a slot that has moved to a shard that it had already passed. */
  async checkUnchanged(): Promise<void> {
    if (String(await this.#readLayouts()) !== String(this.#layouts)) throw slotsMoved();
    if (this.#sentinel === undefined) return;
    const master = addressText(this.#masterIn(await this.#sentinel.info()));
    if (master !== addressText(this.addressOf(this.shards[0]!))) throw slotsMoved();
  }

  #readLayouts(): Promise<string[]> {
    return Promise.all(
      this.shards.map(async (shard) => {
        if ((await shard.info()).get('role') === 'slave') {
          throw new DirectoryError(`${shard.name} is a replica, which may lag. Give its master`);
        }
        if (this.#owners === undefined) return '';
        const own = /^.* myself,.*$/m.exec(String(await shard.call('CLUSTER', 'NODES')));
        // The configuration epoch and the slots. Those in transit are in brackets.
        const layout = String(own).split(' ').slice(6).join(' ');
        if (layout.includes('[')) throw slotsMoved();
        return layout;
      }),
    );
  }

  /** The server in the URL, or else a master that the cluster had, with its INFO. */
  async #openFirst(): Promise<[Endpoint, Map<string, string>]> {
    const openWithInfo = async (...args: Parameters<Source['open']>) => {
      const endpoint = await this.open(...args);
      return [endpoint, await endpoint.info()] satisfies [unknown, unknown];
    };
    const sentinel = `the Sentinel ${addressText(this.address)}`;
    if (this.#sentinelAccess) return openWithInfo(this.address, sentinel, this.#sentinelAccess);
    try {
      return await openWithInfo(this.address);
    } catch (error) {
      for (const seed of this.#seeds) {
        const other = await openWithInfo(seed).catch(() => undefined);
        if (other !== undefined) return other;
      }
      // A Sentinel often has no password, although its master has one.
      const anonymous = { password: '', tls: this.access.tls };
      const first = await openWithInfo(this.address, sentinel, anonymous).catch(() => undefined);
      if (first?.[1].has('sentinel_masters')) return first;
      throw withHint(
        error,
        "Give the source's password in its URL or with --source-password-file. For a Sentinel " +
          'with its own password, use --sentinel-password-file',
      );
    }
  }

  async #openMaster(ofSentinel: ReadonlyMap<string, string>): Promise<Endpoint> {
    try {
      const master = await this.open(this.#masterIn(ofSentinel));
      await master.info('server');
      return master;
    } catch (error) {
      throw withHint(
        error,
        "This is the Sentinel's master. Give its password as that of the source, and the " +
          "Sentinel's with --sentinel-password-file",
      );
    }
  }

  #masterIn(info: ReadonlyMap<string, string>): Address {
    const lines = [...info.values()].join('\n');
    const all = [...lines.matchAll(/^name=(.*),status=.*address=([^,]*)/gm)];
    const chosen = all.filter(([, name]) => (this.#masterName ?? name) === name);
    if (chosen.length === 1) return parseAddress(chosen[0]![2]!)!;
    const names = all.map(([, name]) => name).join(', ');
    throw new DirectoryError(
      `Choose one of this Sentinel's masters with --source-master: ${names}`,
    );
  }

  async #openCluster(first: Endpoint): Promise<void> {
    type Range = [first: number, last: number, master: [host: Buffer | null, port: number]];
    const owners = new Array<Endpoint | undefined>(slotCount).fill(undefined);
    const masters = new Map<string, Endpoint>();
    for (const [from, to, [given, port]] of (await first.call('CLUSTER', 'SLOTS')) as Range[]) {
      const host = String(given ?? '') || this.address.host;
      const id = `${host}:${port}`;
      if (!masters.has(id)) masters.set(id, await this.open({ host, port }));
      owners.fill(masters.get(id), from, to + 1);
    }
    if (owners.includes(undefined)) {
      throw new DirectoryError('Some hash slots of the source have no master');
    }
    this.#owners = owners as Endpoint[];
    this.shards.push(...new Set(this.#owners));
    this.#seeds = this.shards.map((shard) => this.addressOf(shard));
  }

  /** A connection that `close` closes. `name` is for messages. */
  async open(address: Address, name?: string, access = this.access): Promise<Endpoint> {
    const endpoint = await Endpoint.ofSource(address, access, this.answerMs, name);
    this.#opened.set(endpoint, address);
    return endpoint;
  }
}

function withHint(error: unknown, hint: string): unknown {
  const isRefused =
    error instanceof DirectoryError && /WRONGPASS|NOAUTH|ERR AUTH/.test(error.message);
  if (!isRefused) return error;
  return new DirectoryError(`${error.message.replace(/\.$/, '')}. ${hint}`, { cause: error });
}

/** Holt's own password and certificates are never used for a source. */
function accessOf(url: URL, args: SourceArguments): Access {
  const files = Object.entries({
    ca: args.sourceCacert,
    cert: args.sourceCert,
    key: args.sourceKey,
  })
    .filter(([, path]) => path !== undefined)
    .map(([name, path]) => [name, readRequiredFile(path!)]);
  const hasTls = /^(?:redis|valkey)s:/.test(url.protocol);
  if (!hasTls && files.length > 0) throw new DirectoryError('Certificates need a rediss:// URL');
  const path = args.sourcePasswordFile;
  return {
    user: querystring.unescape(url.username),
    password:
      path === undefined ? querystring.unescape(url.password) : firstLine(readRequiredFile(path)),
    tls: hasTls ? Object.fromEntries(files) : undefined,
  };
}

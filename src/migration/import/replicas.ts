// The replicas of a Redis or Valkey. Any of them may become a master, so a fence has to cover them.

import { DirectoryError } from '../../disk/index.js';
import { type Address, addressText, parseAddress } from '../../options/index.js';
import { type ArgumentsOf, repeatable } from '../../tooling/arguments.js';
import type { Endpoint } from './endpoint.js';
import type { Source } from './source.js';

/** For yargs. */
export const skipOption = {
  'skip-replica': repeatable(
    "host:port of a Redis replica to leave as it is, as in its master's INFO. Repeatable",
  ),
} as const;

export type SkipArguments = ArgumentsOf<typeof skipOption>;

export type Info = ReadonlyMap<string, string>;

/** Throws `DirectoryError` with the reason why the replica cannot be used. */
type Check = (replica: Endpoint, info: Info) => Promise<void>;

export class Replicas {
  /** By address. */
  readonly found = new Map<string, Endpoint>();
  /** The addresses that `--skip-replica` has matched. */
  readonly skipped = new Set<string>();
  readonly #source: Source;
  readonly #toSkip: readonly string[];
  readonly #check: Check;
  readonly #problems = new Map<string, string>();

  /** `check` is called once for each replica. */
  constructor(source: Source, { skipReplica = [] }: SkipArguments, check: Check) {
    this.#source = source;
    this.#check = check;
    this.#toSkip = skipReplica.map((text) => {
      const address = parseAddress(text);
      if (address === undefined) throw new DirectoryError(`"${text}" is not host:port`);
      return addressText(address);
    });
  }

  /** One sentence for each, with the remedy. */
  get problems(): string[] {
    const known = [...this.found.keys(), ...this.#problems.keys(), ...this.skipped];
    const unknown = this.#toSkip.filter((address) => !this.skipped.has(address));
    return [
      ...[...this.#problems].map(
        ([address, text]) =>
          `${text}. Correct that, or leave it out with --skip-replica ${address}`,
      ),
      ...unknown.map(
        (address) =>
          `--skip-replica ${address} names no replica. There are: ${known.join(', ') || 'none'}`,
      ),
    ];
  }

  assertNoProblems(): void {
    const { problems } = this;
    if (problems.length > 0) throw new DirectoryError(problems.join('\n'));
  }

  /** Adds the replicas that are connected to `master`, and those of each replica. */
  async discover(master: Endpoint, runIds = new Set<string>()): Promise<void> {
    const ofMaster = await master.info();
    runIds.add(ofMaster.get('run_id')!);
    const masterPorts = [ofMaster.get('tcp_port'), String(this.#source.addressOf(master).port)];
    // An announced address may be wrong, and then belongs to a server that must not be changed.
    const isOurs = (info: Info): boolean =>
      info.get('master_replid') === ofMaster.get('master_replid') ||
      (info.get('master_link_status') === 'down' && masterPorts.includes(info.get('master_port')));
    for (const address of replicasIn(ofMaster)) {
      const replica = await this.add(address, (info) => {
        return isOurs(info) && !runIds.has(info.get('run_id')!);
      });
      if (replica !== undefined) await this.discover(replica, runIds);
    }
  }

  /** Returns undefined if the replica is skipped, or has a problem. */
  async add(address: Address, isExpected: (info: Info) => boolean): Promise<Endpoint | undefined> {
    const text = addressText(address);
    if (this.#toSkip.includes(text)) {
      this.skipped.add(text);
      return undefined;
    }
    try {
      const known = this.found.get(text);
      const replica = known ?? (await this.#source.open(address, `the replica ${text}`));
      const info = await replica.info();
      if (info.get('role') !== 'slave' || info.has('holt_version') || !isExpected(info)) {
        throw new DirectoryError(
          `The server at ${text} is not the replica that is expected there. A replica announces ` +
            'its address with replica-announce-ip and replica-announce-port',
        );
      }
      if (known === undefined) await this.#check(replica, info);
      this.found.set(text, replica);
      return replica;
    } catch (error) {
      if (!(error instanceof DirectoryError)) throw error;
      this.#problems.set(text, error.message.replace(/\.$/, ''));
      return undefined;
    }
  }
}

/** The announced addresses. An importer announces no port, and is not among them. */
function replicasIn(info: Info): Address[] {
  return [...info].flatMap(([name, value]) => {
    const [, host, port] = /^ip=([^,]*),port=([1-9]\d*)/.exec(value) ?? [];
    return /^slave\d+$/.test(name) && host !== undefined ? [{ host, port: Number(port) }] : [];
  });
}

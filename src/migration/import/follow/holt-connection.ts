// A connection to Holt that outlasts elections and failed servers. It repeats commands, so they
// must be idempotent.

import { setTimeout as sleep } from 'node:timers/promises';
import { type Access, AdminClient, type RawReply } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import type { ClusterStatus } from '../../../metadata/index.js';
import { parseAddress } from '../../../options/index.js';
import { type AccessArguments, accessOf } from '../../../tooling/access.js';
import { isError, type Result, transientCodes, type Words } from '../endpoint.js';

const answerMs = 60_000;
const retryMs = 100;
/** Shorter outages, such as an election, are not worth a message. */
const quietMs = 3000;
/** An operator can add memory or disk space, and the spool keeps the writes meanwhile. */
const waitedCodes = [...transientCodes, 'OOM', 'MISCONF'];

export class HoltConnection {
  readonly #access: Access;
  readonly #onWait: (reason: string, waitedMs: number) => void;
  /** The base ports. The first one is in use. */
  readonly #addresses: string[];
  #clusterId: string | undefined;
  #client: AdminClient | undefined;
  #isClosed = false;

  /** `onWait` may throw, to give up. */
  constructor(
    args: AccessArguments & { readonly to: string },
    onWait: (reason: string, waitedMs: number) => void,
  ) {
    this.#access = accessOf(args);
    this.#addresses = [args.to];
    this.#onWait = onWait;
  }

  /** One call at a time. Throws the first error reply, as `AdminReplyError`. */
  async callAll(commands: readonly Words[]): Promise<RawReply[]> {
    for (const begunMs = performance.now(); !this.#isClosed; await sleep(retryMs)) {
      const results = await this.#send(commands).catch((error: Error) => error);
      const error = Array.isArray(results) ? results.find(isError) : undefined;
      if (Array.isArray(results) && error === undefined) return results as RawReply[];
      if (error !== undefined && !waitedCodes.includes(error.code)) throw error;
      // This server may be cut off from the others.
      if (error === undefined || error.code === 'CLUSTERDOWN') this.#tryNextServer();
      const waitedMs = performance.now() - begunMs;
      if (waitedMs >= quietMs) this.#onWait((error ?? (results as Error)).message, waitedMs);
    }
    throw new DirectoryError('The connection to Holt is closed');
  }

  close(): void {
    this.#isClosed = true;
    this.#client?.close();
  }

  async #send(commands: readonly Words[]): Promise<Result[]> {
    if (this.#client === undefined) {
      const { host, port } = parseAddress(this.#addresses[0]!)!;
      this.#client = await AdminClient.connect(host, port, this.#access, answerMs);
      if (this.#isClosed) this.#client.close();
      this.#learn(JSON.parse(String(await this.#client.command('HOLT', 'CLUSTER', 'STATUS'))));
    }
    return this.#client.pipeline(commands);
  }

  #learn({ clusterId, servers }: ClusterStatus): void {
    this.#clusterId ??= clusterId;
    if (clusterId !== this.#clusterId) throw new Error(`${this.#addresses[0]} is another cluster`);
    for (const { address } of servers) {
      if (!this.#addresses.includes(address)) this.#addresses.push(address);
    }
  }

  #tryNextServer(): void {
    this.#client?.close();
    this.#client = undefined;
    this.#addresses.push(this.#addresses.shift()!);
  }
}

/** A call gives up with `DirectoryError` after `timeoutMs`. */
export function connectionTo(args: AccessArguments & { readonly to: string }, timeoutMs: number) {
  return new HoltConnection(args, (reason, waitedMs) => {
    if (waitedMs > timeoutMs) throw new DirectoryError(`No answer from Holt: ${reason}`);
  });
}

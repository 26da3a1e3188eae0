// Connects to the shell's server, and after a failure to any server of the same cluster.

import { setTimeout as sleep } from 'node:timers/promises';
import { textOf } from '../../../resp/text/index.js';
import { AdminReplyError, type Endpoint } from '../../client/index.js';
import type { ClusterStatus } from '../../metadata/index.js';
import { addressText, parseAddress } from '../../options/index.js';
import type { Command } from './command.js';
import { TypedClient } from './typed-client.js';

/** For the shell's own commands, and for finding a server again. It outlasts an election. */
export const patienceMs = 15_000;
const retryMs = 250;

export class Connector {
  #endpoint: Endpoint;
  #clusterId: string | undefined;
  #servers: readonly string[] = [];

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  /** Of the latest connection. */
  get address(): string {
    return addressText(this.#endpoint);
  }

  /** Throws `AdminReplyError` if the server refuses the handshake. */
  async connect(
    handshake: readonly Command[],
    signal: AbortSignal,
    address = this.address,
  ): Promise<TypedClient> {
    const endpoint = { ...this.#endpoint, ...parseAddress(address) };
    const client = new TypedClient(endpoint);
    const close = (): void => client.close();
    signal.addEventListener('abort', close);
    try {
      await client.connected();
      for (const command of handshake) {
        const reply = await client.request(command, patienceMs);
        if (reply.type === 'error') throw new AdminReplyError(textOf(reply));
      }
      if (this.#clusterId !== undefined) await this.learnServers(client, endpoint);
      this.#endpoint = endpoint;
      return client;
    } catch (cause) {
      close();
      if (cause instanceof AdminReplyError) throw cause;
      throw new Error(`no answer from ${address}: ${(cause as Error).message}`, { cause });
    } finally {
      signal.removeEventListener('abort', close);
    }
  }

  async reconnect(handshake: readonly Command[], signal: AbortSignal): Promise<TypedClient> {
    const endMs = performance.now() + patienceMs;
    for (;;) {
      const failures: Error[] = [];
      for (const address of new Set([this.address, ...this.#servers])) {
        try {
          return await this.connect(handshake, signal, address);
        } catch (error) {
          signal.throwIfAborted();
          failures.push(error as Error);
        }
      }
      // Repeating a wrong password would only fill the servers' logs.
      const refusal = failures.find(({ message }) => /^(WRONGPASS|NOAUTH|NOPERM) /.test(message));
      if (refusal !== undefined || performance.now() > endMs) throw refusal ?? failures[0];
      await sleep(retryMs, undefined, { signal });
    }
  }

  /** Throws if the server belongs to another cluster than the earlier ones. */
  async learnServers(client: TypedClient, endpoint = this.#endpoint): Promise<void> {
    const reply = await client.request(['HOLT', 'CLUSTER', 'STATUS'], patienceMs);
    const text = textOf(reply);
    const address = addressText(endpoint);
    if (reply.type === 'error') {
      // A user who may not ask stays with one address.
      const mayStay = /^NO(AUTH|PERM) /.test(text) && address === this.address;
      if (mayStay || this.#clusterId === undefined) return;
      throw new Error(text);
    }
    const { clusterId, servers } = JSON.parse(text) as ClusterStatus;
    this.#clusterId ??= clusterId;
    if (clusterId !== this.#clusterId) throw new Error('it now belongs to another cluster');
    // Behind a tunnel or a mapped port, the cluster's own addresses would lead somewhere else.
    const own = [address, addressText({ ...endpoint, host: client.remoteHost ?? endpoint.host })];
    const addresses = servers.map((server) => server.address);
    if (own.some((each) => addresses.includes(each))) this.#servers = addresses;
  }
}

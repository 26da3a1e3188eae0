// What Docker Compose and Kubernetes have in common: named containers and volumes on a `Host`.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import type { ConnectionOptions } from 'node:tls';
import type { Container, ContainerOptions, Host } from './host.js';

export interface ServerSpec extends Omit<ContainerOptions, 'address'> {
  /** What the name server answers with its address. */
  readonly names: readonly string[];
}

export abstract class Deployment {
  /** The servers that run, by their position. */
  readonly servers: Container[] = [];
  readonly everStarted: Container[] = [];
  protected readonly host: Host;
  readonly #names = new Map<Container, readonly string[]>();
  readonly #volumes = new Map<string, string>();
  #addressCount = 0;

  constructor(host: Host) {
    this.host = host;
  }

  /** Returns when the last server has been started. */
  abstract install(): Promise<void>;
  /** Replaces the installation with one that has new secrets, and starts from its archive. */
  abstract installFromArchive(): Promise<void>;
  /** What the manual has an operator do once the servers are ready. */
  abstract completeInstallation(): Promise<void>;
  abstract scale(count: 3 | 5): Promise<void>;
  abstract isReady(server: Container): Promise<boolean>;
  /** For clients. */
  abstract get access(): { readonly password: string; readonly tls?: ConnectionOptions };
  protected abstract specOf(at: number): ServerSpec;

  /** Each start has a new address. */
  async start(at: number): Promise<void> {
    const { names, ...spec } = this.specOf(at);
    const container = await this.host.start({ ...spec, address: this.#newAddress() });
    this.servers[at] = container;
    this.everStarted.push(container);
    this.#names.set(container, names);
    await this.#publishNames();
  }

  /** The servers fail, and come back with empty volumes. */
  async loseVolumes(...positions: readonly number[]): Promise<void> {
    await this.#destroy(positions);
    for (const at of positions) await this.start(at);
  }

  protected async destroyServers(): Promise<void> {
    await this.#destroy([...this.servers.keys()]);
    this.servers.length = 0;
  }

  async #destroy(positions: readonly number[]): Promise<void> {
    for (const at of positions) {
      await this.servers[at]!.vanish();
      const { volume } = this.servers[at]!.options;
      for (const name of fs.readdirSync(volume))
        fs.rmSync(`${volume}/${name}`, { recursive: true });
    }
  }

  protected async startUpTo(count: number): Promise<void> {
    for (let at = this.servers.length; at < count; at += 1) await this.start(at);
  }

  /** Their volumes are kept. */
  protected async stopFrom(count: number): Promise<void> {
    for (const server of this.servers.splice(count)) assert.equal(await server.stop(), 0);
    await this.#publishNames();
  }

  /** Runs a container to its end, which must be a success. */
  protected async runJob(spec: Omit<ContainerOptions, 'address'>): Promise<void> {
    const job = await this.host.launch({ ...spec, address: this.#newAddress() });
    assert.equal(await job.finish(), 0, job.log);
  }

  protected volume(name: string): string {
    if (!this.#volumes.has(name)) this.#volumes.set(name, this.host.newVolume());
    return this.#volumes.get(name)!;
  }

  #newAddress(): string {
    this.#addressCount += 1;
    return `10.78.0.${this.#addressCount}`;
  }

  #publishNames(): Promise<void> {
    return this.host.setNames(
      this.servers.flatMap((server) =>
        this.#names.get(server)!.map((name) => [name, server.options.address] as const),
      ),
    );
  }
}

// Runs the services of deploy/compose.yaml, as `docker compose config` prints them.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { eventually, pause } from '../eventually.js';
import { Deployment, type ServerSpec } from './deployment.js';
import type { Container } from './host.js';
import { renderCompose } from './tools.js';

interface Service {
  readonly entrypoint: readonly string[] | null;
  readonly command: readonly string[] | null;
  readonly environment?: Readonly<Record<string, string>>;
  readonly volumes: readonly { source: string; target: string; read_only?: true }[];
  readonly tmpfs?: readonly string[];
  readonly networks: { readonly default: { readonly aliases: readonly string[] } | null };
  readonly healthcheck: { readonly test?: readonly string[] };
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>;
  readonly restart?: string;
}

/** In place of a bucket: this is the only volume that the servers share. */
const archive = '/run/secrets/archive';

export class ComposeProject extends Deployment {
  #services: Readonly<Record<string, Service>> = {};
  readonly #variables = { HOLT_FOUNDING_GROUPS: '2', HOLT_ARCHIVE: archive };

  install(): Promise<void> {
    return this.#up([]);
  }

  async installFromArchive(): Promise<void> {
    await this.destroyServers();
    fs.rmSync(join(this.volume('secrets'), 'bus-secret'));
    Object.assign(this.#variables, { HOLT_FOUNDING_GROUPS: '', HOLT_FOUNDING_FROM: archive });
    await this.install();
  }

  /** Nothing is needed, and a second `up` must not bring the permission back. */
  completeInstallation(): Promise<void> {
    return this.#up([]);
  }

  async scale(count: 3 | 5): Promise<void> {
    if (count === 5) return this.#up(['five']);
    await this.#render(['shrink']);
    await this.runJob(this.#specOf('shrink'));
    await this.stopFrom(3);
  }

  async isReady(server: Container): Promise<boolean> {
    const [form, ...command] = this.#services[server.options.name]!.healthcheck.test!;
    assert.equal(form, 'CMD');
    const isHealthy = (await server.exec(...command)).code === 0;
    // Each check starts a process, which would take the servers' time.
    if (!isHealthy) await pause(500);
    return isHealthy;
  }

  get access() {
    return { password: fs.readFileSync(join(this.volume('secrets'), 'password'), 'utf8') };
  }

  protected specOf(at: number): ServerSpec {
    return this.#specOf(`holt-${at}`);
  }

  async #render(profiles: readonly string[]): Promise<void> {
    const project = await renderCompose(profiles, this.#variables);
    this.#services = (project as { services: Record<string, Service> }).services;
  }

  /** Jobs that the servers depend on, then the servers, then the other jobs. */
  async #up(profiles: readonly string[]): Promise<void> {
    await this.#render(profiles);
    const services = Object.entries(this.#services);
    const jobs = services.filter(([, { restart }]) => restart === undefined).map(([name]) => name);
    const before = Object.keys(this.#services['holt-0']!.depends_on ?? {});
    for (const name of before) await this.runJob(this.#specOf(name));
    await this.startUpTo(services.length - jobs.length);
    for (const name of jobs.filter((each) => !before.includes(each))) {
      for (const awaited of Object.keys(this.#services[name]!.depends_on ?? {})) {
        const server = this.servers.find(({ options }) => options.name === awaited)!;
        await eventually(`${awaited} is healthy`, () => this.isReady(server));
      }
      await this.runJob(this.#specOf(name));
    }
  }

  #specOf(name: string): ServerSpec {
    const service = this.#services[name]!;
    const { entrypoint, command, environment = {}, volumes, tmpfs = [], networks } = service;
    const data = volumes.find(({ target }) => target === '/data');
    const others = volumes.filter((volume) => volume !== data);
    return {
      name,
      names: [name, ...(networks.default?.aliases ?? [])],
      variables: environment,
      ...(entrypoint && { entrypoint }),
      ...(command && { command }),
      volume: data === undefined ? this.host.newVolume() : this.volume(data.source),
      mounts: [
        ...others.map(({ source, target, read_only: isReadOnly = false }) => ({
          source: this.volume(source),
          target,
          isReadOnly,
        })),
        ...tmpfs.map((target) => ({ source: this.host.newVolume(), target, isReadOnly: false })),
      ],
    };
  }
}

// Runs the pods and hooks of deploy/helm/holt, as `helm template` prints them, with TLS and backups.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { makeAuthority, makeCertificate } from '../../certificates.js';
import { checkout } from './containerfile.js';
import { Deployment, type ServerSpec } from './deployment.js';
import type { Container } from './host.js';
import { outputOf, renderChart } from './tools.js';

interface Pod {
  readonly containers: readonly {
    readonly args?: readonly string[];
    readonly envFrom?: readonly object[];
    readonly env: readonly {
      readonly name: string;
      readonly value?: string;
      readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } };
    }[];
    readonly volumeMounts: readonly { name: string; mountPath: string; readOnly?: true }[];
    readonly ports: readonly { name: string; containerPort: number }[];
    readonly readinessProbe: {
      readonly httpGet: { path: string; port: string };
      readonly initialDelaySeconds?: number;
    };
    readonly startupProbe: object;
    readonly livenessProbe: object;
    readonly securityContext: object;
  }[];
  readonly securityContext: object;
  readonly volumes: readonly {
    readonly name: string;
    readonly secret?: { readonly secretName: string };
    readonly configMap?: { readonly name: string };
    readonly persistentVolumeClaim?: { readonly claimName: string };
  }[];
}

/** The fields of all kinds that are used here. */
export interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly annotations?: Record<string, string> };
  readonly data: Readonly<Record<string, string>>;
  readonly spec: {
    readonly replicas: number;
    readonly minReadySeconds: number;
    readonly activeDeadlineSeconds?: number;
    readonly serviceName: string;
    readonly podManagementPolicy: string;
    readonly publishNotReadyAddresses?: boolean;
    readonly template: { readonly spec: Pod };
  };
}

const values = {
  founding: { groups: 2 },
  tls: { secretName: 'certificates' },
  backups: { claimName: 'backups' },
  archive: { location: '/archive' },
  extraVolumes: [{ name: 'archive', persistentVolumeClaim: { claimName: 'archive' } }],
  extraVolumeMounts: [{ name: 'archive', mountPath: '/archive' }],
};

export class HelmRelease extends Deployment {
  #set: Manifest | undefined;

  async install(): Promise<void> {
    const directory = this.volume('certificates');
    const by = makeAuthority(directory, 'authority');
    const hosts = ['DNS:holt.default.svc', 'DNS:*.holt-servers.default.svc'];
    const { cert, key } = makeCertificate(directory, 'server', { name: 'server', by, hosts });
    const files = Object.entries({ 'ca.crt': by.cert, 'tls.crt': cert, 'tls.key': key });
    for (const [name, path] of files)
      fs.writeFileSync(join(directory, name), fs.readFileSync(path));
    await this.#install(values);
  }

  async installFromArchive(): Promise<void> {
    await this.destroyServers();
    this.#set = undefined;
    await this.#install({ ...values, founding: { from: values.archive.location } });
  }

  async #install(given: object): Promise<void> {
    const manifests = (await renderChart(given)) as Manifest[];
    // An upgrade keeps it by `lookup`, which needs an API server.
    const { metadata, data } = manifests.find(({ kind }) => kind === 'Secret')!;
    for (const [name, text] of Object.entries(data)) {
      fs.writeFileSync(join(this.volume(metadata.name), name), text, 'base64');
    }
    await this.#apply(manifests, 'install');
  }

  async completeInstallation(): Promise<void> {
    const status = await this.servers[0]!.exec('holt', 'cluster', 'status');
    assert.match(status.stdout, /Founding a cluster is still permitted/);
    await this.scale(3);
  }

  async scale(servers: 3 | 5): Promise<void> {
    await this.#apply((await renderChart({ ...values, servers }, true)) as Manifest[], 'upgrade');
  }

  /** From five servers to three without jobs, by the command in the manual. */
  async shrinkByHand(): Promise<void> {
    const manual = fs.readFileSync(join(checkout, 'docs/containers.md'), 'utf8');
    const [, command] = /^kubectl exec holt-0 -- (.*set-servers[^`]*)/m.exec(manual)!;
    outputOf(await this.servers[0]!.exec('bash', '-c', command!.replace('NAMESPACE', 'default')));
    const changed = { founding: { ...values.founding, permit: 'never' }, scalingJobs: false };
    await this.#apply((await renderChart({ ...values, ...changed })) as Manifest[], 'upgrade');
  }

  async isReady({ options }: Container): Promise<boolean> {
    const { ports, readinessProbe } = this.#set!.spec.template.spec.containers[0]!;
    const { path, port } = readinessProbe.httpGet;
    const { containerPort } = ports.find(({ name }) => name === port)!;
    const url = `http://${options.address}:${containerPort}${path}`;
    return fetch(url, { method: 'HEAD' }).then(
      ({ ok }) => ok,
      () => false,
    );
  }

  get access() {
    const ca = fs.readFileSync(join(this.volume('certificates'), 'ca.crt'));
    const password = fs.readFileSync(join(this.volume('holt'), 'password'), 'utf8');
    return { password, tls: { ca, servername: 'holt.default.svc' } };
  }

  get backups(): readonly string[] {
    return fs.readdirSync(this.volume('backups')).filter((name) => name.startsWith('backup-'));
  }

  protected specOf(at: number): ServerSpec {
    const { metadata, spec } = this.#set!;
    const name = `${metadata.name}-${at}`;
    const domain = `${spec.serviceName}.default.svc`;
    return { ...this.#containerOf(name, spec.template.spec), names: [`${name}.${domain}`, domain] };
  }

  async #apply(manifests: readonly Manifest[], action: 'install' | 'upgrade'): Promise<void> {
    const set = manifests.find(({ kind }) => kind === 'StatefulSet')!;
    const service = manifests.find(({ metadata }) => metadata.name === set.spec.serviceName)!;
    // Pods are started and named here without regard to their readiness.
    assert.equal(set.spec.podManagementPolicy, 'Parallel');
    assert.equal(service.spec.publishNotReadyAddresses, true);
    assert.deepEqual(set.spec.template, (this.#set ?? set).spec.template, 'Pods would restart');

    await this.#runHooks(manifests, `pre-${action}`);
    const { metadata, data } = manifests.find(({ kind }) => kind === 'ConfigMap')!;
    const directory = this.volume(metadata.name);
    for (const name of fs.readdirSync(directory)) {
      if (!(name in data)) fs.rmSync(join(directory, name), { recursive: true });
    }
    for (const [name, text] of Object.entries(data)) fs.writeFileSync(join(directory, name), text);
    this.#set = set;
    await this.stopFrom(set.spec.replicas);
    await this.startUpTo(set.spec.replicas);
    await this.#runHooks(manifests, `post-${action}`);
  }

  async #runHooks(manifests: readonly Manifest[], hook: string): Promise<void> {
    for (const { metadata, spec } of manifests) {
      if (!metadata.annotations?.['helm.sh/hook']?.split(',').includes(hook)) continue;
      await this.runJob(this.#containerOf(metadata.name, spec.template.spec));
    }
  }

  #containerOf(name: string, { containers: [container], volumes }: Pod) {
    const { args, env, volumeMounts } = container!;
    const variables: Record<string, string> = {};
    for (const { name: variable, value, valueFrom } of env) {
      const field = valueFrom?.fieldRef.fieldPath === 'metadata.name' ? name : '';
      variables[variable] =
        value?.replace(/\$\((\w+)\)/g, (_, other) => variables[other]!) ?? field;
    }
    const mounts = volumeMounts
      .filter(({ mountPath }) => mountPath !== '/data')
      .map(({ name: mounted, mountPath: target, readOnly: isReadOnly = false }) => {
        const {
          secret,
          configMap,
          persistentVolumeClaim: claim,
        } = volumes.find((volume) => volume.name === mounted)!;
        const shared = secret?.secretName ?? configMap?.name ?? claim?.claimName;
        const source = shared === undefined ? this.host.newVolume() : this.volume(shared);
        return { source, target, isReadOnly };
      });
    const volume = this.volume(`data-${name}`);
    return { name, variables, volume, mounts, ...(args && { command: args }) };
  }
}

// The Compose file and the Helm chart, checked by their own tools. `container.test.ts` runs them.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { holtVersion } from '../../src/server/index.js';
import { checkout } from './container/containerfile.js';
import type { Manifest } from './container/release.js';
import {
  chart,
  helm,
  outputOf,
  renderChart,
  renderCompose,
  renderUpgradeOf,
} from './container/tools.js';
import { runProgram } from './run-program.js';

describe('The Compose file', () => {
  it('mounts files that exist, and publishes ports on loopback only', async () => {
    const { services } = (await renderCompose(['monitoring', 'five', 'shrink'])) as {
      services: Record<
        string,
        { volumes: Record<string, string>[]; ports?: { host_ip: string }[] }
      >;
    };
    assert('grafana' in services);
    for (const { volumes, ports = [] } of Object.values(services)) {
      for (const { type, source } of volumes)
        assert(type !== 'bind' || fs.existsSync(source!), source);
      for (const port of ports) assert.equal(port.host_ip, '127.0.0.1');
    }
  });

  it('gives every server the archive, and the source as an argument', async () => {
    const serversWith = async (variables: object) => {
      const { services } = (await renderCompose(['five'], variables)) as {
        services: Record<string, { command: string[]; environment: object }>;
      };
      return [0, 1, 2, 3, 4].map((at) => services[`holt-${at}`]!);
    };
    for (const { command } of await serversWith({})) assert.deepEqual(command, ['server']);
    const variables = {
      HOLT_ARCHIVE: 's3://bucket/new',
      HOLT_ARCHIVE_KEEP: '30d',
      HOLT_BACKUP_ENCRYPT_TO: 'age1a age1b',
      HOLT_FOUNDING_UNTIL: '2026-03-01T12:00:00Z',
      HOLT_FOUNDING_KEY_FILE: '/run/secrets/key',
    };
    const servers = await serversWith({ ...variables, HOLT_FOUNDING_FROM: 's3://bucket/old one' });
    for (const { command, environment } of servers) {
      assert.deepEqual(command, ['server', '--founding-from=s3://bucket/old one']);
      assert.deepEqual(environment, { ...environment, ...variables });
    }
  });

  it('stores a secret that only the servers can read', async () => {
    const { services } = (await renderCompose(['put-secret'])) as {
      services: Record<string, { entrypoint: string[] }>;
    };
    const volume = fs.mkdtempSync(join(os.tmpdir(), 'holt-secrets-'));
    try {
      const { entrypoint } = services['put-secret']!;
      const [program, ...args] = entrypoint.map((word) => word.replaceAll('/data', volume));
      outputOf(await runProgram(program!, [...args, 'key'], { input: 'private' }));
      assert.equal(fs.readFileSync(join(volume, 'key'), 'utf8'), 'private');
      assert.equal(fs.statSync(join(volume, 'key')).mode & 0o777, 0o600);
    } finally {
      fs.rmSync(volume, { recursive: true });
    }
  });

  it('has a valid configuration for Prometheus', async () => {
    const path = join(checkout, 'deploy/prometheus/prometheus.yml');
    outputOf(await runProgram('promtool', ['check', 'config', '--syntax-only', path]));
  });
});

describe('The Helm chart', () => {
  const specOf = (manifests: unknown[]) =>
    (manifests as Manifest[]).find(({ kind }) => kind === 'StatefulSet')!.spec;

  it('has the version of the package', async () => {
    const text = outputOf(await helm(['show', 'chart', chart]));
    assert.deepEqual(text.match(/(?<=^(version|appVersion): ).*/gm), [
      holtVersion(),
      holtVersion(),
    ]);
  });

  it('passes `helm lint` with all features', async () => {
    const features = [
      'tls.secretName=tls,tls.requireClientCertificates=true,backups.claimName=backups',
      'serviceMonitor.enabled=true,spread.nodes=preferred,spread.zones=required',
      'storage.className=fast,image.pullSecrets={registry},options.maxclients=20000',
      'archive.location=s3://a/b,archive.credentialsSecret=aws',
      'founding.from=s3://a/c,founding.until=before:last,founding.keySecret=key',
    ];
    outputOf(await helm(['lint', '--strict', chart, '--set', features.join()]));
  });

  it('permits founding at the installation, or on request', async () => {
    const cases = [
      ['install', false, true],
      ['install', true, false],
      ['never', false, false],
      ['always', true, true],
    ] as const;
    for (const [permit, isUpgrade, isPermitted] of cases) {
      const manifests = (await renderChart({ founding: { permit } }, isUpgrade)) as Manifest[];
      const { data } = manifests.find(({ kind }) => kind === 'ConfigMap')!;
      assert.equal('permit' in data, isPermitted, `${permit}, upgrade: ${isUpgrade}`);
    }
  });

  it('archives, and starts from an archive with a key that can be deleted', async () => {
    const archive = {
      location: 's3://bucket/new',
      keepSeconds: 2_592_000,
      encryptTo: ['age1a', 'age1b'],
      credentialsSecret: 'aws',
    };
    const founding = { from: 's3://bucket/old', until: '2026-03-01T12:00:00Z', keySecret: 'age' };
    const { containers, volumes } = specOf(await renderChart({ archive, founding })).template.spec;
    const { args, env, envFrom, volumeMounts } = containers[0]!;
    const { mountPath } = volumeMounts.find(({ name }) => name === 'founding-key')!;
    const variables = Object.fromEntries(env.map(({ name, value }) => [name, value]));
    assert.deepEqual(args, ['server', '--founding-from=s3://bucket/old']);
    assert.deepEqual(envFrom, [{ secretRef: { name: 'aws' } }]);
    assert.deepEqual(variables, {
      ...variables,
      HOLT_ARCHIVE: 's3://bucket/new',
      HOLT_ARCHIVE_KEEP: '2592000',
      HOLT_BACKUP_ENCRYPT_TO: 'age1a age1b',
      HOLT_FOUNDING_UNTIL: founding.until,
      HOLT_FOUNDING_KEY_FILE: `${mountPath}/key`,
    });
    const { secret } = volumes.find(({ name }) => name === 'founding-key')!;
    assert.deepEqual(secret, { secretName: 'age', optional: true });
    await assert.rejects(
      renderChart({ founding: { ...founding, from: '' } }),
      /need founding.from/,
    );
    await assert.rejects(renderChart({ archive, backups: { claimName: 'a' } }), /not encrypted/);
    await assert.rejects(renderChart({ archive: { encryptTo: ['AGE-SECRET-KEY-1'] } }), /schema/);
  });

  it('never permits it with more servers than founders', async () => {
    await assert.rejects(renderChart({ servers: 5 }), /as many founding.founders as servers/);
  });

  it('runs the job that shrinks unless the upgrade is known to remove no server', async () => {
    const hooksOf = (manifests: unknown[]) =>
      (manifests as Manifest[])
        .flatMap(({ metadata }) => metadata.annotations?.['helm.sh/hook']?.split(',') ?? [])
        .sort();
    const others = ['post-rollback', 'post-upgrade', 'pre-rollback'];
    assert.deepEqual(hooksOf(await renderUpgradeOf(3, { servers: 3 })), others);
    assert.deepEqual(hooksOf(await renderUpgradeOf(3, { servers: 5 })), others);
    assert.deepEqual(hooksOf(await renderUpgradeOf(5, { servers: 3 })), [...others, 'pre-upgrade']);
    assert.deepEqual(hooksOf(await renderChart({}, true)), [...others, 'pre-upgrade']);
  });

  it('does not shrink while founding is permitted', async () => {
    const values = { founding: { permit: 'always' } };
    await assert.rejects(renderUpgradeOf(5, values), /Shrinking needs founding.permit=never/);
    await renderUpgradeOf(3, values);
  });

  it('refuses an upgrade while the job of an earlier one runs', async () => {
    await assert.rejects(renderUpgradeOf(5, { servers: 5 }, 1), /kubectl delete job holt-grow/);
  });

  it('gives its jobs a deadline', async () => {
    const manifests = (await renderChart({ scalingTimeoutSeconds: 2_000_000 })) as Manifest[];
    const jobs = manifests.filter(({ kind }) => kind === 'Job');
    assert.deepEqual(
      jobs.map(({ spec }) => spec.activeDeadlineSeconds),
      [2_000_000, 2_000_000],
    );
  });

  it('has no jobs if they are turned off', async () => {
    const values = { scalingJobs: false, founding: { permit: 'never' } };
    const kinds = ((await renderChart(values)) as Manifest[]).map(({ kind }) => kind);
    assert.deepEqual([kinds.includes('StatefulSet'), kinds.includes('Job')], [true, false]);
  });

  it('leaves the group to OpenShift, and keeps the other security settings', async () => {
    const manifests = (await renderChart({
      podSecurityContext: { fsGroup: null },
      securityContext: { readOnlyRootFilesystem: false },
    })) as Manifest[];
    const pods = manifests.flatMap(({ spec }) => spec?.template?.spec ?? []);
    assert.equal(pods.length, 3);
    for (const { securityContext, containers } of pods) {
      assert.deepEqual(Object.keys(securityContext), [
        'fsGroupChangePolicy',
        'runAsNonRoot',
        'seccompProfile',
      ]);
      assert.deepEqual(containers[0]!.securityContext, {
        readOnlyRootFilesystem: false,
        allowPrivilegeEscalation: false,
        capabilities: { drop: ['ALL'] },
      });
    }
  });

  it('is a dependency that a parent chart turns on and off', async () => {
    const parent = fs.mkdtempSync(join(os.tmpdir(), 'holt-parent-'));
    try {
      const dependencies = [{ name: 'holt', version: '*', condition: 'holt.enabled' }];
      const about = { apiVersion: 'v2', name: 'parent', version: '1.0.0', dependencies };
      fs.writeFileSync(join(parent, 'Chart.yaml'), JSON.stringify(about));
      fs.cpSync(chart, join(parent, 'charts/holt'), { recursive: true });
      const holt = { enabled: true, podSecurityContext: { fsGroup: null } };
      const { template } = specOf(await renderChart({ holt }, false, parent));
      assert(!('fsGroup' in template.spec.securityContext));
      assert.deepEqual(await renderChart({ holt: { enabled: false } }, false, parent), []);
    } finally {
      fs.rmSync(parent, { recursive: true });
    }
  });

  it('takes other times for its probes', async () => {
    const times = {
      periodSeconds: 7,
      timeoutSeconds: 6,
      failureThreshold: 500,
      initialDelaySeconds: 0,
    };
    const values = { startupProbe: times, livenessProbe: times, readinessProbe: times };
    const server = specOf(await renderChart(values)).template.spec.containers[0]!;
    assert.deepEqual(
      [server.startupProbe, server.livenessProbe, server.readinessProbe],
      ['/livez', '/livez', '/readyz'].map((path) => ({
        ...times,
        httpGet: { path, port: 'http' },
      })),
    );
  });

  it('outwaits DNS caches, also where Kubernetes ignores minReadySeconds', async () => {
    for (const [version, delay] of [
      ['1.33.4-eks-1', 35],
      ['1.34.0', undefined],
    ] as const) {
      const spec = specOf(await renderChart({}, false, chart, ['--kube-version', version]));
      const { readinessProbe } = spec.template.spec.containers[0]!;
      assert.deepEqual([spec.minReadySeconds, readinessProbe.initialDelaySeconds], [35, delay]);
    }
    assert.equal(specOf(await renderChart({ minReadySeconds: 0 })).minReadySeconds, 0);
  });

  it('passes the usual values on', async () => {
    const fields = {
      priorityClassName: 'high',
      serviceAccountName: 'own',
      terminationGracePeriodSeconds: 90,
    };
    const variable = { name: 'TZ', value: 'UTC' };
    const volume = { name: 'more', emptyDir: {} };
    const mount = { name: 'more', mountPath: '/more' };
    const manifests = (await renderChart({
      ...fields,
      fullnameOverride: 'my-holt',
      podLabels: { team: 'a', 'app.kubernetes.io/name': 'other' },
      affinity: { nodeAffinity: {} },
      extraEnv: [variable],
      extraVolumes: [volume],
      extraVolumeMounts: [mount],
      service: { annotations: { a: 'b' } },
    })) as Manifest[];
    const { template } = specOf(manifests);
    const { env, volumeMounts } = template.spec.containers[0]!;
    assert.deepEqual(template.spec, { ...template.spec, ...fields });
    assert.deepEqual(
      [env.at(-1), template.spec.volumes.at(-1), volumeMounts.at(-1)],
      [variable, volume, mount],
    );
    assert.match(
      JSON.stringify(template),
      /name":"holt","team":"a".*"nodeAffinity":{},"podAntiAffinity"/,
    );
    const { metadata } = manifests.find(({ kind }) => kind === 'Service')!;
    assert.deepEqual([metadata.name, metadata.annotations], ['my-holt', { a: 'b' }]);
  });

  it('has the same defaults with the reused values of an earlier chart', async () => {
    const schema = JSON.parse(fs.readFileSync(join(chart, 'values.schema.json'), 'utf8'));
    const earlier = [...schema.required, 'global'];
    const later = Object.keys(schema.properties).filter((name) => !earlier.includes(name));
    const missing = Object.fromEntries(later.map((name) => [name, null]));
    const values = { existingSecret: 'own' };
    assert.deepEqual(await renderChart({ ...values, ...missing }), await renderChart(values));
  });

  it('refuses wrong values', async () => {
    for (const values of [{ servers: 2 }, { replicas: 5 }, { options: { founders: 'a:1' } }]) {
      await assert.rejects(renderChart(values, true), /schema/);
    }
  });
});

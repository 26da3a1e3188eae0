// The Compose file and the Helm chart, checked by their own tools. `container.test.ts` runs them.

import assert from 'node:assert/strict';
import fs from 'node:fs';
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

  it('has a valid configuration for Prometheus', async () => {
    const path = join(checkout, 'deploy/prometheus/prometheus.yml');
    outputOf(await runProgram('promtool', ['check', 'config', '--syntax-only', path]));
  });
});

describe('The Helm chart', () => {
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

  it('refuses wrong values', async () => {
    for (const values of [{ servers: 2 }, { replicas: 5 }, { options: { founders: 'a:1' } }]) {
      await assert.rejects(renderChart(values, true), /schema/);
    }
  });
});

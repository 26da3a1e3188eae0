// The life of a Helm release at a real control plane. Each test goes on from the one before.

import assert from 'node:assert/strict';
import { ControlPlane } from './container/control-plane.js';
import { chart, outputOf } from './container/tools.js';
import { eventually, pause } from './eventually.js';
import type { ProgramResult } from './run-program.js';

interface Pod {
  readonly metadata: { name: string; uid: string; labels: Record<string, string> };
  readonly spec: { readonly containers: readonly { readonly image: string }[] };
  readonly status: { readonly phase: string };
}

const namespace = '/api/v1/namespaces/default';

describe('The Helm chart at a Kubernetes API server', function () {
  this.timeout(400_000);
  let plane: ControlPlane;
  /** The jobs of the last command, each with the size that the StatefulSet had meanwhile. */
  let jobs: string[] = [];

  before(async () => {
    plane = new ControlPlane();
    await plane.start();
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await plane.request('PATCH', namespace, { metadata: { labels } });
  });
  after(() => plane.stop());

  const patchPod = (path: string, body: object) =>
    plane.request('PATCH', `${namespace}/pods/${path}`, body);

  async function dataOf(path: string): Promise<object> {
    return (await plane.request<{ data: object }>('GET', `${namespace}/${path}`)).data;
  }

  async function podsWith(label: string): Promise<Pod[]> {
    const path = `${namespace}/pods?labelSelector=${label}`;
    return (await plane.request<{ items: Pod[] }>('GET', path)).items;
  }

  const servers = () => podsWith('statefulset.kubernetes.io/pod-name');
  const uids = async () => (await servers()).map(({ metadata }) => metadata.uid);
  /** The image tags of the servers, as in "a a b". */
  const tags = async () =>
    (await servers()).map(({ spec }) => spec.containers[0]!.image.split(':')[1]).join(' ');
  const untilTags = (wanted: string) =>
    eventually(`the servers run ${wanted}`, async () => (await tags()) === wanted);

  /** By default it has been so for longer than `minReadySeconds`. */
  function setReady(at: number, isReady = true, since = new Date(2020, 0)): Promise<unknown> {
    const ready = { type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: since };
    return patchPod(`holt-${at}/status`, { status: { phase: 'Running', conditions: [ready] } });
  }

  /** Runs Helm, and lets the pods of its jobs succeed. */
  async function helm(...args: string[]): Promise<ProgramResult> {
    let isRunning = true;
    const result = plane.helm(...args).finally(() => (isRunning = false));
    for (jobs = []; isRunning; await pause(200)) {
      for (const { metadata, status } of await podsWith('job-name')) {
        if (status.phase !== 'Pending') continue;
        const path = '/apis/apps/v1/namespaces/default/statefulsets/holt';
        const { spec } = await plane.request<{ spec: { replicas: number } }>('GET', path);
        jobs.push(`${metadata.labels['job-name']} ${spec.replicas}`);
        await patchPod(`${metadata.name}/status`, { status: { phase: 'Succeeded' } });
      }
    }
    return result;
  }

  const upgrade = (values: string) =>
    helm('upgrade', 'holt', chart, '--reuse-values', '--set', values);

  /** Returns the override that the refusal names. */
  async function assertRefused(values: string, pods: string): Promise<string> {
    const before = await uids();
    const { code, stderr } = await upgrade(values);
    assert.deepEqual([code, /not ready: (.*?)\./.exec(stderr)?.[1]], [1, pods], stderr);
    assert.deepEqual(await uids(), before);
    return /forceRevision=\d+/.exec(stderr)![0];
  }

  it('is installed under the restricted Pod Security Standard', async () => {
    outputOf(await helm('install', 'holt', chart, '--set', 'image.tag=a'));
    await untilTags('a a a');
    assert('permit' in (await dataOf('configmaps/holt-founding')));
    for (const at of [0, 1, 2]) await setReady(at);
  });

  it('withdraws the permission to found, and keeps its secrets and pods', async () => {
    const before = [await dataOf('secrets/holt'), await uids()];
    outputOf(await upgrade('servers=3'));
    assert(!('permit' in (await dataOf('configmaps/holt-founding'))));
    assert.deepEqual([await dataOf('secrets/holt'), await uids()], before);
  });

  it('refuses an upgrade while a pod is terminating or pending', async () => {
    const [, old] = await uids();
    await patchPod('holt-1', { metadata: { finalizers: ['example.org/test'] } });
    await plane.request('DELETE', `${namespace}/pods/holt-1`);
    await assertRefused('image.tag=b', 'holt-1');
    await patchPod('holt-1', { metadata: { finalizers: null } });
    await eventually('the pod is gone', async () => !(await uids()).includes(old!));
    await untilTags('a a a');
    await assertRefused('image.tag=b', 'holt-1');
    await setReady(1);
  });

  it('refuses an upgrade while holt-0 is down, with an override that works once', async () => {
    await setReady(0, false);
    const override = await assertRefused('image.tag=b', 'holt-0');
    outputOf(await upgrade(`image.tag=b,${override}`));
    // This is the danger: Kubernetes takes a second server down.
    await untilTags('a a b');
    await assertRefused('image.tag=c', 'holt-0, holt-2');
    await setReady(0);
  });

  it('waits after each pod of a rolling update', async () => {
    await setReady(2, true, new Date());
    await pause(2000);
    assert.equal(await tags(), 'a a b');
    await setReady(2);
    await untilTags('a b b');
  });

  it('is rolled back, also while a pod is down', async () => {
    outputOf(await helm('rollback', 'holt'));
    assert.deepEqual(jobs, ['holt-shrink 3', 'holt-grow 3']);
    await untilTags('a b a');
    await setReady(2);
    await untilTags('a a a');
    await setReady(1);
  });

  it('moves data after growing and before shrinking, also past pods that never started', async () => {
    outputOf(await upgrade('servers=5'));
    assert.deepEqual(jobs, ['holt-grow 5']);
    await untilTags('a a a a a');
    outputOf(await upgrade('servers=3'));
    assert.deepEqual(jobs, ['holt-shrink 5', 'holt-grow 3']);
    await untilTags('a a a');
  });

  it('leaves restarts to evictions with OnDelete, which wait for a pod that is down', async () => {
    outputOf(await upgrade('image.tag=b,updateStrategy.type=OnDelete,scalingJobs=false'));
    assert.deepEqual(jobs, []);
    const evict = (name: string) => {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
      return plane.request('POST', `${namespace}/pods/${name}/eviction`, eviction);
    };
    await eventually('holt-0 is evicted', () => evict('holt-0'));
    await untilTags('b a a');
    await assert.rejects(evict('holt-2'), /disruption budget/);
    await setReady(0);
    await eventually('holt-2 is evicted', () => evict('holt-2'));
    await untilTags('b a b');
  });

  it('is installed again over the kept secret, with all features', async () => {
    const secret = await dataOf('secrets/holt');
    outputOf(await helm('uninstall', 'holt'));
    await untilTags('');
    const values = [
      'image.tag=c,founding.permit=never,tls.secretName=tls,backups.claimName=backups',
      'spread.nodes=preferred,storage.className=fast,image.pullSecrets={registry}',
      'podSecurityContext.fsGroup=null,startupProbe.failureThreshold=300,service.type=NodePort',
    ];
    outputOf(await helm('install', 'holt', chart, '--set', values.join()));
    await untilTags('c c c');
    assert.deepEqual(await dataOf('secrets/holt'), secret);
  });
});

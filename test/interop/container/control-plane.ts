// A Kubernetes control plane on loopback: etcd, the API server, and the controllers that the chart
// needs. It has no nodes, so no pod runs, and the test reports the states of pods instead.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import https from 'node:https';
import os from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { makeAuthority, makeCertificate } from '../../certificates.js';
import { within } from '../eventually.js';
import { freeBasePorts } from '../free-ports.js';
import { type ProgramResult, runProgram } from '../run-program.js';

const deadlineMs = 180_000;

export class ControlPlane {
  readonly #directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-kubernetes-'));
  readonly #authority = makeAuthority(this.#directory, 'authority');
  readonly #token = randomUUID();
  readonly #kubeconfig = join(this.#directory, 'kubeconfig');
  /** Nothing is inherited that could lead a program to another cluster. */
  readonly #environment = { PATH: process.env.PATH, HOME: this.#directory };
  readonly #processes: ChildProcess[] = [];
  #url = '';
  #log = '';

  async start(): Promise<void> {
    const [port] = (await freeBasePorts(1)) as [number];
    const [etcd, peer] = [1, 2].map((offset) => `http://127.0.0.1:${port + offset}`);
    const by = this.#authority;
    const { cert, key } = makeCertificate(this.#directory, 'server', { name: 'server', by });
    this.#url = `https://127.0.0.1:${port}`;
    this.#writeCredentials();
    await this.#spawn('etcd', [
      '--data-dir=etcd',
      `--listen-client-urls=${etcd}`,
      `--advertise-client-urls=${etcd}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=default=${peer}`,
    ]);
    await this.#spawn('kube-apiserver', [
      `--etcd-servers=${etcd}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      `--secure-port=${port}`,
      `--tls-cert-file=${cert}`,
      `--tls-private-key-file=${key}`,
      '--token-auth-file=tokens',
      '--anonymous-auth=false',
      `--service-account-issuer=${this.#url}`,
      `--service-account-key-file=${key}`,
      `--service-account-signing-key-file=${key}`,
      '--service-cluster-ip-range=192.0.2.0/24',
    ]);
    await this.#waitFor('/api/v1/namespaces/default');
    await this.#spawn('kube-controller-manager', [
      `--kubeconfig=${this.#kubeconfig}`,
      '--controllers=statefulset,job,disruption,serviceaccount,garbagecollector',
      '--secure-port=0',
      '--leader-elect=false',
    ]);
    await this.#waitFor('/api/v1/namespaces/default/serviceaccounts/default');
  }

  async stop(): Promise<void> {
    for (const child of this.#processes.reverse()) {
      if (child.kill('SIGKILL')) await once(child, 'exit');
    }
    fs.rmSync(this.#directory, { recursive: true });
  }

  helm(...args: string[]): Promise<ProgramResult> {
    const options = { environment: this.#environment, deadlineMs };
    return runProgram('helm', ['--kubeconfig', this.#kubeconfig, ...args], options);
  }

  /** Rejects with the answer if that is an error. */
  async request<Answer>(method: string, path: string, body?: object): Promise<Answer> {
    const headers = {
      authorization: `Bearer ${this.#token}`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    };
    const ca = fs.readFileSync(this.#authority.cert);
    const request = https.request(this.#url + path, { method, headers, ca });
    const [response] = await once(request.end(JSON.stringify(body)), 'response');
    const answer = await text(response);
    assert(response.statusCode < 300, answer);
    return JSON.parse(answer);
  }

  #writeCredentials(): void {
    const cluster = { server: this.#url, 'certificate-authority': this.#authority.cert };
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user: { token: this.#token } }],
      contexts: [
        { name: 'test', context: { cluster: 'test', user: 'test', namespace: 'default' } },
      ],
      'current-context': 'test',
    };
    fs.writeFileSync(this.#kubeconfig, JSON.stringify(config), { mode: 0o600 });
    fs.writeFileSync(join(this.#directory, 'tokens'), `${this.#token},test,test,system:masters\n`);
  }

  async #spawn(program: string, args: readonly string[]): Promise<void> {
    // With this signal, the program does not outlive a test that is killed.
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', program, ...args], {
      cwd: this.#directory,
      env: this.#environment,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    child.stderr.on('data', (chunk) => (this.#log = (this.#log + chunk).slice(-4000)));
    await once(child, 'spawn');
    this.#processes.push(child);
  }

  async #waitFor(path: string): Promise<void> {
    const hasExited = () => this.#processes.some(({ exitCode }) => exitCode !== null);
    await within(
      deadlineMs,
      `${path} exists`,
      async () => hasExited() || this.request('GET', path),
    );
    assert(!hasExited(), this.#log);
  }
}

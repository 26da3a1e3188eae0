// etcd on the test hosts, with default options. Clients use its JSON gateway.

import http from 'node:http';
import type { Host } from './hosts.js';
import { type Client, type Store, until } from './store.js';

interface Status {
  readonly header: { readonly member_id: string };
  readonly leader: string;
  readonly raftTerm: string;
}

const [clientPort, peerPort] = [2379, 2380];
/**
 * A follower does not repeat a write that it has passed to a lost leader, and fails it after seven
 * seconds. So a client that wants short pauses has to give up early, and try again.
 */
const giveUpMs = 500;

export class Etcd implements Store {
  readonly #program: string;

  constructor(program: string) {
    this.#program = program;
  }

  start(hosts: readonly Host[]): Promise<Host> {
    const urlOf = ({ place }: Host, port: number): string => `http://${place.host}:${port}`;
    const members = hosts.map((host) => `m${host.number}=${urlOf(host, peerPort)}`).join(',');
    for (const host of hosts) {
      host.start([
        this.#program,
        `--name=m${host.number}`,
        `--data-dir=${host.dataDirectory}`,
        `--initial-cluster=${members}`,
        `--listen-peer-urls=${urlOf(host, peerPort)}`,
        `--initial-advertise-peer-urls=${urlOf(host, peerPort)}`,
        `--listen-client-urls=${urlOf(host, clientPort)}`,
        `--advertise-client-urls=${urlOf(host, clientPort)}`,
        '--log-level=error',
      ]);
    }
    return until('etcd has a leader', async () => {
      const all = await Promise.all(hosts.map(statusOf));
      return hosts[all.findIndex(({ header, leader }) => header.member_id === leader)];
    });
  }

  connect(host: Host): Client {
    const agent = new http.Agent({ keepAlive: true });
    return {
      write: (key, value) => post(host, 'kv/put', { key: btoa(key), value: btoa(value) }, agent),
      close: () => agent.destroy(),
    };
  }

  async terms(host: Host): Promise<number> {
    return Number((await statusOf(host)).raftTerm);
  }
}

async function statusOf(host: Host): Promise<Status> {
  return JSON.parse(await post(host, 'maintenance/status', {}, false));
}

function post(host: Host, path: string, body: object, agent: http.Agent | false): Promise<string> {
  return new Promise((resolve, reject) => {
    const address = { host: host.place.host, port: clientPort, path: `/v3/${path}` };
    const options = { ...address, method: 'POST', agent, timeout: giveUpMs };
    const request = http.request(options, (response) => {
      let text = '';
      response.on('data', (chunk) => {
        text += chunk;
      });
      response.on('end', () => (response.statusCode === 200 ? resolve(text) : reject(text)));
    });
    request.on('timeout', () => request.destroy());
    request.on('error', reject).end(JSON.stringify(body));
  });
}

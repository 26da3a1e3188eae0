// The sequences of docs/security.md, "Rotating secrets without downtime", with clients under way.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { Cluster } from 'ioredis';
import { makeAuthority, makeCertificate, type TestCertificate } from '../certificates.js';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const password = 'correct horse battery';

/** Does its work again and again. `stop` rejects with the first error. */
function repeatedly(work: (turn: number) => Promise<void>): {
  readonly progresses: (turns: number) => Promise<unknown>;
  readonly stop: () => Promise<void>;
} {
  let isOver = false;
  let turn = 0;
  const run = async (): Promise<void> => {
    for (; !isOver; turn += 1) {
      await work(turn);
      await pause(5);
    }
  };
  const running = run();
  // It is reported by `stop`.
  running.catch(() => {
    isOver = true;
  });
  return {
    progresses: (turns) => {
      const before = turn;
      return eventually('the client goes on', () => isOver || turn >= before + turns);
    },
    stop: () => {
      isOver = true;
      return running;
    },
  };
}

describe('Changing over without a gap', () => {
  let files: string;
  let cluster: ClusterUnderTest | undefined;

  beforeEach(() => {
    files = fs.mkdtempSync(join(os.tmpdir(), 'holt-changeover-'));
  });
  afterEach(() => {
    cluster?.dispose();
    cluster = undefined;
    fs.rmSync(files, { recursive: true });
  });

  it('from plain to encrypted', async () => {
    cluster = await ClusterUnderTest.start({
      environment: { HOLT_REQUIREPASS: password },
      password,
    });
    const { servers } = cluster;
    const authority = makeAuthority(files, 'authority');
    const ca = fs.readFileSync(authority.cert);
    const own = makeCertificate(files, 'server', { name: 'server', by: authority });
    const work = (name: string, tls?: ConnectionOptions) => {
      const nodes = servers.map(({ clientPort: port }) => ({ host: '127.0.0.1', port }));
      const client = new Cluster(nodes, {
        redisOptions: { password, ...(tls && { tls }), maxRetriesPerRequest: null },
        clusterRetryStrategy: () => 50,
        retryDelayOnClusterDown: 50,
        retryDelayOnFailover: 50,
        maxRedirections: 1000,
      });
      const running = repeatedly(async (turn) => {
        assert.equal(await client.set(name, turn), 'OK');
        assert.equal(await client.get(name), String(turn));
      });
      return async (): Promise<void> => {
        await running.progresses(20);
        await running.stop();
        client.disconnect();
      };
    };

    const stopPlain = work('plain');
    const words = ['--tls-cert-file', own.cert, '--tls-key-file', own.key];
    for (const server of servers) {
      assert.equal(await server.stop(), 0);
      await server.start([...words, '--tls-auth-clients', 'no']);
      await cluster.converged();
    }
    const stopEncrypted = work('encrypted', { ca });
    await stopPlain();
    for (const server of servers) {
      assert.equal(await server.call('CONFIG', 'SET', 'tls', 'required'), 'OK');
    }
    for (const { clientPort } of servers) {
      const plain = await RespConnection.open(clientPort);
      assert.match(String(await plain.call('PING')), /only connections with TLS/);
    }
    await stopEncrypted();
  });

  it('to another certificate authority', async () => {
    const [old, next] = ['old', 'next'].map((name) => makeAuthority(files, name));
    const both = fs.readFileSync(old!.cert, 'utf8') + fs.readFileSync(next!.cert, 'utf8');
    const path = (name: string): string => join(files, name);
    const install = (side: 'server' | 'client', by: TestCertificate): void => {
      const made = makeCertificate(files, 'made', { name: side, by });
      for (const part of ['cert', 'key'] as const) {
        fs.renameSync(made[part], path(`${side}.${part}`));
      }
    };
    const trust = (side: 'server' | 'client', authorities: string): void => {
      fs.writeFileSync(path(`${side}.ca.new`), authorities);
      fs.renameSync(path(`${side}.ca.new`), path(`${side}.ca`));
    };
    for (const side of ['server', 'client'] as const) {
      install(side, old!);
      trust(side, fs.readFileSync(old!.cert, 'utf8'));
    }
    cluster = await ClusterUnderTest.start({
      serverArguments: [
        '--tls-cert-file',
        path('server.cert'),
        '--tls-key-file',
        path('server.key'),
        '--tls-ca-cert-file',
        path('server.ca'),
      ],
    });
    const { servers } = cluster;
    /** A client reads its files when it connects. */
    const connect = ({ basePort }: ServerUnderTest): Promise<RespConnection> => {
      const [ca, cert, key] = ['ca', 'cert', 'key'].map((part) =>
        fs.readFileSync(path(`client.${part}`)),
      );
      return RespConnection.openTls(basePort, { ca: ca!, cert: cert!, key: key! });
    };
    const before = await connect(servers[0]!);
    const formerFiles = ['cert', 'key'].map((part) => fs.readFileSync(path(`client.${part}`)));
    const newClients = repeatedly(async (turn) => {
      const connection = await connect(servers[turn % servers.length]!);
      assert.equal(await connection.call('SET', 'turn', turn), 'OK');
      connection.close();
    });
    const changesAt = ({ log }: ServerUnderTest): number =>
      log.split('new connections get the changed certificates').length - 1;
    let changes = 0;
    const untilServersKnow = async (): Promise<void> => {
      changes += 1;
      await eventually('all servers have the changed files', () =>
        servers.every((server) => changesAt(server) === changes),
      );
    };

    // Both sides trust both authorities.
    trust('server', both);
    trust('client', both);
    await untilServersKnow();
    // Certificates come from the new one.
    install('server', next!);
    await untilServersKnow();
    install('client', next!);
    // Nobody trusts the old one any more.
    trust('server', fs.readFileSync(next!.cert, 'utf8'));
    trust('client', fs.readFileSync(next!.cert, 'utf8'));
    await untilServersKnow();
    await newClients.progresses(21);
    await newClients.stop();

    assert.equal(await before.call('PING'), 'PONG');
    const [cert, key] = formerFiles;
    const ca = fs.readFileSync(path('client.ca'));
    const late = await RespConnection.openTls(servers[0]!.basePort, { ca, cert: cert!, key: key! });
    assert.match(String(await late.call('PING')), /certificate is not accepted/);
  });
});

// The SeaweedFS filer, whose directory tree is only in Holt. The argument is the name of its store.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../eventually.js';
import { tool } from '../object-stores.js';
import { StartedProgram } from '../started-program.js';
import { runScenario, type Scene } from './scenario.js';

const store = process.argv[2]!;
/** The default port. The namespace has no other user of it. */
const filer = 'http://127.0.0.1:8888';

function configurationOf({ cluster, server }: Scene): string {
  const addresses = JSON.stringify(cluster.servers.map(({ baseAddress }) => baseAddress));
  const where = store.endsWith('sentinel')
    ? `addresses = ${addresses}\nmasterName = "mymaster"`
    : `address = "${server.baseAddress}"`;
  return `[leveldb2]\nenabled = false\n[${store}]\nenabled = true\n${where}\n`;
}

async function startSeaweed(directory: string): Promise<StartedProgram> {
  const options = ['-ip=127.0.0.1', '-master.telemetry=false', '-master.peers=none', '-filer'];
  // Small files are then in the store themselves, and need no volume, which may not be ready yet.
  options.push('-filer.saveToFilerLimit=1024');
  const program = new StartedProgram(
    [tool('weed'), 'server', `-dir=${directory}`, '-master.volumeSizeLimitMB=64', ...options],
    { cwd: directory, env: { HOME: directory } },
  );
  await eventually('the filer stores files', async () => (await put('/ready', 'x')).ok);
  return program;
}

/** Over a kept connection, listings of this version can come back short, also with Redis. */
const ask = (path: string, init: RequestInit = {}) =>
  fetch(filer + path, { ...init, headers: { accept: 'application/json', connection: 'close' } });
const put = (path: string, body: string) => ask(path, { method: 'PUT', body });

async function list(directory: string): Promise<string[]> {
  const listing = (await (await ask(`${directory}/?limit=10000`)).json()) as {
    Entries: { FullPath: string }[] | null;
  };
  return (listing.Entries ?? []).map(({ FullPath }) => FullPath);
}

await runScenario(async (scene) => {
  const directory = join(scene.cluster.directory, 'seaweed');
  fs.mkdirSync(directory);
  fs.writeFileSync(join(directory, 'filer.toml'), configurationOf(scene));
  const first = await startSeaweed(directory);

  const pathOf = (writer: number, at: number) => `/d${writer}/f${String(at).padStart(3, '0')}`;
  const paths = [0, 1, 2, 3].map((writer) =>
    Array.from({ length: 60 }, (_, at) => pathOf(writer, at)),
  );
  const writers = paths.map(async (own) => {
    for (const path of own) {
      if (path === pathOf(0, 20)) await scene.killLeader();
      const response = await put(path, `the text of ${path}`);
      assert(response.ok, `${path}: ${await response.text()}`);
    }
  });
  await Promise.all(writers);
  assert((await ask('/moved?mv.from=/d1', { method: 'POST' })).ok);
  assert((await ask('/d2?recursive=true', { method: 'DELETE' })).ok);

  // A new process has nothing of the tree in its memory.
  await first.stop('SIGTERM');
  await startSeaweed(directory);
  assert.deepEqual([await list('/d0'), await list('/d3')], [paths[0], paths[3]]);
  assert.equal((await list('/moved')).length, 60);
  assert.equal((await ask(pathOf(2, 0))).status, 404);
  for (const path of paths[0]!) assert.equal(await (await ask(path)).text(), `the text of ${path}`);
  assert.equal(await (await ask('/moved/f059')).text(), 'the text of /d1/f059');
  const { db0 } = Object.fromEntries(await (await scene.cluster.leader()).info('keyspace'));
  assert(Number(/keys=(\d+)/.exec(db0 ?? '')?.[1]) > 180, `Holt has only ${db0}`);
});

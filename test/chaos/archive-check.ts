// The archive that the servers have written through all faults must restore what they hold.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { within } from '../interop/eventually.js';
import { freeBasePorts } from '../interop/free-ports.js';
import { archiveIn, type ChaosCluster, runHolt } from './chaos-cluster.js';
import { ChaosServer, holtPath, pipelineWithin } from './chaos-server.js';
import { basePortGroup } from './layout.js';

const archivedMsMax = 120_000;
const restoreMsMax = 600_000;
const readMsMax = 60_000;

/** Resolves when the archive has everything that was written before the call. */
export async function untilArchived(cluster: ChaosCluster): Promise<void> {
  // The stamps of a group stay ahead once a server with a fast clock has led it.
  for (const server of cluster.servers) server.setClock(0);
  const wantedMs = Date.now();
  await within(archivedMsMax, 'the archive has caught up', async () => {
    const info = await cluster.servers[0]!.info(basePortGroup, 'persistence');
    const fields = [...(info ?? [])].filter(([name]) => name.startsWith('archive'));
    assert(Number(info?.get('archive_until_ms')) > wantedMs, fields.join(' '));
    return true;
  });
}

/** Restores one server from the archive, and returns how it differs from `expected`. */
export async function faultsOfRestore(
  directory: string,
  groups: number,
  expected: ReadonlyMap<string, string | null>,
): Promise<string[]> {
  const parent = join(directory, 'restored');
  const [basePort] = await freeBasePorts(1, groups);
  const target = ['--dir', parent, '--server', `127.0.0.1:${basePort}`];
  const made = await runHolt(['restore', '--from', archiveIn(directory), ...target], restoreMsMax);
  if (made.code !== 0) return [`holt restore: ${made.stdout}${made.stderr}`];
  const place = { host: '127.0.0.1', basePort: basePort!, prefix: [] };
  const options = { parent, number: 1, place, program: holtPath, more: [], onDeath: () => {} };
  const server = new ChaosServer(options);
  server.launch();
  try {
    await server.started();
    const keys = [...expected.keys()];
    const values = await within(readMsMax, 'the restored server is read', async () => {
      const connection = (await server.connect(basePortGroup))!;
      const reads = keys.map((key) => ['GET', key]);
      const found = await pipelineWithin(readMsMax, connection, reads);
      connection.close();
      return !found.some((value) => /^-[A-Z]/.test(String(value))) && found;
    });
    return keys.flatMap((key, at) =>
      values[at] === expected.get(key) ? [] : `the archive restores ${key} as ${values[at]}`,
    );
  } finally {
    await server.end('SIGKILL');
  }
}

// Directories of servers as released builds left them, and what must be in them. See README.md.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { ClusterUnderTest, runHolt } from '../interop/cluster-under-test.js';
import { freeBasePorts } from '../interop/free-ports.js';
import { runProgram } from '../interop/run-program.js';
import { type Contents, patientReads } from './contents.js';

const folder = resolve(import.meta.dirname, '../../../test/released');
const movedPortsPath = fileURLToPath(new URL('./moved-ports.js', import.meta.url));

/** What a build has left: its servers, and groups with a replica on each. */
interface Released {
  readonly archive: string;
  readonly basePorts: readonly number[];
  readonly groupCount: number;
}

const release: Released = {
  archive: 'data.tar.xz',
  basePorts: [14_000, 14_100, 14_200],
  groupCount: 3,
};
/** With a backup beside the server's directory. */
export const keptReplies: Released = {
  archive: 'kept-replies.tar.xz',
  basePorts: [11_100],
  groupCount: 1,
};
/** Its groups could not go on. */
export const longEntries: Released = {
  archive: 'long-entries.tar.xz',
  basePorts: [12_000, 12_100, 12_200],
  groupCount: 2,
};

/** Release 0.5.0 crashes at every start: an unacknowledged commit does not fit into a row. */
export const longCommit: Released = {
  archive: 'long-commit.tar.xz',
  basePorts: [10_000],
  groupCount: 3,
};
/** Release 0.5.0 takes most of an hour for the last entry of group 2. */
export const endlessScripts: Released = {
  archive: 'endless-scripts.tar.xz',
  basePorts: [10_800],
  groupCount: 3,
};

/** Release 0.11.0 takes minutes for the last entries of groups 2 and 3. */
export const skippedEntries: Released = {
  archive: 'skipped-entries.tar.xz',
  basePorts: [16_100],
  groupCount: 3,
};

/** Release 0.14.3 compiles regular expressions for minutes, to replay the last entry. */
export const slowPatterns: Released = {
  archive: 'slow-patterns.tar.xz',
  basePorts: [15_900],
  groupCount: 1,
};
/** The same, to build an index. */
export const slowIndex: Released = { ...slowPatterns, archive: 'slow-index.tar.xz' };

export function expectedContents(): Contents {
  return JSON.parse(String(gunzipSync(fs.readFileSync(join(folder, 'expected.json.gz')))));
}

/** A copy of its own, adopted as one that was moved on purpose. Its servers are not started. */
export async function releasedCluster({
  archive,
  basePorts,
  groupCount,
}: Released = release): Promise<ClusterUnderTest> {
  const parent = fs.mkdtempSync(join(os.tmpdir(), 'holt-interop-'));
  const { code, stderr } = await runProgram('tar', [
    '-xJf',
    join(folder, archive),
    '-C',
    parent,
    '--strip-components=1',
  ]);
  assert.equal(code, 0, stderr);
  const ports = await freeBasePorts(basePorts.length, groupCount);
  const cluster = ClusterUnderTest.existing(parent, ports, {
    groupCount,
    serverArguments: patientReads,
    environment: {
      NODE_OPTIONS: `--import=${movedPortsPath}`,
      MOVED_PORTS: basePorts.map((port, at) => `${port}=${ports[at]}`).join(' '),
    },
  });
  await Promise.all(
    cluster.servers.map(async ({ directory }) => {
      const adopted = await runHolt(['adopt', '--dir', directory]);
      assert.equal(adopted.code, 0, adopted.stderr);
    }),
  );
  return cluster;
}

/**
 * Has the databases look as on the machine, and since the boot, where they were written: the copies
 * are whole. As release 0.1.0 wrote it, whatever this build writes.
 */
export function trustDatabases(cluster: ClusterUnderTest): void {
  const bootId = fs.readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  for (const path of databasePaths(cluster)) {
    const { dev, ino, birthtimeNs } = fs.statSync(path, { bigint: true });
    const marker = [
      'holt live database marker 1',
      `boot ${bootId}`,
      `device ${dev}`,
      `inode ${ino}`,
      `birth ${Number(birthtimeNs) / 1e6}`,
      '',
    ];
    fs.writeFileSync(`${path}.marker`, marker.join('\n'));
  }
}

export function removeDatabases(cluster: ClusterUnderTest): void {
  for (const path of databasePaths(cluster)) {
    fs.rmSync(path);
    fs.rmSync(`${path}-wal`, { force: true });
  }
}

function databasePaths({ servers, groups }: ClusterUnderTest): string[] {
  return servers.flatMap((server) =>
    groups.map((group) => join(server.replica(group).directory, 'live.db')),
  );
}

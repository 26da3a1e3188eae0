// Three Holt servers on this machine, with default options. The load goes to the leader.

import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { UsageError } from '../../cluster-scripts/failure.js';
import { holtProgram, type LocalServer } from '../../cluster-scripts/local-cluster.js';
import { lastLines, readableLine } from '../../cluster-scripts/log-file.js';
import { logPath } from '../../cluster-scripts/server-process.js';
import { commitText } from '../commit.js';
import { RunningGroup } from '../group/running-group.js';
import type { Peer, RunningPeer } from './peer.js';

const linesShown = 8;

export const holt = peerOf(
  'Holt, 3 servers',
  'a write is on the disks of a majority before it is acknowledged, and a read is linearizable',
);

export const holtWithGroups = peerOf(
  'Holt, 3 groups',
  'the same three servers, with the keys divided among three groups',
  { groups: 3 },
);

export const holtProxy = peerOf(
  'Holt, proxy',
  'the same three servers; plain clients at the base port of a server that does not lead',
  { isAtProxy: true },
);

/** The program that was built in the checkout at `tree`. Throws `UsageError` when there is none. */
export function programOf(tree: string): string {
  const program = join(resolve(tree), 'dist/src/holt.cjs');
  if (!fs.existsSync(program)) {
    throw new UsageError(
      `--holt: "${program}" is not there: run \`npm run build\` in that checkout`,
    );
  }
  return program;
}

export function holtOf(tree: string): Peer {
  const program = programOf(tree);
  const commit = commitText(tree);
  return peerOf(`Holt, ${commit}`, `three servers of another build, ${commit}`, { program });
}

interface Setup {
  readonly groups?: number;
  readonly isAtProxy?: boolean;
  /** The `holt` command; by default that of this checkout. */
  readonly program?: string;
}

function peerOf(
  title: string,
  note: string,
  { groups: usualGroups = 1, isAtProxy = false, program = holtProgram }: Setup = {},
): Peer {
  return {
    title,
    note,
    isVariant: usualGroups > 1 || isAtProxy,
    async start(directory, basePort, { options = [], groups = usualGroups }): Promise<RunningPeer> {
      const group = await RunningGroup.start({ directory, basePort, groups, program, options });
      const leader = await group.settledLeader();
      const others = group.servers.filter((server) => server !== leader);
      return {
        port: isAtProxy ? others[0]!.basePort : group.portOf(leader),
        isCluster: !isAtProxy,
        pids: [leader, ...others].map((server) => group.pid(server)),
        version: versionOf(program),
        group,
        snapshotCount: () =>
          fs.readFileSync(logPath(leader), 'utf8').split('"snapshot taken"').length - 1,
        lastLogLines: () => group.servers.map(lastLogLinesOf).join('\n'),
        dispose: () => group.dispose(),
      };
    },
  };
}

function lastLogLinesOf(server: LocalServer): string {
  const { lines } = lastLines(logPath(server), linesShown);
  return [`server ${server.number}:`, ...lines.map((line) => `  ${readableLine(line)}`)].join('\n');
}

function versionOf(program: string): string {
  const manifest = join(program, '../../../package.json');
  const { version } = JSON.parse(fs.readFileSync(manifest, 'utf8')) as { version: string };
  return `Holt ${version}`;
}

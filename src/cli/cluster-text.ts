// The text that `holt cluster` prints about the cluster, its moves, and the moves that a change
// would make.

import { toleranceText } from '../cluster/index.js';
import type {
  ClusterStatus,
  GroupStatus,
  HeldReplica,
  Preview,
  ServerStatus,
  SlotMoveStatus,
} from '../metadata/index.js';
import { type Diagnosis, diagnosisByStatus } from '../monitoring/index.js';
import { inMebibytes, progressText } from '../tooling/progress.js';
import { table } from '../tooling/table.js';

export function statusText(status: ClusterStatus | Diagnosis): string {
  if (status.removedServer !== undefined) return problemsText(status);
  const { clusterId, revision, isCurrent, directory, servers, groups, moves = [] } = status;
  const lines = [
    `cluster ${clusterId}, revision ${revision}`,
    isCurrent
      ? `metadata group: server ${directory[0]} leads, ` +
        `voters: ${directory.toSorted((a, b) => a - b).join(', ')}`
      : 'metadata group: no leader. This is what one server knows, and changes are refused',
    '',
    ...serverLines(servers, groups),
  ];
  if (groups.length > 0) {
    lines.push('', ...table([['group', 'slots', 'leader', 'replicas'], ...groups.map(groupRow)]));
  }
  if (moves.length > 0) lines.push('', ...slotMoveLines(moves));
  if (status.areMovesPaused && moves.length === 0) lines.push('', paused);
  const { redundancy, desiredReplicas } = status;
  if (redundancy !== undefined) {
    const repair = desiredReplicas === undefined ? 'off' : `on (${desiredReplicas} replicas)`;
    lines.push('', `The cluster ${toleranceText(redundancy)}. Automatic repair is ${repair}.`);
  }
  if (status.historyFrom !== undefined)
    lines.push(`History reaches back to ${status.historyFrom}.`);
  if ('archive' in status) lines.push(archiveLine(status.archive));
  const problems = problemsText(status);
  return `${lines.join('\n')}\n${problems === '' ? '' : `\n${problems}`}`;
}

function archiveLine(archive: Required<Diagnosis>['archive']): string {
  const { from, until, lagSeconds, gaps, isRangeUnknown, error } = archive;
  if (isRangeUnknown) {
    const cause = error?.replace(/\.$/, '') ?? 'the servers have not read it yet';
    return `What the archive can restore is unknown: ${cause}.`;
  }
  if (from === undefined) return 'The archive has nothing to restore yet.';
  return `The archive reaches from ${from} to ${until} (lag ${lagSeconds} s, gaps: ${gaps}).`;
}

/** Each problem with its remedy, as on the dashboard. Empty when there is none. */
export function problemsText(status: ClusterStatus | Diagnosis): string {
  const { problems } = 'problems' in status ? status : diagnosisByStatus(status, true);
  const paragraphs = problems.map(({ level, title, quote, detail, advice, command }) => {
    const lines = [quote, detail, advice, command && `  ${command}`].filter(Boolean);
    return `${[`${level.toUpperCase()}: ${title}`, ...lines].join('\n  ')}\n`;
  });
  return paragraphs.join('\n');
}

const paused = 'Moves of slots are paused: `holt cluster resume-moves` continues them';
const waitsForOutbox =
  'is removed once its change feeds have delivered their events: see `holt cluster status`';

/** The moves that are under way, for `holt cluster moves`. */
export function movesText(status: ClusterStatus): string {
  const { isCurrent, groups, moves = [], areMovesPaused } = status;
  if (!isCurrent) return 'The metadata group has no leader, and only its leader tracks the moves\n';
  const replicas = groups.flatMap((group) =>
    group.replicas
      .filter(({ state }) => ['starting', 'joining', 'leaving'].includes(state))
      .map(({ server, state }) => [`${group.group}`, `${server}`, state]),
  );
  const parts = [
    ...(moves.length > 0 ? [slotMoveLines(moves)] : []),
    ...(replicas.length > 0 ? [table([['group', 'server', 'replica'], ...replicas])] : []),
    ...(areMovesPaused ? [[paused]] : []),
    ...groups
      .filter(({ waitsForFeeds }) => waitsForFeeds)
      .map(({ group }) => [`Group ${group} ${waitsForOutbox}`]),
  ];
  if (parts.length === 0) return 'Nothing moves\n';
  return `${parts.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}

function slotMoveLines(moves: readonly SlotMoveStatus[]): string[] {
  const rows = moves.map(({ from, to, slots, progress }) => [
    `${from}`,
    `${to}`,
    progress === undefined ? '-' : progressOf(progress),
    from === to ? `${rangesText(slots)} (to stay)` : rangesText(slots),
  ]);
  const titles = ['from group', 'to group', 'keys', 'slots on the move'];
  return [...table([titles, ...rows]), ...refusalLines(moves)];
}

export function refusalLines(moves: readonly SlotMoveStatus[]): string[] {
  return moves.flatMap(({ from, to, progress }) =>
    progress?.refusal === undefined
      ? []
      : `The move from group ${from} to ${to} has failed, and is retried: ${progress.refusal}`,
  );
}

function progressOf({
  sentBytes,
  leftBytes,
  bytesPerSecond,
}: NonNullable<SlotMoveStatus['progress']>): string {
  const elapsedMs = bytesPerSecond === 0 ? 0 : (sentBytes / bytesPerSecond) * 1000;
  return progressText(sentBytes, sentBytes + leftBytes, elapsedMs);
}

/** For `--dry-run`. */
export function previewText({ slots, replicas, record }: Preview): string {
  if (record !== undefined) return recordText(record);
  const size = (bytes: number | null): string => (bytes === null ? '-' : inMebibytes(bytes));
  const slotRows = slots.map(({ from, to, slots: ranges, keys, bytes }) => [
    `${from}`,
    `${to}`,
    keys === null ? '-' : `${keys}`,
    size(bytes),
    rangesText(ranges),
  ]);
  const replicaRows = replicas.map(({ group, from, to, bytes }) => [
    `${group}`,
    from === null ? '-' : `${from}`,
    to === null ? '-' : `${to}`,
    size(bytes),
  ]);
  const slotTitles = ['from group', 'to group', 'keys, about', 'MiB, about', 'slots'];
  const replicaTitles = ['replica of group', 'from server', 'to server', 'MiB, about'];
  const parts = [
    ...(slotRows.length > 0 ? [table([slotTitles, ...slotRows])] : []),
    ...(replicaRows.length > 0 ? [table([replicaTitles, ...replicaRows])] : []),
  ];
  if (parts.length === 0) return 'Nothing would move\n';
  return `${parts.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}

function recordText({ group, index, position, record }: Required<HeldReplica>): string {
  return [
    `Group ${group} would never execute this command, number ${position + 1} of entry ${index}:`,
    `  ${record.text}`,
    `Its keys: ${record.keys.join(' ') || 'none'}`,
    'Its client is told UNCERTAIN',
    '',
  ].join('\n');
}

/** Zones are shown where there are some. */
function serverLines(servers: readonly ServerStatus[], groups: ClusterStatus['groups']): string[] {
  const hasZones = servers.some(({ zone }) => zone !== undefined);
  const titles = ['server', 'state', 'address', 'replicas', 'leads', ...(hasZones ? ['zone'] : [])];
  const rows = servers.map((server) => [
    ...serverRow(server),
    ...(hasZones ? [server.zone ?? '-'] : []),
    replicaPorts(server.server, groups),
    server.version ?? '-',
  ]);
  return table([[...titles, 'ports of replicas', 'version'], ...rows]);
}

/** Where a server takes the clients that know clusters. */
function replicaPorts(server: number, groups: ClusterStatus['groups']): string {
  const addresses = groups.flatMap(({ replicas }) =>
    replicas.flatMap((replica) => (replica.server === server ? [replica.address] : [])),
  );
  const ports = addresses.map((address) => Number(address.slice(address.lastIndexOf(':') + 1)));
  return ports.toSorted((a, b) => a - b).join(', ') || '-';
}

function serverRow(status: ServerStatus): string[] {
  const { server, state, address, replicas, leads, isDrained } = status;
  return [`${server}`, isDrained ? `${state}, drained` : state, address, `${replicas}`, `${leads}`];
}

function groupRow({ group, slots, leader, replicas }: GroupStatus): string[] {
  return [
    `${group}`,
    rangesText(slots) || '-',
    leader === null ? '-' : `${leader}`,
    replicas
      .map(({ server, state }) =>
        state === 'leader' || state === 'voter' ? `${server}` : `${server} (${state})`,
      )
      .join(', '),
  ];
}

function rangesText(slots: GroupStatus['slots']): string {
  return slots.map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`)).join(',');
}

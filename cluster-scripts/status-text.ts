// A cluster's status as text. Pure functions: the same status gives the same lines.
//
// There are two forms. The tables, one for servers and one for groups, are for reading. They fit 80
// columns with indexes of seven digits, and become narrower before they would exceed that. Facts
// are for a log: one sentence for each thing that rarely changes, so that printing only the facts
// that changed gives a readable history.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterStatus, GroupStatus, ReplicaStatus, ServerStatus } from './status.js';

interface Column<Row> {
  readonly title: string;
  readonly align: 'left' | 'right';
  readonly text: (row: Row) => string;
}

const left = 'left';
const right = 'right';
const unknown = '-';
/** Entries. Under load every follower is slightly behind. */
const behindMin = 1000;
/** With more groups, only their number is printed. */
const listedMax = 8;

const pidColumn: Column<ServerStatus> = {
  title: 'pid',
  align: right,
  text: ({ pid }) => count(pid),
};

const serverColumns: readonly Column<ServerStatus>[] = [
  { title: 'server', align: right, text: ({ server }) => String(server) },
  { title: 'state', align: left, text: ({ state }) => state },
  { title: 'port', align: right, text: (server) => String(server.basePort) },
  { title: 'memory', align: right, text: ({ memoryBytes }) => bytes(memoryBytes) },
  { title: 'leads', align: left, text: leadsText },
];

/** A group with the state of its members. */
interface GroupRow extends GroupStatus {
  readonly members: readonly string[];
  readonly isWell: boolean;
}

const groupColumns: readonly Column<GroupRow>[] = [
  { title: 'group', align: right, text: ({ group }) => String(group) },
  { title: 'leader', align: right, text: ({ leader }) => count(leader) },
  { title: 'term', align: right, text: ({ term }) => count(term) },
  { title: 'commit', align: right, text: ({ commitIndex }) => count(commitIndex) },
  { title: 'applied', align: right, text: ({ appliedIndex }) => count(appliedIndex) },
  { title: 'ops/s', align: right, text: ({ opsPerSecond }) => count(opsPerSecond) },
  { title: 'log', align: right, text: ({ logBytes }) => bytes(logBytes) },
  { title: 'servers', align: left, text: ({ members }) => members.join(', ') },
];

/**
 * A headline, the tables, and a line for each problem. When `rows` are too few for all groups,
 * those with a problem come first, and the last line says how many were left out.
 */
export function statusLines(
  status: ClusterStatus,
  {
    columns,
    rows = Number.POSITIVE_INFINITY,
    withPid,
  }: { readonly columns: number; readonly rows?: number; readonly withPid: boolean },
): string[] {
  const [numberColumn, stateColumn, ...others] = serverColumns;
  const chosen = withPid ? [numberColumn!, stateColumn!, pidColumn, ...others] : serverColumns;
  const notes = status.servers.flatMap(serverNotes);
  const above = [headline(status), '', ...tableLines(chosen, status.servers, columns), ''];
  const groups = status.groups.map((group) => groupRow(group, status.servers));
  const titleAndRemark = 2;
  const rowsMax = Math.max(1, rows - above.length - notes.length - titleAndRemark);
  const shown = groups.length <= rowsMax + 1 ? groups : mostTelling(groups, rowsMax);
  const table = tableLines(groupColumns, shown, columns);
  const leftOut = groups.length - shown.length;
  const remark = leftOut === 0 ? [] : [`and ${leftOut} more: \`cluster status\` shows all`];
  return [...above, ...table, ...remark, ...notes];
}

/** An installed package has none. */
const hasExamples = existsSync(join(import.meta.dirname, '../examples'));

/** Commands to try the cluster with. */
export function exampleLines(status: ClusterStatus, dashboardsMax?: number): string[] {
  const server = status.servers.find(({ state }) => state === 'running') ?? status.servers[0]!;
  const at = server.host === '127.0.0.1' ? '' : `-h ${server.host} `;
  // The example client tries port 7001 and those of the next two servers by default.
  const first = status.servers[0]!.basePort + 1;
  const examplePort = first === 7001 ? '' : `--port ${first} `;
  const pages = status.servers.flatMap(({ httpPort }) =>
    httpPort === undefined ? [] : [`http://127.0.0.1:${httpPort}/`],
  );
  return [
    `Try it:   redis-cli ${at}-p ${server.basePort}`,
    ...(hasExamples ? [`          npm run client -- ${examplePort}set hello world`] : []),
    ...(pages.length === 0 ? [] : [`See it:   ${pages.slice(0, dashboardsMax).join(' ')}`]),
  ];
}

/** By subject. */
export function facts(status: ClusterStatus): Map<string, string> {
  const sentences = new Map<string, string>();
  for (const server of status.servers) {
    sentences.set(`server ${server.server}`, serverFact(server));
  }
  for (const group of status.groups) {
    sentences.set(`group ${group.group}`, leaderFact(group, status.servers));
  }
  return sentences;
}

/** The sentences that are new or have changed. */
export function changedFacts(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): string[] {
  return [...after].filter(([about, text]) => before.get(about) !== text).map(([, text]) => text);
}

function headline({ servers, groups, directory }: ClusterStatus): string {
  const ops = groups.reduce((sum, { opsPerSecond }) => sum + (opsPerSecond ?? 0), 0);
  const leaderless = groups.filter(({ leader }) => leader === null).length;
  const remark = leaderless === 0 ? '' : ` (${leaderless} without a leader)`;
  const size = `${counted(servers.length, 'server')}, ${counted(groups.length, 'group')}`;
  return `Holt, ${size}${remark} in ${directory}: ${ops} ops/s`;
}

// --------------------------------------------------------------------------------------- servers

function leadsText({ leads }: ServerStatus): string {
  if (leads.length === 0) return unknown;
  return leads.length > listedMax ? `${leads.length} groups` : groupsText(leads);
}

/** The remarks on a server and its replicas: each once, with the groups that it is about. */
function serverNotes({ server, note, replicas }: ServerStatus): string[] {
  const own = note === null ? [] : [`server ${server}: ${note}`];
  const groupsOf = new Map<string, number[]>();
  for (const replica of replicas) {
    if (replica.note === null) continue;
    groupsOf.set(replica.note, [...(groupsOf.get(replica.note) ?? []), replica.group]);
  }
  const others = [...groupsOf].map(([text, groups]) => {
    const isAll = groups.length === replicas.length;
    return `server ${server}${isAll ? '' : `, ${groupsText(groups)}`}: ${text}`;
  });
  return [...own, ...others];
}

function serverFact(status: ServerStatus): string {
  const { server, state, host, pid, note, replicas } = status;
  const remark = note === null ? '' : `; ${note}`;
  if (state === 'stopped') return `server ${server} is stopped${remark}`;
  const groupsWith = (wanted: ReplicaStatus['membership']): number[] =>
    replicas.filter(({ membership }) => membership === wanted).map(({ group }) => group);
  const [learning, outside] = [groupsWith('learner'), groupsWith('none')];
  return [
    `server ${server} is ${state} on ${host}:${status.basePort} (pid ${pid})`,
    ...(learning.length === 0 ? [] : [`a learner of ${groupsText(learning)}`]),
    ...(outside.length === 0 ? [] : [`no member of ${groupsText(outside)}`]),
  ].join(', ');
}

// ---------------------------------------------------------------------------------------- groups

function leaderFact(
  { group, leader, term }: GroupStatus,
  servers: readonly ServerStatus[],
): string {
  if (leader !== null) return `server ${leader} leads group ${group} in term ${term}`;
  const elected = servers.find(({ replicas }) =>
    replicas.some((replica) => replica.group === group && replica.role === 'leader'),
  );
  if (elected === undefined) return `group ${group} has no leader`;
  return `server ${elected.server} is elected by group ${group}, not serving yet`;
}

function groupRow(group: GroupStatus, servers: readonly ServerStatus[]): GroupRow {
  const replicas = servers.flatMap((server) =>
    server.replicas
      .filter((replica) => replica.group === group.group)
      .map((replica) => ({ server, problem: memberProblem(group, server, replica) })),
  );
  const members = replicas.map(({ server, problem }) =>
    problem === undefined ? String(server.server) : `${server.server} (${problem})`,
  );
  const isWell = group.leader !== null && replicas.every(({ problem }) => problem === undefined);
  return { ...group, members, isWell };
}

/** Undefined for a voter that keeps up. */
function memberProblem(
  { commitIndex }: GroupStatus,
  { state }: ServerStatus,
  { membership, appliedIndex }: ReplicaStatus,
): string | undefined {
  if (state !== 'running') return state;
  if (appliedIndex === null) return 'silent';
  if (membership === 'none') return 'no member';
  if (membership === 'learner') return 'learner';
  const behind = (commitIndex ?? 0) - appliedIndex;
  return behind >= behindMin ? `${behind} behind` : undefined;
}

/**
 * Selects `rowsMax` groups, in order of their numbers: those with a problem, and the first of the
 * others.
 */
function mostTelling(groups: readonly GroupRow[], rowsMax: number): GroupRow[] {
  return [...groups]
    .sort((one, other) => Number(one.isWell) - Number(other.isWell))
    .slice(0, rowsMax)
    .sort((one, other) => one.group - other.group);
}

// ----------------------------------------------------------------------------------------- cells

function tableLines<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  width: number,
): string[] {
  const lines = [
    columns.map(({ title }) => title),
    ...rows.map((row) => columns.map(({ text }) => text(row))),
  ];
  const widths = columns.map((_, at) => Math.max(...lines.map((line) => line[at]!.length)));
  const cells = widths.reduce((sum, cell) => sum + cell, 0);
  const gap = ' '.repeat(cells + 2 * (columns.length - 1) < width ? 2 : 1);
  return lines.map((line) =>
    line
      .map((text, at) =>
        columns[at]!.align === left ? text.padEnd(widths[at]!) : text.padStart(widths[at]!),
      )
      .join(gap)
      .trimEnd(),
  );
}

/** `group 2`, `groups 1, 3` */
function groupsText(groups: readonly number[]): string {
  return `group${groups.length === 1 ? '' : 's'} ${groups.join(', ')}`;
}

/** `1 server`, `3 servers` */
function counted(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? '' : 's'}`;
}

function count(value: number | null): string {
  return value === null ? unknown : String(value);
}

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** About three digits: `812 B`, `4.0 KiB`, `64 MiB`, `1.9 GiB`. */
export function bytes(value: number | null): string {
  if (value === null) return unknown;
  let unit = 0;
  // A value that is rounded up to 1024 becomes 1 of the next unit.
  while (unit < units.length - 1 && Math.round(value) >= 1024) {
    value /= 1024;
    unit += 1;
  }
  const digits = unit > 0 && value < 9.95 ? 1 : 0;
  return `${value.toFixed(digits)} ${units[unit]}`;
}

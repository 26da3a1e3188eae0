// `holt cluster check-sharding`, and the warning of the commands that shard the databases.

import { AdminError, type ShardingFinding, type ShardingReport } from '../cluster/index.js';
import { type AskedServer, askForReport } from './cluster-report.js';

const namesShownMax = 5;
const olderServer = 'runs a release before 0.18.0, and cannot tell which requests would fail.';

/** Undefined if the asked server is too old. */
export function checkSharding(
  at: AskedServer,
  resets = false,
): Promise<ShardingReport | undefined> {
  return askForReport(at, { kind: 'sharding', resets });
}

export function isSafeToShard(report: ShardingReport | undefined): boolean {
  return report?.findings.length === 0 && report.unknownServers.length === 0;
}

export async function runShardingCheck(
  at: AskedServer,
  { json, reset }: { readonly json: boolean; readonly reset: boolean },
): Promise<void> {
  const report = await checkSharding(at, reset);
  if (report === undefined) throw new AdminError(`this server ${olderServer}`);
  process.stdout.write(json ? `${JSON.stringify(report)}\n` : shardingText(report));
  if (!isSafeToShard(report)) process.exitCode = 1;
}

/** `verb`: of HOLT CLUSTER. The warning never stops the change, so automation keeps working. */
export async function warnOfSharding(at: AskedServer, verb: string): Promise<void> {
  if (!['ADD-GROUP', 'MOVE-SLOTS', 'SPREAD-SLOTS'].includes(verb)) return;
  try {
    const report = await checkSharding(at);
    // With several groups, a request may have worked only because its slots were together.
    const isDue = report?.isSharded ? report.findings.length > 0 : !isSafeToShard(report);
    if (isDue) process.stderr.write(`holt: warning: ${shardingText(report)}`);
  } catch (error) {
    // The change itself reports an unreachable server or a missing permission.
    if (!(error instanceof AdminError)) throw error;
  }
}

export function shardingText(report: ShardingReport | undefined): string {
  if (report === undefined) return `This server ${olderServer}\n`;
  const { since, findings, isTruncated, unknownServers } = report;
  const lines: string[] = [];
  if (findings.length > 0) {
    lines.push(`These requests, seen since ${since}, can fail with several groups.`, '');
    for (const same of groupBy(findings, ({ reason }) => reason)) lines.push(...problemLines(same));
    if (isTruncated) lines.push('There were more requests with these problems.');
    lines.push('After a fix, clear this list with `holt cluster check-sharding --reset`.');
  } else if (since !== null) {
    lines.push(`No request seen since ${since} would fail with several groups.`);
  } else lines.push('No replica has reported any requests.');
  for (const { server, why } of unknownServers) {
    const silent = 'did not answer, so requests that only it has seen are missing.';
    lines.push(`Server ${server} ${why === 'older' ? olderServer : silent}`);
  }
  return `${lines.join('\n')}\n`;
}

function problemLines(findings: readonly ShardingFinding[]): string[] {
  const { problem, remedy } = findings[0]!;
  const lines = groupBy(findings, placeOf).flatMap((same) => [
    `  ${placeOf(same[0]!)}`,
    ...same
      .sort((a, b) => b.lastSeen.localeCompare(a.lastSeen))
      .slice(0, namesShownMax)
      .map((each) => `    ${nameOf(each)}, last at ${each.lastSeen}`),
    ...(same.length > namesShownMax ? [`    and ${same.length - namesShownMax} more`] : []),
  ]);
  return [problem, ...lines, `  Remedy: ${remedy}`, ''];
}

function placeOf({ database, keyPrefix }: ShardingFinding): string {
  return `database ${database}${keyPrefix === undefined ? '' : `, keys ${keyPrefix}*`}`;
}

function nameOf({ kind, name }: ShardingFinding): string {
  if (kind === 'script' || kind === 'function') return `${kind} ${name}`;
  const command = name.toUpperCase().replace('|', ' ');
  return kind === 'command' ? command : `transaction with ${command}`;
}

function groupBy<Item>(items: readonly Item[], keyOf: (item: Item) => string): Item[][] {
  return [...new Set(items.map(keyOf))].map((key) => items.filter((item) => keyOf(item) === key));
}

// `holt cluster scale`: shows a plan, asks, records it as one change, and waits for the cluster to
// carry it out. See docs/decisions/cluster.md#scaling.

import { slotCount } from '../../../sqlite-sm/internal.js';
import { AdminError } from '../../cluster/index.js';
import {
  type ClusterStatus,
  outdatedPlan,
  type Preview,
  type ServerCapacity,
} from '../../metadata/index.js';
import type { Diagnosis } from '../../monitoring/index.js';
import { isConfirmed } from '../../tooling/confirmation.js';
import { UsageError } from '../../tooling/exit.js';
import { durationText } from '../../tooling/progress.js';
import type { Words } from '../cluster-report.js';
import { problemsText } from '../cluster-text.js';
import { isSettled } from '../settled.js';
import { checkSharding, isSafeToShard, shardingText } from '../sharding-check.js';
import { follow, pausedError } from './follow.js';
import { chooseGroups } from './groups.js';
import { measureSlots, periodCount, periodSecondsMax } from './measure.js';
import type { ScaleOptions } from './options.js';
import { dividesKeyspace, isEmpty, makePlan, type ScalePlan } from './plan.js';
import { planText } from './plan-text.js';
import type { RemoteCluster } from './remote-cluster.js';

/** How many plans are made at most, if the cluster keeps changing before one is recorded. */
const plansMax = 3;
/** A working archive is less than ten seconds behind. */
const archiveLagSecondsMax = 15;
const dayMs = 24 * 3600 * 1000;

export async function runScale(cluster: RemoteCluster, options: ScaleOptions): Promise<void> {
  checkOptions(options);
  const plan = await recordPlan(cluster, options);
  if (plan === undefined) return;
  say(options, 'The plan is recorded, and is carried out even if you interrupt this command.\n');
  if (!options.wait) return;
  const status = await follow(cluster);
  say(options, `The plan is complete.\n${problemsText(status)}`);
  for (const server of plan.removedServers) say(options, `server ${server} is removed; stop it\n`);
  const replicas = status.groups.flatMap((group) => group.replicas);
  if (replicas.some(({ trouble }) => trouble !== undefined)) process.exitCode = 1;
}

function checkOptions(options: ScaleOptions): void {
  const { groups = 1, measure, 'remove-servers': servers = [] } = options;
  const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 1;
  if (!isCount(groups) || groups > slotCount) {
    throw new UsageError(`--groups is a whole number from 1 to ${slotCount}`);
  }
  if (!servers.every(isCount)) {
    throw new UsageError('--remove-servers takes the numbers of servers, separated by spaces');
  }
  const secondsMax = periodCount * periodSecondsMax;
  if (!(measure >= periodCount && measure <= secondsMax)) {
    throw new UsageError(`--measure is a time from ${periodCount}s to ${secondsMax / 60}m`);
  }
  if (options.json && !options.yes && !options['dry-run']) {
    throw new UsageError('--json needs --yes or --dry-run');
  }
}

/** Returns undefined if nothing was to be recorded. */
async function recordPlan(
  cluster: RemoteCluster,
  options: ScaleOptions,
): Promise<ScalePlan | undefined> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      const { plan, request } = await prepare(cluster, options);
      process.stdout.write(options.json ? `${JSON.stringify(plan)}\n` : planText(plan));
      if (!(await isApproved(plan, options))) return undefined;
      await cluster.ask(request);
      return plan;
    } catch (error) {
      const isOutdated = error instanceof AdminError && error.message === outdatedPlan;
      if (!isOutdated || attempt === plansMax) throw error;
      say(options, 'The cluster has changed meanwhile, so the plan is made again.\n');
    }
  }
}

async function prepare(
  cluster: RemoteCluster,
  options: ScaleOptions,
): Promise<{ readonly plan: ScalePlan; readonly request: Words }> {
  const { by, 'remove-servers': named = [] } = options;
  const status = await settledStatus(cluster, options);
  const capacities = await capacitiesOf(cluster, status, named);
  const choice = chooseGroups(status, capacities, options.groups);
  const change = [
    ['SCALE', status.revision],
    ...Array.from({ length: choice.added }, () => ['ADD-GROUP', choice.replicas]),
    ...choice.removed.map((group) => ['REMOVE-GROUP', group]),
    ...named.map((server) => ['REMOVE-SERVER', server]),
  ].flat();
  const preview = await cluster.ask<Preview>(['DRY-RUN', ...change, 'SPREAD-SLOTS']);
  const seconds = by === 'load' ? options.measure : 0;
  if (seconds > 0) say(options, `Measuring the load for ${durationText(seconds)}.\n\n`);
  const measured = await measureSlots(cluster, seconds);
  const removedServers = status.servers
    .map(({ server }) => server)
    .filter((server) => named.includes(server));
  const plan = makePlan({ by, status, capacities, removedServers, choice, preview, ...measured });
  const moves = plan.slots.flatMap(({ to, slots }) =>
    slots.flatMap((range) => ['MOVE-SLOTS', to, ...range]),
  );
  const notes = choice.removed.length > 0 ? await archiveNotes(cluster) : [];
  const noted = { ...plan, notes: [...plan.notes, ...notes] };
  const checked = await withShardingCheck(cluster, noted, options);
  return { plan: checked, request: [...change, ...moves] };
}

/** A warning, if the removal of a group would leave a gap in the archive. */
async function archiveNotes(cluster: RemoteCluster): Promise<string[]> {
  const { archive } = await cluster.ask<Diagnosis>(['DIAGNOSE']);
  if (archive === undefined) return [];
  if (archive.error === undefined && archive.lagSeconds <= archiveLagSecondsMax) return [];
  const state = archive.error === undefined ? 'is behind' : 'is failing';
  return [
    `WARNING: the archive ${state} (see \`holt status\`). The removal of a group waits a minute ` +
      'for it. After that, the time from the last upload to the removal can never be restored.',
  ];
}

/** Sizes and load are misleading while data moves, so an earlier change has to finish first. */
async function settledStatus(cluster: RemoteCluster, options: ScaleOptions) {
  const status = await cluster.status();
  if (status.groups.every(({ slots }) => slots.length === 0)) {
    throw new AdminError('the cluster has no groups yet: create them with `holt cluster create`');
  }
  if (status.importing !== undefined) {
    throw new AdminError('slots cannot move during an import: finish it first');
  }
  if (status.areMovesPaused) throw pausedError();
  if (isSettled(status)) return status;
  if (options['dry-run'] || !options.wait) {
    throw new AdminError('data is moving, or a group has no leader: see `holt cluster status`');
  }
  say(options, 'Waiting until earlier changes are complete and all groups have leaders.\n');
  return follow(cluster);
}

/**
 * Returns the capacities of the servers that are to have replicas. The other servers that are up
 * are asked too, because the question fails if a server's release is too old to scale.
 */
async function capacitiesOf(
  cluster: RemoteCluster,
  { servers }: ClusterStatus,
  removed: readonly number[],
): Promise<Map<number, ServerCapacity>> {
  const capacities = new Map<number, ServerCapacity>();
  for (const each of servers) {
    const { server, state, isDrained } = each;
    const capacity = state === 'up' ? await cluster.capacityOf(each) : undefined;
    if (isDrained || removed.includes(server)) continue;
    if (capacity === undefined) {
      throw new AdminError(`server ${server} is down: start it, or name it in --remove-servers`);
    }
    capacities.set(server, capacity);
  }
  return capacities;
}

async function withShardingCheck(
  cluster: RemoteCluster,
  plan: ScalePlan,
  options: ScaleOptions,
): Promise<ScalePlan> {
  if (!dividesKeyspace(plan)) return plan;
  const report = await checkSharding(cluster);
  const notes = [...plan.notes, shardingText(report).trimEnd()];
  if (Date.now() - Date.parse(report?.since ?? '') < dayMs) {
    notes.push('Requests were observed for less than a day, so a nightly job may be missing.');
  }
  if (isSafeToShard(report) || options['allow-breaking']) return { ...plan, notes };
  const obstacle =
    'Dividing database 0 among groups may break applications. Apply the remedies, keep one group ' +
    'with --groups 1, or accept it with --allow-breaking.';
  return { ...plan, notes, obstacles: [...plan.obstacles, obstacle] };
}

async function isApproved(plan: ScalePlan, options: ScaleOptions): Promise<boolean> {
  if (plan.obstacles.length > 0) {
    throw new AdminError(['Nothing was changed.', ...plan.obstacles].join('\n'));
  }
  if (isEmpty(plan) || options['dry-run']) {
    say(options, isEmpty(plan) ? 'Nothing to do.\n' : 'Dry run: nothing was changed.\n');
    return false;
  }
  if (options.yes || (await isConfirmed('scale'))) return true;
  const hint = process.stdin.isTTY ? '' : '. Without a terminal, confirm with --yes';
  throw new AdminError(`Nothing was changed${hint}`);
}

function say({ json }: ScaleOptions, text: string): void {
  (json ? process.stderr : process.stdout).write(text);
}

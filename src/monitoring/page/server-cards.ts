// The map: each server with its replicas, and with what may run out there.

import type { Vitals } from '../vitals.js';
import { type ArchiveSummary, archiveOf } from './archive.js';
import type { Gauge, Problem, ReplicaMark, ServerCard } from './browser/overview.js';
import type { Facts, GroupFacts, ServerFacts } from './facts.js';
import { gapProblem, levelOf, type Resource, uploadProblem } from './problems/index.js';
import { bytesText, counted, countText, durationText, percentText } from './wording.js';

/** More servers than this are not seen at a glance, so those with a problem come first. */
const inOrderMax = 6;

/** `problems`: the worst first. */
export function serverCards(facts: Facts, problems: readonly Problem[]): ServerCard[] {
  const replicas = replicasByServer(facts);
  const archive = archiveOf(facts);
  const cards = facts.servers.map((server): ServerCard => {
    const { address, zone, vitals } = server;
    const problem = problems.find(({ servers }) => servers?.includes(server.server));
    const isReady = vitals === undefined || vitals.readiness === 'ready';
    const level = problem?.level ?? (isReady ? undefined : 'warning');
    const state = stateOf(server);
    const ofUploader = archive?.uploader === server.server ? archiveGauges(archive) : [];
    return {
      server: server.server,
      host: address.slice(0, address.lastIndexOf(':')),
      httpPort: vitals?.httpPort ?? 0,
      about: [address, zone, vitals?.version ?? server.version].filter(Boolean).join(' · '),
      state: state === 'up' && problem !== undefined ? 'up, unhealthy' : state,
      ...(level && { level }),
      replicas: replicas.get(server.server)!,
      gauges: vitals === undefined ? [] : [...gaugesOf(server, vitals), ...ofUploader],
      note: noteOf(server),
    };
  });
  return cards.length > inOrderMax ? worstFirst(cards) : cards;
}

export function worstFirst<Item extends Pick<ServerCard, 'level'>>(items: readonly Item[]): Item[] {
  return ['failure', 'warning', undefined].flatMap((each) =>
    items.filter(({ level }) => level === each),
  );
}

export function markOf(
  { leader }: GroupFacts,
  { server, state, held, differsAt }: GroupFacts['replicas'][number],
  lost: ReadonlySet<number>,
): ReplicaMark {
  if (lost.has(server) || held !== undefined || differsAt !== undefined) return 'failed';
  if (server === leader) return 'leader';
  if (state === 'behind') return 'behind';
  return ['starting', 'joining', 'leaving'].includes(state) ? 'moving' : 'follower';
}

function replicasByServer({ servers, groups, lost }: Facts): Map<number, ServerCard['replicas']> {
  const all = new Map<number, ServerCard['replicas']>(servers.map(({ server }) => [server, {}]));
  for (const group of groups) {
    for (const replica of group.replicas) {
      const [marks = {}, mark] = [all.get(replica.server), markOf(group, replica, lost)];
      marks[mark] ??= [];
      marks[mark].push(group.group);
    }
  }
  return all;
}

function stateOf({ state, isLost, isSilent, isDrained, vitals }: ServerFacts): string {
  if (isLost || isSilent) return state === 'down' ? 'down' : 'no answer';
  if (vitals !== undefined && vitals.readiness !== 'ready') return vitals.readiness;
  if (state === 'leaving') return state;
  return isDrained ? 'drained' : 'up';
}

function noteOf({ isLost, isEarlier, vitals, activity, failure }: ServerFacts): string {
  if (vitals !== undefined) {
    const requests = activity && `${counted(Math.round(activity.requestsPerSecond), 'request')}/s`;
    return [requests, counted(vitals.clients.count, 'client')].filter(Boolean).join(' · ');
  }
  if (isLost) return 'No statistics: it cannot be reached.';
  if (failure !== undefined) return `No statistics: ${failure}`;
  return isEarlier
    ? 'No statistics: servers report them from release 0.4.0 on.'
    : 'No statistics: it has not answered.';
}

/** Only the uploader's card has these. */
function archiveGauges(archive: ArchiveSummary): Gauge[] {
  const { from, until, lagSeconds, gaps, error } = archive;
  const gauge = (name: string, text: string, problem: Problem | undefined): Gauge => ({
    name,
    text,
    ...(problem && { level: problem.level }),
  });
  const lag = error === undefined ? `${durationText(lagSeconds)} behind` : 'failed';
  const noPeriod = archive.isRangeUnknown ? 'unknown' : 'nothing yet';
  const period =
    from && until ? durationText((Date.parse(until) - Date.parse(from)) / 1000) : noPeriod;
  const restorable = gaps > 0 ? `${period}, ${counted(gaps, 'gap')}` : period;
  return [
    gauge('Archive', lag, uploadProblem(archive)),
    gauge('Restorable', restorable, gapProblem(archive)),
  ];
}

function coldGauges({ activity }: ServerFacts, { cold, memory }: Vitals): Gauge[] {
  if (cold === undefined) return [];
  const share = percentText(Math.max(0, 1 - cold.bytes / memory.dataBytes));
  const reads = activity?.coldReads;
  const rate = reads && `${countText(Math.ceil(reads.perSecond))}/s, ${reads.meanMs.toFixed(1)} ms`;
  return [
    { name: 'In memory', text: `${share} of ${bytesText(memory.dataBytes)}` },
    { name: 'Cold reads', text: rate ?? 'none' },
  ];
}

function gaugesOf(server: ServerFacts, vitals: Vitals): Gauge[] {
  const { disk, memory, certificateSecondsLeft, backup } = vitals;
  const gauges: Gauge[] = [];
  const add = (resource: Resource, name: string, text: string, share?: number): void => {
    const level = levelOf(server, resource);
    const filled = share !== undefined && {
      share: Math.round(100 * Math.min(1, share || 0)) / 100,
    };
    gauges.push({ name, text, ...filled, ...(level && { level }) });
  };
  const addLimit = (resource: Resource, name: string, used: number, limit: number): void => {
    if (limit > 0) add(resource, name, `${bytesText(used)} of ${bytesText(limit)}`, used / limit);
  };
  // The bar is full where writes are refused.
  const usableBytes = disk.totalBytes - disk.minFreeBytes;
  const diskShare = disk.isLow ? 1 : (disk.totalBytes - disk.freeBytes) / Math.max(1, usableBytes);
  add('disk', 'Disk', `${bytesText(disk.freeBytes)} free`, diskShare);
  gauges.push({ name: 'Memory', text: bytesText(memory.processBytes) });
  addLimit('memory', 'Data', memory.neededBytes, memory.limitBytes);
  addLimit('data', 'Maxmemory', memory.dataBytes, memory.maxBytes);
  gauges.push(...coldGauges(server, vitals));
  if (certificateSecondsLeft !== undefined) {
    const left = `${durationText(certificateSecondsLeft)} left`;
    add('certificate', 'Certificate', certificateSecondsLeft > 0 ? left : 'expired');
  }
  if (backup !== undefined) {
    add('backup', 'Backup', backup.hasFailed ? 'failed' : `${durationText(backup.ageSeconds)} ago`);
  }
  for (const [thread, share] of server.activity?.threadShares?.entries() ?? []) {
    gauges.push({ name: `Thread ${thread}`, text: `${percentText(share)} busy`, share });
  }
  return gauges;
}

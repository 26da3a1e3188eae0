// What runs out or fails at a server, by its own vitals.

import type { Vitals } from '../../vitals.js';
import type { Level, Problem } from '../browser/overview.js';
import type { Facts, ServerFacts } from '../facts.js';
import { bytesText, countText, durationText, listed, percentText, subject } from '../wording.js';

/** What a server has a gauge for. */
export type Resource = 'disk' | 'memory' | 'data' | 'certificate' | 'authority' | 'backup';

interface Rule {
  readonly id: string;
  readonly level: Level;
  /** Of the rules for a resource, only the first that applies to a server is told. */
  readonly resource?: Resource;
  readonly applies: (vitals: Vitals, server: ServerFacts) => boolean;
  /** `servers` is as in `servers 1 and 3`. */
  readonly title: (servers: string) => string;
  readonly detail: (vitals: Vitals, server: ServerFacts) => string;
  readonly advice: string;
  /** The words of a command for the server's base port. */
  readonly command?: (vitals: Vitals) => string;
}

const nearlyFull = 0.9;
const saturated = 0.95;
const daySeconds = 86_400;
/** Vitals may be a second under way, so less cannot be told from that. */
const clockErrorMsMax = 5000;

const diskDetail = ({ disk }: Vitals): string =>
  disk.neededBytes
    ? `Its data needs ${bytesText(disk.neededBytes)} with snapshots, log and min-free-disk, and ` +
      `it can use ${bytesText(disk.usableBytes ?? 0)}.`
    : `${bytesText(disk.freeBytes)} free, and min-free-disk is ${bytesText(disk.minFreeBytes)}.`;

/** Log and history fill the free space on purpose, so that says little where the need is known. */
function isDiskSmall({ disk }: Vitals): boolean {
  const { freeBytes, totalBytes, minFreeBytes, usableBytes = 0, neededBytes } = disk;
  if (!neededBytes) return freeBytes < Math.max(2 * minFreeBytes, totalBytes / 20);
  return minFreeBytes > 0 ? usableBytes < neededBytes : freeBytes < totalBytes / 20;
}

function shortestHistorySeconds({ replicas }: Vitals): number {
  return Math.min(...replicas.flatMap(({ shortHistorySeconds }) => shortHistorySeconds ?? []));
}

const memoryDetail = ({ memory }: Vitals): string =>
  `Keys and short values need ${bytesText(memory.neededBytes)} of ${bytesText(memory.limitBytes)}.`;

const memoryRule = {
  resource: 'memory',
  advice: 'Delete keys, or raise value-memory if memory is free. Until its next start:',
  command: ({ memory }: Vitals) => `CONFIG SET value-memory ${halfMore(memory.neededBytes)}`,
} as const;

const dataRule = {
  resource: 'data',
  detail: ({ memory }: Vitals) =>
    `${bytesText(memory.dataBytes)} of ${bytesText(memory.maxBytes)}; at the limit, ` +
    'the policy noeviction refuses writes.',
  advice: 'Delete keys, choose a maxmemory-policy that evicts (docs/cache.md), or raise the limit:',
  command: ({ memory }: Vitals) => `CONFIG SET maxmemory ${halfMore(memory.dataBytes)}`,
} as const;

const rules: readonly Rule[] = [
  {
    id: 'disk-full',
    level: 'failure',
    resource: 'disk',
    applies: ({ disk }) => disk.isLow,
    title: (servers) => `The disk is full on ${servers}`,
    detail: (vitals) => `${diskDetail(vitals)} Writes are refused where it leads.`,
    advice: 'Free space on the disk, enlarge it, or delete keys. Writes then resume by themselves.',
  },
  {
    id: 'disk',
    level: 'warning',
    resource: 'disk',
    applies: isDiskSmall,
    title: (servers) => `The disk is nearly full on ${servers}`,
    detail: diskDetail,
    advice: 'Free space on the disk or enlarge it, before writes are refused.',
  },
  {
    id: 'history',
    level: 'warning',
    applies: (vitals) => Number.isFinite(shortestHistorySeconds(vitals)) && !vitals.disk.isLow,
    title: (servers) => `Undo does not reach back by history-window on ${servers}`,
    detail: (vitals) =>
      `The disk has room for only ${durationText(shortestHistorySeconds(vitals))} of history.`,
    advice: 'Enlarge the disk (docs/sizing.md), lower history-window, or use an archive.',
  },
  {
    ...memoryRule,
    id: 'memory-full',
    level: 'failure',
    applies: ({ memory }) => isFilled(memory.neededBytes, memory.limitBytes, 1),
    title: (servers) => `Memory is full on ${servers}`,
    detail: (vitals) => `${memoryDetail(vitals)} Its groups refuse writes.`,
  },
  {
    ...memoryRule,
    id: 'memory',
    level: 'warning',
    applies: ({ memory }) => isFilled(memory.neededBytes, memory.limitBytes, nearlyFull),
    title: (servers) => `Memory is nearly full on ${servers}`,
    detail: memoryDetail,
  },
  {
    ...dataRule,
    id: 'data-full',
    level: 'failure',
    applies: (vitals) => isAtMaxmemory(vitals, 1),
    title: (servers) => `The data has reached maxmemory on ${servers}`,
  },
  {
    ...dataRule,
    id: 'data',
    level: 'warning',
    applies: (vitals) => isAtMaxmemory(vitals, nearlyFull),
    title: (servers) => `The data is near maxmemory on ${servers}`,
  },
  {
    id: 'founding-permit',
    level: 'warning',
    applies: ({ mayFound }) => mayFound === true,
    title: (servers) => `Founding a cluster is still permitted on ${servers}`,
    detail: () => 'If all founders lose their volumes, they found an empty cluster and serve it.',
    advice: 'Delete the founding-permit-file. With the Helm chart, run helm upgrade once.',
  },
  {
    id: 'address-as-path',
    level: 'warning',
    applies: ({ addressOptions }) => addressOptions !== undefined,
    title: (servers) => `An option has an address instead of a path on ${servers}`,
    detail: ({ addressOptions }) =>
      `Nothing is stored at or read from the address in ${addressOptions!.join(' and ')}.`,
    advice:
      'Restart the server with a path on its machine. archive and backup-dir also take ' +
      's3://bucket/path.',
  },
  {
    id: 'clients',
    level: 'warning',
    applies: ({ clients }) => isFilled(clients.count, clients.max, nearlyFull),
    title: (servers) => `The connection limit is near on ${servers}`,
    detail: ({ clients }) => `${countText(clients.count)} of ${countText(clients.max)} are in use.`,
    advice: 'Raise maxclients, or find the application that leaves connections open:',
    command: () => 'CLIENT LIST',
  },
  ...expiryRules('certificate', 7, {
    name: 'The certificate',
    secondsOf: (vitals) => vitals.certificateSecondsLeft,
    advice:
      'Replace the files of tls-cert-file and tls-key-file. The server reloads them ' +
      'automatically.',
  }),
  ...expiryRules('authority', 30, {
    name: 'The CA certificate',
    secondsOf: (vitals) => vitals.authoritySecondsLeft,
    advice: 'Replace the file of tls-ca-cert-file, and give clients certificates of the new one.',
  }),
  {
    id: 'no-key-file',
    level: 'failure',
    applies: ({ lacksKeyFile }) => lacksKeyFile === true,
    title: (servers) => `Holt cannot restore what is encrypted on ${servers}`,
    detail: () =>
      'No key of backup-encrypt-to has a private key that Holt can decrypt with. Keys on a ' +
      'hardware token are not supported for that.',
    advice:
      'Add a public key that age-keygen has made to backup-encrypt-to, and restart the server.',
  },
  {
    id: 'backup-failed',
    level: 'failure',
    resource: 'backup',
    applies: ({ backup }) => backup?.hasFailed === true,
    title: (servers) => `The last backup has failed on ${servers}`,
    detail: backupDetail,
    advice: 'The log of the server says why. Check that backup-dir is writable and not full.',
  },
  {
    id: 'backup-late',
    level: 'warning',
    resource: 'backup',
    applies: ({ backup }) => backup !== undefined && backup.ageSeconds > 2 * backup.everySeconds,
    title: (servers) => `Backups are overdue on ${servers}`,
    detail: backupDetail,
    advice: 'Check the log of the server for a slow backup.',
  },
  {
    id: 'backup-hook',
    level: 'warning',
    resource: 'backup',
    applies: ({ backup }) => backup?.hasHookFailed === true,
    title: (servers) => `The hook of the last backup has failed on ${servers}`,
    detail: () => 'The backup is good, and may not have been copied elsewhere.',
    advice: 'The log of the server says why. Run the hook by hand until it works.',
  },
  {
    id: 'snapshot',
    level: 'warning',
    applies: ({ replicas }) => replicas.some(({ hasSnapshotFailed }) => hasSnapshotFailed),
    title: (servers) => `A snapshot has failed on ${servers}`,
    detail: ({ replicas }) => {
      const groups = replicas.filter((each) => each.hasSnapshotFailed).map(({ group }) => group);
      return `The log of ${listed('group', groups)} grows until one succeeds.`;
    },
    advice: 'Check the free disk space: the snapshot is retried. The log of the server says why.',
  },
  {
    id: 'stalls',
    level: 'warning',
    applies: (_, { activity }) => (activity?.stalledShare ?? 0) >= 0.25,
    title: (servers) => `The event loop stalls on ${servers}`,
    detail: (_, { activity }) =>
      `The process was blocked for ${percentText(activity!.stalledShare)} of the last seconds.`,
    advice: 'Look for slow commands in SLOWLOG. If there are none, the machine is overloaded.',
  },
  {
    id: 'thread',
    level: 'warning',
    applies: (_, { activity }) => Math.max(...(activity?.threadShares ?? [])) >= saturated,
    title: (servers) => `A thread is the bottleneck on ${servers}`,
    detail: busiestThread,
    advice:
      'Raise threads if it runs several groups and cores are free. Otherwise add groups, or ' +
      'spread clients over the servers. docs/threads.md says which helps.',
  },
];

function busiestThread({ threads }: Vitals, { activity }: ServerFacts): string {
  const shares = activity!.threadShares!;
  const thread = shares.indexOf(Math.max(...shares));
  const { groups, sockets } = threads![thread]!;
  const jobs = [
    thread === 0 && 'the base port',
    groups.length > 0 && listed('group', groups),
    sockets > 0 && `${countText(sockets)} sockets`,
  ];
  const load = percentText(shares[thread]!);
  return `Thread ${thread} is ${load} busy with ${jobs.filter(Boolean).join(', ')}.`;
}

export function serverProblems({ servers }: Facts): Problem[] {
  const applying = new Map(servers.map((server) => [server, rulesFor(server)]));
  const byRules = rules.flatMap((rule) => {
    const found = servers.filter((server) => applying.get(server)!.includes(rule));
    return found.length === 0 ? [] : [problemOf(rule, found)];
  });
  return [...byRules, ...wrongClocks(servers)];
}

/** Undefined: all is well with it. */
export function levelOf(server: ServerFacts, resource: Resource): Level | undefined {
  return rulesFor(server).find((rule) => rule.resource === resource)?.level;
}

function rulesFor(server: ServerFacts): Rule[] {
  const { vitals } = server;
  if (vitals === undefined) return [];
  const all = rules.filter((rule) => rule.applies(vitals, server));
  return all.filter(
    (rule) => !rule.resource || rule === all.find(({ resource }) => resource === rule.resource),
  );
}

/** Figures and command are those of the first server. */
function problemOf(rule: Rule, found: readonly ServerFacts[]): Problem {
  const { id, level, advice, command } = rule;
  const first = found[0]!;
  const servers = found.map(({ server }) => server);
  const whose = servers.length > 1 ? `Server ${first.server}: ` : '';
  const [, host, port] = /^(.*):(\d+)$/.exec(first.address)!;
  return {
    id,
    level,
    title: rule.title(listed('server', servers)),
    detail: whose + rule.detail(first.vitals!, first),
    advice,
    ...(command && { command: `redis-cli -h ${host} -p ${port} ${command(first.vitals!)}` }),
    servers,
  };
}

/** The clock in the middle counts as right, so that a server does not blame all the others. */
function wrongClocks(all: readonly ServerFacts[]): Problem[] {
  const clocks = all.flatMap(({ server, vitals, ageMs = 0 }) =>
    vitals === undefined ? [] : [{ server, ms: vitals.wallMs + ageMs }],
  );
  const middleMs = clocks.map(({ ms }) => ms).sort((a, b) => a - b)[(clocks.length - 1) >> 1]!;
  const wrong = clocks.filter(({ ms }) => Math.abs(ms - middleMs) > clockErrorMsMax);
  if (wrong[0] === undefined) return [];
  const errorMs = wrong[0].ms - middleMs;
  const error = `${durationText(Math.abs(errorMs) / 1000)} ${errorMs > 0 ? 'ahead' : 'behind'}`;
  const servers = wrong.map(({ server }) => server);
  return [
    {
      id: 'clock',
      level: 'warning',
      title: `${subject('server', servers, 'has', 'have')} a wrong clock`,
      detail:
        `The clock of server ${servers[0]} is ${error}. Keys expire by the median clock of ` +
        'their group.',
      advice: 'Check that the machines use NTP:',
      command: 'timedatectl status',
      servers,
    },
  ];
}

function expiryRules(
  resource: Resource,
  warningDays: number,
  certificate: {
    readonly name: string;
    readonly secondsOf: (vitals: Vitals) => number | undefined;
    readonly advice: string;
  },
): Rule[] {
  const { name, secondsOf, advice } = certificate;
  const leftOf = (vitals: Vitals): number => secondsOf(vitals) ?? Number.POSITIVE_INFINITY;
  return [
    {
      id: `${resource}-expired`,
      level: 'failure',
      resource,
      applies: (vitals) => leftOf(vitals) <= 0,
      title: (servers) => `${name} has expired on ${servers}`,
      detail: () => 'New connections with TLS fail.',
      advice,
    },
    {
      id: resource,
      level: 'warning',
      resource,
      applies: (vitals) => leftOf(vitals) < warningDays * daySeconds,
      title: (servers) => `${name} expires soon on ${servers}`,
      detail: (vitals) => `It has ${durationText(leftOf(vitals))} left.`,
      advice,
    },
  ];
}

function backupDetail({ backup }: Vitals): string {
  const { ageSeconds, everySeconds } = backup!;
  const due = `One is due every ${durationText(everySeconds)}`;
  return `${due}, and there has been no good one for ${durationText(ageSeconds)}.`;
}

/** A limit of 0 is none. */
function isFilled(used: number, limit: number, share: number): boolean {
  return limit > 0 && used >= share * limit;
}

/** A cache that evicts is meant to be full. */
function isAtMaxmemory({ memory }: Vitals, share: number): boolean {
  return memory.policy === 'noeviction' && isFilled(memory.dataBytes, memory.maxBytes, share);
}

function halfMore(bytes: number): string {
  return `${Math.ceil((1.5 * bytes) / 1024 ** 2)}mb`;
}

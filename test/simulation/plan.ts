// What one run is like, drawn from its seed.
//
// "Swarm testing": were all faults present in every run at an average rate, states that take a
// long calm or one kind of fault alone would never be reached. So each run draws its own: most
// faults are absent from it, and the others come as rarely or as often as it was drawn.

import type { RaftOptions } from '../../raft/index.js';
import type { EvictionPolicy, WriteBackLimits } from '../../sqlite-sm/index.js';
import { randomInteger } from '../faults/seeded-random.js';
import type { ArchivePlan } from './archive/plan.js';
import { collectionLetters } from './collections.js';
import type { CommandMix } from './commands.js';
import type { DiskPlan } from './disks/plan.js';
import type { FeedPlan } from './feeds/plan.js';
import type { SearchPlan } from './searches/plan.js';
import { type ThemeName, themeNames, themes } from './themes.js';

/** In the order in which they are drawn. */
export const faultNames = [
  'crash',
  'power',
  'torn',
  'ambush',
  'blackout',
  'stop',
  'partition',
  'isolation',
  'oneWay',
  'stall',
  'linkBreak',
  'pause',
  'clock',
  'transfer',
  'membership',
  'snapshot',
  'diskError',
  'fullDisk',
  'slowDisk',
  'clientCut',
  'deposition',
  'mistake',
] as const;

export type FaultName = (typeof faultNames)[number];

/** The memory of a process. */
export type MemoryPlan = Pick<
  Plan,
  'memoryBytes' | 'dataBytesMax' | 'evictionPolicy' | 'fetchMsMax'
>;

export interface Plan {
  /** What it is about. */
  readonly theme: ThemeName;
  /** Voters at the beginning. */
  /** That share the slots. */
  readonly groups: number;
  /** Voters of each group at the beginning. */
  readonly servers: number;
  /** Servers that may join later; ids are never used again. */
  readonly sparesMax: number;
  /** For how long faults are injected, in milliseconds. */
  readonly safetyMs: number;
  readonly writers: number;
  /** Clients that read at any replica. */
  readonly readers: number;
  readonly clientPauseMsMax: number;
  /**
   * Of those that only read. A leader that was deposed without knowing it gives them little time.
   */
  readonly readerPauseMsMax: number;
  readonly clientDepthMax: number;
  readonly mix: CommandMix;
  readonly raft: Partial<RaftOptions>;
  readonly maxSegmentFileSize: number;
  /** When live.db is brought to the state, and in what pieces. */
  readonly writeBack: WriteBackLimits;
  readonly writeBackSliceBytes: number;
  /** For keys and values; what does not fit is left to live.db. */
  readonly memoryBytes: number;
  /** Clients scan and flush databases of their own (`scans.ts`). */
  readonly hasScans?: true;
  /** The longest step of a fetch. Left out: cold data is read at once. */
  readonly fetchMsMax?: number;
  /** Bytes of keys and values. Beyond it keys are evicted, by this policy. */
  readonly dataBytesMax: number;
  readonly evictionPolicy: EvictionPolicy;
  readonly diskMsMax: number;
  /** Milliseconds that a message takes at most from server to server, and from or to a client. */
  readonly delayMsMax: number;
  readonly clientDelayMsMax: number;
  readonly loss: number;
  readonly doubling: number;
  readonly overtaking: number;
  /** How long a server stays down, at most. */
  readonly downMsMax: number;
  /** Share of faults that bring another one along, at almost the same time. */
  readonly company: number;
  /** How often slots are to move to another group. */
  readonly slotPlansPerSecond: number;
  /** Clients with accounts and ledgers in all groups. 0: no command has keys of several groups. */
  readonly crossGroupClients: number;
  /** Two more clients send pipelines with blocking commands, and have a cache. */
  readonly hasPipelineClients?: true;
  /** Four more clients vary the settings of their connections, and repeat commands. */
  readonly hasVariedClients?: true;
  /** Keyspace notifications are on. Such a run has no faults until `safetyMs` is over. */
  readonly hasNotifications?: true;
  /** Some commands crash every replica, until an operator has them left out. */
  readonly hasFatalCommands?: true;
  /** A base port reaches a local leader as if that ran on another thread. */
  readonly hasThreads?: true;
  /** Clients write documents, change indexes and search. */
  readonly searches?: SearchPlan;
  /** Clients create a change feed, and write its keys. */
  readonly feeds?: FeedPlan;
  /** The disks have a size, and a writer floods the log. */
  readonly disks?: DiskPlan;
  /** Most broken links are refused afterwards. */
  readonly hasRefusals?: true;
  /** Uploaders copy the logs to a bucket. */
  readonly archive?: ArchivePlan;
  /** How often each comes, in a second. */
  readonly rates: Readonly<Record<FaultName, number>>;
}

/** What a run is told to have otherwise than it was drawn. */
export interface PlanChanges {
  readonly groups?: number;
  readonly theme?: ThemeName;
  readonly without?: readonly FaultName[];
  readonly safetyMs?: number;
  readonly clientsMax?: number;
  /** Clients use no collections. */
  readonly onlyStrings?: boolean;
  /** Slots move between groups, or do not. Left out: in half of the runs with several groups. */
  readonly slotMoves?: boolean;
  /** Commands have keys of several groups, or do not. Left out: in half of the runs. */
  readonly twoPhase?: boolean;
  /** Left out: none. */
  readonly fatalCommands?: true;
  readonly threads?: true;
  readonly variedClients?: true;
  readonly searches?: true;
  /** Only for `simulateArchive`. */
  readonly archive?: true;
  /** Half of the writers' requests are random commands of all data types. */
  readonly allTypes?: true;
  readonly cold?: true;
  readonly disks?: true;
  readonly refusals?: true;
  readonly scans?: true;
  readonly feeds?: true;
}

/** Per second, when it is among the faults of a run. */
const rateMin = 0.05;
const rateMax = 1.5;
/** Those that end a run's progress for long, when they come often. */
const rareRateMax: Partial<Record<FaultName, number>> = {
  blackout: 0.3,
  membership: 5,
  snapshot: 5,
  mistake: 5,
};

/** The share of runs that are about something in particular. */
const themedShare = 0.4;

const tagsOfSeveralGroups = 6;

const KiB = 1024;
/** Of memory: much is left to the disk. */
const scarceBytes = 200 * KiB;
const none = Number.POSITIVE_INFINITY;

export function drawPlan(random: () => number, changes: PlanChanges = {}): Plan {
  const pick = <Item>(items: readonly Item[]): Item =>
    items[randomInteger(random, 0, items.length - 1)]!;
  /** Many small ones and few large ones. */
  const skewed = (least: number, most: number): number => least * (most / least) ** random();
  const orNothing = (share: number, value: () => number): number => {
    const drawn = value();
    return random() < share ? drawn : 0;
  };
  const electionTimeoutMilliseconds = pick([150, 300, 300, 1000]);
  const hasFaults = pick([0.2, 0.4, 0.6, 0.8]);
  const rates = Object.fromEntries(
    faultNames.map((name) => [
      name,
      orNothing(hasFaults, () => skewed(rateMin, rareRateMax[name] ?? rateMax)),
    ]),
  ) as Record<FaultName, number>;
  const delayMsMax = pick([1, 3, 30]);
  const drawn: Plan = {
    theme: 'everything',
    groups: 1,
    servers: pick([3, 3, 3, 3, 5, 5, 1]),
    sparesMax: pick([0, 2, 4]),
    safetyMs: pick([5_000, 10_000, 20_000]),
    writers: randomInteger(random, 1, 4),
    readers: randomInteger(random, 0, 3),
    clientPauseMsMax: pick([50, 200, 600]),
    readerPauseMsMax: pick([10, 50, 600]),
    clientDepthMax: pick([1, 1, 3]),
    mix: {
      groups: randomInteger(random, 1, 3),
      expiring: pick([0, 0.2, 0.5]),
      liveMsMax: pick([100, 3_000]),
      reads: pick([0.2, 0.5]),
      moving: pick([0, 0.1, 0.3]),
      transactions: pick([0, 0.1, 0.3]),
      flushes: pick([0, 0, 0.02]),
      collections: 0,
      collectionTypes: collectionLetters,
      otherTypes: 0,
      valueBytesMax: pick([0, 0, 2_000, 40_000, 100_000]),
      otherDatabase: '1',
    },
    raft: {
      electionTimeoutMilliseconds,
      heartbeatPeriodMilliseconds: electionTimeoutMilliseconds / 6,
      entryBytesMax: pick([4, 64]) * KiB,
      entryCommandsMax: pick([1, 4, 1024]),
      inFlightAppendsMax: pick([1, 2, 4]),
      catchupMargin: pick([0, 10, 100]),
      uncertainAfterMilliseconds: pick([0, 500, 1500]),
      followerReadTimeoutMilliseconds: pick([50, 500]),
      readMode: pick(['readIndex', 'readIndex', 'lease']),
      snapshotMinLogSize: pick([0, 0, 64 * KiB, 1024 * KiB]),
      snapshotPeriodSeconds: pick([1, 5, 3600]),
      snapshotsKept: pick([1, 1, 3]),
    },
    maxSegmentFileSize: pick([32, 64, 256]) * KiB,
    writeBack: {
      unsavedBytesMax: pick([1, 2_000, 20_000, 1024 * KiB]),
      waitMsMax: pick([50, 1_000, 60_000]),
      lookMs: pick([5, 50, 1_000]),
    },
    writeBackSliceBytes: pick([1, 200, 256 * KiB]),
    memoryBytes: pick([0, scarceBytes, 1024 ** 3, 1024 ** 3]),
    dataBytesMax: none,
    evictionPolicy: 'noeviction',
    diskMsMax: pick([0.5, 2, 10]),
    delayMsMax,
    clientDelayMsMax: pick([0.5, delayMsMax]),
    loss: orNothing(0.3, () => skewed(0.001, 0.2)),
    doubling: orNothing(0.3, () => skewed(0.001, 0.2)),
    overtaking: orNothing(0.3, () => skewed(0.001, 0.5)),
    downMsMax: pick([30, 200, 1_000, 5_000]),
    company: pick([0, 0, 0.3]),
    slotPlansPerSecond: 0,
    crossGroupClients: 0,
    rates,
  };
  const drawnTheme = random() < themedShare ? pick(themeNames.slice(1)) : 'everything';
  const theme = changes.theme ?? drawnTheme;
  const plan = { ...drawn, theme, ...themes[theme](drawn) };
  // Nothing is drawn for a run without them: it is what it was before there were any.
  if (changes.onlyStrings === true) return changed(plan, changes);
  const collections = pick([0, 0.1, 0.4]);
  // What is rare in a mix comes often where there is one type, as clients that wait for what others
  // push.
  const collectionTypes = pick([
    collectionLetters,
    ...([['h'], ['q'], ['s'], ['z'], ['u'], ['v']] as const),
  ]);
  const dataBytesMax = pick([none, none, none, 16 * KiB, 64 * KiB]);
  const evictionPolicy = pick([
    ...(['allkeys-lru', 'allkeys-lfu', 'allkeys-random'] as const),
    ...(['volatile-ttl', 'volatile-lru'] as const),
  ]);
  const mix = { ...plan.mix, collections, collectionTypes };
  // Where names alone fill the memory, every key would be evicted at once.
  const memoryBytes =
    dataBytesMax === none ? plan.memoryBytes : Math.max(plan.memoryBytes, scarceBytes);
  return changed({ ...plan, mix, memoryBytes, dataBytesMax, evictionPolicy }, changes);
}

function changed(drawn: Plan, changes: PlanChanges): Plan {
  const { groups = 1, without = [], safetyMs, clientsMax } = changes;
  const rates = { ...drawn.rates };
  for (const name of without) rates[name] = 0;
  const writers = Math.min(drawn.writers, clientsMax ?? drawn.writers);
  return {
    ...drawn,
    groups,
    mix: groups === 1 ? drawn.mix : ofSeveralGroups(drawn.mix),
    safetyMs: Math.min(drawn.safetyMs, safetyMs ?? drawn.safetyMs),
    writers,
    readers: Math.min(drawn.readers, (clientsMax ?? Number.POSITIVE_INFINITY) - writers),
    rates,
    ...(changes.fatalCommands && { hasFatalCommands: true }),
    ...(changes.threads && { hasThreads: true }),
    ...(changes.refusals && { hasRefusals: true }),
  };
}

/** Enough hash tags that every group has some. What empties a database does so in one group only. */
function ofSeveralGroups(mix: CommandMix): CommandMix {
  return { ...mix, groups: tagsOfSeveralGroups, flushes: 3 * mix.flushes };
}

/** Nothing is drawn for it, nor for the next ones: runs without them are what they were. */
export function withSingleShardDatabase(plan: Plan, seed: number): Plan {
  const isWanted = plan.groups > 1 && (seed >> 3) % 2 === 1;
  return isWanted ? { ...plan, mix: { ...plan.mix, otherDatabase: '17' } } : plan;
}

export function withOtherTypes(plan: Plan, seed: number, changes: PlanChanges): Plan {
  const { onlyStrings, allTypes } = changes;
  if (allTypes && !onlyStrings) return { ...plan, mix: { ...plan.mix, otherTypes: 0.5, allTypes } };
  const isWanted = onlyStrings !== true && (seed >> 1) % 4 === 0;
  return isWanted ? { ...plan, mix: { ...plan.mix, otherTypes: 0.3 } } : plan;
}

export function withSlotMoves(plan: Plan, seed: number, { slotMoves }: PlanChanges): Plan {
  const isMoving = plan.groups > 1 && (slotMoves ?? seed % 2 === 1);
  if (!isMoving) return plan;
  const plansPerSecond = [0.3, 1, 4];
  return { ...plan, slotPlansPerSecond: plansPerSecond[(seed >> 1) % plansPerSecond.length]! };
}

export function withTwoPhaseCommits(
  plan: Plan,
  seed: number,
  { twoPhase, clientsMax }: PlanChanges,
): Plan {
  if (plan.groups === 1 || !(twoPhase ?? (seed >> 4) % 2 === 0)) return plan;
  const crossGroupClients = Math.min(1 + (seed % 3), clientsMax ?? Number.POSITIVE_INFINITY);
  // A second with two-phase commits costs about twice as much. Who asks for them gets the whole
  // run.
  const shorterMs = Math.max(plan.safetyMs / 2, Math.min(plan.safetyMs, 5_000));
  const safetyMs = twoPhase ? plan.safetyMs : shorterMs;
  return { ...plan, safetyMs, crossGroupClients, mix: { ...plan.mix, crossGroup: 0.7 } };
}

/** These clients rely on their keys, so the run must neither flush nor evict. */
export function withPipelineClients(plan: Plan, seed: number, { clientsMax }: PlanChanges): Plan {
  const isWanted = [1, 2].includes(seed % 5) && clientsMax === undefined;
  const keepsKeys = plan.mix.flushes === 0 && plan.dataBytesMax === none;
  return isWanted && keepsKeys ? { ...plan, hasPipelineClients: true } : plan;
}

/**
 * These clients also rely on their keys, and need entries with many records. Odd seeds have no
 * faults and little work on the disks, so that many pipelines are answered in a short time. Half of
 * those have keyspace notifications.
 */
export function withVariedClients(plan: Plan, seed: number, changes: PlanChanges): Plan {
  if (changes.variedClients !== true) return plan;
  const varied: Plan = {
    ...plan,
    hasVariedClients: true,
    mix: { ...plan.mix, flushes: 0 },
    dataBytesMax: none,
    raft: { ...plan.raft, entryBytesMax: 64 * KiB, entryCommandsMax: 1024 },
  };
  if (seed % 2 === 0) return varied;
  return {
    ...varied,
    ...(seed % 4 === 3 && plan.slotPlansPerSecond === 0 && { hasNotifications: true }),
    servers: 3,
    mix: { ...varied.mix, expiring: 0, collections: 0, valueBytesMax: 0 },
    raft: {
      ...varied.raft,
      electionTimeoutMilliseconds: 150,
      heartbeatPeriodMilliseconds: 25,
      snapshotMinLogSize: 64 * 1024 * KiB,
      snapshotPeriodSeconds: 3600,
    },
    maxSegmentFileSize: 256 * KiB,
    writeBack: { unsavedBytesMax: 1024 * KiB, waitMsMax: 1_000, lookMs: 1_000 },
    writeBackSliceBytes: 256 * KiB,
    memoryBytes: 1024 ** 3,
    diskMsMax: 1,
    delayMsMax: 1,
    clientDelayMsMax: 0.5,
    loss: 0,
    overtaking: 0,
    rates: Object.fromEntries(faultNames.map((name) => [name, 0])) as Plan['rates'],
  };
}

/** As words of a command line. */
export function changeWords(changes: PlanChanges): string[] {
  const { groups, theme, without = [], safetyMs, clientsMax, onlyStrings, slotMoves } = changes;
  const { fatalCommands, twoPhase } = changes;
  const words: string[] = [];
  if (groups !== undefined) words.push(`--groups ${groups}`);
  if (theme !== undefined) words.push(`--theme ${theme}`);
  if (without.length > 0) words.push(`--without ${without.join(',')}`);
  if (safetyMs !== undefined) words.push(`--safety-ms ${safetyMs}`);
  if (clientsMax !== undefined) words.push(`--clients ${clientsMax}`);
  if (onlyStrings) words.push('--only-strings');
  if (fatalCommands) words.push('--fatal-commands');
  if (changes.allTypes) words.push('--all-types');
  if (changes.scans) words.push('--scans');
  if (changes.feeds) words.push('--feeds');
  if (changes.cold) words.push('--cold');
  if (changes.disks) words.push('--disks');
  if (changes.refusals) words.push('--refusals');
  if (changes.threads) words.push('--threads');
  if (changes.variedClients) words.push('--varied-clients');
  if (changes.searches) words.push('--searches');
  if (changes.archive) words.push('--archive');
  if (slotMoves !== undefined) words.push(slotMoves ? '--slot-moves' : '--no-slot-moves');
  if (twoPhase !== undefined) words.push(twoPhase ? '--two-phase' : '--no-two-phase');
  return words;
}

/** Those that a run has, with how often they come in a second. */
export function describeRates(rates: Plan['rates']): string {
  const present = Object.entries(rates).filter(([, rate]) => rate > 0);
  return present.map(([name, rate]) => `${name} ${rounded(rate)}`).join(', ') || 'none';
}

/** As lines that fit a screen. */
export function describePlan(plan: Plan): string[] {
  const { rates, raft, mix, writeBack, searches, archive, feeds, ...rest } = plan;
  const words = (fields: object): string =>
    Object.entries(fields)
      .map(([name, value]) => `${name} ${typeof value === 'number' ? rounded(value) : value}`)
      .join(', ');
  return [
    words(rest),
    `commands: ${words(mix)}`,
    ...(searches === undefined ? [] : [`searches: ${words(searches)}`]),
    ...(archive === undefined ? [] : [`archive: ${words(archive)}`]),
    ...(feeds === undefined ? [] : [`feeds: ${words(feeds)}`]),
    `raft: ${words(raft)}`,
    `write-backs: ${words(writeBack)}`,
    `faults in a second: ${describeRates(rates)}`,
  ];
}

function rounded(value: number): string {
  return String(Number(value.toPrecision(3)));
}

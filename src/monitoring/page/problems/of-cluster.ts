// What is wrong with the cluster as a whole, with its groups, and with what its clients do.

import type { Ailment } from '../../../../raft/internal.js';
import { lostMajorityAdvice, toleranceText } from '../../../cluster/index.js';
import type { HotKey } from '../../../statistics/index.js';
import type { Problem } from '../browser/overview.js';
import type { Facts, GroupFacts } from '../facts.js';
import { counted, countText, listed, percentText, subject, visibleText } from '../wording.js';

type Replica = GroupFacts['replicas'][number];
type Finder = (facts: Facts, mayReadKeys: boolean) => Problem | undefined;

/** Causes come before their effects. */
const finders: readonly Finder[] = [
  differingReplicas,
  noMajority,
  lostServers,
  leaderlessGroups,
  heldReplicas,
  lockedSlots,
  silentServers,
  lowDisks,
  ailingServers,
  unfitReplicas,
  replicasBehind,
  missingVoters,
  noGroups,
  unfinishedImport,
  pausedMoves,
  hotKey,
];

export function clusterProblems(facts: Facts, mayReadKeys: boolean): Problem[] {
  return finders.flatMap((find) => find(facts, mayReadKeys) ?? []);
}

export function isHot({ share, perSecond }: HotKey): boolean {
  return share >= 0.25 && perSecond >= 100;
}

export function keyText({ name }: HotKey): string {
  return visibleText(name, 100);
}

function differingReplicas(facts: Facts): Problem | undefined {
  const found = replicasWith(facts, ({ differsAt }) => differsAt !== undefined);
  if (found === undefined) return undefined;
  const { group, replica, groups, servers } = found;
  const isAll = group.replicas.every(({ differsAt }) => differsAt !== undefined);
  const place = `${group.group} ${replica.server}`;
  const which = isAll
    ? 'no replica agrees with another'
    : `that on server ${replica.server} differs`;
  return {
    id: 'differing',
    level: 'failure',
    title: `The replicas of ${listed('group', groups)} do not have the same data`,
    detail: `In group ${group.group}, ${which} since entry ${replica.differsAt} or before.`,
    advice: isAll
      ? 'Take a backup from each replica, compare them, and restore one (docs/operations.md).'
      : 'Take a backup from each replica as evidence (docs/operations.md). Then replace it:',
    ...(!isAll && {
      command: ['remove', 'add']
        .map((verb) => holt(facts, `${verb}-replica ${place}`))
        .join(' && '),
    }),
    servers,
  };
}

function noMajority({ status, servers, self }: Facts): Problem | undefined {
  if (status.isCurrent) return undefined;
  const reached = servers.filter(({ isLost }) => !isLost).length;
  if (2 * reached > servers.length) {
    return {
      id: 'metadata',
      level: 'warning',
      title: 'The metadata group has no leader',
      detail: `Changes of the cluster are refused, and what is shown may be outdated.`,
      advice: 'An election takes seconds. If this lasts, start the servers that do not answer.',
    };
  }
  return {
    id: 'majority',
    level: 'failure',
    title: `No majority: server ${self} reaches ${reached} of ${servers.length} servers`,
    detail: 'The others are down, or this one is cut off from them.',
    advice: `${lostMajorityAdvice}.`,
  };
}

function lostServers(facts: Facts): Problem | undefined {
  const servers = [...facts.lost];
  if (servers.length === 0) return undefined;
  const start =
    servers.length === 1 ? 'Start it again: it catches up.' : 'Start them again: they catch up.';
  const common = { id: 'lost', level: 'failure', servers } as const;
  if (!facts.status.isCurrent) {
    const title = subject('server', servers, 'does not answer', 'do not answer');
    return { ...common, title, advice: `${start} The log of a server says why it exited.` };
  }
  const { length } = facts.groups.filter(({ replicas }) =>
    replicas.some(({ server }) => servers.includes(server)),
  );
  return {
    ...common,
    title: subject('server', servers, 'is down', 'are down'),
    ...(length > 0 && {
      detail: `${counted(length, 'group')} ${length === 1 ? 'lacks' : 'lack'} a replica.`,
    }),
    advice: `${start} Only if a server is gone for good, remove it. To see what that would do:`,
    command: holt(facts, `remove-server ${servers[0]} --dry-run`),
  };
}

function silentServers(facts: Facts): Problem | undefined {
  const servers = facts.servers.filter(({ isSilent }) => isSilent).map(({ server }) => server);
  if (servers.length === 0) return undefined;
  return {
    id: 'silent',
    level: 'warning',
    title: `${subject('server', servers, 'does', 'do')} not answer server ${facts.self}`,
    advice:
      'This is normal during startup. Otherwise check whether the process hangs, and check ' +
      'the network between the servers.',
    servers,
  };
}

/** Where there are vitals, `of-servers.ts` says the same with figures. */
function lowDisks(facts: Facts): Problem | undefined {
  const servers = facts.servers
    .filter(({ isDiskLow, vitals }) => isDiskLow && vitals === undefined)
    .map(({ server }) => server);
  if (servers.length === 0) return undefined;
  return {
    id: 'disk-low',
    level: 'failure',
    title: `${subject('server', servers, 'is', 'are')} below min-free-disk`,
    advice: 'Free space on the disk, enlarge it, or delete keys.',
    servers,
  };
}

const ailmentTexts: Readonly<Record<Ailment, { cause: string; advice: string }>> = {
  'stalled-disk': {
    cause: 'its disk has stalled',
    advice: 'Check its volume and the kernel log, and whether its file system is frozen.',
  },
  'slow-disk': {
    cause: 'its disk is much slower than those of the others',
    advice: 'Check the latency and the limits of its volume, and what else writes there.',
  },
  'bad-link': {
    cause: 'messages between it and the others are lost or late',
    advice: 'Check the network for packet loss, first at this server.',
  },
};

function ailingServers(facts: Facts): Problem | undefined {
  const ailing = facts.servers.flatMap(({ server, ailment }) =>
    // A later release may report an ailment that this one does not know.
    ailment !== undefined && ailment in ailmentTexts ? { server, ...ailmentTexts[ailment] } : [],
  );
  const [first, ...others] = ailing;
  if (first === undefined) return undefined;
  const also = others.map(({ server, cause }) => ` So has server ${server}: ${cause}.`);
  return {
    id: 'ailing',
    level: 'warning',
    title: `Server ${first.server} has stepped aside: ${first.cause}`,
    detail: `It gets no leaderships for a while, and until the fault ends.${also.join('')}`,
    advice: [...new Set(ailing.map(({ advice }) => advice))].join(' '),
    servers: ailing.map(({ server }) => server),
  };
}

function leaderlessGroups(facts: Facts): Problem | undefined {
  const groups = facts.groups.filter(isLeaderless).map(({ group }) => group);
  if (groups.length === 0) return undefined;
  return {
    id: 'leaderless',
    level: 'failure',
    title: subject('group', groups, 'has no leader', 'have no leader'),
    detail: 'Commands for keys there wait, and then fail.',
    advice:
      'An election takes seconds. If this lasts, most replicas of the group are down or cannot ' +
      'reach each other: start their servers, and check the network between them.',
  };
}

/** A group that is being made or removed serves nobody yet, or any more. */
function isLeaderless({ leader, slots }: GroupFacts): boolean {
  return leader === null && slots.length > 0;
}

function heldReplicas(facts: Facts, mayReadKeys: boolean): Problem | undefined {
  const isHeld = ({ held }: Replica): boolean => held !== undefined;
  const stopped = facts.groups.filter(({ replicas }) => replicas.every(isHeld));
  const found = replicasWith(stopped.length > 0 ? { groups: stopped } : facts, isHeld);
  if (found === undefined) return undefined;
  const { group, replica, groups, servers } = found;
  const { index, record } = replica.held!;
  const common = {
    id: 'held',
    ...(mayReadKeys && record !== undefined && { quote: visibleText(record.text, 200) }),
    servers,
  };
  const time = record === undefined ? '' : `, written at ${record.storedAt}`;
  const place = `It is in entry ${index} of group ${group.group}${time}.`;
  if (stopped.length === 0) {
    return {
      ...common,
      level: 'warning',
      title: `${subject('server', servers, 'waits', 'wait')} at a command that crashes a replica`,
      detail: `${place} The other replicas keep serving.`,
      advice: 'The replica copies their state automatically. Check its log for memory errors.',
    };
  }
  return {
    ...common,
    level: 'failure',
    title: `${subject('group', groups, 'waits', 'wait')} at a command that crashes all replicas`,
    detail: `${place} No client is served there. What was stored before is safe.`,
    advice: 'Upgrade, or give the servers more memory. Otherwise see what skipping it would do:',
    command: holt(facts, `leave-out ${group.group} ${index} --dry-run`),
  };
}

function lockedSlots(facts: Facts): Problem | undefined {
  const locked = facts.groups.filter(({ heldSlots = [] }) => heldSlots.length > 0);
  if (locked[0] === undefined) return undefined;
  const { group, heldSlots } = locked[0];
  const { byGroup, count } = heldSlots![0]!;
  const groups = locked.map((each) => each.group);
  return {
    id: 'locked',
    level: 'failure',
    title: `Slots stay locked in ${listed('group', groups)}`,
    detail:
      `Group ${group} does not serve ${count} of its slots: group ${byGroup} has locked them ` +
      'for a two-phase commit.',
    advice:
      `Start the servers of group ${byGroup}, which releases the locks. Only if they are gone ` +
      'for good, read docs/operations.md, and see what unlocking would do:',
    command: holt(facts, `free-slots ${byGroup} --dry-run`),
  };
}

function unfitReplicas(facts: Facts): Problem | undefined {
  const found = replicasWith(facts, ({ trouble: problem }) => problem !== undefined);
  if (found === undefined) return undefined;
  const { group, replica, groups, servers } = found;
  return {
    id: 'unfit',
    level: 'warning',
    title: `${subject('server', servers, 'cannot', 'cannot')} vote in ${listed('group', groups)}`,
    detail: `Server ${replica.server}: ${replica.trouble}.`,
    advice: 'Fix the cause, or remove the replica and add it on another server:',
    command: holt(facts, `remove-replica ${group.group} ${replica.server}`),
    servers,
  };
}

function replicasBehind(facts: Facts): Problem | undefined {
  const { lost } = facts;
  const found = replicasWith(
    facts,
    ({ state, server, held }) => state === 'behind' && !lost.has(server) && held === undefined,
  );
  if (found === undefined) return undefined;
  const { groups, servers } = found;
  return {
    id: 'behind',
    level: 'warning',
    title: `${subject('server', servers, 'is', 'are')} behind in ${listed('group', groups)}`,
    advice:
      'This is normal after a restart or a burst of writes. If the lag does not fall, check ' +
      'the disk of the server and its network to the leader.',
    servers,
  };
}

function missingVoters(facts: Facts): Problem | undefined {
  const { redundancy, desiredReplicas, servers } = facts.status;
  // Elections, and replicas that are down or behind, have their own alerts.
  const groups = facts.groups
    .filter(({ group, leader }) => leader !== null && redundancy?.degradedGroups.includes(group))
    .filter(({ replicas }) => replicas.every(({ state }) => state !== 'behind'))
    .map(({ group }) => group);
  if (redundancy === undefined || groups.length === 0) return undefined;
  const common = {
    id: 'redundancy',
    level: 'warning',
    title: `${subject('group', groups, 'has', 'have')} too few voters`,
    detail: `The cluster ${toleranceText(redundancy)}.`,
  } as const;
  if (desiredReplicas === undefined) {
    const advice = 'Run at least three servers, and turn automatic repair on:';
    return { ...common, advice, command: holt(facts, 'set-replicas 3') };
  }
  const usable = servers.filter(({ state, isDrained }) => state === 'up' && !isDrained);
  const advice =
    usable.length < desiredReplicas
      ? 'Add a server with holt start --join. It gets the missing replicas.'
      : 'Wait for the new replicas to catch up.';
  return { ...common, advice };
}

function noGroups(facts: Facts): Problem | undefined {
  if (facts.groups.length > 0 || !facts.status.isCurrent) return undefined;
  return {
    id: 'no-groups',
    level: 'warning',
    title: 'The cluster has no groups, so it stores nothing yet',
    advice: 'When all servers have joined, make the first one:',
    command: holt(facts, `create --groups 1 --replicas ${Math.min(3, facts.servers.length)}`),
  };
}

function unfinishedImport({ status: { importing } }: Facts): Problem | undefined {
  if (importing === undefined) return undefined;
  if (importing === 'failback') {
    return {
      id: 'import',
      level: 'warning',
      title: 'A failback has moved the data to Redis',
      detail: 'Clients cannot write here.',
      advice: 'Stop this cluster, or open it again with holt end-import.',
    };
  }
  return {
    id: 'import',
    level: 'warning',
    title: `An import ${importing === 'running' ? 'is running' : 'has stalled'}`,
    detail: 'Clients cannot write until it ends, and slots do not move.',
    advice:
      importing === 'running'
        ? 'See docs/from-redis.md on how to complete or abandon it.'
        : 'Run holt import --follow again, or abandon the import with holt end-import.',
  };
}

function pausedMoves(facts: Facts): Problem | undefined {
  if (!facts.status.areMovesPaused || facts.status.moves === undefined) return undefined;
  return {
    id: 'paused',
    level: 'warning',
    title: 'Moves of slots are paused',
    advice: 'The slots stay where they are until you resume the moves:',
    command: holt(facts, 'resume-moves'),
  };
}

function hotKey({ hotKeys: [key] }: Facts, mayReadKeys: boolean): Problem | undefined {
  if (key === undefined || !isHot(key)) return undefined;
  const where = key.database === 0 ? '' : ` in database ${key.database}`;
  const uses = `is used ${countText(key.perSecond)} times a second${where}.`;
  return {
    id: 'hot-key',
    level: 'warning',
    title: `A hot key gets ${percentText(key.share)} of the load`,
    ...(mayReadKeys ? { quote: keyText(key), detail: uses } : { detail: `It ${uses}` }),
    advice:
      'One leader serves a key, so more groups do not help. If latency suffers, divide it into ' +
      'several keys, or let clients cache it (CLIENT TRACKING).',
  };
}

/** The first such replica, and the groups and servers of all of them. */
function replicasWith(facts: Pick<Facts, 'groups'>, isSuch: (replica: Replica) => boolean) {
  const all = facts.groups.flatMap((group) =>
    group.replicas.filter(isSuch).map((replica) => ({ group, replica })),
  );
  if (all[0] === undefined) return undefined;
  return {
    ...all[0],
    groups: [...new Set(all.map(({ group }) => group.group))],
    servers: [...new Set(all.map(({ replica }) => replica.server))].sort((a, b) => a - b),
  };
}

function holt({ servers, self }: Facts, words: string): string {
  const own = servers.find(({ server }) => server === self) ?? servers[0];
  return `holt cluster ${words} --connect ${own?.address}`;
}

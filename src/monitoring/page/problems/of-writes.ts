// Writes that are slowed, and followers that the groups no longer wait for.

import { type BacklogName, mergeWriteFlows, type WriteFlowReport } from '../../../link/index.js';
import type { Problem } from '../browser/overview.js';
import type { Facts } from '../facts.js';
import { durationText, listed } from '../wording.js';

interface Explanation {
  readonly cause: (server: string) => string;
  readonly advice: string;
}

/** A shorter slowdown has ended before anybody could act on it. */
const lastingMs = 5000;

const explanations: Readonly<Record<BacklogName, Explanation>> = {
  unapplied: {
    cause: () => 'commands that take long to execute',
    advice: 'Look for slow commands in SLOWLOG, or add groups so that more threads share the work.',
  },
  unsaved: {
    cause: () => 'changed values that wait to be saved',
    advice: 'Raise value-memory if memory is free, or use a faster disk.',
  },
  log: {
    cause: () => "the log's share of the disk",
    advice:
      "Enlarge the leader's disk or free space on it, so that the log can grow for longer " +
      'between two snapshots. docs/sizing.md says how much a rate of writes needs.',
  },
  followers: {
    cause: (server) => `the follower on ${server}`,
    advice:
      "Check that server's disk space, disk speed, processors and network, or move its replicas " +
      'with holt cluster move-replica. One that is catching up needs nothing but time.',
  },
  indexing: {
    cause: () => 'a search index that is behind',
    advice: 'Only keys of that index are slowed. Index fewer fields, or add groups.',
  },
  feeds: {
    cause: () => 'a change feed that is behind',
    advice: "Only keys of that feed are slowed. Check the group that has the feed's stream.",
  },
};

type LeftBehind = WriteFlowReport['leftBehind'][number];

const leftDetails: Readonly<Record<LeftBehind['cause'], (left: LeftBehind) => string>> = {
  slow: ({ percent }) => `It sustains only ${percent} % of the writes.`,
  silent: () => 'It answers, but stores no entries, so its disk may hang.',
  disk: () => 'Its disk is too small for the data.',
};

export function writeProblems({ groups }: Facts): Problem[] {
  const flows = groups.flatMap(({ group, led }) => (led?.writes ? { group, ...led.writes } : []));
  return [...slowdowns(flows), ...leftBehind(flows)];
}

type GroupFlow = WriteFlowReport & { readonly group: number };

function slowdowns(flows: readonly GroupFlow[]): Problem[] {
  return Object.entries(explanations).flatMap(([name, { cause, advice }]): Problem[] => {
    const found = flows.filter(({ slowed }) => slowed?.by === name && slowed.forMs >= lastingMs);
    if (found.length === 0) return [];
    const { slowed, slowServer } = mergeWriteFlows(found);
    const groups = listed(
      'group',
      found.map(({ group }) => group),
    );
    return [
      {
        id: `slow-writes-${name}`,
        level: 'warning',
        title: `Writes are slowed by ${cause(slowServer ? `server ${slowServer}` : 'a server')}`,
        detail: `Writes to ${groups} have been slowed for ${durationText(slowed!.forMs / 1000)}.`,
        advice,
        ...(slowServer !== undefined && { servers: [slowServer] }),
      },
    ];
  });
}

function leftBehind(flows: readonly GroupFlow[]): Problem[] {
  const all = flows.flatMap(({ group, leftBehind }) => leftBehind.map((it) => ({ ...it, group })));
  return [...new Set(all.map(({ server }) => server))].map((server): Problem => {
    const found = all.filter((each) => each.server === server);
    const first = found[0]!;
    const groups = listed(
      'group',
      found.map(({ group }) => group),
    );
    return {
      id: `left-behind-${server}`,
      level: 'warning',
      title: `Server ${server} is left behind in ${groups}`,
      detail:
        `${(leftDetails[first.cause] ?? leftDetails.slow)(first)} ` +
        'If another server fails, writes can stop until it has caught up.',
      advice:
        first.cause === 'disk'
          ? 'Enlarge its disk, free space on it, or delete keys. It then catches up by itself.'
          : 'Check its disk, processors and network. Repair or replace it, or write more slowly.',
      servers: [server],
    };
  });
}

// Everything that the dashboard shows, from the facts. Lists are cut, so that it stays small with a
// thousand groups.

import { sumSearchStatistics } from '../../../sqlite-sm/internal.js';
import { toleranceText } from '../../cluster/index.js';
import { figuresOf, lagOf, sum } from './activity.js';
import type {
  Figures,
  GroupRow,
  HotKeyRow,
  Overview,
  SearchRow,
  SlowCommandRow,
} from './browser/overview.js';
import type { Facts, GroupFacts } from './facts.js';
import { feedRow, feedsOf, nameText } from './feeds.js';
import { movesOf } from './moves.js';
import { isHot, keyText, problemsOf } from './problems/index.js';
import { markOf, serverCards, worstFirst } from './server-cards.js';
import {
  bytesText,
  counted,
  countText,
  durationText,
  listed,
  percentText,
  slotsText,
  visibleText,
} from './wording.js';

const rowsMax = 6;
const groupRowsMax = 8;

export function overviewOf(facts: Facts, mayReadKeys: boolean): Overview {
  const problems = problemsOf(facts, mayReadKeys);
  const moves = movesOf(facts);
  const search = searchRow(facts, mayReadKeys);
  const feeds = feedsOf(facts).map((feed) => feedRow(feed, mayReadKeys));
  const groups = facts.groups.map((group) => groupRow(group, facts.lost));
  return {
    clusterId: facts.status.clusterId,
    self: facts.self,
    summary: summaryOf(facts),
    troubles: problems,
    figures: presentFigures(facts),
    servers: serverCards(facts, problems),
    groupCount: groups.length,
    groups: groups.length > groupRowsMax ? worstFirst(groups).slice(0, groupRowsMax) : groups,
    moves: moves.slice(0, rowsMax),
    moreMoves: Math.max(0, moves.length - rowsMax),
    ...(search && { search }),
    ...(feeds.length > 0 && { feeds: { rows: feeds.slice(0, rowsMax), count: feeds.length } }),
    hotKeys: hotKeyRows(facts, mayReadKeys),
    slowCommands: slowCommandRows(facts, mayReadKeys),
    hasKeys: mayReadKeys,
  };
}

function summaryOf({ servers, groups, status }: Facts): string {
  const parts = [counted(servers.length, 'server'), counted(groups.length, 'group')];
  // A sum without some groups would look like a loss of data.
  if (groups.every(({ led }) => led !== undefined)) {
    const keys = sum(groups, ({ led }) => led!.keys);
    parts.push(counted(keys, 'key'));
  }
  if (status.redundancy !== undefined) parts.push(toleranceText(status.redundancy));
  return parts.join(' · ');
}

function presentFigures({ servers, groups }: Facts): Figures {
  return figuresOf(
    servers.flatMap(({ activity }) => activity ?? []),
    groups.map(({ led }) => (led === undefined ? null : lagOf(led))),
  );
}

function groupRow(facts: GroupFacts, lost: ReadonlySet<number>): GroupRow {
  const { group, slots, leader, replicas, led } = facts;
  const row = { group, slots: slotsText(slots), leader, keys: led ? countText(led.keys) : '–' };
  const marked = (mark: string): number[] =>
    replicas.filter((each) => markOf(facts, each, lost) === mark).map(({ server }) => server);
  const [failed, behind] = [marked('failed'), marked('behind')];
  if (replicas.some(({ differsAt }) => differsAt !== undefined)) {
    return { ...row, state: 'replicas differ', level: 'failure' };
  }
  if (replicas.every(({ held }) => held)) return { ...row, state: 'stuck', level: 'failure' };
  if (leader === null && slots.length > 0) return { ...row, state: 'no leader', level: 'failure' };
  if (failed.length > 0) {
    return { ...row, state: `without ${listed('server', failed)}`, level: 'warning' };
  }
  if (behind.length > 0) {
    return { ...row, state: `${listed('server', behind)} behind`, level: 'warning' };
  }
  const moving = marked('moving').length;
  const whole = counted(replicas.length, 'replica');
  return { ...row, state: moving === 0 ? whole : `${whole}, ${moving} on the move` };
}

/** The figures of the leaders. */
function searchRow({ groups, servers }: Facts, mayReadKeys: boolean): SearchRow | undefined {
  const owners = groups.filter(({ slots }) => slots.length > 0);
  const all = sumSearchStatistics(owners.flatMap(({ led }) => led?.search ?? []));
  if (all.indexCount === 0) return undefined;
  // A sum without some groups would look like a loss of data.
  const isWhole = owners.every(({ led }) => led !== undefined);
  const ifWhole = (text: string): string => (isWhole ? text : '–');
  const building = all.backfillCount > 0 ? `, ${countText(all.backfillCount)} being built` : '';
  const failing = [
    ...new Set(owners.flatMap(({ led }) => led?.indexesWithFailures ?? []).map(nameText)),
  ];
  const names =
    failing.slice(0, rowsMax).join(', ') + (failing.length > rowsMax ? ' and more' : '');
  return {
    indexes: countText(all.indexCount) + building,
    documents: ifWhole(countText(all.documentCount)),
    failures: ifWhole(countText(all.failureCount)),
    ...(mayReadKeys && failing.length > 0 && { indexesWithFailures: names }),
    memory: ifWhole(bytesText(all.byteLength)),
    backlog: ifWhole(countText(all.backlogCount)),
    perSecond: countText(sum(servers, ({ activity }) => activity?.searchesPerSecond ?? 0)),
  };
}

function hotKeyRows({ hotKeys }: Facts, mayReadKeys: boolean): HotKeyRow[] {
  // Below that, the counts of a server are no more than chance.
  const used = hotKeys.filter(({ share, perSecond }) => share >= 0.01 && perSecond >= 1);
  return used.slice(0, rowsMax).map((key) => ({
    name: mayReadKeys ? keyText(key) : '(hidden)',
    database: key.database,
    perSecond: countText(key.perSecond),
    share: percentText(key.share),
    ...(isHot(key) && { level: 'warning' }),
  }));
}

/** The age of each is by the clock of its own server, which need not agree with any other. */
function slowCommandRows({ servers }: Facts, mayReadKeys: boolean): SlowCommandRow[] {
  return servers
    .flatMap(({ server, vitals }) =>
      (vitals?.slowCommands ?? []).map((command) => ({
        ...command,
        server,
        agoSeconds: vitals!.wallMs / 1000 - command.at,
      })),
    )
    .sort((a, b) => a.agoSeconds - b.agoSeconds)
    .slice(0, rowsMax)
    .map(({ words, microseconds, server, agoSeconds }) => ({
      command: visibleText((mayReadKeys ? words : words.slice(0, 1)).join(' '), 100),
      took: `${(microseconds / 1000).toFixed(microseconds < 10_000 ? 1 : 0)} ms`,
      server,
      ago: durationText(agoSeconds),
    }));
}

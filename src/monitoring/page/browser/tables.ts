// Moves, groups, search, change feeds, hot keys and slow commands.

import { bar, element, show, sign } from './dom.js';
import type { Overview, SearchRow } from './overview.js';

type Cell = Node | string;

export function showTables(overview: Overview): void {
  const { moves, moreMoves, groups, groupCount, hotKeys, slowCommands, hasKeys } = overview;
  const hidden = hasKeys ? '' : 'Keys are hidden from a user who may not run SLOWLOG GET.';
  const moreGroups = groupCount - groups.length;
  show(
    'moves',
    moves.length > 0 &&
      table(
        'On the move',
        ['What', 'Done', 'Progress'],
        moves.map(({ title, share, text }) => [title, share ? bar(share, 'Done') : '', text]),
        moreMoves > 0 ? `And ${moreMoves} more: holt cluster moves shows all.` : '',
      ),
  );
  show(
    'tables',
    table(
      'Groups',
      ['Group', 'Slots', 'Leader', 'Keys', 'State'],
      groups.map(({ group, slots, leader, keys, state, level }) => [
        `${group}`,
        slots,
        leader === null ? '–' : `server ${leader}`,
        keys,
        element('span', { class: level }, sign(level), state),
      ]),
      moreGroups > 0 ? `And ${moreGroups} more. Unhealthy ones come first.` : '',
    ),
    overview.search !== undefined && searchTable(overview.search, overview.hasConsole),
    overview.feeds !== undefined && feedTable(overview.feeds),
    table(
      'Hot keys',
      ['Key', 'Uses/s', 'Share'],
      hotKeys.map(({ name, database, perSecond, share, level }) => [
        element(
          'span',
          { title: name },
          sign(level),
          code(name),
          database > 0 && ` db ${database}`,
        ),
        perSecond,
        share,
      ]),
      hotKeys.length > 0 ? hidden : 'No key stands out.',
    ),
    table(
      'Slow commands',
      ['Command', 'Took', 'Server', 'Ago'],
      slowCommands.map(({ command, took, server, ago }) => [
        element('span', { title: command }, code(command)),
        took,
        `${server}`,
        ago,
      ]),
      slowCommands.length > 0 ? hidden : 'No command was slow.',
    ),
  );
}

function searchTable(row: SearchRow, hasConsole = false): HTMLElement {
  const { indexes, documents, failures, memory, backlog, perSecond } = row;
  const link = element('a', { href: 'console/#view=indexes' }, 'Show the indexes with failures');
  const advice = hasConsole ? link : 'FT.INFO names the last document that could not be indexed.';
  const names = row.indexesWithFailures
    ? `Documents have failed in ${row.indexesWithFailures}. `
    : '';
  return table(
    'Search',
    ['Indexes', 'Documents', 'Failed', 'Memory', 'Backlog', 'Queries/s'],
    [[indexes, documents, failures, memory, backlog, perSecond]],
    failures === '0' ? '' : element('span', {}, names, advice),
  );
}

function feedTable({ rows, count }: NonNullable<Overview['feeds']>): HTMLElement {
  return table(
    'Change feeds',
    ['Stream', 'Events', 'Gaps', 'Backlog', 'Lag', 'State'],
    rows.map(({ name, events, gaps, backlog, lag, state, level }) => [
      element('span', { title: name }, code(name)),
      events,
      gaps,
      backlog,
      lag,
      element('span', { class: level }, sign(level), state),
    ]),
    count > rows.length ? `And ${count - rows.length} more. Unhealthy ones come first.` : '',
  );
}

function table(title: string, heads: string[], rows: Cell[][], note: Cell): HTMLElement {
  const row = (tag: string, cells: Cell[]): HTMLElement =>
    element('tr', {}, ...cells.map((cell) => element(tag, {}, cell)));
  return element(
    'section',
    { class: 'box', 'data-key': title, 'aria-label': title },
    element('h2', {}, title),
    rows.length > 0 &&
      element('table', {}, row('th', heads), ...rows.map((cells) => row('td', cells))),
    note && element('p', { class: 'quiet' }, note),
  );
}

function code(text: string): HTMLElement {
  return element('code', {}, text);
}

// The servers, each with a mark for every replica that it has.

import { bar, byId, element, show, sign } from './dom.js';
import type { Gauge, Overview, ReplicaMark, ServerCard } from './overview.js';

const verbs: Record<ReplicaMark, string> = {
  leader: 'leads',
  follower: 'follows',
  moving: 'moves',
  behind: 'is behind',
  failed: 'is out of use',
};

/** With more replicas on a server, their marks are too small for numbers. */
const numberedMax = 24;

export function showMap({ servers, self, groups, groupCount }: Overview): void {
  const wanted = (byId('find') as HTMLInputElement).value.trim();
  const isDense = servers.some((server) => replicasOf(server).length > numberedMax);
  byId('servers').classList.toggle('dense', isDense);
  byId('finder').hidden = groupCount === groups.length && wanted === '';
  const places = servers.flatMap((card) =>
    replicasOf(card)
      .filter(({ group }) => `${group}` === wanted)
      .map(({ mark }) => ({ card, text: `server ${card.server} ${verbs[mark]}` })),
  );
  show('found', wanted && (places.map(({ text }) => text).join(', ') || 'There is no such group.'));
  const shown = places.length > 0 ? places.map(({ card }) => card) : servers;
  show('servers', ...shown.map((card) => serverBox(card, self, wanted, isDense)));
}

function serverBox(card: ServerCard, self: number, wanted: string, isDense: boolean): HTMLElement {
  const { server, level, state, about, gauges, note } = card;
  const replicas = replicasOf(card);
  const leads = `Leads ${card.replicas.leader?.length ?? 0} of ${replicas.length}`;
  const marks = replicas.map(({ group, mark }) => {
    const title = `Group ${group}: ${verbs[mark]}`;
    const kind = `${group}` === wanted ? `${mark} wanted` : mark;
    return element('i', { class: kind, title, role: 'img' }, !isDense && `${group}`);
  });
  return element(
    'article',
    { class: `box server ${level ?? ''}`, 'data-key': server, 'aria-label': `Server ${server}` },
    element(
      'div',
      { class: 'heading' },
      element('h3', {}, `Server ${server}`, server === self && element('small', {}, ' this page')),
      element('p', { class: 'state' }, sign(level ?? 'well'), state),
    ),
    element('p', { class: 'quiet' }, about),
    // A screen reader gets the sum of many marks.
    element('p', { class: 'replicas', role: isDense && 'img', 'aria-label': leads }, ...marks),
    ...gauges.map(gaugeLine),
    element('p', { class: 'quiet note' }, note),
  );
}

function gaugeLine({ name, text, share, level }: Gauge): HTMLElement {
  return element(
    'p',
    { class: `gauge ${level ?? ''}` },
    element('span', {}, name),
    share !== undefined && bar(share, name),
    element('span', {}, sign(level), text),
  );
}

function replicasOf({ replicas }: ServerCard): { group: number; mark: ReplicaMark }[] {
  return Object.entries(replicas)
    .flatMap(([mark, groups]) => groups.map((group) => ({ group, mark: mark as ReplicaMark })))
    .sort((a, b) => a.group - b.group);
}

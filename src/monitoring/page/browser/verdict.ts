// The top of the dashboard: whether the cluster is healthy, and if not, what to do.

import { byId, element, show, sign } from './dom.js';
import type { Overview, Problem } from './overview.js';

export function showVerdict({ troubles: problems }: Overview): void {
  const well = element('h2', { class: 'box all-well' }, sign('well'), 'Healthy');
  show('verdict', ...(problems.length > 0 ? problems.map(problemBox) : [well]));
  tell(problems);
}

/** `last`: what was shown before, with the addresses of the other servers. */
export function showSilence(reason: string, seconds: number, last: Overview | undefined): void {
  const links = (last?.servers ?? [])
    .filter(({ server, httpPort }) => server !== last!.self && httpPort > 0)
    .slice(0, 5)
    .map(({ server, host, httpPort }) => {
      const href = `//${host.includes(':') ? `[${host}]` : host}:${httpPort}/`;
      return element('a', { href }, `Server ${server}`);
    });
  const age = seconds < 90 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
  const problem: Problem = {
    id: 'silence',
    level: 'failure',
    title: `${last ? `Server ${last.self}, which serves this page,` : 'The server'} ${reason}`,
    detail: last ? `What you see below is ${age} old. The cluster may be healthy.` : '',
    advice: 'This page keeps trying. The page of any other server shows the whole cluster too.',
  };
  const box = problemBox(problem);
  box.lastChild!.appendChild(element('p', { class: 'links' }, ...links));
  show('verdict', box);
  tell([problem]);
}

function problemBox({ id, level, title, detail, quote, advice, command }: Problem): HTMLElement {
  return element(
    'article',
    { class: `box problem ${level}`, 'data-key': id },
    element(
      'div',
      {},
      element('h2', {}, sign(level), title),
      element('p', {}, quote && element('code', {}, quote), quote && ' ', detail),
    ),
    element(
      'div',
      {},
      element('p', {}, element('b', {}, 'What to do: '), advice),
      command &&
        element(
          'p',
          { class: 'command' },
          element('code', {}, command),
          // Browsers have a clipboard only with TLS or on loopback.
          isSecureContext && element('button', { type: 'button' }, 'Copy'),
        ),
    ),
  );
}

/** For a tab in the background, and for a screen reader, which must not hear each new figure. */
function tell(problems: readonly Problem[]): void {
  const [first] = problems;
  const mark = first?.level === 'failure' ? '✕' : '!';
  document.title = first ? `${mark} ${first.title} · Holt` : 'Healthy · Holt';
  const key = problems.map(({ id, servers }) => `${id} ${servers}`).join();
  const spoken = byId('spoken');
  if (spoken.dataset.key === key) return;
  spoken.dataset.key = key;
  spoken.textContent = problems.map(({ title }) => title).join('. ') || 'Healthy';
}

byId('verdict').addEventListener('click', async ({ target }) => {
  if (!(target instanceof HTMLButtonElement)) return;
  await navigator.clipboard.writeText(target.previousSibling!.textContent!);
  target.textContent = 'Copied';
});

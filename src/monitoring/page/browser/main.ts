// Asks the server for the overview each second, and shows it.

import { addPast, showFigures } from './charts.js';
import { byId, show } from './dom.js';
import { showMap } from './map.js';
import type { Overview } from './overview.js';
import { showTables } from './tables.js';
import { showSilence, showVerdict } from './verdict.js';

const periodMs = 1000;
const answerMsMax = 5000;
/** Without a user and password that the address may have, which `fetch` would refuse. */
const address = new URL('page/overview.json', location.origin + location.pathname);

let last: Overview | undefined;
let lastMs = 0;

/** The overview, or the end of a sentence about the server that says why there is none. */
async function ask(): Promise<Overview | string> {
  try {
    const signal = AbortSignal.timeout(answerMsMax);
    const answer = await fetch(address, { cache: 'no-store', signal });
    if (answer.ok) return await answer.json();
    const isRefused = answer.status === 401 || answer.status === 403;
    return isRefused ? 'rejects your credentials' : `answers with error ${answer.status}`;
  } catch {
    return 'does not answer';
  }
}

function showOverview(overview: Overview): void {
  byId('cluster').hidden = false;
  byId('console').hidden = !overview.hasConsole;
  show('summary', overview.summary);
  show('source', `cluster ${overview.clusterId.slice(0, 8)} · live from server ${overview.self}`);
  showVerdict(overview);
  showFigures(overview.figures);
  showMap(overview);
  showTables(overview);
}

async function refresh(): Promise<void> {
  const begunMs = performance.now();
  const answer = await ask();
  setTimeout(refresh, begunMs + periodMs - performance.now());
  document.body.classList.toggle('stale', typeof answer === 'string');
  if (typeof answer === 'string') {
    show('source', 'not live');
    return showSilence(answer, Math.round((performance.now() - lastMs) / 1000), last);
  }
  const isFirst = last === undefined;
  [last, lastMs] = [answer, performance.now()];
  showOverview(answer);
  if (!isFirst) return;
  const past = fetch(new URL('history.json', address)).then((response) => response.json());
  addPast(await past.catch(() => []));
}

byId('find').addEventListener('input', () => last && showMap(last));
refresh();

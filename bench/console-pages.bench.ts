// The console's download, and how long Chromium takes to show the first page of keys and of a hash,
// with many elements and with 1,000. It needs `chromium` on the PATH.
//
//   node dist/bench/console-pages.bench.js [elements] [base port]

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { chromium, type Page } from 'playwright-core';
import { holtProgram } from '../cluster-scripts/local-cluster.js';
import { median } from './median.js';
import { MeasuredServer } from './search/measured-server.js';

const batch = 1000;
const rounds = 9;
/** In the databases 1 and 2. */
const counts = [batch, Number(process.argv[2] ?? 1_000_000)];
const port = Number(process.argv[3] ?? 7000);
const root = join(import.meta.dirname, '../..');
const { client, directory: cwd } = await MeasuredServer.holt(port, root, `--http-port=${port + 2}`);

async function fill(db: number, count: number): Promise<void> {
  await client.call('SELECT', String(db));
  for (let first = 0; first < count; first += batch) {
    const pairs = Array.from({ length: batch }, (_, at) => [`key:${first + at}`, 'value']).flat();
    await client.pipeline([
      ['MSET', ...pairs],
      ['HSET', 'hash', ...pairs],
    ]);
  }
}

/** From a change of the database until the region has rows again. */
function showMs(page: Page, route: string, region: string): Promise<number> {
  return page.evaluate(`new Promise((resolve) => {
    const cell = () => document.querySelector('[aria-label="${region}"] td');
    const [old, begunMs] = [cell(), performance.now()];
    new MutationObserver((_, observer) => {
      if (cell() === null || cell() === old) return;
      observer.disconnect();
      resolve(performance.now() - begunMs);
    }).observe(document.body, { childList: true, subtree: true });
    location.hash = '${route}';
  })`);
}

const address = `${execFileSync(process.execPath, [holtProgram, 'console'], { cwd })}`.trim();

let bytes = 0;
for (const file of ['.', 'main.js', 'page.css', 'style.css']) {
  bytes += gzipSync(await (await fetch(new URL(file, address))).arrayBuffer()).length;
}
console.log(`download, compressed: ${(bytes / 1000).toFixed(1)} KB`);

for (const [at, count] of counts.entries()) await fill(at + 1, count);
const executablePath = `${execFileSync('which', ['chromium'])}`.trim();
const browser = await chromium.launch({ executablePath });
const page = await browser.newPage();
await page.goto(address);
await page.getByText('No keys found').waitFor();
for (const [title, route, region] of [
  ['keys', '', 'Keys'],
  ['a hash', '&key=hash', 'Value'],
] as const) {
  const times = counts.map((): number[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [at, own] of times.entries())
      own.push(await showMs(page, `db=${at + 1}${route}`, region));
  }
  const [few, many] = times.map((own) => median(own)) as [number, number];
  console.log(
    `first page of ${title}: ${many.toFixed(0)} ms with ${counts[1]} ÷ ` +
      `${few.toFixed(0)} ms with ${counts[0]} = ${(many / few).toFixed(2)}`,
  );
}
await browser.close();
process.exit();

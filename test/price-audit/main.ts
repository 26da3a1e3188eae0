// `npm run audit:prices`: finds commands that cost much more than the budget charges for them.
//
//   npm run audit:prices                    counts work on small shapes, and checks prices.txt
//   npm run audit:prices -- --time          measures time on large shapes
//   npm run audit:prices -- --feed          the writes, with a change feed on all keys
//   npm run audit:prices -- --only 'z.* on a packed'
//
// HOLT_REWRITE=1 updates prices.txt.

import fs from 'node:fs';
import { parseArgs } from 'node:util';
import { startWorkMeter, timeMeter } from './meters.js';

const { values } = parseArgs({
  options: {
    time: { type: 'boolean', default: false },
    feed: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
  },
});
const meter = values.time ? timeMeter : startWorkMeter();
const { audit, ratioMax } = await import('./audit.js');
const results = [...audit(meter, values.time ? 5000 : 1100, new RegExp(values.only), values.feed)];

/**
 * These need two options together, a setting, or bytes that only another command gives. VLINKS is
 * never in the log.
 */
const refused =
  /^increx key ENX|MAXLEN threshold LIMIT|^xcfgset key$|^object.freq|^bf.loadchunk|^vloadchunk|^vlinks/;
const failures: string[] = [];
const byRatio = results.toSorted(([, a], [, b]) => b.ratio - a.ratio);
for (const [at, [title, { ratio, worst }]] of byRatio.entries()) {
  const line = `${ratio.toFixed(1)} × the price: ${title} on ${worst}`;
  if (ratio > ratioMax) failures.push(line);
  else if (at < 5) console.log(line);
}
if (values.only === '') {
  for (const [title, { error }] of results) {
    if (error !== undefined && !refused.test(title))
      failures.push(`Not audited, because it always fails: ${title}: ${error}`);
  }
  if (!values.time && !values.feed) comparePrices();
}
console.log(`${results.length} forms of commands`);
for (const failure of failures) console.log(`FAILED ${failure}`);
process.exitCode = failures.length === 0 ? 0 : 1;

/** A price may only change with an apply version, so no change may go unnoticed. */
function comparePrices(): void {
  const sums = new Map<string, [number, number]>();
  for (const [title, { steps, bytes }] of results) {
    const name = title.split(' ')[0]!;
    const [stepsBefore, bytesBefore] = sums.get(name) ?? [0, 0];
    sums.set(name, [stepsBefore + steps, bytesBefore + bytes]);
  }
  const lines = [...sums].map(([name, [steps, bytes]]) => `${name} ${Math.round(steps)} ${bytes}`);
  const file = new URL('../../../test/price-audit/prices.txt', import.meta.url);
  const head =
    '# The steps and bytes that each command is charged in the audit, over all its calls.';
  if (process.env.HOLT_REWRITE) fs.writeFileSync(file, `${[head, ...lines.sort()].join('\n')}\n`);
  const recorded = new Set(fs.readFileSync(file, 'utf8').split('\n'));
  for (const line of lines) if (!recorded.has(line)) failures.push(`A price has changed: ${line}`);
}

// How much processor time does FT.SUGGET take, compared with Debian's RediSearch 1.2?
//
//   node dist/bench/suggestions.bench.js [--count 1000000] [--port 7400] [--root DIR]
//
// It needs `redis-redisearch` and `wordnet-base`, installed or unpacked in the directory `--root`.

import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { wordNet } from './search/corpus.js';
import { type Command, MeasuredServer } from './search/measured-server.js';
import { inTurn } from './search/measuring.js';

const { values } = parseArgs({
  options: {
    count: { type: 'string', default: '1000000' },
    port: { type: 'string', default: '7400' },
    root: { type: 'string', default: '' },
  },
});
const [count, port] = [Number(values.count), Number(values.port)];
const titles = [...new Set(wordNet(values.root).documents.map(([, title]) => title!))];
const servers = [
  await MeasuredServer.holt(port, fileURLToPath(new URL('../..', import.meta.url))),
  await MeasuredServer.rediSearch(port + 100, values.root),
];

const scrambled = (at: number): number => Math.imul(at + 1, 0x9e3779b1) >>> 0;
const textAt = (at: number): string =>
  `${titles[at % titles.length]} ${titles[scrambled(at) % titles.length]}`;

/** Each round has other commands. */
async function compare(
  title: string,
  rounds: number,
  calls: number,
  commandOf: (at: number) => Command,
): Promise<void> {
  const measures = servers.map((server) => {
    let end = 0;
    return async () => {
      end += calls;
      const time = await server.processorTime(() =>
        server.client.load(end - calls, end, commandOf),
      );
      return time / calls;
    };
  });
  const times = await inTurn(rounds, ...measures);
  const cells = times.map((time) => `${time.toFixed(1)} µs`).join(' | ');
  console.log(`| ${title} | ${cells} | ${(times[0]! / times[1]!).toFixed(2)} |`);
}

console.log('| pipelined | Holt | RediSearch | ratio |\n|---|--:|--:|--:|');
// The weights follow Zipf's law.
await compare('`FT.SUGADD`', 1, count, (at) => [
  'FT.SUGADD',
  'k',
  textAt(at),
  `${Math.ceil(count / (1 + (scrambled(at) % count)))}`,
]);
for (const [length, calls, ...options] of [
  [3, 10_000],
  [5, 20_000],
  [10, 20_000],
  [1, 1000],
  [0, 200],
  [3, 500, 'FUZZY'],
  [6, 1000, 'FUZZY'],
] as const) {
  await compare([`a prefix of length ${length}`, ...options].join(', '), 7, calls, (at) => [
    'FT.SUGGET',
    'k',
    textAt(scrambled(at) % count).slice(0, length),
    ...options,
  ]);
}
process.exit();

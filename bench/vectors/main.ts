// `npm run bench -- --rows vectors`: vector search in Holt, Redis 8.8 and PostgreSQL with pgvector,
// on one server each. bench/README.md has the method.

import fs from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '../../cluster-scripts/failure.js';
import { grouped } from '../number-text.js';
import { crash, filters, freshness, longestWait, replacements, report } from './changes.js';
import { Clients, type Curve, pointsOf, processorSeconds, rateAt } from './curves.js';
import { clustered, clusters, type DataSet, fashionMnist } from './data.js';
import { type Panel, pictureOf } from './picture.js';
import { PostgresStore } from './postgres.js';
import { HoltStore, RespStore, type Store, searchIndex, vectorSet } from './stores.js';
import { recallOf, truthOf } from './truth.js';

const picture = join(import.meta.dirname, '../../../docs/vectors.svg');
const holts = [
  ['Holt FT.SEARCH', searchIndex],
  ['Holt VSIM Q8', vectorSet('Q8')],
  ['Holt VSIM NOQUANT', vectorSet('NOQUANT')],
] as const;

async function compare(data: DataSet, port: number, rounds: number): Promise<Panel> {
  const { title, stored, queries } = data;
  const starts: ((port: number) => Promise<Store>)[] = [
    ...holts.map(
      ([name, dialect]) =>
        (own: number) =>
          HoltStore.start(name, own, dialect),
    ),
    (own) => RespStore.redis('Redis 8.8 VSIM Q8', own, vectorSet('Q8')),
    (own) => RespStore.redis('Redis 8.8 VSIM NOQUANT', own, vectorSet('NOQUANT')),
    (own) => PostgresStore.start(own),
  ];
  const all: Clients[] = [];
  const buildSeconds: number[] = [];
  for (const [at, start] of starts.entries()) {
    const store = await start(port + 50 * at);
    const build = async (): Promise<void> => {
      await store.build(stored);
      if (store instanceof HoltStore) await store.settle();
    };
    buildSeconds.push(await processorSeconds(store, build));
    all.push(await Clients.of(store));
  }
  const points = await pointsOf(all, queries, truthOf(stored, queries), rounds);
  const curves = all.map(({ store }, at) => {
    return { title: store.title, buildSeconds: buildSeconds[at]!, points: points[at]! };
  });
  process.stdout.write(`\n${tableOf(title, curves)}\n\n`);
  for (const curve of curves) {
    report(
      curve,
      curve.points
        .map(({ ef, recall, rate }) => `EF ${ef}: ${recall.toFixed(4)} at ${rate.toFixed(0)}/s`)
        .join('; '),
    );
  }
  for (const { store } of all) {
    if (!(store instanceof HoltStore)) continue;
    const share = (await store.figure('used_memory_indexes')) / stored.all.byteLength;
    report(store, `memory of the index ÷ the float32 vectors: ${share.toFixed(2)}`);
  }
  await filters(all.slice(0, 2), data);
  for (const { store } of all) store.dispose();
  return { title, curves };
}

function tableOf(title: string, curves: readonly Curve[]): string {
  const peers = curves.slice(holts.length);
  const rows = curves.map((curve) => {
    const withRatio = (text: string, value: number, best: number) =>
      peers.includes(curve) ? text : `${text} (${(value / best).toFixed(2)})`;
    const rates = [0.95, 0.99].map((recall) => {
      const rate = rateAt(curve, recall);
      const best = Math.max(...peers.map((peer) => rateAt(peer, recall) ?? 0));
      return rate === undefined ? 'not reached' : withRatio(grouped(Math.round(rate)), rate, best);
    });
    const fastest = Math.min(...peers.map(({ buildSeconds }) => buildSeconds));
    const build = withRatio(curve.buildSeconds.toFixed(1), curve.buildSeconds, fastest);
    return `| ${[curve.title, ...rates, build].join(' | ')} |`;
  });
  return [
    `| ${title} | queries/s at 0.95 | at 0.99 | build, s |`,
    '|---|--:|--:|--:|',
    ...rows,
  ].join('\n');
}

async function changes(data: DataSet, port: number): Promise<void> {
  for (const [title, dialect] of holts.slice(0, 2)) {
    const store = await HoltStore.start(title, port, dialect);
    await replacements(store, data);
    await freshness(store, data.stored, clustered(data.stored.count, data.stored.dimensions, 4));
    await store.server.kill();
    store.dispose();
  }
}

async function million(data: DataSet, port: number, writeSeconds: number): Promise<void> {
  const { stored, queries } = data;
  const truth = truthOf(stored, queries);
  for (const [title, dialect] of holts.slice(0, 2)) {
    const store = await HoltStore.start(title, port, dialect);
    const clients = await Clients.of(store);
    const waitDuring = async (what: string, work: () => Promise<unknown>) =>
      report(
        store,
        `longest wait of a GET ${what}: ${(await longestWait(port, work)).toFixed(0)} ms`,
      );
    const startedAt = performance.now();
    const seconds = await processorSeconds(store, async () => {
      await waitDuring('during the bulk load', () => store.load(stored));
      await waitDuring('while the graph is built and saved', () => store.linked(stored.count));
    });
    const wall = (performance.now() - startedAt) / 1000;
    const megabytes = (await store.figure('used_memory_indexes')) / 2 ** 20;
    report(
      store,
      `${grouped(stored.count)} vectors: ${wall.toFixed(0)} s, ` +
        `${seconds.toFixed(0)} s of processor time, ${megabytes.toFixed(0)} MiB`,
    );
    await store.settle();
    await waitDuring('during searches and scans', async () => {
      await clients.warmUp(queries);
      for (const search of [{ ef: 1e6 }, { below: 1 }, { below: 50 }])
        await clients.ask(queries.slice(0, 8), search);
    });
    for (const ef of [40, undefined]) {
      const recall = recallOf(await clients.ask(queries, { ef }), truth).toFixed(3);
      const rate = await clients.rate(queries, { ef });
      report(store, `EF ${ef ?? 'by default'}: recall ${recall}, ${rate.toFixed(0)} queries/s`);
    }
    await crash(store, data, writeSeconds);
    await store.server.kill();
    store.dispose();
  }
}

/** `pattern` selects parts by their names. A quick run has a twentieth of the vectors. */
export async function measureVectors(
  pattern: string,
  port: number,
  isQuick: boolean,
): Promise<void> {
  const sized = (count: number): number => (isQuick ? count / 20 : count);
  // Each server has one for its removal.
  process.setMaxListeners(0);
  const rounds = isQuick ? 1 : 5;
  const panels: Panel[] = [];
  const parts: Record<string, () => Promise<unknown>> = {
    fashion: async () => panels.push(await compare(fashionMnist(sized(60_000), 500), port, rounds)),
    clusters: async () =>
      panels.push(await compare(clusters(sized(60_000), 500, 768), port, rounds)),
    changes: () => changes(clusters(isQuick ? 2000 : 20_000, 500, 768), port),
    million: () => million(clusters(sized(1_000_000), 100, 128), port, isQuick ? 1 : 30),
  };
  const chosen = Object.keys(parts).filter((name) => new RegExp(pattern, 'i').test(name));
  if (chosen.length === 0) throw new UsageError(`the parts are ${Object.keys(parts).join(', ')}`);
  for (const name of chosen) await parts[name]!();
  if (panels.length === 2 && !isQuick) fs.writeFileSync(picture, pictureOf(panels));
}

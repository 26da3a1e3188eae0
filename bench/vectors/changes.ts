// What filters, writes and a crash do to Holt's recall, and to its other clients.

import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { Clients } from './curves.js';
import { clustered, type DataSet, type Vectors } from './data.js';
import { type HoltStore, shareOf } from './stores.js';
import { recallOf, truthOf } from './truth.js';

export function report(store: { readonly title: string }, text: string): void {
  process.stdout.write(`${store.title}, ${text}\n`);
}

/** Milliseconds that a GET of another client waits at most during `work`. */
export async function longestWait(port: number, work: () => Promise<unknown>): Promise<number> {
  // This thread is often busy with the vectors that it sends.
  const worker = new Worker(new URL('./waiting-client.js', import.meta.url), { workerData: port });
  const message = () =>
    new Promise<number>((resolve, reject) => worker.once('message', resolve).once('error', reject));
  await message();
  await work();
  worker.postMessage(undefined);
  const longest = await message();
  await worker.terminate();
  return longest;
}

export async function filters(
  all: readonly Clients[],
  { stored, queries }: DataSet,
): Promise<void> {
  const some = queries.slice(0, Math.min(200, queries.count));
  for (const below of [500, 50, 1]) {
    const truth = truthOf(stored, some, (at) => shareOf(at) < below);
    for (const clients of all) {
      const recall = recallOf(await clients.ask(some, { below }), truth);
      const rate = await clients.rate(some, { below });
      report(
        clients.store,
        `filter of ${below / 10} %: recall ${recall.toFixed(3)}, ${rate.toFixed(0)} queries/s`,
      );
    }
  }
}

/** A low EF, at which a worse graph shows. */
const sensitive = { ef: 20 };

/** The vectors come from the same clusters each time, and in the end are the first ones again. */
export async function replacements(store: HoltStore, { stored, queries }: DataSet): Promise<void> {
  const { count, dimensions } = stored;
  const clients = await Clients.of(store);
  const truth = truthOf(stored, queries);
  await store.build(stored);
  const before = recallOf(await clients.ask(queries, sensitive), truth);
  for (let round = 1; round <= 5; round++) {
    const vectors = round === 5 ? stored : clustered(count, dimensions, 10 + round);
    // In small steps, so that the graph is repaired, and not built anew.
    for (let at = 0; at < count; at += count / 20) {
      await store.write(vectors.slice(at, at + count / 20), at);
      await store.linked(count);
    }
  }
  const after = recallOf(await clients.ask(queries, sensitive), truth);
  const nodes = (await store.figure('graph_vectors')) / count;
  report(
    store,
    `recall after five replacements: ${after.toFixed(3)} ÷ ${before.toFixed(3)} = ` +
      `${(after / before).toFixed(3)}, with ${nodes.toFixed(2)} nodes for each vector`,
  );
}

/** Asks for vectors by themselves: for one that was just acknowledged, and for an old one. */
export async function freshness(store: HoltStore, old: Vectors, added: Vectors): Promise<void> {
  const search = await store.connect();
  const found = { fresh: 0, old: 0 };
  let count = 0;
  const step = 100;
  for (let at = 0; at < added.count; at += step, count++) {
    await store.write(added.slice(at, at + step), old.count + at);
    const [last, other] = [at + step - 1, (count * 97) % old.count];
    found.fresh += Number((await search(added.at(last), sensitive)).includes(old.count + last));
    found.old += Number((await search(old.at(other), sensitive)).includes(other));
  }
  report(
    store,
    `found during a bulk load: ${found.fresh} new and ${found.old} old vectors of ${count}`,
  );
}

const writesPerSecond = 1000;

/** The store has these vectors. */
export async function crash(
  store: HoltStore,
  { stored, queries }: DataSet,
  seconds: number,
): Promise<void> {
  const others = clustered(seconds * writesPerSecond, stored.dimensions, 3);
  const startedAt = performance.now();
  const step = writesPerSecond / 10;
  for (let at = 0; at < others.count; at += step) {
    await sleep(Math.max(0, startedAt + (1000 * at) / writesPerSecond - performance.now()));
    const written = store.write(others.slice(at, at + step), (at * 7) % (stored.count - step));
    if (at + step < others.count) await written;
    else written.catch(() => {});
  }
  await store.server.kill();
  const killedAt = performance.now();
  await store.server.start();
  const servingAt = performance.now();
  const clients = await Clients.of(store);
  await clients.ask(queries.slice(0, 1), {});
  const answeredAt = performance.now();
  await store.linked(stored.count);
  const [restart, first, full] = [
    servingAt - killedAt,
    answeredAt - servingAt,
    performance.now() - servingAt,
  ].map((ms) => (ms / 1000).toFixed(1));
  report(
    store,
    `kill -9: the restart takes ${restart} s; beyond that, ` +
      `the first answer ${first} s, and full speed ${full} s`,
  );
}

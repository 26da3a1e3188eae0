// The latency of a single client in each of three zones, of which the first is preferred.

import { median } from '../median.js';
import { Holt, plainClient } from './holt.js';
import type { Host, Hosts } from './hosts.js';
import { until } from './store.js';

const sampleCount = 60;

/** Returns the lines of a table. */
export async function measureZones(hosts: Hosts, program: string, roundTripMs: number) {
  const holt = new Holt({ program, groups: 1, client: 'plain', prefersZone: true });
  const [preferred, other] = hosts.all as [Host, Host, Host];
  const rows: string[] = [];
  const measure = async (title: string, host: Host): Promise<void> => {
    const cells = [await latencyMs(host, 'SET', 'key', 'v'), await latencyMs(host, 'GET', 'key')];
    rows.push(`| ${title} | ${cells.map((ms) => `${ms.toFixed(1)} ms`).join(' | ')} |`);
  };
  for (const { number } of hosts.all) await hosts.network.setDelay(number, roundTripMs / 2);
  await holt.start(hosts.all);
  await measure('in the preferred zone', preferred);
  await measure('in another zone', other);
  const terms = await holt.terms(other);
  await preferred.end('SIGKILL');
  await until('another zone leads', async () => (await holt.terms(other)) > terms || undefined);
  holt.launch(preferred);
  await holt.settled(hosts.all);
  await measure('in the preferred zone, after its failure and return', preferred);
  await hosts.reset();
  return [
    `| a client, with ${roundTripMs} ms between zones | SET | GET |`,
    '|---|--:|--:|',
    ...rows,
  ];
}

async function latencyMs(host: Host, name: string, ...args: string[]): Promise<number> {
  const client = plainClient(host);
  const times: number[] = [];
  while (times.length < sampleCount) {
    const beganMs = performance.now();
    await client.call(name, ...args);
    times.push(performance.now() - beganMs);
  }
  client.disconnect();
  return median(times);
}

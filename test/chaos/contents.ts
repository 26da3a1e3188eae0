// What the replicas hold: all of a group the same, when nothing is under way.

import assert from 'node:assert/strict';
import { within } from '../interop/eventually.js';
import type { ChaosCluster } from './chaos-cluster.js';
import { type ChaosServer, pipelineWithin } from './chaos-server.js';

const readMsMax = 10_000;
const keysAtOnce = 200;
/** Commands of clients that were given up may still arrive. */
const agreeMsMax = 30_000;

/** Keys that are not there are left out. Throws when replicas hold something else for long. */
export function agreedContents(
  cluster: ChaosCluster,
  keys: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  return within(agreeMsMax, 'all replicas hold the same', async () => {
    const agreed = new Map<string, string>();
    for (const group of cluster.groups) {
      const owned = keys.filter((key) => cluster.groupOf(key) === group);
      for (const [key, value] of await contentsOfGroup(cluster, group, owned)) {
        agreed.set(key, value);
      }
    }
    return agreed;
  });
}

/** What one server holds. Throws when it does not answer. */
export async function contentsOfServer(
  cluster: ChaosCluster,
  server: ChaosServer,
  keys: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const ofGroups = cluster.groups.map((group) => {
    const owned = keys.filter((key) => cluster.groupOf(key) === group);
    return contentsAt(group, server, owned);
  });
  return new Map((await Promise.all(ofGroups)).flatMap((contents) => [...contents]));
}

async function contentsOfGroup(
  cluster: ChaosCluster,
  group: number,
  keys: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const [server, ...others] = cluster.serversOf(group);
  assert(server !== undefined, `Group ${group} has no replicas`);
  const contents = await contentsAt(group, server, keys);
  for (const other of others) {
    const found = await contentsAt(group, other, keys);
    const key = keys.find((each) => contents.get(each) !== found.get(each));
    assert(
      key === undefined,
      `${key} is ${contents.get(key!)} at server ${server.number} and ` +
        `${found.get(key!)} at server ${other.number}`,
    );
  }
  return contents;
}

async function contentsAt(
  group: number,
  server: ChaosServer,
  keys: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const connection = await server.connect(group);
  assert(connection !== undefined, `Server ${server.number} does not answer`);
  try {
    await pipelineWithin(readMsMax, connection, [['READONLY']]);
    const contents = new Map<string, string>();
    for (let at = 0; at < keys.length; at += keysAtOnce) {
      const asked = keys.slice(at, at + keysAtOnce);
      const values = await pipelineWithin(
        readMsMax,
        connection,
        asked.map((key) => ['GET', key]),
      );
      for (const [place, value] of values.entries()) {
        if (value === null) continue;
        // A balance may begin with a minus, too.
        assert(typeof value === 'string' && !/^-[A-Z]/.test(value), `${asked[place]}: ${value}`);
        contents.set(asked[place]!, value);
      }
    }
    return contents;
  } finally {
    connection.close();
  }
}

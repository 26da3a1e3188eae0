// 3, 6 and 9 servers with a group each. Every server has a simulated disk of its own, which is so
// slow that the shared processors are not the limit.

import { nativeLibrary } from '../beyond-memory/native.js';
import { say } from '../contest.js';
import { bytes, faultlessLoad } from '../drive.js';
import { targetOf } from '../group/load.js';
import { median } from '../median.js';
import { grouped } from '../number-text.js';
import { ratioText, type ScalingRun, startCluster, tableText } from './clusters.js';

const diskMebibytesPerSecond = 2;
/** An estimate for ext4: descriptor, inode, bitmap, group descriptor and commit block. */
const commitKibibytes = 20;
const valueBytes = 4096;
const replicas = 3;
export const clientsPerServer = 30;
export const diskLoad = { mix: { set: 1 }, valueSize: bytes(valueBytes), keys: 2000 };

/** The environment of a server with a slow disk. */
export function slowDisk(): NodeJS.ProcessEnv {
  return {
    ...process.env,
    LD_PRELOAD: nativeLibrary('cloud-disk'),
    DISK_MIBS: `${diskMebibytesPerSecond}`,
    DISK_COMMIT_KIB: `${commitKibibytes}`,
  };
}

export async function measureDisks(run: ScalingRun): Promise<string> {
  const sizes = [3, 6, 9].map((servers) => ({ servers, rates: [] as number[] }));
  for (let round = 1; round <= run.rounds; round += 1) {
    for (const { servers, rates } of sizes) rates.push(await rateOf(run, servers));
  }
  const rows = sizes.map(({ servers, rates }, at) => {
    const limit = (servers * diskMebibytesPerSecond * 2 ** 20) / (replicas * valueBytes);
    const ratio = at === 0 ? '' : ratioText(rates, sizes[0]!.rates);
    return [`${servers}`, grouped(median(rates)), ratio, (median(rates) / limit).toFixed(2)];
  });
  return tableText(['servers', 'SETs/s', '÷ three servers', '÷ what the disks can write'], rows);
}

/** The cluster is new, because one that rests between rounds would do its background work then. */
async function rateOf(run: ScalingRun, servers: number): Promise<number> {
  const cluster = await startCluster(run, { servers, groups: servers, environment: slowDisk() });
  const { requestsPerSecond, repliesBySecond } = await faultlessLoad(await targetOf(cluster), {
    ...diskLoad,
    clients: clientsPerServer * servers,
    warmUpSeconds: 20 * run.timeScale,
    seconds: 20 * run.timeScale,
  });
  await cluster.dispose();
  say(`${servers} servers, SETs in each second: ${repliesBySecond.join(' ')}`);
  return requestsPerSecond;
}

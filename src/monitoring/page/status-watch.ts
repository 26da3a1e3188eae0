// The status of the cluster, without a long wait. Without a majority the metadata group takes
// seconds to refuse, and that is when the dashboard is needed most.

import type { Timers } from '../../../raft/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import type { ClusterAccess } from '../../frontend/index.js';
import type { ClusterStatus } from '../../metadata/index.js';

export interface StatusSources {
  readonly view: ClusterView;
  readonly cluster: Pick<ClusterAccess, 'ask'>;
  readonly monotonicMs: () => number;
  readonly timers: Pick<Timers, 'after'>;
}

const waitMsMax = 700;
/** An older status is not shown. This is long enough for an election in the metadata group. */
const ageMsMax = 4000;

export class StatusWatch {
  readonly #sources: StatusSources;
  #last: { readonly status: ClusterStatus; readonly atMs: number } | undefined;
  #isAsking = false;

  constructor(sources: StatusSources) {
    this.#sources = sources;
  }

  async get(): Promise<ClusterStatus> {
    if (!this.#isAsking) await this.#ask();
    const { view, monotonicMs } = this.#sources;
    const last = this.#last;
    return last !== undefined && monotonicMs() - last.atMs <= ageMsMax
      ? last.status
      : statusByView(view);
  }

  #ask(): Promise<void> {
    const { cluster, timers, monotonicMs } = this.#sources;
    this.#isAsking = true;
    return new Promise((resolve) => {
      const cancel = timers.after(waitMsMax, resolve);
      cluster.ask({ kind: 'status' }, (answer) => {
        this.#isAsking = false;
        if (answer.kind === 'done') {
          this.#last = { status: answer.value as ClusterStatus, atMs: monotonicMs() };
        }
        cancel();
        resolve();
      });
    });
  }
}

/** What this server knows by itself. The dashboard counts replicas and leaders from the groups. */
function statusByView(view: ClusterView): ClusterStatus {
  const { clusterId, revision, servers, groups } = view.map;
  return {
    clusterId,
    revision,
    isCurrent: false,
    directory: [],
    servers: servers.map(({ serverNumber, host, basePort, zone }) => ({
      server: serverNumber,
      address: `${host}:${basePort}`,
      ...(zone !== undefined && { zone }),
      state: 'unknown',
      replicas: 0,
      leads: 0,
    })),
    groups: groups.map(({ group, slots, replicas }) => ({
      group,
      slots,
      leader: view.leaderOf(group)?.serverNumber ?? null,
      replicas: replicas.map(({ serverNumber, host, clientPort, role }) => ({
        server: serverNumber,
        address: `${host}:${clientPort}`,
        state: role,
      })),
    })),
  };
}

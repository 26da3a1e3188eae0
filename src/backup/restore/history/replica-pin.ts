// A pin of the history of one running replica, and the download of its files.

import fs from 'node:fs';
import { join } from 'node:path';
import {
  LogView,
  listHistory,
  nodeFiles,
  type Snapshot,
  type SnapshotManifest,
  segmentsAfter,
  verifySnapshotSync,
} from '../../../../raft/internal.js';
import { applyVersionMax } from '../../../../sqlite-sm/internal.js';
import type { AdminClient } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import type { HistoryOffer } from '../../../group/index.js';
import type { AccessArguments } from '../../../tooling/access.js';
import { checkFreeSpace, onDisk } from '../../../tooling/disk-error.js';
import type { Progress } from '../../../tooling/progress.js';
import { withReplica } from '../../../tooling/with-replica.js';
import { type Bound, isWithin, type OpenSource } from '../../offline/index.js';

export type ReplicaAddress = AccessArguments & { readonly connect: string };

export interface DownloadOptions {
  /** Verified snapshots of this cluster. They save a download, or reach further back. */
  readonly localSnapshots: readonly Snapshot[];
  readonly scratch: () => string;
  readonly progress: Progress;
}

/** A local or remote snapshot, or without either the empty state. */
interface Base {
  readonly manifest?: SnapshotManifest;
  readonly path?: string;
}

interface RemoteFile {
  readonly name: string;
  readonly byteLength: number;
}

const command = ['HOLT', 'BACKUP', 'HISTORY'];
export const answerMs = 10_000;
const readMs = 60_000;
const renewMs = 15_000;
/** A write that was on its way when the pin began has a stamp at most this much earlier. */
const inFlightMs = 1000;

export class ReplicaPin {
  readonly offer: HistoryOffer;
  readonly #address: ReplicaAddress;
  readonly #renewals: NodeJS.Timeout;
  /** Names of complete files. Stepping back uses them again. */
  readonly #downloaded = new Set<string>();
  #directory: string | undefined;

  /** Throws `DirectoryError`. */
  static async begin(address: ReplicaAddress): Promise<ReplicaPin> {
    const ask = async (client: AdminClient) =>
      JSON.parse(String(await client.command(...command, 'BEGIN')));
    const offer: HistoryOffer = await withReplica(address, ask, answerMs).catch((error: Error) => {
      if (error.message !== 'syntax error') throw error;
      throw new DirectoryError(
        'servers before 0.15.0 do not serve their history. Upgrade them, or stop one and give ' +
          'its directory with --from',
      );
    });
    if (offer.format === 1 && offer.applyVersion <= applyVersionMax)
      return new ReplicaPin(address, offer);
    throw new DirectoryError("the servers are newer than this program. Use the servers' release");
  }

  private constructor(address: ReplicaAddress, offer: HistoryOffer) {
    this.#address = address;
    this.offer = offer;
    this.#renewals = setInterval(() => void this.#tell('RENEW'), renewMs).unref();
  }

  get title(): string {
    return `replica ${this.#address.connect}`;
  }

  end(): Promise<unknown> {
    clearInterval(this.#renewals);
    return this.#tell('END');
  }

  /** The states within `bound` that the log continues, newest first. */
  basesFor(bound: Bound, local: readonly Snapshot[]): Base[] {
    const { identity, snapshots, segments, end } = this.offer;
    const bases: Base[] = [...local, ...snapshots.map((manifest) => ({ manifest }))]
      .filter(({ manifest }) => manifest.group === identity.group && manifest.index <= end.index)
      .filter(({ manifest }) => isWithin(manifest, bound))
      .sort((one, other) => other.manifest.index - one.manifest.index);
    return [...bases, {}].filter(
      ({ manifest }) => segmentsAfter(segments, manifest?.index ?? 0).length > 0,
    );
  }

  /** Downloads the base and the log after it. Throws `DirectoryError` or `RaftError`. */
  async open(
    { manifest, path }: Base,
    { scratch, progress }: DownloadOptions,
  ): Promise<OpenSource> {
    const { identity, segments, end, leftOut, isCurrent, nowMs } = this.offer;
    this.#directory ??= fs.mkdtempSync(join(scratch(), 'history-'));
    const directory = this.#directory;
    const baseIndex = manifest?.index ?? 0;
    const isRemote = manifest !== undefined && path === undefined;
    const ofSnapshot = isRemote
      ? manifest.files.map((file) => ({ ...file, name: `${manifest.snapshotId}/${file.name}` }))
      : [];
    await this.#download(
      [...ofSnapshot, ...segmentsAfter(segments, baseIndex).map((each) => each.packed ?? each)],
      directory,
      progress,
    );
    progress.begin(`group ${identity.group}: checking the history`);
    const snapshots = manifest
      ? [{ manifest, path: path ?? join(directory, manifest.snapshotId) }]
      : [];
    const damage = isRemote ? verifySnapshotSync(nodeFiles, snapshots[0]!) : undefined;
    if (damage !== undefined) throw damage;
    const found = listHistory({ directory, identity, files: nodeFiles }, (_, error) => {
      throw error;
    });
    const log = LogView.ofSegments(nodeFiles, segmentsAfter(found.segments, baseIndex), end.index);
    return {
      clusterId: identity.clusterId,
      group: identity.group,
      title: this.title,
      snapshots,
      log,
      leftOut,
      ...(isCurrent && { completeUntilMs: nowMs - inFlightMs }),
      close: () => log.close(),
    };
  }

  async #download(
    files: readonly RemoteFile[],
    directory: string,
    progress: Progress,
  ): Promise<void> {
    const missing = files.filter(({ name }) => !this.#downloaded.has(name));
    const totalBytes = missing.reduce((sum, { byteLength }) => sum + byteLength, 0);
    checkFreeSpace(directory, totalBytes);
    progress.begin(`group ${this.offer.identity.group}: copying from ${this.title}`, totalBytes);
    const copy = async (client: AdminClient, { name, byteLength }: RemoteFile): Promise<void> => {
      if (!/^(\w+\/)?\w[\w.-]*$/.test(name)) throw new DirectoryError(`"${name}" is no file name`);
      const path = join(directory, name);
      onDisk(directory, () => {
        fs.mkdirSync(join(path, '..'), { recursive: true });
        fs.writeFileSync(path, '', { mode: 0o600 });
      });
      for (let offset = 0; offset < byteLength;) {
        const piece = await client.bytes(...command, 'READ', this.offer.leaseId, name, `${offset}`);
        if (piece.length === 0) throw new DirectoryError(`its file "${name}" is cut short`);
        onDisk(directory, () => fs.appendFileSync(path, piece));
        offset += piece.length;
        progress.add(piece.length);
      }
      this.#downloaded.add(name);
    };
    for (const file of missing) await withReplica(this.#address, (it) => copy(it, file), readMs);
  }

  /** A failure does not matter here: a pin ends by itself, and a read reports a lost one. */
  #tell(action: 'RENEW' | 'END'): Promise<unknown> {
    const tell = (client: AdminClient) => client.command(...command, action, this.offer.leaseId);
    return withReplica(this.#address, tell, answerMs).catch(() => undefined);
  }
}

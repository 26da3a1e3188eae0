// The cluster as the uploader reaches it: over the bus, like a scheduled backup
// (docs/decisions/backups.md#scheduled-backups).

import { join } from 'node:path';
import { nodeFiles, nodeTimers, type PeerAddress, segmentPath } from '../../../raft/internal.js';
import { groupDirectory } from '../../datadir/index.js';
import { type ArchiveSource, readLogPiece } from '../../group/index.js';
import type { SourceCluster } from '../archive/index.js';
import {
  type ArchiveJob,
  type ArchiveReport,
  type ArchiveRequest,
  type BackupLayout,
  SnapshotLink,
} from '../schedule/index.js';
import { dial } from './bus-source.js';

/** After this long, another replica is asked. */
const answerMs = 3000;
const readMs = 20_000;

export class BusCluster {
  readonly #job: ArchiveJob;
  readonly #askLayout: () => Promise<BackupLayout>;
  /** A link answers in order, so each purpose has its own. */
  readonly #links = new Map<string, Promise<SnapshotLink>>();
  /** By server, as it has answered the last report. */
  readonly #keepMs = new Map<string, number>();
  #layout: BackupLayout | undefined;

  constructor(job: ArchiveJob, askLayout: () => Promise<BackupLayout>) {
    this.#job = job;
    this.#askLayout = askLayout;
  }

  async look(): Promise<SourceCluster> {
    const layout = await this.#askLayout();
    this.#layout = layout;
    const groups = layout.groups.map((group) => ({
      ...group,
      replicas: group.replicas.map(({ replicaId, serverNumber, server }) => {
        const own = serverNumber === this.#job.serverNumber && this.#ownLog(group.group);
        return { serverNumber, source: { ...this.#sourceOf(replicaId, server), ...own } };
      }),
    }));
    const known = layout.servers.flatMap((it) => this.#keepMs.get(JSON.stringify(it)) ?? []);
    const keepMs = known.length > layout.servers.length / 2 ? Math.max(...known) : Infinity;
    return { groups, keepMs, removedGroups: layout.removedGroups, users: layout.users };
  }

  /** As of the last `look`. */
  get reserveBytes(): BackupLayout['reserveBytes'] {
    return this.#layout!.reserveBytes;
  }

  /** A server that misses a report gets the next one. */
  async tellAll(report: ArchiveReport): Promise<void> {
    this.#layout = await this.#askLayout();
    const tell = async (server: PeerAddress) => {
      const answer = await this.#ask(server, 'report', { report }, answerMs);
      this.#keepMs.set(JSON.stringify(server), JSON.parse(String(answer)).keepMs);
    };
    await Promise.allSettled(this.#layout.servers.map(tell));
  }

  /** Reading the files of this server directly saves encrypting and copying every write. */
  #ownLog(group: number): Pick<ArchiveSource, 'readLog'> {
    const directory = join(groupDirectory(this.#job.dataDirectory, group), 'log');
    return {
      readLog: (segmentNumber, offset, byteLength) =>
        readLogPiece(nodeFiles, segmentPath(directory, segmentNumber), offset, byteLength),
    };
  }

  #sourceOf(replicaId: string, server: PeerAddress): ArchiveSource {
    const bytes =
      (method: keyof ArchiveSource, timeoutMs?: number) =>
      (...args: unknown[]) => {
        const purpose = `${replicaId} ${method.endsWith('Base') ? 'base' : 'log'}`;
        return this.#ask(server, purpose, { replicaId, method, args }, timeoutMs);
      };
    const json =
      (method: keyof ArchiveSource, timeoutMs?: number) =>
      async (...args: unknown[]) =>
        JSON.parse(String(await bytes(method, timeoutMs)(...args)));
    return {
      position: json('position', answerMs),
      locate: json('locate', answerMs),
      readLog: bytes('readLog', readMs),
      release: json('release', answerMs),
      beginBase: json('beginBase'),
      readBase: bytes('readBase'),
      renewBase: json('renewBase'),
      endBase: json('endBase', answerMs),
    };
  }

  /** Without `timeoutMs`, it waits while the server shows that it is alive. */
  async #ask(server: PeerAddress, purpose: string, request: ArchiveRequest, timeoutMs?: number) {
    const key = `${JSON.stringify(server)} ${purpose}`;
    const link = this.#links.get(key) ?? this.#connect(key, server);
    let cancel: (() => void) | undefined;
    const timeout = new Promise<never>((_, reject) => {
      if (timeoutMs === undefined) return;
      cancel = nodeTimers.after(timeoutMs, () => {
        reject(new Error('it does not answer'));
        link.then((it) => it.close()).catch(() => {});
      });
    });
    return Promise.race([link.then((it) => it.askForArchive(request)), timeout]).finally(cancel);
  }

  #connect(key: string, server: PeerAddress): Promise<SnapshotLink> {
    const forget = () => this.#links.delete(key);
    const link = dial(this.#job.clusterId, this.#layout!, server).then(
      (connection) => new SnapshotLink(connection, nodeTimers, forget),
    );
    link.catch(forget);
    this.#links.set(key, link);
    return link;
  }
}

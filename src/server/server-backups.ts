// A server's part in scheduled backups and the archive: its own jobs, if it has any, and what it
// offers to the jobs of all servers.

import { type Connection, nodeClock, nodeTimers } from '../../raft/internal.js';
import {
  type ArchiveFacts,
  type ArchiveRequest,
  ArchiveRole,
  type BackupFacts,
  type BackupJob,
  type BackupLayout,
  type BackupPlace,
  BackupSchedule,
  isWhole,
  Launcher,
  listBackups,
  newestWhole,
  readHookOutcome,
  reserveBytes,
  SnapshotPort,
} from '../backup/schedule/index.js';
import { type ClusterView, type ServerRecord, within } from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import { borrowedBytesIn, type Logger, memoryBudget } from '../group/index.js';
import { metadataMember } from '../metadata/index.js';
import {
  bucketAddressOf,
  isBackupLocation,
  lacksKeyFile,
  looksLikeAddress,
  noKeyFileText,
  notABackupLocationText,
  resolveUnlessAddress,
  type ServerOptions,
} from '../options/index.js';
import { type User, usersForBackup } from '../users/index.js';
import { groupsToCopy } from './backup-layout.js';
import type { Replica } from './replica/replica.js';

type BackupOptions = Pick<
  ServerOptions,
  | 'dir'
  | 'archive'
  | 'archiveKeep'
  | 'backupDir'
  | 'backupEvery'
  | 'backupKeep'
  | 'backupEncryptTo'
  | 'backupHook'
  | 'backupHookTimeout'
>;

/** The parts of the server that backups need. */
export interface BackupHost {
  readonly self: ServerRecord;
  readonly view: ClusterView;
  readonly secrets: { readonly values: readonly string[] };
  readonly replicas: {
    find(replicaId: string): Pick<Replica, 'askForArchive' | 'snapshotOffer'> | undefined;
  };
  readonly leadsMetadata: () => boolean;
  /** Read for each use, because CONFIG SET changes it. */
  readonly minFreeDisk: () => number;
  /** From `aclfile` or `requirepass`. They apply while the cluster has no users. */
  readonly localUsers: () => readonly User[];
}

/** A disk for backups that hangs keeps the server from its clients no longer than this. */
const lookMsMax = 2000;

const logBytesMin = 256 * 1024 * 1024;
const freePerDataByte = 1.5;

export class ServerBackups {
  readonly #options: BackupOptions;
  readonly #place: BackupPlace;
  readonly #schedule: BackupSchedule | undefined;
  readonly #archive: ArchiveRole | undefined;
  readonly #launchers: Launcher[] = [];
  readonly #connections = new Set<Connection>();
  #host: BackupHost | undefined;
  #isStopped = false;

  /**
   * To be called before the data is loaded. Resolves when `facts` has the newest backup. Throws
   * `DirectoryError` for wrong options.
   */
  static async open(
    options: BackupOptions,
    clusterId: string,
    log: Pick<Logger, 'info' | 'warn' | 'error'>,
  ): Promise<ServerBackups> {
    const { backupDir, backupEvery, backupHook } = options;
    if (backupEvery > 0 && backupDir === '') {
      throw new DirectoryError('Option backup-every needs a directory: give one by --backup-dir');
    }
    if (!isBackupLocation(options.archive)) {
      throw new DirectoryError(notABackupLocationText('Option archive'));
    }
    checkEncryption(options);
    // No reason to stay down: clients need the server, and the program `age` can still decrypt.
    if (lacksKeyFile(options.backupEncryptTo.match(/\S+/g) ?? [])) {
      log.error(`backups cannot be restored: in backup-encrypt-to, ${noKeyFileText}`);
    }
    if (backupEvery === 0 && (backupDir !== '' || backupHook !== '')) {
      log.warn('no backups are taken: set the option backup-every');
    }
    const backups = new ServerBackups(options, clusterId, log);
    const problem = await backups.#look();
    if (problem !== undefined) log.warn({ backupDir, reason: problem }, 'cannot read the backups');
    return backups;
  }

  private constructor(
    options: BackupOptions,
    clusterId: string,
    log: Pick<Logger, 'info' | 'error'>,
  ) {
    this.#options = options;
    this.#place = { directory: resolveUnlessAddress('.', options.backupDir), clusterId };
    if (options.archive !== '') this.#archive = this.#archiveRole(log);
    if (options.backupEvery === 0) return;
    const launcher = this.#newLauncher();
    this.#schedule = new BackupSchedule({
      everyMs: options.backupEvery * 1000,
      hasHook: options.backupHook !== '',
      clock: nodeClock,
      timers: nodeTimers,
      isClusterReady: () => {
        const { view } = this.#host!;
        return (
          view.map.groups.length > 0 && view.map.groups.every(({ group }) => view.isLed(group))
        );
      },
      startJob: (decision, events) => {
        if (isBackupLocation(options.backupDir)) launcher.run(this.#job(decision), events);
        else events.onEnd(notABackupLocationText('backup-dir'));
      },
      onEvent: (level, text, fields) => log[level](fields, text),
    });
  }

  /** Undefined without a schedule. */
  get facts(): BackupFacts | undefined {
    return this.#schedule?.facts;
  }

  /** Undefined without an archive. */
  get archiveFacts(): ArchiveFacts | undefined {
    return this.#archive?.facts;
  }

  /** For the leader of the metadata group, about a group that has nothing left. */
  mayRemoveGroup(group: number): boolean {
    return this.#archive?.mayRemove(group) ?? true;
  }

  start(host: BackupHost): void {
    if (this.#isStopped) return;
    this.#host = host;
    this.#schedule?.start();
    this.#archive?.start();
  }

  /** The backup of a server, which may be this one, has connected. */
  accept(connection: Connection): void {
    if (this.#isStopped) return connection.destroy();
    this.#connections.add(connection);
    new SnapshotPort(connection, {
      find: (replicaId) => this.#host?.replicas.find(replicaId)?.snapshotOffer,
      onArchive: (request) => this.#onArchive(request),
      timers: nodeTimers,
      onClosed: () => this.#connections.delete(connection),
    });
  }

  /** Tries to archive the last writes, which needs running replicas, and then stops. */
  async finish(): Promise<void> {
    if (!this.#isStopped) await this.#archive?.finish();
    this.stop();
  }

  /** Does not wait for anything. The next job removes what this one leaves. */
  stop(): void {
    this.#isStopped = true;
    this.#schedule?.stop();
    this.#archive?.stop();
    for (const launcher of this.#launchers) launcher.stop();
    for (const connection of this.#connections) connection.destroy();
  }

  #newLauncher(): Launcher {
    this.#launchers.push(new Launcher(() => this.#layout()));
    return this.#launchers.at(-1)!;
  }

  #archiveRole(log: Pick<Logger, 'info' | 'error'>): ArchiveRole {
    const { archive, archiveKeep, backupEncryptTo } = this.#options;
    return new ArchiveRole({
      launcher: this.#newLauncher(),
      job: () => ({
        location: resolveUnlessAddress('.', archive),
        clusterId: this.#place.clusterId,
        serverNumber: this.#host!.self.serverNumber,
        dataDirectory: this.#options.dir,
        keepMs: archiveKeep * 1000,
        encryptTo: backupEncryptTo.match(/\S+/g) ?? [],
      }),
      isLeader: () => this.#host!.leadsMetadata(),
      clock: nodeClock,
      timers: nodeTimers,
      onEvent: (level, text, fields) => log[level](fields, text),
    });
  }

  async #onArchive(request: ArchiveRequest): Promise<Buffer | string> {
    if ('report' in request) {
      this.#archive?.onReport(request.report);
      return JSON.stringify({ keepMs: this.#archive ? this.#options.archiveKeep * 1000 : 0 });
    }
    const replica = this.#host?.replicas.find(request.replicaId);
    if (replica === undefined) throw new Error('the replica does not run');
    return replica.askForArchive(request.method, request.args);
  }

  /** Returns what went wrong. Then the first job looks again. */
  async #look(): Promise<string | undefined> {
    if (this.#schedule === undefined) return undefined;
    const { backupDir } = this.#options;
    if (!isBackupLocation(backupDir)) return notABackupLocationText('backup-dir');
    // The server has no S3 client, so the first job reads a bucket.
    if (looksLikeAddress(backupDir)) return undefined;
    const place = this.#place;
    const reading = Promise.all([
      listBackups(place).then((records) =>
        newestWhole(records, (each) => isWhole(place.directory, each)),
      ),
      readHookOutcome(place),
    ]).catch(({ message }: Error) => message);
    const found = await within(nodeTimers, lookMsMax, reading, 'its disk does not answer');
    if (typeof found === 'string') return found;
    this.#schedule.onFound(...found);
    return undefined;
  }

  #job(decision: Pick<BackupJob, 'knownName' | 'isDue'>): BackupJob {
    const { dir, backupEvery, backupKeep, backupHook, backupHookTimeout } = this.#options;
    return {
      ...this.#place,
      ...decision,
      serverId: this.#host!.self.directoryReplicaId,
      encryptTo: this.#options.backupEncryptTo.match(/\S+/g) ?? [],
      everyMs: backupEvery * 1000,
      keep: backupKeep,
      hook: backupHook,
      hookTimeoutMs: backupHookTimeout * 1000,
      dataDirectory: dir,
      minFreeBytes: this.#host!.minFreeDisk(),
    };
  }

  #layout(): BackupLayout {
    const { self, view, secrets, localUsers } = this.#host!;
    const minFreeBytes = this.#host!.minFreeDisk();
    const { users, isEncrypted, servers, removedGroups = [] } = view.map;
    // A backup must leave room for the next snapshots, and for the log that is written meanwhile.
    const logBytes = Math.max(minFreeBytes, logBytesMin);
    const ownBytes = minFreeBytes + logBytes + freePerDataByte * memoryBudget.dataBytes;
    return {
      groups: groupsToCopy(view, self.serverNumber),
      removedGroups,
      reserveBytes: {
        own: Math.max(minFreeBytes, ownBytes - borrowedBytesIn(this.#options.dir)),
        other: reserveBytes({ minFreeBytes, hasData: false, largestGroupBytes: 0 }),
      },
      servers: servers.map((server) => metadataMember(server)),
      users: usersForBackup(users ?? localUsers(), users === undefined),
      replicaId: self.directoryReplicaId,
      secret: secrets.values[0]!,
      isEncrypted: isEncrypted === true,
    };
  }
}

/** The value is not quoted, because it may be a private key. */
function checkEncryption({ backupEncryptTo: keys, backupDir, archive }: BackupOptions): void {
  if (keys === '') return;
  if (
    !keys
      .trim()
      .split(/\s+/)
      .every((key) => /^age1[a-z0-9]+$/.test(key))
  ) {
    throw new DirectoryError('Option backup-encrypt-to takes age public keys (age1...)');
  }
  // Backups in a directory would stay unencrypted.
  if (backupDir === '' ? archive === '' : bucketAddressOf(backupDir) === undefined) {
    throw new DirectoryError(
      'Option backup-encrypt-to needs s3://bucket/path in backup-dir, or only an archive',
    );
  }
}

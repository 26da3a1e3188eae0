// What a founder has restored for `founding-from`, until it has an identity
// (docs/decisions/cluster.md#founding).
//
//   DIR/founding-data/contents.json               written last
//                     attempt-x1y2z3/group-1/     the files of a snapshot

import fs from 'node:fs';
import { basename, join } from 'node:path';
import { nodeFiles } from '../../../raft/internal.js';
import type { FoundingPlan, ServerAddress } from '../../cluster/index.js';
import { foundingIdentity, groupDirectory } from '../../datadir/index.js';
import { DirectoryError, writeFileDurably } from '../../disk/index.js';
import { makeServer } from '../../init/index.js';
import { restoredUsersName, type User } from '../../users/index.js';
import { giveSnapshot } from './new-cluster.js';
import type { PastState } from './past/state.js';

/** Founders with the same contents and release have the same data. */
export interface FoundingContents {
  /** Of the old cluster. */
  readonly clusterId: string;
  /** Only for an archive. */
  readonly manifest: string | undefined;
  readonly reachedMs: number;
  readonly groups: readonly PastState[];
  readonly users: readonly User[] | undefined;
  /** An `aclfile`, in Latin-1. */
  readonly localUsers: string | undefined;
}

/** The request to the process that restores (`src/backup/restore/founding-process.ts`). */
export interface FoundingJob {
  readonly from: string;
  readonly until: string | undefined;
  readonly decryptionKeyFile: string | undefined;
  readonly founders: readonly ServerAddress[];
  /** An empty directory, which gets one for each group. */
  readonly target: string;
}

export type FoundingJobMessage =
  | { readonly kind: 'progress' | 'failed'; readonly text: string }
  | { readonly kind: 'done'; readonly contents: FoundingContents };

export class FoundingData {
  readonly #directory: string;
  readonly #path: string;
  readonly #contentsPath: string;

  /** `directory`: that of the server. */
  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, 'founding-data');
    this.#contentsPath = join(this.#path, 'contents.json');
  }

  /** Replaces the data with what `restore` writes durably into `target`. */
  async replace(restore: (target: string) => Promise<FoundingContents>): Promise<FoundingContents> {
    await this.remove();
    nodeFiles.makeDirectory(this.#path);
    // The process of a server that was killed may still write to its own directory for a moment.
    const target = fs.mkdtempSync(join(this.#path, 'attempt-'));
    const contents = await restore(target);
    const attempt = basename(target);
    writeFileDurably(this.#contentsPath, Buffer.from(JSON.stringify({ ...contents, attempt })));
    return contents;
  }

  /** Makes the server's files. The identity is last, so no replica starts without its snapshot. */
  async install(plan: FoundingPlan, serverId: string): Promise<void> {
    const directory = this.#directory;
    const { groups, users, localUsers, attempt } = this.#read();
    const slots = groups.map((group) => group.slots);
    const identity = foundingIdentity(plan, serverId, slots);
    for (const { group } of identity.replicas) {
      const path = groupDirectory(directory, group);
      const files = groupDirectory(join(this.#path, attempt), group);
      nodeFiles.makeDirectory(path);
      await giveSnapshot(path, identity, group, files, groups[group - 1]!, () => {});
    }
    if (localUsers !== undefined)
      writeFileDurably(join(directory, restoredUsersName), Buffer.from(localUsers, 'latin1'));
    makeServer({ directory, identity }, undefined, users);
  }

  /** Removes what an interrupted `install` has left in a directory without an identity. */
  undoInstall(): void {
    if (!fs.existsSync(this.#contentsPath)) return;
    for (const name of fs.readdirSync(this.#directory)) {
      const path = join(this.#directory, name);
      // A replica that has ever run has more than snapshots.
      const isUnused =
        /^group-\d+$/.test(name) && fs.readdirSync(path).every((each) => each === 'snapshots');
      if (isUnused || name.startsWith(restoredUsersName)) fs.rmSync(path, { recursive: true });
    }
  }

  async remove(): Promise<void> {
    if (fs.existsSync(this.#path))
      await fs.promises.rm(this.#path, { recursive: true, force: true, maxRetries: 5 });
  }

  #read(): FoundingContents & { readonly attempt: string } {
    try {
      return JSON.parse(fs.readFileSync(this.#contentsPath, 'utf8'));
    } catch (cause) {
      throw new DirectoryError(
        `Cannot read "${this.#contentsPath}", which describes the restored data. Give an empty ` +
          'directory',
        { cause },
      );
    }
  }
}

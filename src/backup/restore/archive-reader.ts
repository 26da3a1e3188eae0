// How commands read an archive. `index.ts` loads this on demand.

import fs from 'node:fs';
import { join } from 'node:path';
import { DirectoryError } from '../../disk/index.js';
import { decryptor } from '../../object-store/index.js';
import { type DecryptionArguments, readKeyFile } from '../../tooling/buckets.js';
import { checkFreeSpace } from '../../tooling/disk-error.js';
import type { Progress } from '../../tooling/progress.js';
import {
  type Archive,
  isDamage,
  isFromStart,
  MissingKeyError,
  openArchive,
  rangesOf,
  readUnexpired,
  replayArchive,
  verifyObjects,
  verifyReplay,
} from '../archive/index.js';
import { type Bound, type Finding, keepUsers, type PastMoment } from '../offline/index.js';

export interface ArchiveArguments extends DecryptionArguments {
  /** Chosen if several clusters have archived to one path. */
  readonly clusterId?: string | undefined;
}

interface Work {
  /** Returns an existing directory, which the caller removes. */
  readonly scratch: () => string;
  readonly progress: Progress;
  readonly salvage?: boolean | undefined;
}

export class ArchiveReader {
  readonly #archive: Archive;

  static async open(path: string, { decryptionKeyFile: file, clusterId }: ArchiveArguments) {
    const decrypt = file === undefined ? undefined : decryptor(readKeyFile(file));
    const archive = await openArchive(path, { decrypt, clusterId });
    return archive && new ArchiveReader(archive);
  }

  private constructor(archive: Archive) {
    this.#archive = archive;
  }

  get summary() {
    const { objects, manifest } = this.#archive;
    const { clusterId, groups } = manifest;
    const ranges = rangesOf(manifest);
    const earliestMs = isFromStart(manifest) ? 0 : ranges[0]?.fromMs;
    return { location: objects.urlOf(''), clusterId, ranges, earliestMs, groups };
  }

  /** `paths` has a directory with the latest users, so that no revoked password comes back. */
  replay(bound: Bound, work: Work) {
    // With --salvage, a missing object gives a warning instead of an error.
    const isWhole = ({ warnings }: PastMoment) => !warnings.some((text) => /is missing/.test(text));
    return readUnexpired(this.#archive, (archive) => this.#replay(archive, bound, work), isWhole);
  }

  async #replay(archive: Archive, bound: Bound, work: Work) {
    const { objects, manifest, name } = archive;
    const directory = fs.mkdtempSync(join(work.scratch(), 'users-'));
    const warnings: string[] = [];
    try {
      if (manifest.users) keepUsers(directory, String(await objects.getData(manifest.users.name)));
    } catch (error) {
      if (!isDamage(error)) throw error;
      const text = `the users are lost: ${error.message}`;
      if (!work.salvage)
        throw new DirectoryError(`Cannot restore without --salvage, because ${text}`);
      warnings.push(text);
    }
    const moment = await replayArchive(archive, bound, optionsOf(work));
    return {
      ...moment,
      warnings: [...warnings, ...moment.warnings],
      clusterId: manifest.clusterId,
      paths: [directory],
      manifest: objects.urlOf(name),
    };
  }

  /** Throws if it cannot be checked. */
  verify(work: Work): Promise<Finding[]> {
    return readUnexpired(this.#archive, (archive) => this.#verify(archive, work), isUndamaged);
  }

  async #verify(archive: Archive, work: Work): Promise<Finding[]> {
    work.progress.begin('reading all objects');
    const findings = await verifyObjects(archive);
    if (!isUndamaged(findings)) return findings;
    const ofReplay = await verifyReplay(archive, optionsOf(work)).catch((error) => {
      if (!(error instanceof MissingKeyError)) throw error;
      throw new DirectoryError(`${error.message} to replay it. All objects match their checksums`);
    });
    return [...findings, ...ofReplay];
  }
}

function isUndamaged(findings: readonly Finding[]): boolean {
  return findings.every(({ verdict }) => verdict !== 'damaged');
}

function optionsOf({ scratch, progress, salvage }: Work) {
  return {
    scratch,
    progress,
    salvages: salvage === true,
    checkFreeSpace: (byteLength: number) => checkFreeSpace(scratch(), byteLength),
  };
}

// `holt verify`: reports what is intact in a backup, an archive or the directory of a stopped
// server, and changes nothing.
//
//   group 1, replica 8f…
//     whole    vote file: term 3, voted for 8f…; both copies are sound
//     damaged  log: …
//   the cluster's metadata
//     whole    …

import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { nodeFiles, rejoinAdvice } from '../../../raft/internal.js';
import { firstMap, groupDirectory, identityPath, readIdentity } from '../../datadir/index.js';
import { DirectoryError, lockForReading, makeScratch } from '../../disk/index.js';
import { adviceWithoutPeers } from '../../group/index.js';
import { readMap } from '../../metadata/index.js';
import type { ObjectStoreError } from '../../object-store/index.js';
import {
  checkObjects,
  type DecryptionArguments,
  isBucket,
  localSources,
  MissingKeyError,
} from '../../tooling/buckets.js';
import { bytesToRead, Progress } from '../../tooling/progress.js';
import { say } from '../../tooling/say.js';
import {
  type Finding,
  isBackup,
  stepsOf,
  UncheckedError,
  verifyBackup,
  verifyMetadataReplica,
  verifyReplica,
} from '../offline/index.js';
import { type ArchiveReader, findArchive } from './find-archive.js';

const exitCodes = { whole: 0, damaged: 1, unusable: 2 } as const;

interface VerifyArguments extends DecryptionArguments {
  readonly dir: string;
}

export async function runVerify(args: VerifyArguments): Promise<void> {
  process.exitCode = exitCodes[await verify(args)];
}

async function verify(args: VerifyArguments): Promise<keyof typeof exitCodes> {
  const { dir } = args;
  if (existsSync(identityPath(dir))) return verifyServer(dir);
  try {
    const archive = await findArchive([dir], args);
    if (archive !== undefined) return await verifyArchive(archive);
    if (isBucket(dir)) return await verifyBucket(args);
  } catch (error) {
    const { code, message } = error as ObjectStoreError;
    if (code !== 'damaged') return refuse(message);
    return sayBackup(dir, [{ verdict: 'damaged', about: 'objects', text: message }]);
  }
  return verifyDirectory(dir, dir);
}

async function verifyArchive(archive: ArchiveReader): Promise<keyof typeof exitCodes> {
  const scratch = makeScratch({ parent: tmpdir(), purpose: 'verify', heedsSignals: true });
  const progress = new Progress();
  const findings = await archive.verify({ scratch: () => scratch.path, progress }).finally(() => {
    progress.end();
    scratch.remove();
  });
  return sayBackup(archive.summary.location, findings, 'docs/archive.md says what to do');
}

async function verifyBucket(args: VerifyArguments): Promise<keyof typeof exitCodes> {
  const scratch = makeScratch({ parent: tmpdir(), purpose: 'verify', heedsSignals: true });
  try {
    const [path] = await localSources({ ...args, from: [args.dir] }, () => scratch.path);
    return await verifyDirectory(path!, args.dir);
  } catch (error) {
    if (!(error instanceof MissingKeyError)) throw error;
    await checkObjects(args.dir);
    return refuse(`${error.message} to check its contents. All objects match their checksums`);
  } finally {
    scratch.remove();
  }
}

async function verifyDirectory(directory: string, title: string): Promise<keyof typeof exitCodes> {
  if (!isBackup(directory)) {
    return refuse(
      `Cannot verify "${title}": it is not a directory made by \`holt init\`, and not a backup`,
    );
  }
  let findings: readonly Finding[];
  try {
    findings = await verifyBackup(directory);
  } catch (error) {
    if (error instanceof UncheckedError) return refuse(error.message);
    throw error;
  }
  return sayBackup(title, findings);
}

function sayBackup(
  title: string,
  findings: readonly Finding[],
  advice = 'use another backup',
): keyof typeof exitCodes {
  say(title);
  for (const finding of findings) sayFinding(finding);
  const isWhole = findings.every(({ verdict }) => verdict !== 'damaged');
  say(isWhole ? 'whole' : `damaged: ${advice}`);
  return isWhole ? 'whole' : 'damaged';
}

function verifyServer(directory: string): keyof typeof exitCodes {
  let unlock: () => void;
  try {
    unlock = lockForReading(directory);
  } catch (error) {
    if (error instanceof DirectoryError) return refuse(error.message);
    throw error;
  }
  try {
    const isWhole = sayFindings(directory);
    say(isWhole ? 'whole' : 'damaged: docs/operations.md says what to do');
    return isWhole ? 'whole' : 'damaged';
  } finally {
    unlock();
  }
}

/** Returns whether everything is intact. */
function sayFindings(directory: string): boolean {
  try {
    const identity = readIdentity(directory);
    const findings: Finding[] = [];
    const progress = new Progress();
    const map = readMap(nodeFiles, directory, identity.clusterId) ?? firstMap(identity);
    const sayAll = (group: number, title: string, ofReplica: readonly Finding[]): void => {
      progress.end();
      say(title);
      const advice = adviceWithoutPeers(map, group, directory) ?? rejoinAdvice;
      for (const finding of ofReplica) {
        sayFinding({ ...finding, text: finding.text.replace(rejoinAdvice, () => advice) });
      }
      findings.push(...ofReplica);
    };
    for (const replica of identity.replicas) {
      const { group, replicaId } = replica;
      const steps = stepsOf(`group ${group}`, progress);
      steps.begin('reading', bytesToRead(groupDirectory(directory, group)));
      const options = { files: progress.reading(nodeFiles), steps };
      const found = verifyReplica(directory, identity, replica, options);
      sayAll(group, `group ${group}, replica ${replicaId}`, found);
    }
    sayAll(0, "the cluster's metadata", verifyMetadataReplica(directory));
    return findings.every(({ verdict }) => verdict !== 'damaged');
  } catch (error) {
    if (!(error instanceof DirectoryError)) throw error;
    say(`  damaged  identity: ${error.message}`);
    return false;
  }
}

function sayFinding({ verdict, about, text }: Finding): void {
  say(`  ${verdict.padEnd('damaged'.length)}  ${about}: ${text}`);
}

function refuse(reason: string): 'unusable' {
  process.stderr.write(`holt: ${reason}\n`);
  return 'unusable';
}

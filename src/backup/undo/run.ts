// `holt undo`: builds a past state, shows how the cluster differs from it, asks, and writes.

import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { AdminReplyError } from '../../cluster/index.js';
import { DirectoryError, makeScratch } from '../../disk/index.js';
import type { ClusterStatus } from '../../metadata/index.js';
import { Endpoint } from '../../migration/import/endpoint.js';
import { checkBasePort } from '../../migration/import/target.js';
import { isConfirmed } from '../../tooling/confirmation.js';
import { DiskError, fullDiskError, onDisk } from '../../tooling/disk-error.js';
import { UsageError } from '../../tooling/exit.js';
import { type Connected, findServer } from '../../tooling/find-server.js';
import { Progress } from '../../tooling/progress.js';
import { say } from '../../tooling/say.js';
import { shellWord } from '../../tooling/shell-word.js';
import { withReplica } from '../../tooling/with-replica.js';
import { buildPastCluster, type PastCluster } from '../restore/history/index.js';
import type { UndoArguments } from './options.js';
import { isSavedPast, readSavedPast, type SavedPast, savePast } from './saved-past.js';
import { Scope } from './scope.js';
import { Undo } from './undo.js';

const answerMs = 300_000;
/**
 * How much earlier than --until the past state may be. A working archive is more recent than this,
 * even if the cluster is idle. If an archive stopped days ago, `--until 10m` must fail instead of
 * reverting days of writes.
 */
const stepBackMsMax = 300_000;

/** Throws `DirectoryError` or `RaftError`. If anything is left out, the exit code is 1. */
export async function runUndo(given: UndoArguments): Promise<void> {
  const { until, from = [] } = given;
  if (until === undefined && from.length === 0) {
    throw new UsageError(
      'Give --until, such as `--until 10m`. `holt history` shows how far back you can go',
    );
  }
  const scope = new Scope(given);
  const overwritesUnasked = (scope.replaces || scope.deletes) && given.yes && !given.dryRun;
  const args = findServer(given, { effect: overwritesUnasked ? 'overwrites' : 'changes' });
  await withHolt(args, checkBasePort);
  const parent = tmpdir();
  const scratch = onDisk(parent, () =>
    makeScratch({ parent, purpose: 'undo', heedsSignals: true }),
  );
  const progress = new Progress();
  let undo: Undo | undefined;
  try {
    const past = await pastOf(args, scratch.path, progress);
    if (from.length > 0) await withHolt(args, (holt) => warnIfForeign(holt, past.clusterId));
    undo = new Undo(past, scope, scratch.path, progress);
    if (await compareAndAsk(args, undo, past, progress)) {
      const saved = from.length > 0 ? undefined : onDisk(parent, () => savePast(past, parent));
      const again = againText(args, past, saved);
      await write(args, undo, { saved, again }, progress);
    }
    if (undo.hasLeftOut || past.lacksKeys) process.exitCode = 1;
  } catch (cause) {
    const error = fullDiskError(parent, cause) ?? cause;
    if (!(error instanceof DiskError)) throw error;
    throw new DirectoryError(`${error.message}. Set TMPDIR to use another directory`, { cause });
  } finally {
    progress.end();
    undo?.close();
    scratch.remove();
  }
}

async function pastOf(
  args: Connected<UndoArguments>,
  scratch: string,
  progress: Progress,
): Promise<SavedPast & Pick<PastCluster, 'lacksKeys' | 'until'>> {
  const { until, from = [] } = args;
  const saved = from.find(isSavedPast);
  if (saved !== undefined) {
    if (from.length === 1 && until === undefined) return readSavedPast(saved);
    throw new UsageError(`"${saved}" has one point in time: leave out --until and other sources`);
  }
  const cluster = from.length === 0 ? args : undefined;
  const past = await buildPastCluster({
    ...args,
    cluster,
    until,
    stepBackMsMax,
    scratch: () => scratch,
    progress,
  });
  progress.end();
  for (const text of past.warnings) process.stderr.write(`warning: ${text}\n`);
  return past;
}

/** Returns whether to write. */
async function compareAndAsk(
  args: Connected<UndoArguments>,
  undo: Undo,
  { reachedMs }: SavedPast,
  progress: Progress,
): Promise<boolean> {
  await withHolt(args, (holt) => undo.compare(holt));
  progress.end();
  say(`Plan for ${args.connect}, from the state of ${new Date(reachedMs).toISOString()}:`);
  for (const line of undo.planned.planLines) say(`  ${line}`);
  const isEmpty = undo.planned.count('restore', 'replace', 'delete') === 0;
  if (isEmpty || args.dryRun) {
    say(isEmpty ? 'nothing to do' : 'dry run: nothing was changed');
    return false;
  }
  if (args.yes || (await isConfirmed('undo'))) return true;
  const hint = process.stdin.isTTY ? '' : '. Without a terminal, confirm with --yes';
  throw new DirectoryError(`Nothing was changed${hint}`);
}

/**
 * How to run the undo again from the same state. `10s` or `before:last` would mean a later state by
 * then, and --delete would remove what the first run has restored.
 */
function againText(
  { until }: UndoArguments,
  past: Pick<PastCluster, 'until'>,
  saved: string | undefined,
): string {
  if (saved !== undefined) return `run it again with --from ${shellWord(saved)} instead of --until`;
  if (past.until === undefined || past.until === until) return 'run it again';
  const instead = until === undefined ? '' : ` instead of --until ${shellWord(until)}`;
  return `run it again with --until ${past.until}${instead}`;
}

/** `saved`: the directory of `savePast`, which is removed on success. */
async function write(
  args: Connected<UndoArguments>,
  undo: Undo,
  { saved, again }: { readonly saved: string | undefined; readonly again: string },
  progress: Progress,
): Promise<void> {
  say(`If this is interrupted, ${again}`);
  try {
    // A new connection, because the server may close one that is idle during the question.
    await withHolt(args, (holt) => undo.write(holt));
  } catch (cause) {
    const reason = (cause as Error).message.replace(/\.$/, '');
    throw new DirectoryError(`The undo stopped: ${reason}. To continue, ${again}`, { cause });
  } finally {
    progress.end();
    for (const line of undo.written.resultLines) say(line);
  }
  if (undo.hasLeftOut) say(`To retry what was left out, ${again}`);
  else if (saved !== undefined) fs.rmSync(saved, { recursive: true });
  else if (args.from?.some(isSavedPast)) say(`Delete "${args.from[0]}" when you no longer need it`);
}

function withHolt(
  args: Connected<UndoArguments>,
  use: (holt: Endpoint) => Promise<void>,
): Promise<void> {
  // `withReplica` reports any other error as "no answer from" the server, which would be wrong for
  // an error of a local file.
  const onError = (cause: Error): never => {
    if (cause instanceof AdminReplyError || cause instanceof DirectoryError) throw cause;
    throw new DirectoryError(cause.message, { cause });
  };
  return withReplica(
    args,
    (client) => use(new Endpoint(client, args.connect)).catch(onError),
    answerMs,
  );
}

/**
 * Another cluster's id is only a warning, because it can be legitimate: a restored cluster has a
 * new id, and the backups from before the restore have the old one.
 */
async function warnIfForeign(holt: Endpoint, clusterId: string): Promise<void> {
  const [status] = await holt.attempt([['HOLT', 'CLUSTER', 'STATUS']], 0);
  if (!Buffer.isBuffer(status)) return;
  const present = JSON.parse(String(status)) as ClusterStatus;
  if (present.clusterId === clusterId) return;
  process.stderr.write(`warning: --from has the data of another cluster than ${holt.name}\n`);
}

// `holt cutover` and `holt end-import`.
//
//   wait for a small lag ─▶ the source refuses writes ─▶ no lag, same key count ─▶ Holt opens
//
// A failure before the last step lets the source write again.

import { DirectoryError } from '../../disk/index.js';
import type { AccessArguments } from '../../tooling/access.js';
import { withReplica } from '../../tooling/with-replica.js';
import { type SideArguments, withBothSides } from './both-sides.js';
import { recordOf } from './cutover-record.js';
import { Endpoint } from './endpoint.js';
import { countKeysWithoutFeeds } from './feed-streams.js';
import { attemptAll, type Fence, fencesOf, liftCommand } from './fence.js';
import { catchUp, measureLag } from './follow/catch-up.js';
import { type Groups, isImporting, readGroups, tryChangeOwner } from './follow/groups.js';
import { connectionTo, type HoltConnection } from './follow/holt-connection.js';
import { countSkippedKeys } from './follow/skipped-keys.js';
import { differencesOf } from './indexes/holt-indexes.js';
import { indexText, readIndexes, unlistedNote } from './indexes/source-indexes.js';
import type { SkipArguments } from './replicas.js';
import { Source } from './source.js';

export interface CutoverArguments extends SideArguments, SkipArguments {
  readonly source: string;
  /** Seconds for the lag to become small, and again for the pause. */
  readonly timeout: number;
  readonly yes: boolean;
}

const smallLagMs = 300;
/** A write waits for the batch before its own, and each batch takes a few round trips. */
const smallLagReads = 6;
const noImport = 'No import is in progress';
/** Redis does not tell where a setting comes from, so this cannot be checked. */
const howFencesVanish =
  'note: a server accepts writes again if it restarts with min-replicas-to-write on its command ' +
  'line or in an included file, or with a replaced configuration file. Replicas that are not ' +
  'connected now were not changed';
const sentinelNote =
  'note: each Sentinel lists the importer as a replica that is down, until SENTINEL RESET';

/** Throws `DirectoryError`. */
export async function runCutover(args: CutoverArguments): Promise<void> {
  const timeoutMs = timeoutMsOf(args);
  const isOn = await withBothSides(args.source, args, ({ holt }) => isImporting(holt));
  if (!isOn) throw new DirectoryError(noImport);
  const holt = connectionTo(args, timeoutMs);
  const source = new Source(args.source, args);
  source.answerMs = timeoutMs;
  try {
    await source.connect();
    if (!args.yes) await checkOnlyDatabase(source);
    const { fences, replicas } = await fencesOf(source, args);
    replicas.assertNoProblems();
    const ofIndexes = await checkIndexes(source, holt, args.yes, timeoutMs);
    const lines = [
      ...(await cutOver(source, fences, holt, timeoutMs)),
      ...ofIndexes,
      ...[...replicas.skipped].map(
        (address) => `warning: the replica ${address} was skipped, and accepts writes if promoted`,
      ),
      howFencesVanish,
      ...(source.hasSentinel ? [sentinelNote] : []),
    ];
    process.stdout.write(`${lines.join('\n')}\n`);
  } finally {
    source.close();
    holt.close();
  }
}

export function timeoutMsOf({ timeout }: { readonly timeout: number }): number {
  if (timeout > 0 && timeout <= 86_400) return 1000 * timeout;
  throw new DirectoryError(
    '--timeout must be a positive number of seconds or a duration such as 5m, up to a day',
  );
}

async function checkOnlyDatabase({ database, shards }: Source): Promise<void> {
  for (const shard of database === undefined ? [] : shards) {
    const other = [...(await shard.keyCounts()).keys()].find((db) => db !== database);
    if (other === undefined) continue;
    throw new DirectoryError(
      `The source would also refuse writes to database ${other}, which is not imported. Confirm ` +
        'that with --yes, or stop the writers and run `holt compare` and `holt end-import`',
    );
  }
}

/** Returns warnings and notes. It runs before the pause, because Holt may still build an index. */
async function checkIndexes(
  source: Source,
  holt: HoltConnection,
  isConfirmed: boolean,
  timeoutMs: number,
): Promise<string[]> {
  const { position } = await readGroups(holt);
  const indexes = await readIndexes(source, Number(position?.databases.split(' ')[1] ?? 0));
  if (indexes === undefined) return [];
  await awaitSmallLag(source, holt, performance.now() + timeoutMs);
  const differences = await differencesOf(holt, indexes);
  await holt.callAll([['SELECT', '0']]);
  const problems = [
    ...indexes.problems,
    ...differences.map((each) => `${each.kind}: ${indexText(each)}`),
  ];
  if (problems.length > 0 && !isConfirmed) {
    const remedy = 'Nothing was changed. To cut over all the same, confirm that with --yes';
    throw new DirectoryError(
      ["Holt's indexes are not the source's:", ...problems, remedy].join('\n'),
    );
  }
  const notes = indexes.definitions.size > 0 ? [`note: ${unlistedNote}`] : [];
  return [...problems.map((problem) => `warning: ${problem}`), ...notes];
}

async function cutOver(
  source: Source,
  fences: readonly Fence[],
  holt: HoltConnection,
  timeoutMs: number,
): Promise<string[]> {
  const skipped = await countSkippedKeys(source, holt);
  await awaitSmallLag(source, holt, performance.now() + timeoutMs);
  // Stopping now would leave both sides read-only. Each of the next steps has a timeout.
  for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) process.on(signal, () => {});
  const begunMs = performance.now();
  const { groups, keyCount } = await Promise.all(fences.map((fence) => fence.raise()))
    .then(() => verify(source, holt, begunMs + timeoutMs, skipped))
    .catch(async (error: Error) => {
      // Another cut-over may have opened Holt meanwhile.
      const isOpen = await readGroups(holt).then(
        ({ state }) => !state,
        () => false,
      );
      if (isOpen || fences.some(({ wasRaised }) => wasRaised))
        throw stillFenced(error, source.name);
      const failures = await attemptAll(fences, 'lift');
      if (failures.length > 0) throw stillFenced(error, failures.join(', '));
      throw new DirectoryError(`The cut-over is undone. ${error.message}`);
    });
  const record = recordOf(source, fences, groups.position!);
  await open(holt, groups, groups.state!.owner, record).catch((error: Error) => {
    throw stillFenced(error, source.name);
  });
  const pauseMs = Math.round(performance.now() - begunMs);
  return [
    `${source.name} refuses writes`,
    `Holt has all ${keyCount} keys and accepts writes, after a pause of ${pauseMs} ms`,
    ...(await attemptAll(fences, 'persist')).map(
      (name) => `warning: ${name} cannot save its configuration, and accepts writes if it restarts`,
    ),
  ];
}

async function awaitSmallLag(source: Source, holt: HoltConnection, untilMs: number): Promise<void> {
  while (performance.now() < untilMs) {
    const { groups, lagMs, readMs } = await measureLag(source, holt, untilMs);
    const { position } = groups;
    if (position?.databases.split(' ')[0] !== String(source.database ?? 'all')) {
      throw new DirectoryError(`Give the same database as the import: ${position?.source}`);
    }
    if (lagMs <= smallLagMs + smallLagReads * readMs) return;
  }
  throw new DirectoryError('The import does not keep up with the source. Nothing was changed');
}

/** Keys still expire at the source, so its count is read before and after Holt's. */
async function verify(source: Source, holt: HoltConnection, untilMs: number, skipped: number) {
  const most = await source.keyCount();
  const groups = await catchUp(source, holt, untilMs);
  if (groups.position?.phase !== 'following') throw new DirectoryError(noImport);
  const keyCount = await countKeysWithoutFeeds(holt);
  let least = (await source.keyCount()) - skipped;
  if (keyCount < least) {
    // Clients may have added excluded keys since they were counted.
    const recounted = await countSkippedKeys(source, holt);
    least = (await source.keyCount()) - recounted;
  }
  if (keyCount > most || keyCount < least) {
    throw new DirectoryError(`The source has ${least} keys, and Holt has ${keyCount}`);
  }
  await source.checkUnchanged();
  return { groups, keyCount };
}

async function open(
  holt: HoltConnection,
  { anchors }: Groups,
  owner: string,
  record = '',
): Promise<void> {
  await tryChangeOwner(holt, anchors, owner, '', record);
  const { state } = await readGroups(holt, anchors);
  if (state !== undefined) throw new DirectoryError('The importer has just restarted');
}

function stillFenced({ message }: Error, servers: string): DirectoryError {
  return new DirectoryError(
    `${message}. Writes may still be refused by ${servers}. Run this again; or, if Holt is not ` +
      `open, undo it there with ${liftCommand}`,
  );
}

/** Opens Holt with whatever it has, and does not touch the source. */
export function runEndImport(args: AccessArguments & { readonly to: string }): Promise<void> {
  return withReplica({ ...args, connect: args.to }, async (client) => {
    const holt = connectionTo(args, 60_000);
    try {
      const isKnown = await new Endpoint(client, args.to).callIfKnown('HOLT', 'IMPORT-STATUS', '');
      const groups = isKnown === undefined ? undefined : await readGroups(holt);
      if (groups?.state === undefined) throw new DirectoryError(noImport);
      await open(holt, groups, '*');
      const isWhole = groups.position?.phase === 'following';
      const data = isWhole ? "may lack the source's latest writes" : 'is incomplete or outdated';
      const failback = `It lacks what was written to ${groups.position?.source} after the failback`;
      const text = groups.state.isFailback ? failback : `Its copy ${data}`;
      process.stdout.write(`Holt accepts writes. ${text}\n`);
    } finally {
      holt.close();
    }
  });
}

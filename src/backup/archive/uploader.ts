// Brings the archive up to date, once for each call of `upload`:
//
//   survey the groups ─▶ upload their log ─▶ write a manifest ─▶ let the replicas compact
//
// It keeps nothing but the manifest, so it may be killed at any moment.

import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { slotCount } from '../../../sqlite-sm/internal.js';
import type { EntryId } from '../../group/index.js';
import { mapConcurrently } from '../../object-store/index.js';
import type { ArchiveStatus } from '../schedule/index.js';
import { checkpointOf, type SurveyedGroup, surveyGroups } from './checkpoints.js';
import { checkForks } from './forks.js';
import { IdleGroups } from './idle-groups.js';
import { LostLogError, uploadLog } from './log-upload.js';
import { Maintenance, type UploaderOptions } from './maintenance.js';
import {
  archivedIndex,
  type Chain,
  type Checkpoint,
  chainOf,
  type Manifest,
  newChain,
} from './manifest.js';
import { ManifestWriter } from './manifest-writer.js';
import { padded } from './objects.js';
import { countLosses, endOfGap, rangesOf } from './ranges.js';
import type { SourceCluster } from './replicas.js';
import { basePeriodMs, hasOpenGap } from './retention.js';

export const uploadPeriodMs = 5000;
/**
 * The longest time between two manifests, and between two searches for those of other uploaders.
 */
const idlePeriodMsMax = 180_000;
/**
 * If the replicas that answer have lost some entries, the uploader waits this long for the rest.
 */
const lostLogMs = 60_000;
const groupsAtOnce = 4;
const waitingCheckpointsMax = 100;
const eventsMax = 100;

export class Uploader {
  readonly maintenance: Maintenance;
  readonly #options: UploaderOptions;
  readonly #writer: ManifestWriter;
  /** Oldest first. Their entries are not all uploaded yet. */
  #waiting: Checkpoint[] = [];
  /** By group, on the monotonic clock. */
  readonly #lostSinceMs = new Map<number, number>();
  #listedMs = -Infinity;
  #completelyListedMs = -Infinity;
  #savedMs = -Infinity;
  readonly #idle = new IdleGroups();
  /** The saved manifest, with the time of its checkpoint advanced while nothing was written. */
  #current: Manifest;
  #uploadedUsers: string | undefined;

  static async open(options: UploaderOptions): Promise<Uploader> {
    const { objects, clusterId, clock, encryptTo, host } = options;
    const writer = await ManifestWriter.open(objects, clusterId, Math.floor(clock.wallMs()));
    if (writer.draft.encryptTo !== undefined && encryptTo === undefined) {
      throw new Error(
        `"${objects.urlOf('')}" is encrypted, but this server lacks backup-encrypt-to`,
      );
    }
    Object.assign(writer.draft, { encryptTo, host });
    return new Uploader(options, writer);
  }

  private constructor(options: UploaderOptions, writer: ManifestWriter) {
    this.#options = options;
    this.#writer = writer;
    this.#current = writer.saved;
    this.maintenance = new Maintenance(options, writer);
  }

  get status(): Omit<ArchiveStatus, 'uploader' | 'problem'> & { readonly lagMs?: number } {
    const manifest = this.#current;
    const ranges = rangesOf(manifest);
    const [first, last] = [ranges[0], ranges.at(-1)];
    const range = first && last && { fromMs: first.fromMs, untilMs: last.untilMs };
    const stamps = manifest.groups.map((chain) => chain.last.stamp);
    return {
      range,
      ...(range && { lagMs: Math.max(this.#nowMs(), range.untilMs, ...stamps) - range.untilMs }),
      gaps: countLosses(manifest),
      needsBase: manifest.groups.some((chain) => hasOpenGap(manifest, chain)),
      checkedMs: manifest.check?.ms,
      idleGroups: this.#idle.after(manifest.checkpoint, this.#nowMs()),
    };
  }

  /**
   * A group that fails does not stop the others, and the first error is thrown at the end. After a
   * `ForkError` the caller has to open a new uploader.
   */
  async upload(): Promise<void> {
    const writer = this.#writer;
    const { draft } = writer;
    const begunMs = this.#nowMs();
    // A manifest that was listed after the survey could have later entries than the groups have
    // told, and would look like the history of a copy of the cluster.
    await this.#listIfDue();
    const { groups } = await this.#options.cluster();
    const { surveyed, errors } = await surveyGroups(groups, (group) => archivedIndex(draft, group));
    if (surveyed.length === 0) throw errors[0] ?? new Error('The cluster has no group yet');
    this.#idle.onSurvey(surveyed);
    const fork = await checkForks(this.#options.objects, writer, surveyed);
    draft.isForked = fork !== undefined;
    // Asked again, because a group that is newer than the survey may have received slots.
    const cluster = await this.#options.cluster();
    if (isComplete(surveyed, cluster, draft)) this.#planCheckpoint(cluster, surveyed, begunMs);
    errors.push(...(await this.#uploadLogs(surveyed)));
    await this.#uploadUsers(cluster.users, begunMs);
    this.#advanceCheckpoint();
    this.maintenance.addBases();
    await this.#save(begunMs);
    this.#releaseLogs(cluster);
    await writer.removeReplaced();
    const error = fork ?? errors[0];
    if (error !== undefined) throw error;
  }

  /** The survey of all groups gives a checkpoint, which counts when its entries are uploaded. */
  #planCheckpoint(
    cluster: SourceCluster,
    surveyed: readonly SurveyedGroup[],
    begunMs: number,
  ): void {
    const { draft } = this.#writer;
    // Before this time, a group may not have had its slots yet.
    draft.fromMs ||= Math.max(...surveyed.map(({ first }) => first.last.stamp));
    this.#noteRemovals(cluster, surveyed);
    // With a long backlog the oldest checkpoints stay, because the upload reaches them first.
    if (this.#waiting.length === waitingCheckpointsMax) this.#waiting.pop();
    this.#waiting.push(checkpointOf(surveyed, begunMs));
  }

  /**
   * Returns the errors of the groups. It ends after about one period, so that a manifest follows.
   */
  async #uploadLogs(surveyed: readonly SurveyedGroup[]): Promise<Error[]> {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + uploadPeriodMs;
    const isLate = () => clock.monotonicMs() > deadlineMs;
    const errors: Error[] = [];
    const upload = (group: SurveyedGroup): Promise<Error | undefined> =>
      this.#uploadGroup(group, isLate).catch((error) => error);
    for await (const error of mapConcurrently(surveyed, groupsAtOnce, upload)) {
      if (error !== undefined) errors.push(error);
    }
    return errors;
  }

  async #uploadUsers(users: string | undefined, nowMs: number): Promise<void> {
    const { draft } = this.#writer;
    if (users === undefined) draft.users = undefined;
    else if (users !== this.#uploadedUsers || draft.users === undefined) {
      const stem = `users/${padded(nowMs)}`;
      draft.users = await this.#options.objects.putData(stem, Buffer.from(users));
    }
    this.#uploadedUsers = users;
  }

  /** Lets the replicas compact the entries that the saved manifest has. */
  #releaseLogs({ groups }: SourceCluster): void {
    for (const { group, replicas } of groups) {
      const index = archivedIndex(this.#writer.saved, group);
      // A replica that misses this is told the next time.
      for (const { source } of replicas) source.release(index).catch(() => {});
    }
  }

  #nowMs(): number {
    return Math.floor(this.#options.clock.wallMs());
  }

  #isLongAgo(monotonicMs: number): boolean {
    const { clock, keepMs } = this.#options;
    return clock.monotonicMs() - monotonicMs >= Math.min(idlePeriodMsMax, basePeriodMs(keepMs));
  }

  async #listIfDue(): Promise<void> {
    if (!this.#isLongAgo(this.#listedMs)) return;
    // If the last manifest is missing, other objects may be too, so a check is due at once.
    if (!(await this.#list())) {
      delete this.#writer.draft.check;
      this.#savedMs = -Infinity;
    }
    this.#listedMs = this.#options.clock.monotonicMs();
  }

  /**
   * A new archive may have been begun because the manifests of an older one were deleted by
   * mistake. Until it deletes objects itself, it looks once a day whether they were put back.
   */
  async #list(): Promise<boolean> {
    const writer = this.#writer;
    const { clock, keepMs } = this.#options;
    const periodMs = basePeriodMs(keepMs);
    const isNew = this.#nowMs() - writer.saved.createdMs < keepMs + periodMs;
    const isComplete = isNew && clock.monotonicMs() - this.#completelyListedMs >= periodMs;
    const hasOwn = await writer.list(isComplete);
    if (isComplete) this.#completelyListedMs = clock.monotonicMs();
    return hasOwn;
  }

  #chainFor(group: number): Chain {
    const { draft } = this.#writer;
    const known = chainOf(draft, group);
    if (known !== undefined) return known;
    const chain = newChain(group, this.#nowMs(), draft.encryptTo);
    draft.groups.push(chain);
    return chain;
  }

  /** The other groups took over all slots of a removed group before its removal. */
  #noteRemovals({ removedGroups }: SourceCluster, surveyed: readonly SurveyedGroup[]): void {
    const { draft } = this.#writer;
    for (const group of removedGroups.filter((each) => !draft.removedGroups.includes(each))) {
      const chain = this.#chainFor(group);
      const { checkpoint } = draft;
      if (this.#idle.after(checkpoint, this.#nowMs()).includes(group)) {
        assert(checkpoint !== undefined, 'A group is idle only after a checkpoint');
        // Its gap is empty, and only keeps the last checkpoint that has the group.
        chain.removedMs = checkpoint.ms + 1;
      } else chain.removedMs = Math.max(...surveyed.map(({ second }) => second.last.stamp));
      this.#addGap(group, 'removed', { index: Number.MAX_SAFE_INTEGER, stamp: chain.removedMs });
      draft.removedGroups = [...draft.removedGroups, group];
      this.#waiting = [];
    }
  }

  #addGap(
    group: number,
    cause: 'compacted' | 'removed',
    { index, stamp }: Omit<EntryId, 'term'>,
  ): void {
    const { draft } = this.#writer;
    const { checkpoint, gaps } = draft;
    const reason = checkpoint === undefined ? 'start' : cause;
    const ms = checkpoint?.ms ?? 0;
    // An uploader's fast clock would make the gap begin after its end, and hide all later writes.
    const archivedMs = Math.max(...draft.groups.map(({ last }) => last.stamp));
    const fromMs = ms < stamp ? ms : Math.min(ms, archivedMs);
    const last = gaps.findLast((gap) => gap.group === group && gap.reason !== 'damaged');
    if (last !== undefined && endOfGap(draft, last) === Infinity) last.index = index;
    else gaps.push({ group, reason, fromMs, index, checkpoint });
    if (reason === 'compacted') this.#options.log('error', 'the archive has a gap', { group });
  }

  async #uploadGroup(surveyed: SurveyedGroup, isLate: () => boolean): Promise<void> {
    const { draft } = this.#writer;
    const { objects, clock } = this.#options;
    const { group, leftOut, second } = surveyed;
    const chain = this.#chainFor(group);
    const knownIndex = chain.events.at(-1)?.index ?? 0;
    const events = second.events.filter(({ index }) => index > knownIndex);
    chain.events = [...chain.events, ...events].slice(-eventsMax);
    if (leftOut.length > chain.leftOut.length) chain.leftOut = leftOut;
    draft.applyVersion = Math.max(draft.applyVersion, second.applyVersion);
    try {
      await uploadLog(objects, chain, surveyed, isLate);
    } catch (error) {
      if (!(error instanceof LostLogError)) throw error;
      const sinceMs = this.#lostSinceMs.get(group) ?? clock.monotonicMs();
      this.#lostSinceMs.set(group, sinceMs);
      const isAwaited = !error.isCertain && clock.monotonicMs() - sinceMs < lostLogMs;
      if (isAwaited && draft.checkpoint !== undefined) throw error;
      // The log continues from here, so that it joins the base that is now due.
      this.#addGap(group, 'compacted', second.last);
      chain.last = second.last;
      this.#waiting = this.#waiting.filter(({ indexes }) => indexes[group] === chain.last.index);
    }
    this.#lostSinceMs.delete(group);
  }

  #advanceCheckpoint(): void {
    const { draft } = this.#writer;
    const reached = this.#waiting.findLastIndex(({ indexes }) =>
      draft.groups.every(({ group, last }) => last.index >= (indexes[group] ?? 0)),
    );
    const checkpoint = this.#waiting[reached];
    this.#waiting = this.#waiting.slice(reached + 1);
    // A group with a slow clock can lower the time to one that the other groups cannot restore.
    if (checkpoint !== undefined && checkpoint.ms >= draft.fromMs) draft.checkpoint = checkpoint;
  }

  /** Numbered by `begunMs`, so that an upload that has hung does not pass for the newest one. */
  async #save(begunMs: number): Promise<void> {
    const writer = this.#writer;
    const isSame = isDeepStrictEqual(withoutIdleTime(writer.draft), withoutIdleTime(writer.saved));
    if (!isSame || this.#isLongAgo(this.#savedMs)) {
      await writer.save(begunMs);
      this.#savedMs = this.#options.clock.monotonicMs();
    }
    this.#current = { ...writer.saved, checkpoint: writer.draft.checkpoint };
  }
}

/** Whether exactly the groups of the cluster have answered. A new cluster has no slots at first. */
function isComplete(surveyed: readonly SurveyedGroup[], cluster: SourceCluster, draft: Manifest) {
  const numbers = surveyed.map(({ group }) => group);
  const slots = surveyed.reduce((sum, { first }) => sum + first.slotCount, 0);
  // The map of this server may be older than the manifest.
  const known = new Set([...numbers, ...cluster.removedGroups]);
  return (
    numbers.join() === cluster.groups.map(({ group }) => group).join() &&
    draft.groups.every(({ group }) => known.has(group)) &&
    (draft.checkpoint !== undefined || slots >= slotCount)
  );
}

/** Once a checkpoint is past all entries, a later time adds nothing to it. */
function withoutIdleTime(manifest: Manifest): Manifest {
  const { checkpoint, groups, gaps } = manifest;
  if (checkpoint === undefined) return manifest;
  const times = [...groups.map(({ last }) => last.stamp), ...gaps.map(({ fromMs }) => fromMs + 1)];
  const ms = Math.min(checkpoint.ms, Math.max(...times));
  return { ...manifest, checkpoint: { ...checkpoint, ms } };
}

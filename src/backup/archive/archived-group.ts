// The history of one group in an archive.

import type { LogIndex, Snapshot } from '../../../raft/internal.js';
import { DirectoryError } from '../../disk/index.js';
import {
  type Bound,
  type GroupHistory,
  isWithin,
  type OpenSource,
  stepsOf,
  stopOf,
} from '../offline/index.js';
import { type CopyOptions, consecutive, LocalCopy } from './local-copy.js';
import { type Base, type Chain, type LogRef, listLog } from './manifest.js';
import { isDamage } from './objects.js';
import type { Archive } from './opening.js';
import { checkpointFor, gapsAt, rangesText, reasonOfGap, timeText } from './ranges.js';

export interface ReadOptions extends CopyOptions {
  /** A group whose log has a gap ends before it, instead of failing the restore. */
  readonly salvages: boolean;
}

const salvageAdvice = '`holt restore --salvage` takes each group as far as it goes';

export class ArchivedGroup implements GroupHistory {
  readonly group: number;
  readonly events: GroupHistory['events'];
  /** Sentences without a full stop. */
  readonly warnings = new Set<string>();
  readonly #archive: Archive;
  readonly #chain: Chain;
  readonly #salvages: boolean;
  readonly #copy: LocalCopy;

  constructor(archive: Archive, chain: Chain, options: ReadOptions) {
    this.group = chain.group;
    this.events = chain.events;
    this.#archive = archive;
    this.#chain = chain;
    this.#salvages = options.salvages;
    const progress = stepsOf(`group ${chain.group}`, options.progress);
    this.#copy = new LocalCopy(archive.objects, { ...options, progress });
  }

  async open(bound: Bound): Promise<OpenSource | undefined> {
    const indexMax = this.#indexMax(bound.kind === 'time' ? bound.ms : Infinity);
    if (indexMax === undefined) return undefined;
    const { base, snapshot } = await this.#newestBase(bound, indexMax);
    const refs = await this.#logAfter(base, bound, indexMax);
    if (snapshot === undefined && refs.length === 0) return undefined;
    return {
      clusterId: this.#archive.manifest.clusterId,
      group: this.group,
      title: 'the archive',
      snapshots: snapshot ? [snapshot] : [],
      log: this.#copy.log(refs, base.index, indexMax),
      leftOut: this.#chain.leftOut,
      ...(!this.#salvages && { completeUntilMs: Infinity }),
      close() {},
    };
  }

  /** Frees the space of the downloads. */
  close(): void {
    this.#copy.remove();
  }

  /** Undefined if the cluster did not have the group at that time. */
  #indexMax(ms: number): LogIndex | undefined {
    const [{ manifest }, { removedMs, last }] = [this.#archive, this.#chain];
    if (this.#salvages) return removedMs !== undefined && removedMs <= ms ? undefined : last.index;
    const [gap] = gapsAt(manifest, ms);
    if (gap === undefined) return checkpointFor(manifest, ms)?.indexes[this.group];
    throw new DirectoryError(
      `Cannot go to ${timeText(ms)}: the archive has a gap there, because ${reasonOfGap(gap)}. ` +
        `${rangesText(manifest)}. ${salvageAdvice}`,
    );
  }

  async #newestBase(
    bound: Bound,
    indexMax: LogIndex,
  ): Promise<{ base: Base; snapshot: Snapshot | undefined }> {
    const bases = this.#chain.bases.filter((it) => isWithin(it, bound) && it.index <= indexMax);
    for (const base of bases.reverse()) {
      try {
        return { base, snapshot: await this.#copy.base(base) };
      } catch (error) {
        if (!isDamage(error)) throw error;
        this.warnings.add(`a base backup is unusable: ${error.message}`);
      }
    }
    if (bases.length > 0) throw this.#failure('there is no earlier one');
    throw new DirectoryError(`Cannot go back that far. ${rangesText(this.#archive.manifest)}`);
  }

  /** Downloads the objects that `bound` needs. */
  async #logAfter(base: Base, bound: Bound, indexMax: LogIndex): Promise<readonly LogRef[]> {
    const { logs, broken } = await listLog(this.#archive.objects, this.#chain, base.index);
    const stopIndex = stopOf(bound, this.group)?.index ?? 0;
    // Groups without a part of an event may be needed up to its stamp.
    const end = bound.kind === 'time' && bound.stops ? { ...bound, ms: bound.ms + 1 } : bound;
    const available = consecutive(logs, base.index);
    const needed = available.filter(
      ({ firstIndex: index, firstStamp: stamp }) =>
        index <= indexMax && (isWithin({ index, stamp }, end) || index <= stopIndex),
    );
    const lastIndex = available.at(-1)?.lastIndex ?? base.index;
    const wantedIndex = bound.kind === 'index' ? Math.min(bound.index, indexMax) : indexMax;
    if (needed.length === available.length && lastIndex < wantedIndex) {
      this.#endEarly(broken?.error.message ?? `the archive lacks the log after index ${lastIndex}`);
    }
    const damaged = await this.#copy.download(needed);
    if (damaged === undefined) return needed;
    const { error, ref } = damaged;
    this.#endEarly(`${error.message}, so the log ends at ${timeText(ref.firstStamp - 1)}`);
    return needed.slice(0, needed.indexOf(ref));
  }

  #endEarly(reason: string): void {
    if (!this.#salvages) throw this.#failure(`${reason}. Give another --until. ${salvageAdvice}`);
    this.warnings.add(`GROUP ${this.group} MAY LACK WRITES: ${reason}`);
  }

  #failure(reason: string): DirectoryError {
    const reasons = [...this.warnings, reason].join('; ');
    return new DirectoryError(`Cannot restore group ${this.group}: ${reasons}`);
  }
}

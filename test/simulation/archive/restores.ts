// Reads states of the bucket as `holt verify` and `holt restore` do, after the run.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { Check } from '../../../src/backup/archive/check.js';
import { Objects, replayArchive, verifyReplay } from '../../../src/backup/archive/index.js';
import { type Archive, openNewest } from '../../../src/backup/archive/opening.js';
import { gapsAt, isLoss, type Range, rangesOf } from '../../../src/backup/archive/ranges.js';
import type { Bound } from '../../../src/backup/offline/index.js';
import { unheard } from '../../../src/backup/offline/steps.js';
import { DirectoryError } from '../../../src/disk/index.js';
import { randomInteger, shuffled } from '../../faults/seeded-random.js';
import { type BucketState, storeOf } from './bucket.js';
import { checkRestored, type Expected } from './restored-state.js';

/** So many earlier states must have all their objects, and so many of those are restored. */
const listedStatesMax = 30;
const restoredStatesMax = 2;
const rangesMax = 2;

export class Restores {
  readonly coverage = { restores: 0, refusedRestores: 0 };
  readonly #expected: Expected;
  readonly #random: () => number;
  readonly #scratch: string;

  constructor(expected: Expected, random: () => number, scratch: string) {
    this.#expected = expected;
    this.#random = random;
    this.#scratch = scratch;
  }

  async check(states: readonly BucketState[]): Promise<void> {
    const earlier: Archive[] = [];
    for (const state of this.#some(states, listedStatesMax)) earlier.push(await openWhole(state));
    const restorable = earlier.filter(({ manifest }) => rangesOf(manifest).length > 0);
    const last = await openWhole(states.at(-1)!);
    for (const archive of [...restorable.slice(0, restoredStatesMax), last]) {
      const ranges = rangesOf(archive.manifest);
      await this.#restore(archive, { kind: 'all' }, ranges.at(-1)!.untilMs);
      for (const range of this.#some(ranges, archive === last ? rangesMax : 1)) {
        const end = this.#some([range.fromMs, range.untilMs], 1);
        for (const ms of [...end, ...this.#some(this.#stampsIn(range), 1)]) {
          await this.#restore(archive, { kind: 'time', ms }, ms);
        }
      }
      await this.#checkGaps(archive);
    }
    for (const { verdict, about, text } of await verifyReplay(last, optionsFor(this.#scratch))) {
      assert(verdict === 'whole', `The archive of ${about} fails its verification: ${text}`);
    }
  }

  async #checkGaps(archive: Archive): Promise<void> {
    const { manifest } = archive;
    const ranges = rangesOf(manifest);
    for (const [at, { untilMs }] of ranges.entries()) {
      const nextMs = ranges[at + 1]?.fromMs ?? manifest.checkpoint!.ms + 1;
      if (nextMs <= untilMs + 1) continue;
      const ms = randomInteger(this.#random, untilMs + 1, nextMs - 1);
      if (gapsAt(manifest, ms).some((gap) => isLoss(manifest, gap))) {
        const restore = replayArchive(archive, { kind: 'time', ms }, optionsFor(this.#scratch));
        await assert.rejects(restore, DirectoryError, `${ms} is in a gap, and is not refused`);
        this.coverage.refusedRestores += 1;
      } else {
        // From just before the removal of a group, a restore steps back.
        await this.#restore(archive, { kind: 'time', ms }, untilMs);
      }
    }
  }

  async #restore(archive: Archive, bound: Bound, expectedMs: number): Promise<void> {
    const scratch = fs.mkdtempSync(join(this.#scratch, 'restore-'));
    try {
      const moment = await replayArchive(archive, bound, optionsFor(scratch));
      checkRestored(moment, this.#expected, scratch);
      assert(moment.reachedMs === expectedMs, `The restore has ${moment.warnings.join('; ')}`);
      this.coverage.restores += 1;
    } catch (error) {
      const { checkpoint, fromMs, gaps, sequence } = archive.manifest;
      const facts = { bound, expectedMs, sequence, fromMs, checkpoint, gaps };
      (error as Error).stack += `\nin the restore ${JSON.stringify(facts)}`;
      throw error;
    } finally {
      fs.rmSync(scratch, { recursive: true });
    }
  }

  /** The stamps of entries are the times at which something is under way. */
  #stampsIn({ fromMs, untilMs }: Range): number[] {
    const { logs } = this.#expected;
    const stamps = logs.groups.flatMap((group) => logs.of(group).map(({ stamp }) => stamp));
    return stamps.filter((stamp) => stamp >= fromMs && stamp <= untilMs);
  }

  #some<Item>(items: readonly Item[], count: number): Item[] {
    return shuffled(items, this.#random).slice(0, count);
  }
}

async function openWhole(state: BucketState): Promise<Archive> {
  const archive = await openNewest(new Objects(storeOf(state), ''));
  const { damage } = await Check.run(archive.objects, archive.manifest, { isRead: () => false });
  assert(damage.size === 0, `A manifest refers to a deleted object: ${[...damage.values()][0]}`);
  return archive;
}

function optionsFor(scratch: string) {
  return { scratch: () => scratch, checkFreeSpace() {}, progress: unheard, salvages: false };
}

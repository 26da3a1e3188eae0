// `holt compare`: finds the keys, libraries and indexes in which Holt differs from a running
// source, and with --repair makes them equal.
//
// The source is scanned for keys that are missing or different, and Holt for keys that the source
// lacks. Neither scan is a snapshot, so concurrent writes can cause wrong results. While an import
// follows, each difference is therefore confirmed after Holt has caught up.

import { databaseCount, PayloadComparer } from '../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../disk/index.js';
import { limits } from '../../options/index.js';
import { type SideArguments, type Sides, withBothSides } from './both-sides.js';
import { bySize, type Dumped, type Endpoint } from './endpoint.js';
import { Exclusion } from './exclusion.js';
import { feedStreams, isAmong } from './feed-streams.js';
import { catchUp } from './follow/catch-up.js';
import { isImporting, readGroups } from './follow/groups.js';
import { differencesOf, repairIndex } from './indexes/holt-indexes.js';
import { indexText, readIndexes } from './indexes/source-indexes.js';
import { type Key, keyText, Target } from './target.js';

export interface CompareArguments extends SideArguments {
  readonly source: string;
  readonly repair: boolean;
}

type Difference = 'missing' | 'extra' | 'different value' | 'different expiry';

const examplesMax = 20;
const rechecksMax = 5;
const catchUpMs = 60_000;
/** For a source without PEXPIRETIME. */
const toleranceMs = 1000;

/** Throws `DirectoryError`. The exit code is 1 when differences remain. */
export async function runCompare(args: CompareArguments): Promise<void> {
  const comparison = await withBothSides(args.source, args, (sides) =>
    new Comparison(args, sides).run(),
  );
  process.stdout.write(`${comparison.summary}\n`);
  if (!comparison.endsEqual) process.exitCode = 1;
}

class Comparison {
  readonly #args: CompareArguments;
  readonly #sides: Sides;
  readonly #target: Target;
  readonly #payloads = new PayloadComparer(Math.random);
  readonly #counts = new Map<Difference, number>();
  readonly #examples: string[] = [];
  #keyCount = 0;
  #isFollowing = false;
  /** Keys that the source changed during every look at them. */
  #busyCount = 0;

  constructor(args: CompareArguments, sides: Sides) {
    this.#args = args;
    this.#sides = sides;
    this.#target = new Target(sides.holt, true);
    for (const server of [sides.holt, ...sides.source.shards]) server.asksForValues = true;
  }

  get endsEqual(): boolean {
    return this.#target.refusals.length === 0 && (this.#args.repair || this.#counts.size === 0);
  }

  get summary(): string {
    const { refusals } = this.#target;
    const counts = [...this.#counts].map(([kind, count]) => `${count} ${kind}`).join(', ');
    const found = counts || (refusals.length > 0 ? 'no other differences' : 'no differences');
    const lines = [...this.#examples, ...refusals, `compared ${this.#keyCount} keys: ${found}`];
    if (this.#busyCount > 0) lines.push(`${this.#busyCount} keys change too often to be compared`);
    if (this.#args.repair && counts !== '') {
      lines.push(this.endsEqual ? 'repaired all' : 'repaired all but those left out');
    }
    return lines.join('\n');
  }

  async run(): Promise<this> {
    const { source, holt, databases, keyCount, progress } = this.#sides;
    this.#isFollowing = await isImporting(holt);
    if (this.#isFollowing && this.#args.repair) {
      throw new DirectoryError('--repair cannot write while an import is in progress');
    }
    if (this.#isFollowing) {
      await this.#catchUp(0);
      await this.#target.select(0);
      const { exclude = [] } = (await readGroups(holt)).position ?? {};
      source.exclusion = new Exclusion([...exclude, ...source.exclusion.patterns]);
    }
    await this.#checkNotEmpty();
    progress.begin('comparing', keyCount, 'keys');
    const all = source.database === undefined ? Array(databaseCount).keys() : [source.database];
    for (const db of all) {
      if (!(await source.select(db))) {
        if (db !== source.database && !databases.includes(db)) continue;
        throw new DirectoryError(`The source refuses SELECT ${db}`);
      }
      await this.#target.select(this.#args.database ?? db);
      const streams = await feedStreams(holt);
      for await (const keys of oneAhead(source.keys(db))) {
        const storable = keys.filter((key) => !isAmong(key.name, streams) && this.#isStorable(key));
        const doubtful = await withoutEqualStrings(holt, storable);
        for (const batch of await bySize(holt, doubtful, ({ name }) => name))
          await this.#compareKeys(batch);
        this.#keyCount += storable.length;
        progress.add(keys.length);
      }
      // The scan must not find the temporary key of a repair.
      await this.#target.flush();
      // A recheck selects another database for a while, in which no SCAN may be sent.
      const pages = this.#isFollowing ? holt.scan() : oneAhead(holt.scan());
      // Last, so that it finds the keys that expired at the source during the other scan.
      for await (const names of pages) {
        const others = names.filter((name) => !isAmong(name, streams));
        await this.#findExtra(db, others);
      }
    }
    await this.#compareLibraries();
    await this.#compareIndexes();
    return this;
  }

  /** After the source has lost its data, Holt has the only copy. */
  async #checkNotEmpty(): Promise<void> {
    if (!this.#args.repair || (await this.#sides.source.keyCounts()).size > 0) return;
    throw new DirectoryError('The source has no keys, so a repair would delete everything');
  }

  #isStorable({ db, name }: Key): boolean {
    if (name.length <= limits.keyBytesMax) return true;
    this.#target.refuse({ db, name }, `a key may have ${limits.keyBytesMax} bytes`);
    return false;
  }

  async #findExtra(db: number, names: readonly Buffer[]): Promise<void> {
    const { source, holt } = this.#sides;
    for (const shard of source.shards) {
      const own = names.filter(
        (name) => source.ownerOf(name) === shard && !source.exclusion.has(name),
      );
      // Usually all exist. A cluster or a proxy may refuse several keys.
      if ((await shard.attempt([['EXISTS', ...own]]))[0] === own.length) continue;
      // A key may have expired on both sides since the scan.
      const extra = await whereExists(holt, await whereExists(shard, own, 0), 1);
      if (this.#isFollowing) await this.#recheck(db, extra);
      else for (const name of extra) this.#note('extra', `key ${keyText({ db, name })}`);
      if (!this.#args.repair || extra.length === 0) continue;
      await this.#checkNotEmpty();
      await holt.callAll(extra.map((name) => ['DEL', name]));
    }
  }

  async #compareKeys(originals: readonly Key[]): Promise<void> {
    const copies = await this.#sides.holt.dump(originals.map(({ name }) => name));
    const nowMs = Date.now();
    const different = originals.filter((original, at) => {
      const difference = this.#differenceOf(original, copies[at], nowMs);
      if (difference && !this.#isFollowing) this.#note(difference, `key ${keyText(original)}`);
      return difference !== undefined;
    });
    if (different.length === 0) return;
    if (this.#isFollowing)
      await this.#recheck(
        different[0]!.db,
        different.map(({ name }) => name),
      );
    if (this.#args.repair) await this.#target.restore(different);
  }

  /** Keys of one shard. One differs only if it is never equal, and does not change meanwhile. */
  async #recheck(db: number, names: readonly Buffer[]): Promise<void> {
    const { source, holt } = this.#sides;
    let open: { name: Buffer; seen: Set<string>; difference?: Difference | undefined }[] =
      names.map((name) => ({ name, seen: new Set() }));
    for (let round = 0; round < rechecksMax && open.length > 0; round++) {
      const asked = open.map(({ name }) => name);
      const shard = source.ownerOf(asked[0]!);
      const { hasExactTimes } = shard;
      const originals = await shard.dump(asked);
      await this.#catchUp(db);
      const copies = await holt.dump(asked);
      open = open.filter((key, at) => {
        const [original, copy] = [originals[at], copies[at]];
        // A payload ends with its checksum.
        key.seen.add(
          String(
            [original, copy].map((it) => [
              hasExactTimes ? it?.expiresMs : it?.expiresMs === undefined,
              it?.payload.subarray(-8).toString('hex'),
            ]),
          ),
        );
        key.difference = original
          ? this.#differenceOf({ db, ...key, ...original }, copy, Date.now())
          : copy && 'extra';
        return key.difference !== undefined;
      });
    }
    for (const { name, seen, difference } of open) {
      const what = `key ${keyText({ db, name })}`;
      if (seen.size === 1) this.#note(difference!, what);
      else if (++this.#busyCount <= examplesMax / 4) this.#examples.push(`not compared: ${what}`);
    }
  }

  /** Leaves Holt in the database for the source's `db`. */
  async #catchUp(db: number): Promise<void> {
    await this.#target.select(0);
    await catchUp(this.#sides.source, this.#sides.holt, performance.now() + catchUpMs);
    await this.#target.select(this.#args.database ?? db);
  }

  #differenceOf(original: Key, copy: Dumped | undefined, nowMs: number): Difference | undefined {
    const { name, payload, expiresMs } = original;
    if (copy === undefined)
      return expiresMs !== undefined && expiresMs <= nowMs ? undefined : 'missing';
    if (!this.#payloads.areEqual(payload, copy.payload, nowMs, this.#isFollowing))
      return 'different value';
    const distanceMs = Math.abs((expiresMs ?? 0) - (copy.expiresMs ?? 0));
    const { hasExactTimes } = this.#sides.source.ownerOf(name);
    return distanceMs > (hasExactTimes ? 0 : toleranceMs) ? 'different expiry' : undefined;
  }

  async #compareLibraries(): Promise<void> {
    const { source, holt } = this.#sides;
    const [originals, copies] = [await source.libraries(), await holt.libraries()];
    if (originals === undefined || copies === undefined) return;
    // With one database, other libraries may belong to other applications.
    for (const name of source.database === undefined ? copies.keys() : []) {
      if (originals.has(name)) continue;
      this.#note('extra', `library "${name}"`);
      if (this.#args.repair) await holt.call('FUNCTION', 'DELETE', name);
    }
    for (const [name, code] of originals) {
      if (copies.get(name)?.equals(code)) continue;
      this.#note(copies.has(name) ? 'different value' : 'missing', `library "${name}"`);
      if (this.#args.repair) await this.#target.load(code);
    }
  }

  async #compareIndexes(): Promise<void> {
    const { source, holt } = this.#sides;
    const { refusals } = this.#target;
    const indexes = await readIndexes(source, this.#args.database);
    if (indexes === undefined) return;
    refusals.push(...indexes.problems);
    if (this.#isFollowing) await this.#catchUp(0);
    for (const difference of await differencesOf(holt, indexes)) {
      const [{ kind }, text] = [difference, indexText(difference)];
      if (kind === 'missing synonyms') this.#note('missing', `synonyms of the ${text}`);
      else this.#note(kind, text);
      const refusal = this.#args.repair ? await repairIndex(holt, difference) : undefined;
      if (refusal !== undefined) refusals.push(refusal);
    }
  }

  #note(difference: Difference, what: string): void {
    this.#counts.set(difference, 1 + (this.#counts.get(difference) ?? 0));
    if (this.#examples.length < examplesMax) this.#examples.push(`${difference}: ${what}`);
  }
}

/** Fetches the next batch while the caller works on one, so that both servers are busy. */
async function* oneAhead<Batch>(
  batches: AsyncGenerator<Batch, void, void>,
): AsyncGenerator<Batch, void, void> {
  for (let next = batches.next(); ;) {
    const result = await next;
    if (result.done) return;
    next = batches.next();
    // It is awaited later, unless the caller fails.
    next.catch(() => {});
    yield result.value;
  }
}

/** The keys for which EXISTS gives this reply. */
async function whereExists(
  server: Endpoint,
  names: readonly Buffer[],
  reply: 0 | 1,
): Promise<Buffer[]> {
  const replies = await server.callAll(names.map((name) => ['EXISTS', name]));
  return names.filter((_, at) => replies[at] === reply);
}

/** Most keys are short strings that have not changed, and need no DUMP at Holt. */
async function withoutEqualStrings(holt: Endpoint, keys: readonly Key[]): Promise<readonly Key[]> {
  const strings = keys.filter(({ text }) => text !== undefined);
  if (strings.length === 0) return keys;
  const names = strings.map(({ name }) => name);
  const [values, ...times] = await holt.attempt([
    ['MGET', ...names],
    ...names.map((name) => ['PEXPIRETIME', name]),
  ]);
  if (!Array.isArray(values)) return keys;
  const equal = new Set(
    strings.filter(
      ({ text, expiresMs = -1 }, at) => times[at] === expiresMs && values[at]?.equals(text),
    ),
  );
  return keys.filter((key) => !equal.has(key));
}

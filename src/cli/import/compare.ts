// `holt compare`: finds the keys and libraries in which Holt differs from a running source, and
// with --repair makes them equal.
//
// The source is scanned for keys that are missing or different, and Holt for keys that the source
// lacks. Neither scan is a snapshot, so the result is exact only while nobody writes.

import { databaseCount, PayloadComparer } from '../../../sqlite-sm/index.js';
import { DirectoryError } from '../../disk/index.js';
import { limits } from '../../options/index.js';
import { type SideArguments, type Sides, withBothSides } from './both-sides.js';
import { bySize, type Dumped, type Endpoint } from './endpoint.js';
import { type Key, keyText, Target } from './target.js';

export interface CompareArguments extends SideArguments {
  readonly source: string;
  readonly repair: boolean;
}

type Difference = 'missing' | 'extra' | 'different value' | 'different expiry';

const examplesMax = 20;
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

  constructor(args: CompareArguments, sides: Sides) {
    this.#args = args;
    this.#sides = sides;
    this.#target = new Target(sides.holt, true);
  }

  get endsEqual(): boolean {
    return this.#target.refusals.length === 0 && (this.#args.repair || this.#counts.size === 0);
  }

  get summary(): string {
    const { refusals } = this.#target;
    const counts = [...this.#counts].map(([kind, count]) => `${count} ${kind}`).join(', ');
    const found = counts || (refusals.length > 0 ? 'no other differences' : 'no differences');
    const lines = [...this.#examples, ...refusals, `compared ${this.#keyCount} keys: ${found}`];
    if (this.#args.repair && counts !== '') {
      lines.push(this.endsEqual ? 'repaired all' : 'repaired all but those left out');
    }
    return lines.join('\n');
  }

  async run(): Promise<this> {
    const { source, holt, databases, keyCount, progress } = this.#sides;
    await this.#checkNotEmpty();
    progress.begin('comparing', keyCount, 'keys');
    const all = source.database === undefined ? Array(databaseCount).keys() : [source.database];
    for (const db of all) {
      if (!(await source.select(db))) {
        if (db !== source.database && !databases.includes(db)) continue;
        throw new DirectoryError(`The source refuses SELECT ${db}`);
      }
      await this.#target.select(this.#args.database ?? db);
      for (const shard of source.shards) {
        for await (const page of shard.scan()) {
          const storable = page.filter((name) => this.#isStorable(db, name));
          for (const names of await bySize(storable, [shard, holt]))
            await this.#compareKeys(db, shard, names);
          progress.add(page.length);
        }
      }
      // Last, so that it finds the keys that expired at the source during the other scan.
      for await (const names of holt.scan()) await this.#findExtra(db, names);
    }
    await this.#target.flush();
    await this.#compareLibraries();
    return this;
  }

  /** After the source has lost its data, Holt has the only copy. */
  async #checkNotEmpty(): Promise<void> {
    if (!this.#args.repair || (await this.#sides.source.keyCounts()).size > 0) return;
    throw new DirectoryError('The source has no keys, so a repair would delete everything');
  }

  #isStorable(db: number, name: Buffer): boolean {
    if (name.length <= limits.keyBytesMax) return true;
    this.#target.refuse({ db, name }, `a key may have ${limits.keyBytesMax} bytes`);
    return false;
  }

  async #findExtra(db: number, names: readonly Buffer[]): Promise<void> {
    const { source, holt } = this.#sides;
    for (const shard of source.shards) {
      const own = names.filter((name) => source.ownerOf(name) === shard);
      // A key may have expired on both sides since the scan.
      const extra = await whereExists(holt, await whereExists(shard, own, 0), 1);
      for (const name of extra) this.#note('extra', `key ${keyText({ db, name })}`);
      if (!this.#args.repair || extra.length === 0) continue;
      await this.#checkNotEmpty();
      await holt.callAll(extra.map((name) => ['DEL', name]));
    }
  }

  async #compareKeys(db: number, shard: Endpoint, names: readonly Buffer[]): Promise<void> {
    const [originals, copies] = await Promise.all([
      shard.dump(names),
      this.#sides.holt.dump(names),
    ]);
    const nowMs = Date.now();
    const different: Key[] = [];
    for (const [at, name] of names.entries()) {
      const original = originals[at];
      const difference = this.#differenceOf(original, copies[at], shard.hasExactTimes, nowMs);
      if (difference === undefined) continue;
      this.#note(difference, `key ${keyText({ db, name })}`);
      different.push({ db, name, ...original! });
    }
    this.#keyCount += names.length;
    if (this.#args.repair && different.length > 0) await this.#target.restore(different);
  }

  #differenceOf(
    original: Dumped | undefined,
    copy: Dumped | undefined,
    isExact: boolean,
    nowMs: number,
  ): Difference | undefined {
    if (original === undefined) return undefined;
    const { payload, expiresMs } = original;
    if (copy === undefined)
      return expiresMs !== undefined && expiresMs <= nowMs ? undefined : 'missing';
    if (!this.#payloads.areEqual(payload, copy.payload, nowMs)) return 'different value';
    const distanceMs = Math.abs((expiresMs ?? 0) - (copy.expiresMs ?? 0));
    return distanceMs > (isExact ? 0 : toleranceMs) ? 'different expiry' : undefined;
  }

  async #compareLibraries(): Promise<void> {
    const { source, holt } = this.#sides;
    const [originals, copies] = [await source.libraries(), await holt.libraries()];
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

  #note(difference: Difference, what: string): void {
    this.#counts.set(difference, 1 + (this.#counts.get(difference) ?? 0));
    if (this.#examples.length < examplesMax) this.#examples.push(`${difference}: ${what}`);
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

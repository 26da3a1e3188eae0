// One replication history: a snapshot of all groups, and the merged effects of everything after it.
//
// The feeds open first, so each snapshot is at or after the start of its feed. If a feed breaks,
// the history ends: effects cannot be derived afterwards.

import type { EntryEffects, FollowerAbilities } from '../../../../sqlite-sm/internal.js';
import { connectTo, type ExportsOptions, Gathering, replicasByPreference } from '../gathering.js';
import {
  type ExportSummary,
  type Part,
  unportableText,
  type WriteChunk,
  writeRdbFile,
} from '../rdb-file.js';
import { Feed } from './feed.js';
import { Merge, MergeError } from './merge.js';

export interface HistoryEvents {
  /** The next whole commands and transactions, if any. `byteLength` may have grown. */
  onBytes(bytes: Buffer): void;
  /** The groups have taken their snapshots. */
  onSnapshots(): void;
  onLoss(reason: string): void;
  onEnd(reason: string): void;
}

const entryBytes = 100;

export class History {
  readonly #server: ExportsOptions;
  readonly #abilities: FollowerAbilities;
  readonly #events: HistoryEvents;
  readonly #feeds = new Map<number, Feed>();
  readonly #stop = new AbortController();
  #merge: Merge | undefined;
  /** Effects that arrive while the snapshots are taken. */
  readonly #early: Parameters<Merge['add']>[] = [];
  #earlyBytes = 0;
  #merged: Buffer[] = [];
  #mergedBytes = 0;
  /** The snapshot has commands, which have to come before all effects. */
  #isHolding = false;

  constructor(server: ExportsOptions, abilities: FollowerAbilities, events: HistoryEvents) {
    this.#server = server;
    this.#abilities = abilities;
    this.#events = events;
  }

  /** The memory of effects that are not in the stream yet. */
  get byteLength(): number {
    return (this.#merge?.byteLength ?? this.#earlyBytes) + this.#mergedBytes;
  }

  /** Writes the snapshot as an RDB file. Rejects with a sentence. `bytesMax`: for the stream. */
  async begin(write: WriteChunk, bytesMax: number): Promise<ExportSummary> {
    const { signal } = this.#stop;
    const { format, isValkey = false, hasModules } = this.#abilities;
    // Only what has expired by a snapshot's own time is left out: a later entry may extend a key.
    const options = { format, nowMs: 0, isOnlyLibraries: false, isForFollower: true } as const;
    const gathering = new Gathering(this.#server, options, signal);
    try {
      await Promise.all(this.#server.view.map.groups.map(({ group }) => this.#openFeed(group)));
      const parts = await gathering.consistent();
      this.#events.onSnapshots();
      this.#isHolding = hasCommands(parts, bytesMax);
      const snapshots = parts.map(({ group, survey: { index, at } }) => {
        if (index === undefined) throw new Error('a server runs a release before 0.11.0');
        if (!this.#feeds.has(group)) throw new Error(`group ${group} is new`);
        return { group, index, at };
      });
      this.#merge = new Merge(snapshots, (bytes) => {
        this.#merged.push(bytes);
        this.#mergedBytes += bytes.length;
      });
      for (const effects of this.#early.splice(0)) this.#add(...effects);
      signal.throwIfAborted();
      const commands: Buffer[] = [];
      const onCommands = (chunk: Buffer): void => void commands.push(Buffer.from(chunk));
      const summary = await writeRdbFile(parts, write, { isValkey, hasModules, onCommands });
      this.#merged = commands.concat(this.#merged);
      this.#isHolding = false;
      this.#flush();
      return summary;
    } catch (error) {
      this.end((error as Error).message);
      throw signal.reason;
    } finally {
      gathering.close();
    }
  }

  /** Calls back between two transactions, when the stream has all writes acknowledged by now. */
  whenCurrent(done: () => void): void {
    const onWritten = (): void => {
      this.#flush();
      done();
    };
    Promise.all([...this.#feeds.values()].map((feed) => feed.confirm())).then(
      () => this.#use((merge) => merge.whenWritten(onWritten)),
      () => {},
    );
  }

  /** Every second. */
  tick(): void {
    this.#use((merge) => merge.tick());
  }

  end(reason: string): void {
    if (this.#stop.signal.aborted) return;
    this.#stop.abort(new Error(reason));
    for (const feed of this.#feeds.values()) feed.close();
    this.#merge = undefined;
    this.#early.length = 0;
    this.#merged = [];
    this.#events.onEnd(reason);
  }

  async #openFeed(group: number): Promise<void> {
    const reasons = new Set<string>();
    for (const replica of replicasByPreference(this.#server, group)) {
      this.#stop.signal.throwIfAborted();
      try {
        const feed = new Feed(await connectTo(this.#server, group, replica), this.#server.timers);
        this.#feeds.set(group, feed);
        if (this.#stop.signal.aborted) feed.close();
        return await feed.open(this.#abilities, {
          onEffects: (entries, bytes) => this.#add(group, entries, bytes),
          onLoss: this.#events.onLoss,
          onClose: (why) => this.end(`group ${group} at server ${replica.serverNumber}: ${why}`),
        });
      } catch (error) {
        reasons.add((error as Error).message);
      }
    }
    throw new Error(`group ${group}: ${[...reasons].join('; ')}`);
  }

  #add(group: number, entries: readonly EntryEffects[], bytes: Buffer): void {
    if (this.#merge !== undefined) return this.#use((merge) => merge.add(group, entries, bytes));
    this.#early.push([group, entries, bytes]);
    this.#earlyBytes += bytes.length + entryBytes * entries.length;
    this.#flush();
  }

  #use(work: (merge: Merge) => void): void {
    if (this.#merge === undefined || this.#stop.signal.aborted) return;
    try {
      work(this.#merge);
      this.#flush();
    } catch (error) {
      if (!(error instanceof MergeError)) throw error;
      this.end(error.message);
    }
  }

  #flush(): void {
    if (!this.#isHolding) this.#mergedBytes = 0;
    this.#events.onBytes(Buffer.concat(this.#isHolding ? [] : this.#merged.splice(0)));
  }
}

/** Throws if they would exceed the limit, after the replica has erased its data. */
function hasCommands(parts: readonly Part[], bytesMax: number): boolean {
  const all = parts.flatMap(({ survey }) => survey.unportable ?? []);
  const byteLength = all.reduce((sum, { commandBytes }) => sum + commandBytes, 0);
  // The other half is for the writes that arrive meanwhile.
  if (bytesMax === 0 || 2 * byteLength <= bytesMax) return all.length > 0;
  throw new Error(
    `${unportableText(all[0]!.name)}, so it is sent as commands. Raise the replica limit of ` +
      `client-output-buffer-limit to ${2 * Math.ceil(byteLength / 2 ** 20)}mb, or set ` +
      'follower-format redis-8.8 for Redis 8.8',
  );
}

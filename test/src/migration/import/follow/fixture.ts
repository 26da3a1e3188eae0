// The two ends of an import without processes: a spool in memory, and Holt's groups.

import { encodeReply, isErrorReply, type Reply } from '../../../../../resp/index.js';
import {
  beyondBudget,
  decodeCommand,
  keySlot,
  type SlotRange,
  takeSlotsArgs,
} from '../../../../../sqlite-sm/index.js';
import { AdminReplyError, type RawReply } from '../../../../../src/cluster/index.js';
import type { Words } from '../../../../../src/migration/import/endpoint.js';
import { Exclusion } from '../../../../../src/migration/import/exclusion.js';
import { type Caller, readGroups } from '../../../../../src/migration/import/follow/groups.js';
import type {
  Position,
  ShardPosition,
} from '../../../../../src/migration/import/follow/position.js';
import {
  StaleKeys,
  type StaleRules,
} from '../../../../../src/migration/import/follow/stale-keys.js';
import { StreamReader } from '../../../../../src/migration/import/follow/stream-reader.js';
import type { Scope } from '../../../../../src/migration/import/follow/translation.js';
import { Writer } from '../../../../../src/migration/import/follow/writer.js';
import { encodeBatch, MachineHarness } from '../../../../sqlite-sm/machine-fixture.js';

export const start: ShardPosition = { replicationId: 'id', offset: 0, db: 0 };

export function onWire(words: Words): Buffer {
  return encodeReply(words, 2);
}

export class MemorySpool {
  replicationId = start.replicationId;
  bytes: Buffer = Buffer.alloc(0);
  /** The most bytes that one read returns. */
  chunkBytes = () => Number.POSITIVE_INFINITY;

  get end(): number {
    return this.bytes.length;
  }

  send(...commands: (string | Words)[]): this {
    const sent = commands.map((each) => onWire(typeof each === 'string' ? each.split(' ') : each));
    this.bytes = Buffer.concat([this.bytes, ...sent]);
    return this;
  }

  read(offset: number, bytesMax: number): Buffer {
    return this.bytes.subarray(offset, offset + Math.min(bytesMax, this.chunkBytes()));
  }

  arrivalMsOf(): number {
    return 1_000_000;
  }
}

export function scopeOf(given: Partial<Scope> = {}): Scope {
  const none = { only: undefined, ownsSlot: undefined, sourceCommands: undefined };
  return { ...none, exclusion: new Exclusion(), note: () => {}, ...given };
}

export function readerOf(
  spool: MemorySpool,
  given: Partial<Scope & StaleRules> = {},
  position = start,
): StreamReader {
  const scope = scopeOf(given);
  const rules = { readsLexRanges: false, namesBytesMax: 1000, ...scope };
  const stale = new StaleKeys(rules, position.offset, position.stale);
  return new StreamReader(spool, scope, position, stale);
}

export class Crash extends Error {}

/**
 * A base port in front of real state machines. It sends the commands of a transaction to their
 * groups one by one, so only the failures that it makes itself are atomic.
 */
export class FakeHolt implements Caller {
  /** A batch with more commands is beyond the budget. */
  commandsMax = Number.POSITIVE_INFINITY;
  /** The importer crashes when it has sent this many further batches, before the last reply. */
  batchesUntilCrash = Number.POSITIVE_INFINITY;
  /** Each request arrives twice, as after a lost connection. */
  repeats = false;
  readonly #groups: MachineHarness[];

  constructor(groupCount: number) {
    const size = 16384 / groupCount;
    this.#groups = Array.from({ length: groupCount }, (_, at) => {
      const group = new MachineHarness();
      group.raiseVersion();
      group.run(...takeSlotsArgs([[at * size, (at + 1) * size - 1] as SlotRange]));
      return group;
    });
  }

  close(): void {
    for (const { machine } of this.#groups) machine.close();
  }

  /** Begins an import, or takes it over. */
  async writer(): Promise<Writer> {
    const names = { source: 'redis://source', databases: 'all', copy: 'copy', layout: '' };
    const first: Position = { ...names, phase: 'following', shards: [start] };
    return Writer.open(this, await readGroups(this), first);
  }

  /** A command whose first argument is its key. */
  ask(line: string) {
    const words = line.split(' ');
    return this.#groupOf(words[1]!).run(...words);
  }

  async callAll(commands: readonly Words[]): Promise<RawReply[]> {
    const parts = commands.filter(([, name]) => name === 'IMPORT-APPLY');
    let count = 0;
    for (const records of parts.map((words) => words[5] as Buffer)) {
      for (let at = 0; at < records.length; count++) at = decodeCommand(records, at).end;
    }
    if (count > this.commandsMax) throw new AdminReplyError(beyondBudget.text);
    if (this.repeats) this.#run(commands);
    const replies = this.#run(commands);
    if (parts.length > 0 && --this.batchesUntilCrash === 0) throw new Crash();
    const error = replies.find(isErrorReply);
    if (error !== undefined) throw new AdminReplyError(error.text);
    return replies as RawReply[];
  }

  #run(commands: readonly Words[]): Reply[] {
    let db = 0;
    return commands.map(([first, name, ...args]) => {
      if (first === 'SELECT') db = Number(name);
      if (first !== 'HOLT') return Buffer.from('OK');
      const group = this.#groupOf(args[name === 'IMPORT-APPLY' ? 4 : 0]!);
      const words = [`holt|${String(name).toLowerCase()}`, '', ...args].map((it) =>
        Buffer.from(it),
      );
      let result: Reply = null;
      const reply = (_: number, given: Reply) => {
        result = given;
      };
      group.machine.apply(group.entry(encodeBatch([words], { db })), { reply });
      return result;
    });
  }

  #groupOf(key: string | Buffer): MachineHarness {
    return this.#groups[Math.floor((keySlot(Buffer.from(key)) * this.#groups.length) / 16384)]!;
  }
}

/** Writes the rest of the stream, from the position in Holt. */
export async function applyStream(
  writer: Writer,
  spool: MemorySpool,
  given: Partial<Scope & StaleRules> = {},
): Promise<void> {
  for (const reader = readerOf(spool, given, writer.position.shards[0]); reader.hasMore;) {
    const { transactions, positionAfter } = reader.read();
    if (transactions.length === 0) continue;
    await writer.write(transactions, (at) => ({ ...writer.position, shards: [positionAfter(at)] }));
  }
  await writer.flush();
}

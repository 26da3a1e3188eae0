// Streams with short segments, so that little data has many cold ones.

import { ColdMiss } from '../../../sqlite-sm/base/cold-data.js';
import { needsNewerStamp, SlicedRead, type SqliteStateMachine } from '../../../sqlite-sm/index.js';
import { segmentLimits } from '../../../sqlite-sm/keyspace/containers/segment-cache.js';
import {
  removeDirectories,
  type SeededRandom,
  type ShownReply,
  show,
  toBuffer,
} from '../machine-fixture.js';
import { NewerCommands, templates } from '../newer-commands.js';

export function useShortSegments(): void {
  const usual = { ...segmentLimits };
  beforeEach(() => Object.assign(segmentLimits, { pageBytes: 2048, borrowedBytes: 8192 }));
  afterEach(() => {
    Object.assign(segmentLimits, usual);
    removeDirectories();
  });
}

/** Adds entries of about 100 bytes, with the ids from `first` to `last`. */
export function fill(key: string, first: number, last: number): string[] {
  const script = `for i = ARGV[1], ARGV[2] do
    redis.pcall('XADD', KEYS[1], i, 'f', i .. string.rep('.', 90)) end`;
  return ['EVAL', script, '1', key, String(first), String(last)];
}

/** A read that waits for fetches. `advance` is called until each is done. */
export function readFetching(
  machine: SqliteStateMachine,
  args: readonly string[],
  nowMs: number,
  advance: () => void,
): { reply: ShownReply; fetches: number } {
  const { cold, reader } = machine;
  const releases: (() => void)[] = [];
  let sliced: SlicedRead | undefined;
  for (;;) {
    const result = cold.attempt(() =>
      sliced ? reader.readSlice(0, sliced, nowMs) : reader.read(0, args.map(toBuffer), nowMs),
    );
    if (result instanceof ColdMiss) {
      let isDone = false;
      releases.push(cold.fetch(result.needed, () => (isDone = true)));
      while (!isDone) advance();
    } else if (result instanceof SlicedRead) sliced = result;
    else if (result !== undefined) {
      for (const release of releases) release();
      return { reply: result === needsNewerStamp ? null : show(result), fetches: releases.length };
    }
  }
}

const more = [
  'XDEL $key $id $id? $id? $id?',
  'XDEL $key $id',
  'XRANGE $key -|$id +|$id COUNT_3|COUNT_100?',
  'XREVRANGE $key +|$id -|$id COUNT_3|COUNT_100?',
  'XREAD COUNT 1|50 STREAMS $key $id|+|0',
  'XREADGROUP GROUP g|h c|d CLAIM_0? COUNT 1|40|300 STREAMS $key >|$id',
  'XAUTOCLAIM $key g|h c 0 $id COUNT 20',
  'XCLAIM $key g|h d 0 $id $id FORCE',
  'XGROUP CREATECONSUMER $key g e',
  'XINFO STREAM_$key|STREAM_$key_FULL|GROUPS_$key|CONSUMERS_$key_g',
  'XTRIM $key MAXLEN ~? 300|700 $policy?',
  'XSETID $key $id',
  'XIDMPRECORD $key r $value $id',
  'XCFGSET $key IDMP-MAXSIZE 3',
  'XLEN|DUMP $key',
  'COPY $key $key REPLACE',
];
const rare = [
  'DEL $key',
  'RENAME $key $key',
  'XTRIM $key MAXLEN 0',
  'PEXPIRE $key 100000000',
  'PERSIST $key',
];
export const runsAll = `local replies = {}
  for at, args in ipairs(cjson.decode(ARGV[1])) do replies[at] = redis.pcall(unpack(args)) end
  if ARGV[2] == '0' then error('undone') end
  return replies`;

/** All commands on streams of some hundred entries, also in scripts that fail. */
export class LongStreamCommands {
  readonly #random: SeededRandom;
  readonly #keys: readonly string[];
  readonly #templates = new NewerCommands();
  #lastId = 0;

  constructor(random: SeededRandom, keys: readonly string[]) {
    this.#random = random;
    this.#keys = keys;
  }

  next(): string[] {
    const random = this.#random;
    const keys = this.#keys;
    if (random.below(12) === 0) {
      const first = this.#lastId + 1;
      this.#lastId += random.pick([5, 30, 250]);
      return fill(random.pick(keys), first, this.#lastId);
    }
    if (random.below(6) > 0) return this.#single();
    const commands = JSON.stringify(Array.from({ length: 12 }, () => this.#single()));
    return ['EVAL', runsAll, String(keys.length), ...keys, commands, String(random.below(2))];
  }

  #single(): string[] {
    const random = this.#random;
    const from = random.below(150) === 0 ? rare : random.pick([templates.streams, more]);
    const args = this.#templates.next(random, from, this.#keys);
    // The templates are for short streams.
    return args.map((word, at) => {
      if (args[at - 1] === 'MAXLEN' && /^[29]$/.test(word)) return String(400 + random.below(400));
      if (word === 'v') return 'v'.repeat(random.pick([1, 100, 100, 3000]));
      if (!word.startsWith('9000000000000-')) return word;
      if (args[at + 1] === 'f') return String(++this.#lastId);
      const back =
        args[at - 1] === 'MINID'
          ? 600 + random.below(600)
          : random.below(random.pick([3, 100, 900]));
      return String(Math.max(0, this.#lastId - back));
    });
  }
}

// Predicts which cold entries a command will read, so that they are fetched before it is applied.
//
// Nothing is read here, so a rank inside a cold segment is only known roughly. A wrong prediction
// costs a needless fetch or a blocking read, and changes no result.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../../../base/cold-data.js';
import { parseInteger } from '../../../base/integers.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import type { Stream } from '../stream.js';
import type { Pending } from '../stream-groups.js';
import { idAfter, idMax, idMin, parseId, type StreamId } from '../stream-ids.js';
import type { StreamPages } from '../stream-pages.js';
import { parseEnd, parseStart } from './arguments.js';
import { attemptsFactor, parseAutoclaim } from './pending.js';
import { parseReading } from './reading.js';
import { countTrimmed, entriesPerNode, parseTrimOptions } from './trimming.js';

/** A command reads further entries while it is applied. */
const idsMax = 10_000;
/** How many entries fit into MAXSIZE is unknown until they are read. So many are fetched. */
const sizedEntries = 128;
/** For commands that were predicted earlier, and that come first. */
const marginBytes = 256 * 1024;
/** Stands for XADD among the numbers of groups. */
const appends = 0;

/** By group: the entries that the commands predicted since the last change are going to take. */
const predicted = new WeakMap<
  StreamPages,
  { readonly command: number; readonly counts: Map<number, number> }
>();

type Ranks = readonly [first: number, end: number];

interface Question {
  readonly stream: Stream;
  readonly pages: StreamPages;
  readonly args: readonly Buffer[];
  readonly key: Buffer;
}

/** `args` are not validated yet. `key` is the name of the stream. */
export function* coldEntries(
  stream: Stream,
  args: readonly Buffer[],
  key: Buffer,
): Generator<ColdData> {
  const { pages } = stream;
  if (pages === undefined) return;
  for (const [first, end] of ranksOf({ stream, pages, args, key }))
    yield* pages.coldData(first, end);
}

/** Returns `count` plus the counts of the commands before it, and a margin. */
function accumulate({ stream, pages }: Question, group: number, count: number): number {
  const command = stream.data.owner.undo.commandNumber;
  if (predicted.get(pages)?.command !== command)
    predicted.set(pages, { command, counts: new Map() });
  const { counts } = predicted.get(pages)!;
  const sum = (counts.get(group) ?? 0) + count;
  counts.set(group, sum);
  return sum + Math.ceil((marginBytes * pages.length) / pages.byteLength);
}

function ranksOf(question: Question): Iterable<Ranks> {
  const { pages, args } = question;
  const name = args[0]!.toString('latin1').toLowerCase();
  switch (name) {
    case 'xadd':
    case 'xtrim':
      return ofTrim(question, name === 'xadd');
    case 'xrange':
    case 'xrevrange':
      return ofRange(question, name === 'xrevrange');
    case 'xread':
    case 'xreadgroup':
      return ofRead(question, name === 'xreadgroup');
    case 'xautoclaim':
      return ofAutoclaim(question);
    case 'xackdel':
    case 'xclaim':
    case 'xdel':
    case 'xdelex':
    case 'xidmprecord':
    case 'xnack':
      return ofIds(
        pages,
        args.slice(2, idsMax).flatMap((text) => parseId(text) ?? []),
      );
    case 'xinfo':
      return args.length > 2 && isWord(args[1]!, 'stream')
        ? [[0, countOf(args[5], 10)], ofLast(pages)]
        : [];
    case 'xsetid':
      return [ofLast(pages)];
    case 'dump':
      return [[0, pages.length]];
    default:
      return [];
  }
}

function ofTrim(question: Question, isAdd: boolean): Ranks[] {
  const { stream, pages, args } = question;
  const options = parseTrimOptions(args, isAdd, true);
  if ('kind' in options || options.trimming === undefined) return [];
  const { trimming } = options;
  const { threshold } = trimming;
  const length = pages.length + Number(isAdd);
  const excesses =
    'id' in threshold ? pages.estimateRank(threshold.id) : [Math.max(0, length - threshold.length)];
  const head = { length, firstNodeGaps: stream.firstNodeGaps };
  // XTRIM learns the size of a node from the newest entry, which may be cold.
  const perNode = isAdd ? entriesPerNode(args.slice(options.end + 1)) : undefined;
  const least = countTrimmed(head, trimming, excesses[0]!, perNode);
  const most = countTrimmed(head, trimming, excesses.at(-1)!, perNode ?? 1);
  const ofThreshold = 'id' in threshold ? ofIds(pages, [threshold.id]) : [];
  if (excesses.at(-1) === 0) return ofThreshold;
  const readsAll = trimming.policy !== 'keepref' && stream.groups.count > 0;
  const end = most + (isAdd || readsAll ? accumulate(question, appends, 1) : 1);
  const ofNewest = !isAdd && trimming.isApproximate ? [ofLast(pages)] : [];
  return [...ofThreshold, ...ofNewest, [readsAll ? 0 : least, end]];
}

function ofRange({ pages, args }: Question, isBackwards: boolean): Ranks[] {
  if (args.length < 4) return [];
  const from = parseStart(args[isBackwards ? 3 : 2]!);
  const to = parseEnd(args[isBackwards ? 2 : 3]!);
  if (typeof from !== 'string' || typeof to !== 'string') return [];
  const count = countOf(args[5], Infinity);
  const [first, firstMax] = pages.estimateRank(from);
  const [endMin, end] = pages.estimateRank(idAfter(to) ?? idMax);
  const entries: Ranks = isBackwards
    ? [Math.max(first, endMin - count), end]
    : [first, Math.min(end, firstMax + count)];
  return [...ofIds(pages, [from, to]), entries];
}

function* ofRead(question: Question, isOfGroup: boolean): Generator<Ranks> {
  const { stream, pages, args, key } = question;
  const reading = parseReading(args, isOfGroup);
  if ('kind' in reading) return;
  const { names, idTexts, maxCount, maxSize } = reading;
  const limit = Math.min(
    reading.limit,
    maxCount,
    Number.isFinite(maxSize) ? sizedEntries : Infinity,
  );
  const { groups } = stream;
  const group = reading.group && groups.find(reading.group);
  if (isOfGroup && group === undefined) return;
  for (const [at, text] of idTexts.entries()) {
    if (!names[at]!.equals(key)) continue;
    const id = parseId(text);
    if (group === undefined) {
      if (id !== undefined) yield behind(pages, id, limit);
      else if (isWord(text, '+')) yield ofLast(pages);
    } else if (id === undefined) {
      if (reading.claimMs !== undefined)
        yield* ofIds(pages, groups.likelyClaims(group, Math.min(limit, idsMax)));
      yield behind(pages, group.lastId, accumulate(question, group.number, limit));
    } else {
      const consumer = groups.findConsumer(group, reading.consumer!);
      if (consumer === undefined) continue;
      yield* ofPending(pages, groups.pendingFrom(group, consumer, id, Math.min(limit + 1, idsMax)));
    }
  }
}

function ofAutoclaim({ stream: { groups }, pages, args }: Question): Ranks[] {
  if (args.length < 6) return [];
  const options = parseAutoclaim(args);
  const group = groups.find(args[2]!);
  if ('kind' in options || group === undefined) return [];
  const count = options.count * (options.idleMs > 0 ? attemptsFactor : 1);
  return ofPending(
    pages,
    groups.pendingFrom(group, undefined, options.start, Math.min(count, idsMax)),
  );
}

function ofPending(pages: StreamPages, pending: Iterable<Pending>): Ranks[] {
  return ofIds(
    pages,
    Array.from(pending, ({ id }) => id),
  );
}

function ofIds(pages: StreamPages, ids: readonly StreamId[]): Ranks[] {
  const { firstId = idMin } = pages;
  return ids
    .filter((id) => id >= firstId)
    .map((id) => {
      const [rank] = pages.estimateRank(id);
      return [rank, rank + 1];
    });
}

function behind(pages: StreamPages, id: StreamId, count: number): Ranks {
  const [least, most] = pages.estimateRank(`${id}\0`);
  return [least, most + count];
}

function ofLast({ length }: StreamPages): Ranks {
  return [length - 1, length];
}

function countOf(text: Buffer | undefined, usual: number): number {
  return Number((text && parseInteger(text)) ?? usual);
}

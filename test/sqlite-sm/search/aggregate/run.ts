// An aggregation from its arguments to its reply, over documents that are given for each group.

import type { Reply } from '../../../../resp/index.js';
import { finish } from '../../../../sqlite-sm/base/work.js';
import { GroupPart } from '../../../../sqlite-sm/search/aggregate/group-part.js';
import { mergeParts } from '../../../../sqlite-sm/search/aggregate/merge.js';
import type { PackedRows } from '../../../../sqlite-sm/search/aggregate/packed-rows.js';
import { aggregateReply } from '../../../../sqlite-sm/search/aggregate/reply.js';
import {
  type AggregateRequest,
  parseAggregate,
} from '../../../../sqlite-sm/search/aggregate/request.js';
import type { Document } from '../../../../sqlite-sm/search/base/document.js';
import type { IndexDefinition } from '../../../../sqlite-sm/search/schema/definition.js';
import { decoded } from '../decoded.js';
import { hashIndex } from './documents.js';

export type Groups = readonly (readonly Document[])[];
export type Shown = string | null | Shown[] | { [name: string]: Shown };

/** The arguments are separated by blanks. */
export function requestOf(line: string): AggregateRequest {
  return parseAggregate(['FT.AGGREGATE', 'index', '*', ...(line.match(/[^ ]+/g) ?? [])], 2);
}

export function partOf(part: GroupPart, documents: readonly Document[]): Buffer[] {
  documents.every((each) =>
    part.add(each.key, 1, [], part.needsDocuments ? part.load(each) : undefined),
  );
  return finish(part.finish());
}

export function merged(line: string, groups: Groups, index: IndexDefinition = hashIndex) {
  const request = requestOf(line);
  const parts = groups.map((documents) => partOf(new GroupPart(request, index, []), documents));
  return finish(mergeParts(request, parts, undefined));
}

/** The total, and then the rows. */
export function aggregate(line: string, groups: Groups, index?: IndexDefinition): unknown[] {
  const { total, rows } = merged(line, groups, index);
  return [total, ...shownRows(rows)];
}

export function shownRows(rows: PackedRows): Shown[] {
  const [, ...all] = decoded(finish(aggregateReply(0, rows, 2))) as Reply[][];
  return all.map((row) => {
    const names = row.filter((_, at) => at % 2 === 0);
    return Object.fromEntries(names.map((name, at) => [shown(name), shown(row[2 * at + 1]!)]));
  });
}

function shown(reply: Reply): Shown {
  if (Array.isArray(reply)) return reply.map(shown);
  return reply === null ? null : (reply as Buffer).toString('latin1');
}

/** Each of `count` groups gets its documents in reverse order. */
export function dealt(documents: readonly Document[], count: number): Document[][] {
  return Array.from({ length: count }, (_, group) =>
    documents.filter((_, at) => at % count === group).reverse(),
  );
}

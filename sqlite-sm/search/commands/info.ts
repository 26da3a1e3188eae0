// FT.INFO. Some clients read its reply by position, so it has all of Redis' fields in their order,
// with 0 for what Holt does not have. https://redis.io/docs/latest/commands/ft.info/

import { double, mapReply, type Reply, simpleString } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import type { CatalogEntry } from '../../keyspace/group-state/index-catalog.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import type { Indexer } from '../indexing/indexer.js';
import { firstDocuments } from '../matching/document-sets.js';
import { type IndexView, mayHide, visible } from '../matching/visibility.js';
import type { IndexDefinition } from '../schema/definition.js';
import { describeIndex, describeStopWords } from '../schema/description.js';
import type { ContentsCall } from './call.js';

const noSizes = {
  documents: 0,
  failures: 0,
  terms: 0,
  records: 0,
  postingBytes: 0,
  vectorBytes: 0,
  tokenBytes: 0,
  documentBytes: 0,
  numberBytes: 0,
  bytes: 0,
};

type Sizes = typeof noSizes;

/** As JSON. */
interface InfoPart {
  readonly entry: CatalogEntry;
  readonly sizes: Sizes;
  readonly failure: Indexer['contents']['lastFailure'];
}

export function infoCall([, index]: readonly Bytes[]): ContentsCall {
  return {
    kind: 'contents',
    index: index!,
    plan: (entry, indexer) => ({ begin: () => (view) => partOf(entry, indexer, view) }),
    *merge(given) {
      const parts = given.map((part) => JSON.parse(String(part)) as InfoPart);
      const sizes = { ...noSizes };
      for (const name of Object.keys(sizes) as (keyof Sizes)[]) {
        for (const part of parts) sizes[name] += part.sizes[name];
      }
      yield;
      return replyOf(parts[0]!.entry, sizes, parts.find((part) => part.failure)?.failure);
    },
  };
}

function* partOf(entry: CatalogEntry, { contents }: Indexer, view: IndexView): Work<Reply> {
  const { segments, lastCount, indexedCount, failedCount } = view.contents;
  const sizes = { ...noSizes, failures: failedCount, bytes: contents.byteLength };
  sizes.vectorBytes = contents.graphs.byteLength;
  const isCounted = segments.every((segment) => !mayHide(view, segment));
  if (isCounted) sizes.documents = indexedCount;
  for (const segment of segments) {
    const { documents, dictionary, postings, tokens } = segment;
    const count = segment === segments.at(-1) ? lastCount : documents.count;
    if (!isCounted) sizes.documents += visible(view, segment, firstDocuments(count)).length;
    sizes.terms += dictionary.terms.count;
    sizes.records += postings.count;
    sizes.postingBytes += dictionary.byteLength + postings.byteLength + segment.bounds.byteLength;
    sizes.tokenBytes += tokens.byteLength;
    sizes.documentBytes += documents.byteLength;
    for (const column of segment.vectors.values()) sizes.vectorBytes += column.byteLength;
    for (const column of segment.numbers.values()) sizes.numberBytes += column.byteLength;
    yield;
  }
  const failure = failedCount > 0 ? contents.lastFailure : undefined;
  return JSON.stringify({ entry, sizes, failure } satisfies InfoPart);
}

function replyOf(entry: CatalogEntry, sizes: Sizes, failure: InfoPart['failure']): Reply {
  const definition = JSON.parse(entry.definition) as IndexDefinition;
  const megabytes = (bytes: number): Reply => double(bytes / 2 ** 20);
  const zeros = (names: string): Reply => named(names.split(' ').map((name) => [name, 0]));
  return named([
    ...describeIndex(entry.name, definition),
    ['num_docs', sizes.documents],
    ['max_doc_id', sizes.documents],
    ['num_terms', sizes.terms],
    ['num_records', sizes.records],
    ['inverted_sz_mb', megabytes(sizes.postingBytes)],
    ['vector_index_sz_mb', megabytes(sizes.vectorBytes)],
    ['total_inverted_index_blocks', sizes.terms],
    ['offset_vectors_sz_mb', megabytes(sizes.tokenBytes)],
    ['doc_table_size_mb', megabytes(sizes.documentBytes)],
    ['sortable_values_size_mb', megabytes(sizes.numberBytes)],
    ['key_table_size_mb', megabytes(0)],
    ['records_per_doc_avg', double(sizes.records / (sizes.documents || 1))],
    ['bytes_per_record_avg', double(sizes.postingBytes / (sizes.records || 1))],
    ['offsets_per_term_avg', double(0)],
    ['offset_bits_per_record_avg', double(0)],
    ['hash_indexing_failures', sizes.failures],
    // It has waited for the backfill.
    ['indexing', 0],
    ['percent_indexed', double(1)],
    [
      'gc_stats',
      zeros(
        'bytes_collected total_ms_run total_cycles average_cycle_time_ms last_run_time_ms ' +
          'gc_numeric_trees_missed gc_blocks_denied',
      ),
    ],
    ['cursor_stats', zeros('global_idle global_total index_capacity index_total')],
    ...describeStopWords(definition),
    ['total_index_memory_sz_mb', megabytes(sizes.bytes)],
    ['tag_overhead_sz_mb', megabytes(0)],
    ['text_overhead_sz_mb', megabytes(0)],
    ['geoshapes_sz_mb', megabytes(0)],
    ['total_indexing_time', double(0)],
    ['number_of_uses', 0],
    ['cleaning', 0],
    [
      'Index Errors',
      named([
        ['indexing failures', sizes.failures],
        ['last indexing error', failure?.reason ?? 'N/A'],
        ['last indexing error key', bufferOf(failure?.key ?? 'N/A')],
      ]),
    ],
    ['word_rules', definition.hasUnicodeWords ? 'unicode' : 'redis'],
  ]);
}

function named(pairs: readonly (readonly [string, Reply])[]): Reply {
  return mapReply(pairs.map(([name, value]) => [simpleString(name), value]));
}

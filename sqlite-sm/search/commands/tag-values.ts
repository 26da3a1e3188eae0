// FT.TAGVALS: the tags that documents have in a field.

import type { Buffer } from 'node:buffer';
import { type Reply, setReply } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { seek } from '../base/positions.js';
import { sortInSlices } from '../base/sorting.js';
import { spaces } from '../contents/dictionary.js';
import { type IndexView, visible } from '../matching/visibility.js';
import { affixPattern } from '../query/patterns.js';
import type { ContentsCall } from './call.js';

const anyTag = affixPattern('', false, true);
const tagsMax = 100_000;
const tagBytesMax = 16 * 1024 * 1024;

export function tagValuesCall([, index, name]: readonly Bytes[]): ContentsCall {
  return {
    kind: 'contents',
    index: index!,
    plan(_, { definition: { fields } }) {
      const field = fields.findIndex((each) => each.name === name);
      if (field < 0) throw new SearchError('No such field');
      if (fields[field]!.type !== 'TAG') throw new SearchError('Not a tag field');
      return { begin: () => (view) => partOf(view, field) };
    },
    *merge(parts) {
      const tags = new Tags();
      for (const [, ...ofGroup] of parts as readonly [number, ...Buffer[]][]) {
        for (const tag of ofGroup) {
          tags.add(tag.toString('latin1'));
          yield;
        }
      }
      return setReply(yield* tags.sorted());
    },
  };
}

function* partOf(view: IndexView, field: number): Work<Reply> {
  const { segments, lastCount } = view.contents;
  const tags = new Tags();
  for (const segment of segments) {
    const count = segment === segments.at(-1) ? lastCount : segment.documents.count;
    for (const term of yield* segment.dictionary.select(spaces.tag(field), anyTag)) {
      const { documents, starts, lengths } = segment.postings;
      // A tag of the document that is being indexed has no postings yet.
      const start = starts[term] ?? 0;
      const end = seek(documents, start, start + (lengths[term] ?? 0), count);
      const found = visible(view, segment, documents.subarray(start, end));
      if (found.length > 0) tags.add(segment.dictionary.terms.at(term));
      yield;
    }
  }
  return [0, ...(yield* tags.sorted())];
}

class Tags {
  readonly #tags = new Set<Bytes>();
  #bytes = 0;

  add(tag: Bytes): void {
    if (!this.#tags.has(tag)) this.#bytes += tag.length;
    if (this.#tags.add(tag).size <= tagsMax && this.#bytes <= tagBytesMax) return;
    throw new SearchError(`There are more than ${tagsMax} tags or 16 MiB. Use FT.AGGREGATE`);
  }

  *sorted(): Work<Buffer[]> {
    const sorted: Buffer[] = [];
    for (const tag of yield* sortInSlices([...this.#tags], (a, b) => (a < b ? -1 : 1))) {
      if (sorted.push(bufferOf(tag)) % 1024 === 0) yield;
    }
    return sorted;
  }
}

// FT.DICTDUMP and FT.SYNDUMP. A part has a line for each word, and one for each synonym's group.

import type { Reply } from '../../../resp/internal.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import { EncodedElements } from '../base/encoded-elements.js';
import type { CatalogCall } from './call.js';

export function dictionaryCall([, name]: readonly Bytes[]): CatalogCall {
  return {
    kind: 'catalog',
    index: undefined,
    answer() {
      return partOf(this.group!.dictionaryOf(name!)?.words);
    },
    *merge([part], protocol) {
      const words = new EncodedElements(protocol);
      for (const word of linesOf(part!)) {
        words.add(bufferOf(word));
        yield;
      }
      return words.reply('set');
    },
  };
}

export function synonymsCall([, index]: readonly Bytes[]): CatalogCall {
  return {
    kind: 'catalog',
    index,
    answer() {
      return partOf(this.group!.synonyms?.list.words);
    },
    *merge([part], protocol) {
      const lines = linesOf(part!);
      const pairs = new EncodedElements(protocol);
      for (let next = lines.next().value; next !== undefined;) {
        const word: Bytes = next;
        const groups: Reply[] = [];
        for (; next === word; next = lines.next().value) {
          groups.push(bufferOf(lines.next().value!));
          yield;
        }
        pairs.add(bufferOf(word));
        pairs.add(groups);
      }
      return pairs.reply('map');
    },
  };
}

function partOf(words: readonly Bytes[] = []): Reply {
  return words.join('\n');
}

function* linesOf(part: Reply): Generator<Bytes, undefined> {
  for (const [line] of String(part).matchAll(/[^\n]+/g)) yield line;
}

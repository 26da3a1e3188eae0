// FT.DICTDUMP and FT.SYNDUMP. A part is the JSON of the list's words.

import type { Reply } from '../../../resp/internal.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import { EncodedElements } from '../base/encoded-elements.js';
import { readMembership } from '../text/synonyms.js';
import type { CatalogCall } from './call.js';

export function dictionaryCall([, name]: readonly Bytes[]): CatalogCall {
  return {
    kind: 'catalog',
    index: undefined,
    answer() {
      return JSON.stringify(this.group!.dictionaryOf(name!)?.words ?? []);
    },
    *merge([part], protocol) {
      const words = new EncodedElements(protocol);
      for (const word of wordsOf(part!)) {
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
      return JSON.stringify(this.group!.synonyms?.list.words ?? []);
    },
    *merge([part], protocol) {
      const items = wordsOf(part!);
      const pairs = new EncodedElements(protocol);
      let groups: Reply[] = [];
      for (const [at, item] of items.entries()) {
        const [word, group] = readMembership(item);
        groups.push(bufferOf(group));
        yield;
        if (at + 1 < items.length && readMembership(items[at + 1]!)[0] === word) continue;
        pairs.add(bufferOf(word));
        pairs.add(groups);
        groups = [];
      }
      return pairs.reply('map');
    },
  };
}

function wordsOf(part: Reply): Bytes[] {
  return JSON.parse(String(part)) as Bytes[];
}

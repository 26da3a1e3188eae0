// The suggestion dictionary type. docs/suggestions.md is its manual.

import { Buffer } from 'node:buffer';
import { doubleText } from '../../../resp/internal.js';
import { parseDouble } from '../../base/doubles.js';
import { featureVersions } from '../../base/versions.js';
import type { CollectionDefinition } from '../definition.js';
import { unorderedParts } from '../shared/compared-parts.js';
import { collectionOf, restore, rewrite } from '../shared/effects.js';
import { pagesOf, type Words } from '../shared/rebuild.js';
import { changingCommands } from './commands/changing.js';
import { readingCommands } from './commands/reading.js';
import { type Dictionary, dictionaryType } from './dictionary.js';
import { dumpDictionary, exportDictionaries, loadDictionary } from './rdb.js';
import { isValidText, textOf, weightOf } from './rows.js';

function addition(key: Buffer, text: Buffer, weight: number, payload: Buffer): Words {
  const option = payload.length > 0 ? ['PAYLOAD', payload] : [];
  return ['FT.SUGADD', key, text, doubleText(weight), ...option];
}

/** RediSearch may keep an empty dictionary, and lose a payload that an update does not repeat. */
const putSuggestion = rewrite(({ keyspace, keys, args }, key) => {
  const dictionary = collectionOf(keyspace, keys[0]!) as Dictionary | undefined;
  if (dictionary === undefined) return ['DEL', key];
  const found = dictionary.peek(args[2]!);
  return found === undefined ? args : addition(key, args[2]!, found.weight, found.payload);
});

export const suggestionsDefinition: CollectionDefinition<Dictionary> = {
  type: dictionaryType,
  module: { name: 'search', version: 80_600, applyVersion: featureVersions.suggestions },
  commands: [...changingCommands, ...readingCommands],
  applyVersionOf: () => featureVersions.suggestions,
  rdbTypes: [],
  load: loadDictionary,
  dump: dumpDictionary,
  exporter: exportDictionaries,
  // The details are not times, so none has expired.
  comparedParts: (dictionary) => unorderedParts(dictionary, Number.NEGATIVE_INFINITY),
  // RediSearch may ignore these, or store a changed string.
  dependsOnServer: (name, [, , text, score]) =>
    !isValidText(text!) || (name === 'ft.sugadd' && !parseDouble(score!)),
  rebuild(load) {
    const dictionary = load();
    return {
      lengthCommand: 'FT.SUGLEN',
      length: dictionary.count,
      *elements(key) {
        for (const page of pagesOf(dictionary)) {
          yield page.map(({ name, value, detail }) =>
            addition(key, textOf(name) as Buffer, weightOf(detail!), value!),
          );
        }
      },
      fieldTimes: () => [],
    };
  },
  digestNumber: 5,
  addToDigest(digest, { name, value, detail }) {
    digest.xor(Buffer.concat([Buffer.from(`${detail} ${name.length} `), name, value!]));
    return true;
  },
  verbatimWrites: '',
  effectRules: { 'ft.sugadd ft.sugdel': putSuggestion },
  replicate: (log, key, dictionary) =>
    restore(log, key, (writer) => dumpDictionary(writer, dictionary)),
};

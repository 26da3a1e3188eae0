// Parses the commands that read indexes. Those that read only the catalog are here too.

import type { Buffer } from 'node:buffer';
import { mapReply, type Reply, setReply } from '../../../resp/internal.js';
import type { CatalogEntry } from '../../keyspace/group-state/index-catalog.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { argumentsOfDefinition } from '../schema/from-definition.js';
import { aggregateCall } from './aggregate.js';
import type { Call, CatalogCall } from './call.js';
import { explainCall } from './explain.js';
import { getCall } from './get.js';
import { hybridCall } from './hybrid.js';
import { infoCall } from './info.js';
import { profileCall } from './profile.js';
import { searchCall } from './search.js';
import { spellingCall } from './spelling.js';
import { tagValuesCall } from './tag-values.js';
import { dictionaryCall, synonymsCall } from './word-lists.js';

/**
 * With the name of an index: answers with the JSON of its `CatalogEntry`. Only for coordinators.
 */
export const entryCallName = 'entry';

/** They are converted and parsed without a pause. */
const argumentsMax = 16_384;
const argumentBytesMax = 4 * 1024 * 1024;

const parsers = new Map<string, (args: readonly Bytes[], dialect: number) => Call>([
  ['ft.search', searchCall],
  ['ft.aggregate', aggregateCall],
  ['ft.hybrid', hybridCall],
  ['ft.get', (args) => getCall(args, false)],
  ['ft.mget', (args) => getCall(args, true)],
  ['ft.profile', profileCall],
  ['ft.spellcheck', spellingCall],
  ['ft.syndump', synonymsCall],
  ['ft.dictdump', dictionaryCall],
  ['ft.info', infoCall],
  ['ft.tagvals', tagValuesCall],
  ['ft.explain', (args, dialect) => explainCall(args, dialect, false)],
  ['ft.explaincli', (args, dialect) => explainCall(args, dialect, true)],
  [
    'ft._list',
    () => catalogCall(undefined, (all) => setReply(all.map(({ name }) => bufferOf(name)))),
  ],
  ['ft._definition', ([, index]) => catalogCall(index, ([entry]) => definitionReply(entry!))],
  [entryCallName, ([, index]) => catalogCall(index, ([entry]) => JSON.stringify(entry))],
]);

/** The number of arguments fits the command. Throws `SearchError`. */
export function parseCall(args: readonly Buffer[], dialect: number): Call {
  const texts = bytesOfArguments(args);
  const parse = parsers.get(texts[0]!.toLowerCase());
  if (parse === undefined) throw new SearchError('ERR A group does not know this search command');
  return parse(texts, dialect);
}

export function bytesOfArguments(args: readonly Buffer[]): Bytes[] {
  const isShort = args.length <= argumentsMax;
  if (!isShort || args.reduce((sum, { length }) => sum + length, 0) > argumentBytesMax) {
    throw new SearchError(`A search command can have at most ${argumentsMax} arguments and 4 MiB`);
  }
  return args.map((arg) => arg.toString('latin1'));
}

function definitionReply({ definition, aliases }: CatalogEntry): Reply {
  return mapReply([
    ['arguments', argumentsOfDefinition(JSON.parse(definition)).map(bufferOf)],
    ['aliases', aliases.map(bufferOf)],
  ]);
}

function catalogCall(index: Bytes | undefined, answer: CatalogCall['answer']): Call {
  return {
    kind: 'catalog',
    index,
    answer,
    *merge([part]) {
      yield;
      return part!;
    },
  };
}

// The vector set type. docs/vector-sets.md is its manual.

import { Buffer } from 'node:buffer';
import type { Element } from '../../base/element.js';
import { featureVersions } from '../../base/versions.js';
import type { CollectionDefinition } from '../definition.js';
import type { Digest } from '../shared/digest.js';
import { restore, unchanged } from '../shared/effects.js';
import { type Piece, pagesOf } from '../shared/rebuild.js';
import { changingCommands } from './commands/changing.js';
import { readingCommands } from './commands/reading.js';
import { searchingCommands } from './commands/searching.js';
import { dumpForReplica, dumpWithinBudget, exportVectorSets, loadVectorSet } from './rdb.js';
import { defaultEf, dumpedHeader, headerName, nameOf, readHeader, writeHeader } from './shape.js';
import { type VectorSet, vectorSetType } from './vector-set.js';

/** What DUMP keeps of a row. */
function partOf({ name, value }: Element): Buffer {
  const kept = headerName.equals(name) ? dumpedHeader(readHeader(value as Buffer)) : value!;
  return Buffer.concat([Buffer.from(`${name.length} `), name, kept]);
}

function addToDigest(digest: Digest, row: Element): true {
  digest.xor(partOf(row));
  return true;
}

function comparedParts(set: VectorSet): Buffer[] {
  const parts: Buffer[] = [];
  set.walk(0, (row) => parts.push(partOf(row)) > 0);
  return parts.sort(Buffer.compare);
}

function* chunksOf(set: VectorSet, key: Buffer): Generator<Piece, void, void> {
  const header = writeHeader(set.view.shape);
  let matrix = Buffer.from(set.view.matrix ?? []);
  for (const page of pagesOf(set)) {
    const elements = page.filter(({ detail }) => detail !== undefined);
    if (elements.length === 0) continue;
    const words = elements.flatMap(({ name, value }) => [nameOf(name) as Buffer, value!]);
    yield [['VLOADCHUNK', key, header, matrix, ...words]];
    matrix = Buffer.alloc(0);
  }
}

export const vectorSetDefinition: CollectionDefinition<VectorSet> = {
  type: vectorSetType,
  module: { name: 'vectorset', version: 1, applyVersion: featureVersions.vectorSets },
  commands: [...changingCommands, ...readingCommands, ...searchingCommands],
  applyVersionOf: () => featureVersions.vectorSets,
  rdbTypes: [],
  load: loadVectorSet,
  dump: dumpWithinBudget,
  exporter: exportVectorSets,
  comparedParts,
  rebuild(load) {
    const set = load();
    return {
      lengthCommand: 'VCARD',
      length: set.count,
      elements: (key) => chunksOf(set, key),
      fieldTimes: () => [],
    };
  },
  isDumpExact: ({ view }) => view.shape.ef === defaultEf,
  digestNumber: 5,
  addToDigest,
  verbatimWrites: '',
  effectRules: {
    'vadd vrem vsetattr': unchanged,
    // Sending the whole set after each chunk would take quadratic time.
    vloadchunk() {
      throw new Error('Redis lacks it, and gets the vector set with its next snapshot');
    },
  },
  replicate: (log, key, set) => restore(log, key, (writer) => dumpForReplica(writer, set)),
};

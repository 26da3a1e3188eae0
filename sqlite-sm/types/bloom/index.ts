// The Bloom filter type. docs/bloom-filters.md is its manual.
// https://redis.io/docs/latest/commands/?group=bf

import { Buffer } from 'node:buffer';
import { featureVersions } from '../../base/versions.js';
import type { CollectionDefinition } from '../definition.js';
import { dumpedParts } from '../shared/compared-parts.js';
import { type Applied, type EffectWriter, withNotes } from '../shared/effects.js';
import { pieceBytes } from '../shared/rebuild.js';
import { type BloomFilter, type BloomNote, bloomType } from './bloom-filter.js';
import { headerIterator, loadCommands, writeHeader } from './chunks.js';
import { addingCommands } from './commands/adding.js';
import { dumpingCommands } from './commands/dumping.js';
import { readingCommands } from './commands/reading.js';
import { dumpFilter, exportFilters, loadFilter } from './rdb.js';
import { itemCountOf } from './shape.js';

export const bloomDefinition: CollectionDefinition<BloomFilter> = {
  type: bloomType,
  module: { name: 'bf', version: 80_600, applyVersion: featureVersions.bloomFilters },
  commands: [...addingCommands, ...readingCommands, ...dumpingCommands],
  applyVersionOf: () => featureVersions.bloomFilters,
  rdbTypes: [],
  load: loadFilter,
  dump: dumpFilter,
  exporter: exportFilters,
  comparedParts: (filter) => dumpedParts((writer) => dumpFilter(writer, filter)),
  rebuild(load) {
    const filter = load();
    return {
      lengthCommand: 'BF.CARD',
      length: itemCountOf(filter.shape),
      *elements(key) {
        for (const command of loadCommands(filter, key, pieceBytes)) yield [command];
      },
      fieldTimes: () => [],
    };
  },
  digestNumber: 5,
  addToDigest(digest, { number, name }) {
    digest.mix(Buffer.concat([Buffer.from(`${number} `), name]));
    return true;
  },
  verbatimWrites: '',
  effectRules: { 'bf.add bf.insert bf.loadchunk bf.madd bf.reserve': withNotes(putChanges) },
  replicate(log, { db, name }, filter) {
    log.add(db, ['DEL', name]);
    for (const command of loadCommands(filter, name, pieceBytes)) log.add(db, command);
  },
};

/** A new filter is sent as its header, because the defaults of a Redis depend on its options. */
function putChanges(log: EffectWriter, applied: Applied, notes: readonly BloomNote[]): void {
  const { db, name, args, keys } = applied;
  if (keys.length === 0) return;
  const key = args[1]!;
  if (name === 'bf.loadchunk' && notes.length === 0) return log.add(db, args);
  const items: Buffer[] = [];
  for (const note of notes) {
    if ('item' in note) {
      items.push(note.item);
      continue;
    }
    // Redis takes a header only for a new key.
    if (name === 'bf.loadchunk') log.add(db, ['DEL', key]);
    log.add(db, ['BF.LOADCHUNK', key, headerIterator, writeHeader(note.shape)]);
  }
  if (items.length > 0) log.add(db, ['BF.MADD', key, ...items]);
}

// The JSON type. README.md explains how a document is kept, and docs/json.md is its manual.

import type { Buffer } from 'node:buffer';
import type { Element } from '../../base/element.js';
import { featureVersions } from '../../base/versions.js';
import type { CollectionDefinition } from '../definition.js';
import type { Digest } from '../shared/digest.js';
import { arrayCommands } from './commands/arrays.js';
import { describingCommands } from './commands/describing.js';
import { gettingCommands } from './commands/getting.js';
import { removingCommands } from './commands/removing.js';
import { scalarCommands } from './commands/scalars.js';
import { settingCommands } from './commands/setting.js';
import { type JsonDocument, jsonType } from './document.js';
import { dumpDocument, exportDocuments, loadDocument, payloadOfText } from './rdb.js';
import { dependsOnServer, putWrite } from './replication.js';
import { sortedText } from './values.js';

const commands = [
  ...settingCommands,
  ...gettingCommands,
  ...removingCommands,
  ...scalarCommands,
  ...arrayCommands,
  ...describingCommands,
];

const writes = commands.filter(({ flags }) => flags.includes('write')).map(({ name }) => name);

/**
 * Two hashes of 32 bits that go on from piece to piece, because equal texts may be cut differently.
 */
function addToDigest({ bytes }: Digest, { name: text }: Element): true {
  let [first, second] = [bytes.readInt32LE(0), bytes.readInt32LE(4)];
  for (let at = 0; at < text.length; at++) {
    first = Math.imul(first ^ (first >>> 15) ^ text[at]!, 0x2c1b3c6d);
    second = Math.imul(second ^ (second >>> 13) ^ text[at]!, 0x297a2d39) + first;
  }
  bytes.writeInt32LE(first, 0);
  bytes.writeInt32LE(second | 0, 4);
  return true;
}

const wholeText = ({ text }: JsonDocument): Buffer => text.slice(0);

export const jsonDefinition: CollectionDefinition<JsonDocument> = {
  type: jsonType,
  module: { name: 'ReJSON', version: 80_600, applyVersion: featureVersions.jsonDocuments },
  commands,
  applyVersionOf: () => featureVersions.jsonDocuments,
  rdbTypes: [],
  load: loadDocument,
  dump: dumpDocument,
  exporter: exportDocuments,
  // In Redis, deleting a member changes the order of the others.
  comparedParts: ({ text }) => [sortedText(text, 0)],
  valueRead: { command: 'JSON.GET', payloadOf: payloadOfText },
  rebuild: (load) => ({
    lengthCommand: 'EXISTS',
    length: 1,
    elements: (key) => [[['JSON.SET', key, '$', wholeText(load())]]],
    fieldTimes: () => [],
  }),
  digestNumber: 5,
  addToDigest,
  verbatimWrites: '',
  effectRules: { [writes.join(' ')]: putWrite },
  dependsOnServer,
  replicate(log, { db, name }, document) {
    log.add(db, ['DEL', name]);
    log.add(db, ['JSON.SET', name, '$', wholeText(document)]);
  },
};

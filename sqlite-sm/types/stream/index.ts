// The stream type. https://redis.io/docs/latest/commands/?group=stream

import type { Buffer } from 'node:buffer';
import { featureVersions } from '../../base/versions.js';
import type { CollectionDefinition } from '../definition.js';
import { coldEntries } from './commands/cold-entries.js';
import { deletingCommands } from './commands/deleting.js';
import { entryCommands } from './commands/entries.js';
import { groupReadingCommands } from './commands/group-reading.js';
import { groupCommand } from './commands/groups.js';
import { idempotenceCommands } from './commands/idempotence.js';
import { infoCommand } from './commands/info.js';
import { pendingCommands } from './commands/pending.js';
import { readingCommands } from './commands/reading.js';
import { releasingCommands } from './commands/releasing.js';
import { replicateStream, streamEffectRules } from './effects.js';
import { unpackTexts } from './netstrings.js';
import { streamParts } from './rdb/compared-parts.js';
import { dumpStream } from './rdb/dump-stream.js';
import { loadStream, streamRdbTypes } from './rdb/load-stream.js';
import { exportStreams } from './rdb/snapshot-streams.js';
import { rebuildStream } from './rebuild.js';
import { entriesPart, isNewerElement, type Stream, streamType } from './stream.js';
import { formatId } from './stream-ids.js';

export const streamDefinition: CollectionDefinition<Stream> = {
  type: streamType,
  module: undefined,
  commands: [
    ...entryCommands,
    ...readingCommands,
    groupCommand,
    ...groupReadingCommands,
    ...pendingCommands,
    infoCommand,
    ...deletingCommands,
    ...releasingCommands,
    ...idempotenceCommands,
  ],
  applyVersionOf: (elements) =>
    elements.some(isNewerElement) ? featureVersions.redis88Streams : featureVersions.streams,
  patchVersion: featureVersions.coldStorage,
  rdbTypes: streamRdbTypes,
  load: loadStream,
  dump: dumpStream,
  exporter: exportStreams,
  comparedParts: streamParts,
  rebuild: rebuildStream,
  digestNumber: 6,
  addToDigest(digest, { name, value, detail: part }) {
    // As in Redis, consumer groups are left out.
    if (part !== entriesPart) return true;
    digest.mixText(formatId(String(name)).replace('-', '.'));
    for (const text of unpackTexts(value as Buffer)) digest.mix(text);
    return true;
  },
  coldData: coldEntries,
  verbatimWrites: '',
  effectRules: streamEffectRules,
  replicate: replicateStream,
};

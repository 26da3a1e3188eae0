import type { FuzzTarget } from './target.js';
import { aggregation, expression } from './targets/aggregate.js';
import { bus } from './targets/bus.js';
import { dumpPayload } from './targets/dump-payload.js';
import { entry } from './targets/entry.js';
import { frameReader } from './targets/frame-reader.js';
import { greeting } from './targets/greeting.js';
import { identityFile } from './targets/identity-file.js';
import { importBatch } from './targets/import-batch.js';
import { jsonPath, jsonText } from './targets/json.js';
import { log } from './targets/log.js';
import { machine } from './targets/machine.js';
import { proxyLink } from './targets/proxy-link.js';
import { replicationStream } from './targets/replication-stream.js';
import { reply } from './targets/reply.js';
import { requestParser } from './targets/request-parser.js';
import { searchHybrid, searchQuery, searchSchema } from './targets/search-parsers.js';
import { snapshotManifest } from './targets/snapshot-manifest.js';
import { transfer } from './targets/transfer.js';
import { twoPhaseMessage } from './targets/two-phase-message.js';
import { vectorFilter, vectorSetPayload } from './targets/vector-set.js';
import { voteFile } from './targets/vote-file.js';

export const targets: readonly FuzzTarget[] = [
  requestParser,
  reply,
  log,
  voteFile,
  identityFile,
  greeting,
  bus,
  transfer,
  snapshotManifest,
  entry,
  machine,
  dumpPayload,
  jsonText,
  jsonPath,
  vectorSetPayload,
  vectorFilter,
  searchQuery,
  searchSchema,
  searchHybrid,
  importBatch,
  replicationStream,
  proxyLink,
  frameReader,
  twoPhaseMessage,
  expression,
  aggregation,
];

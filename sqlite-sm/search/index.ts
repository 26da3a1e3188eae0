// What coordinators and replicas use of search. Its names are not a stable API.

export { PackedRows } from './aggregate/packed-rows.js';
export { aggregateReply } from './aggregate/reply.js';
export { Arguments } from './base/arguments.js';
export { SearchError } from './base/errors.js';
export { awaited, type Guard, Scheduler, type Task } from './base/scheduler.js';
export type { SegmentFiles } from './base/segment-files.js';
export { type Call, PagedRows } from './commands/call.js';
export { bytesOfArguments, entryCallName, parseCall } from './commands/calls.js';
export { compileKeyFilter } from './expressions/key-filter.js';
export type { LinkThreads } from './graph/builder.js';
export { Linker, type LinkJob } from './graph/linker.js';
export {
  type CatalogChange,
  changeCatalogArgs,
  changesOnlyCatalog,
  indexChanged,
  indexExists,
  noSuchAlias,
  searchRequestName,
} from './log-commands.js';
export {
  askAgain,
  type CallResult,
  type IndexLabel,
  packSearchRequest,
  type QueryAnswer,
  type QueryRequest,
  readQueryAnswer,
  type SearchRequest,
} from './protocol.js';
export { unknownIndex } from './replica/group-query.js';
export type { SearchEngine, SearchEngineOptions } from './replica/search-engine.js';
export {
  noSearchStatistics,
  type SearchStatistics,
  searchStatisticNames,
  sumSearchStatistics,
} from './replica/statistics.js';
export { parseCreate, withFields } from './schema/create-arguments.js';
export type { IndexDefinition } from './schema/definition.js';
export { createArgumentsOf, isSameIndex } from './schema/from-description.js';

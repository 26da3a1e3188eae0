// Commands and categories that Redis, its bundled modules or Valkey have, and Holt lacks. Users
// from there may have rules for them. Such a rule is stored, and applies once Holt has the command.
// Any other unknown name is probably misspelt, and is refused.

const names = new Set(
  `
  arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset
  arnext arop arring arscan arseek arset
  bless bless|clear bless|get bless|scan bless|set
  backup clusterscan pfdebug pfselftest sflush trimslots
  host: post stralgo
  client|capa client|import-source
  cluster|cancelslotmigrations cluster|flushslot cluster|getslotmigrations cluster|migrateslots
  cluster|migration cluster|syncslots
  commandlog commandlog|get commandlog|help commandlog|len commandlog|reset
  @array @cms @cuckoo @tdigest @timeseries @topk
  `
    .trim()
    .split(/\s+/),
);

const ofModule = /^(?:bf|cf|cms|_?ft|json|search|tdigest|timeseries|topk|ts)\.\w+$/;

/** `name` is in lower case. */
export function isForeignCommand(name: string): boolean {
  return names.has(name) || ofModule.test(name);
}

// `holt import --check`: lists what would not come from a running source. It changes nothing.

import { applyVersionMax, findCommand, modulesAt, typeNames } from '../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../disk/index.js';
import type { ClusterStatus } from '../../metadata/index.js';
import { limits } from '../../options/index.js';
import { inMebibytes } from '../../tooling/progress.js';
import { type SideArguments, type Sides, withBothSides } from './both-sides.js';
import { type Endpoint, isError } from './endpoint.js';
import { excludeHint } from './exclusion.js';
import { fencesOf } from './fence.js';
import { batchBytesMax } from './follow/writer.js';
import { isIndexCommand } from './indexes/index-commands.js';
import { readIndexes, unlistedNote } from './indexes/source-indexes.js';
import type { SkipArguments } from './replicas.js';
import type { Source } from './source.js';
import { keyText } from './target.js';

const knownTypes = new Set(['none', ...typeNames]);
/** These matter only if keys use a type of theirs that Holt lacks. */
const builtInModules = new Set(['lua', ...modulesAt(applyVersionMax).map(({ name }) => name)]);
const listedKeysMax = 100;
/** Begins a line that is no problem. */
export const notePrefix = 'note: ';
const clusterNote =
  'clients of the source have tried CLUSTER, which it refuses and Holt answers. Some then use ' +
  'other key names, or a cluster client. Start the servers of Holt with --base-port-cluster no';
/** The limit of a payload of DUMP, which is smaller than the value in Redis' memory. */
const collectionBytesMax = 512 * 1024 * 1024;

/** The exit code is 1 when something was found. */
export async function runCheck(url: string, args: SideArguments & SkipArguments): Promise<void> {
  const lines = await withBothSides(url, args, async (sides) => [
    ...(await replicationProblems(sides.source)),
    ...(await cutoverProblems(sides.source, args)),
    ...(await checkServers(sides)),
    ...(await checkIndexes(sides.source, args.database)),
    ...(await checkKeys(sides)),
  ]);
  const hasProblems = lines.some((line) => !line.startsWith(notePrefix));
  process.stdout.write(`${[...lines, ...(hasProblems ? [] : ['no problems found'])].join('\n')}\n`);
  if (hasProblems) process.exitCode = 1;
}

export async function replicationProblems(source: Source): Promise<string[]> {
  const shard = source.shards[0]!;
  // Without arguments, PSYNC only shows whether it exists.
  const results = await shard.attempt([['REPLCONF', 'capa', 'eof'], ['PSYNC']]);
  const refusal = results.filter(isError).find(({ message }) => !/number of arg/.test(message));
  if (refusal === undefined) return [];
  return [`${shard.name} refuses replication, which only --follow needs: ${refusal.message}`];
}

/** Takes the steps that come before a fence is raised. They set each setting to its own value. */
async function cutoverProblems(source: Source, args: SkipArguments): Promise<string[]> {
  const problems = await fencesOf(source, args).then(
    ({ replicas }) => replicas.problems,
    (error) => {
      if (!(error instanceof DirectoryError)) throw error;
      return [error.message];
    },
  );
  return problems.map((problem) => `\`holt cutover\` would fail: ${problem}`);
}

/** It reads no keys. */
export async function checkServers(sides: Sides): Promise<string[]> {
  const found = new Set<string>();
  let usedBytes = 0;
  for (const shard of sides.source.shards) {
    const info = String(await shard.call('INFO', 'all'));
    usedBytes += Number(/^used_memory_dataset:(\d+)/m.exec(info)?.[1] ?? 0);
    for (const [, name] of info.matchAll(/^module:name=([^,]+)/gm)) {
      if (!builtInModules.has(name!)) found.add(`Holt lacks the source's module ${name}`);
    }
    if (await misleadsClients(sides.holt, info)) found.add(notePrefix + clusterNote);
    for (const name of await lackingWrites(shard, info)) {
      found.add(lackingText(name, sides.source));
    }
  }
  const freeBytes = await memoryOf(sides.holt);
  if (usedBytes > freeBytes) {
    const [used, space] = [usedBytes, freeBytes].map(inMebibytes);
    found.add(`the source has ${used} MiB of data, and Holt has memory for about ${space} MiB`);
  }
  return [...found];
}

/**
 * JuiceFS, for example, gives its keys another prefix if CLUSTER INFO succeeds, and then finds none
 * of its data.
 */
async function misleadsClients(holt: Endpoint, sourceInfo: string): Promise<boolean> {
  const isProbed =
    /^cmdstat_cluster[|:]/m.test(sourceInfo) && /^cluster_enabled:0/m.test(sourceInfo);
  return isProbed && !(await holt.attempt([['CLUSTER', 'INFO']])).some(isError);
}

async function checkIndexes(source: Source, db: number | undefined): Promise<string[]> {
  const indexes = await readIndexes(source, db);
  const problems = indexes?.problems.map((line) => line.replace(/^left/, 'an import would leave'));
  return [...(problems ?? []), ...(indexes?.definitions.size ? [notePrefix + unlistedNote] : [])];
}

/** The statistics do not tell when a command ran, or on which keys. */
function lackingText(name: string, { exclusion }: Source): string {
  const text = `the source has executed ${name.toUpperCase()}, which Holt lacks`;
  if (!exclusion.isEmpty) return `${notePrefix}${text}. It is skipped only on excluded keys`;
  return (
    `${text}. It counts commands since its start: if no client uses this one any more, run ` +
    `CONFIG RESETSTAT there. Otherwise ${excludeHint}`
  );
}

async function lackingWrites(shard: Endpoint, info: string): Promise<string[]> {
  const names = [...info.matchAll(/^cmdstat_([^:|]+):calls=[1-9]/gm)]
    .map(([, name]) => name!)
    .filter((name) => findCommand(Buffer.from(name)) === undefined && name !== 'migrate')
    .filter((name) => !isIndexCommand(name.toLowerCase()));
  const rows = await shard.attempt(names.map((name) => ['COMMAND', 'INFO', name]));
  return names.filter((_, at) => {
    const flags = (rows[at] as Buffer[][][])[0]?.[2] ?? [];
    return flags.some((flag) => String(flag) === 'write');
  });
}

/** It assumes that all servers are like this one. */
async function memoryOf(holt: Endpoint): Promise<number> {
  const info = await holt.info('memory');
  const ofServer = Number(info.get('maxmemory')) || Number(info.get('total_system_memory'));
  const status = JSON.parse(String(await holt.call('HOLT', 'CLUSTER', 'STATUS'))) as ClusterStatus;
  return (ofServer * status.servers.length) / (status.groups[0]?.replicas.length ?? 1);
}

async function checkKeys({ source, databases, keyCount, progress }: Sides): Promise<string[]> {
  const lines: string[] = [];
  let count = 0;
  progress.begin('checking', keyCount, 'keys');
  for (const db of databases) {
    await source.select(db);
    for (const shard of source.shards) {
      for await (const names of source.scan(shard)) {
        for (const [at, problem] of (await problemsOf(shard, names)).entries()) {
          if (problem === undefined || ++count > listedKeysMax) continue;
          lines.push(`the key ${keyText({ db, name: names[at]! })} ${problem}`);
        }
        progress.add(names.length);
      }
    }
  }
  if (count > listedKeysMax) lines.push(`and ${count - listedKeysMax} more keys`);
  return count > 0 ? [...lines, excludeHint] : lines;
}

async function problemsOf(shard: Endpoint, names: Buffer[]): Promise<(string | undefined)[]> {
  const types = await shard.callAll(names.map((name) => ['TYPE', name]));
  const sizes = await shard.attempt(names.map((name) => ['MEMORY', 'USAGE', name]));
  return names.map((name, at) => {
    if (!knownTypes.has(String(types[at]))) return `has the type ${types[at]}, which Holt lacks`;
    if (name.length > limits.keyBytesMax) return `is longer than ${limits.keyBytesMax} bytes`;
    const size = Number(sizes[at]);
    return size > (String(types[at]) === 'string' ? batchBytesMax : collectionBytesMax)
      ? `takes ${inMebibytes(size)} MiB, and may be too large`
      : undefined;
  });
}

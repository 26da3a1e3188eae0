// Puts an RDB file together from the snapshots of several groups.
//
//   │ head │ records of group 1 │ records of group 2 │ … │ notes │ end, checksum │
//
// The head has the version, so all snapshots are surveyed before the first byte. Each hash slot and
// each library is taken from one of them.

import {
  Crc64,
  fileEnd,
  fileHead,
  fileNote,
  firstSingleShardDatabase,
  firstVersions,
  holdersOf,
  NameMap,
  needsModuleText,
  type RecordCounts,
  type RecordSelection,
  rangesOf,
  type SlotRange,
  type SnapshotSurvey,
  valkeyLibraryText,
} from '../../../sqlite-sm/internal.js';

/** The snapshot of one group. */
export interface Part {
  readonly group: number;
  readonly survey: SnapshotSurvey;
  /** Called once. `onCommands` is for a selection that `takesCommands`. */
  read(
    selection: RecordSelection,
    write: WriteChunk,
    onCommands?: OnCommands,
  ): Promise<RecordCounts>;
}

type OnCommands = (chunk: Buffer) => void;

/** The server that will load the file. */
export interface RdbTarget {
  readonly isValkey: boolean;
  /** The operator says that it has the modules of Redis 8. */
  readonly hasModules?: boolean | undefined;
  /** It is a replica, and will execute these bytes after it has loaded the file. */
  readonly onCommands?: OnCommands;
}

/** Resolves when the next chunk may come. */
export type WriteChunk = (chunk: Buffer) => Promise<void>;

/** It may travel as JSON. */
export interface ExportSummary {
  readonly keys: number;
  readonly libraries: number;
  readonly version: number;
  readonly byteLength: number;
  /** Sentences on what the file lacks, or what a Redis needs to load it. */
  readonly warnings: readonly string[];
}

/** Slots that are in none of the snapshots. */
export function slotsLackedBy(parts: readonly Part[]): SlotRange[] {
  return slotsOf(holdersIn(parts), 0);
}

/** Groups that have handed slots over to one without a snapshot, which may have taken writes. */
export function handOversBeyond(parts: readonly Part[]): { group: number; target: number }[] {
  const groups = new Set(parts.map(({ group }) => group));
  return parts
    .flatMap(({ group, survey }) =>
      (survey.at.moves?.outgoing ?? []).map(({ target }) => ({ group, target })),
    )
    .filter(({ target }) => !groups.has(target));
}

function holdersIn(parts: readonly Part[]): Uint16Array {
  return holdersOf(parts.map(({ group, survey }) => ({ group, at: survey.at })));
}

function slotsOf(holders: Uint16Array, group: number): SlotRange[] {
  return rangesOf(Uint8Array.from(holders, (holder) => (holder === group ? 1 : 0)));
}

/** Throws what `write` and the parts throw, and before the first byte if the target would fail. */
export async function writeRdbFile(
  parts: readonly Part[],
  write: WriteChunk,
  target: RdbTarget,
): Promise<ExportSummary> {
  const holders = holdersIn(parts);
  const { chosen, warnings: lacks } = chooseLibraries(parts);
  for (const warning of checkTarget(target, parts, chosen)) lacks.push(warning);
  for (const move of handOversBeyond(parts)) lacks.push(handedOverText(move.group, move.target));
  if (parts.some(({ survey }) => survey.hasIndexes)) lacks.push(indexesText);
  const version = Math.max(
    chosen.size > 0 ? firstVersions.libraries : firstVersions.keys,
    ...parts.map(({ survey }) => survey.version),
  );
  const checksum = new Crc64();
  let byteLength = 0;
  const add: WriteChunk = (chunk) => {
    checksum.add(chunk);
    byteLength += chunk.length;
    return write(chunk);
  };
  await add(fileHead(version));
  const counts: RecordCounts[] = [];
  for (const part of parts) {
    const libraries = [...chosen].flatMap(([name, { group }]) =>
      group === part.group ? name : [],
    );
    const commands = part.survey.unportable && ({ takesCommands: true } as const);
    const modules = part.survey.module && ({ takesModules: true } as const);
    const selection = { slots: slotsOf(holders, part.group), libraries, ...commands, ...modules };
    counts.push(await part.read(selection, add, target.onCommands));
  }
  const sum = (name: keyof RecordCounts): number =>
    counts.reduce((total, each) => total + (each[name] ?? 0), 0);
  if (sum('untimedFields') > 0) lacks.push(untimedText(sum('untimedFields'), sum('untimedHashes')));
  if (sum('untimedMembers') > 0) lacks.push(untimedMembersText(sum('untimedMembers')));
  if (sum('reducedStreams') > 0) lacks.push(reducedText(sum('reducedStreams')));
  for (const text of lacks) await add(fileNote(text));
  const end = fileEnd(checksum);
  await write(end);
  const databaseMax = Math.max(0, ...counts.map((each) => each.databaseMax));
  return {
    keys: sum('keys'),
    libraries: chosen.size,
    version,
    byteLength: byteLength + end.length,
    warnings:
      databaseMax < firstSingleShardDatabase ? lacks : [...lacks, databasesText(databaseMax)],
  };
}

/** The target could not load the file. */
export class ExportRefusal extends Error {}

/** Returns warnings. Throws `ExportRefusal`. */
function checkTarget(
  { isValkey, hasModules, onCommands }: RdbTarget,
  parts: readonly Part[],
  libraries: ReadonlyMap<string, Chosen>,
): string[] {
  const isReplica = onCommands !== undefined;
  const stream = parts.find(({ survey }) => survey.unportable)?.survey.unportable;
  if (stream !== undefined && !isReplica) {
    throw new ExportRefusal(
      `${unportableText(stream.name)}, and a server crashes on the wrong encoding. Use ` +
        '`holt export --for redis-8.8`, or let any other server follow Holt with REPLICAOF',
    );
  }
  const module = parts.find(({ survey }) => survey.module)?.survey.module;
  // Valkey's modules have other formats.
  if (module !== undefined && (!hasModules || isValkey))
    throw new ExportRefusal(needsModuleText(module, isReplica));
  const warnings: string[] = [];
  for (const [name, { needsValkey }] of isValkey ? [] : libraries) {
    if (needsValkey === undefined) continue;
    const remedy = isReplica ? 'Valkey 8 or later' : '`holt export --for valkey-9`';
    const text = `${valkeyLibraryText(name)}, or use ${remedy}`;
    if (isReplica || needsValkey === 'toLoad') throw new ExportRefusal(text);
    warnings.push(text);
  }
  return warnings;
}

export function unportableText(name: string): string {
  return (
    `the stream ${JSON.stringify(name)} has a field or value of a length (such as 16378 bytes) ` +
    'that versions of Redis and Valkey encode differently'
  );
}

export const indexesText =
  'the definitions of search indexes are left out: create them again with FT.CREATE';

function handedOverText(group: number, target: number): string {
  return (
    `group ${group} has handed hash slots over to group ${target}, which the file has nothing ` +
    'of: what was written to them there is missing'
  );
}

function untimedText(fields: number, hashes: number): string {
  return (
    `${counted(fields, 'field')} in ${counted(hashes, 'hash', 'hashes')} will not expire one by ` +
    'one, because Redis 7.2 has no times for fields. `holt export --for redis-7.4` and ' +
    '`--for valkey-9` keep the times'
  );
}

function untimedMembersText(members: number): string {
  return (
    `${counted(members, 'member')} of sets will not expire one by one, because an export has no ` +
    'times for members. A backup keeps them'
  );
}

function reducedText(streams: number): string {
  return (
    `in ${counted(streams, 'stream')}, idempotent ids and their settings are left out, and ` +
    'entries released by XNACK belong to the consumer `released`. `holt export --for redis-8.8` ' +
    'keeps both'
  );
}

function databasesText(databaseMax: number): string {
  return (
    `database ${databaseMax} has keys: Redis and Valkey load the file only with ` +
    `\`databases ${databaseMax + 1}\` or more`
  );
}

export function counted(count: number, one: string, several = `${one}s`): string {
  return `${count} ${count === 1 ? one : several}`;
}

type Chosen = SnapshotSurvey['libraries'][number] & { readonly group: number };

/**
 * A base port loads a library into all groups, but the port of a replica only into its own. Redis
 * refuses a file in which two libraries, or two functions, have the same name.
 */
function chooseLibraries(parts: readonly Part[]): {
  readonly chosen: ReadonlyMap<string, Chosen>;
  readonly warnings: string[];
} {
  const chosen = new NameMap<Chosen>();
  const functionGroups = new NameMap<number>();
  const warnings: string[] = [];
  const refused = new Set<string>();
  for (const { group, survey } of parts) {
    for (const library of survey.libraries) {
      const { name, digest, functions } = library;
      const known = chosen.get(name);
      if (known?.digest === digest || refused.has(digest)) continue;
      const taken = functions.find((each) => functionGroups.has(each));
      if (known === undefined && taken === undefined) {
        chosen.set(name, { ...library, group });
        for (const each of functions) functionGroups.set(each, group);
        continue;
      }
      refused.add(digest);
      const other =
        known === undefined
          ? `group ${functionGroups.get(taken!)} has the function ${taken} in another library`
          : `group ${known.group} has another one of this name`;
      warnings.push(`the library ${name} of group ${group} is left out: ${other}`);
    }
  }
  return { chosen, warnings };
}

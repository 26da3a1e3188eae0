// `holt import --follow`: begins or resumes an import, and decides what follows when it fails.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import v8 from 'node:v8';
import { AdminReplyError, type RawReply } from '../../../cluster/index.js';
import { DirectoryError, lockDirectory } from '../../../disk/index.js';
import { type SideArguments, withBothSides } from '../both-sides.js';
import { checkServers, notePrefix, replicationProblems } from '../check.js';
import { SlotsMovedError } from '../endpoint.js';
import { Exclusion } from '../exclusion.js';
import { allIndexes } from '../indexes/holt-indexes.js';
import { indexText } from '../indexes/source-indexes.js';
import { Source } from '../source.js';
import { type Caller, countKeys, enableImports, type Groups, readGroups } from './groups.js';
import { HoltConnection } from './holt-connection.js';
import {
  CannotImportError,
  continues,
  ImportEndedError,
  LexRangeError,
  layoutOf,
  NeedsCopyError,
  type Position,
} from './position.js';
import { Replication, type ReplicationOptions } from './replication.js';
import { Report } from './report.js';
import { SourceCommands } from './source-commands.js';
import { Spool } from './spool.js';
import { Writer } from './writer.js';

export interface FollowArguments extends SideArguments {
  readonly file: string;
  readonly spool?: string | undefined;
}

export const defaultSpool = 'holt-import-spool';
/** A running importer writes at least once a second. */
const heartbeatsMs = 3000;
const sourceAnswerMs = 10_000;

/** Runs until the import is ended. Throws `DirectoryError`. */
export async function runFollow(args: FollowArguments): Promise<void> {
  // A batch survives a collection, and V8 would create all later ones in the old generation.
  v8.setFlagsFromString('--no-allocation-site-pretenuring');
  const report = new Report();
  const sourceCommands = await withBothSides(args.file, args, async (sides) => {
    const [problem] = await replicationProblems(sides.source);
    if (problem !== undefined) throw new DirectoryError(problem);
    for (const line of await checkServers(sides)) {
      report.say(line.startsWith(notePrefix) ? line : `warning: ${line}`);
    }
    await enableImports(sides.holt);
    const { exclusion, shards } = sides.source;
    return exclusion.isEmpty ? undefined : SourceCommands.read(shards[0]!);
  });
  const directory = args.spool ?? defaultSpool;
  const unlock = lockSpool(directory);
  const onWait = (reason: string): void => report.say(`waiting for Holt: ${reason}`);
  const holt = new HoltConnection(args, onWait);
  const indexConnection = new HoltConnection(args, onWait);
  const source = new Source(args.file, args);
  source.answerMs = sourceAnswerMs;
  const from = source.database;
  const only = from === undefined ? undefined : { from, to: args.database ?? from };
  try {
    const writer = await begin(holt, source, only ? `${from} ${only.to}` : 'all', directory);
    await replicate({
      source,
      writer,
      indexConnection,
      directory,
      report,
      only,
      sourceCommands,
      readsLexRanges: false,
    });
  } catch (error) {
    if (error instanceof AdminReplyError) throw new DirectoryError(`${args.to}: ${error.message}`);
    if (!(error instanceof ImportEndedError)) throw error;
    Spool.clear(directory);
    report.say('the import has ended, and Holt accepts writes');
  } finally {
    report.end();
    source.close();
    holt.close();
    indexConnection.close();
    unlock();
  }
}

function lockSpool(directory: string): () => void {
  let unlock: () => void;
  try {
    fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
    unlock = lockDirectory(directory);
  } catch (cause) {
    const { message } = cause as Error;
    const reason = message.includes('is running') ? 'another import is running there' : message;
    throw new DirectoryError(`Cannot use "${directory}" for the spool: ${reason}`, { cause });
  }
  return () => {
    unlock();
    if (directory !== defaultSpool || fs.readdirSync(directory).length > 1) return;
    fs.rmSync(join(directory, 'lock'));
    fs.rmdirSync(directory);
  };
}

async function begin(
  holt: Caller,
  { name: source, exclusion }: Source,
  databases: string,
  directory: string,
): Promise<Writer> {
  const notEmpty = new DirectoryError(
    'Holt has keys or function libraries, and --follow needs an empty cluster',
  );
  const found = await readGroups(holt);
  checkSameExclusion(found.position, exclusion);
  if (found.state !== undefined) await checkAbandoned(holt, found, databases, directory);
  else if (!(await isEmpty(holt))) throw notEmpty;
  else await checkNoIndexes(holt);
  const first: Position = {
    source,
    databases,
    phase: 'checking',
    copy: '',
    layout: '',
    shards: [],
  };
  const writer = await Writer.open(holt, found, first);
  if (writer.position.phase !== 'checking') return writer;
  // Writes that were admitted before the import began are in the logs before this one.
  await writer.heartbeat(writer.groups.anchors.length);
  if (!(await isEmpty(writer))) {
    await writer.end().catch(() => {});
    throw notEmpty;
  }
  await writer.update({ phase: 'copying' });
  return writer;
}

/** The first copy would drop them. */
async function checkNoIndexes(holt: Caller): Promise<void> {
  const [index] = await allIndexes(holt);
  if (index === undefined) return;
  throw new DirectoryError(`Holt has the ${indexText(index)}, and --follow needs an empty cluster`);
}

/** The next copy may leave out other keys, but the present one has what it has. */
function checkSameExclusion(position: Position | undefined, given: Exclusion): void {
  const stored = new Exclusion(position?.exclude);
  if (position?.phase !== 'following' || String(stored) === String(given)) return;
  throw new DirectoryError(
    `Holt has an unfinished import with ${stored}. Resume it like that. To start again, run ` +
      '`holt end-import`, and FLUSHALL and FUNCTION FLUSH in Holt',
  );
}

async function checkAbandoned(
  holt: Caller,
  { position, seenMs }: Groups,
  databases: string,
  directory: string,
): Promise<void> {
  if (position?.databases !== databases) throw otherImport(position);
  // Its importer held the lock of this spool.
  if (new Spool(directory, 0, position.copy).label !== undefined) return;
  await sleep(heartbeatsMs);
  if ((await readGroups(holt)).seenMs === seenMs) return;
  throw new DirectoryError(`Another import is running, from ${position.source}`);
}

function otherImport(position: Position | undefined): DirectoryError {
  return new DirectoryError(
    `Holt has an unfinished import from ${position?.source}. Resume it with the same URL and ` +
      'databases, or run `holt end-import`',
  );
}

async function isEmpty(holt: Caller): Promise<boolean> {
  const [libraries] = await holt.callAll([['FUNCTION', 'LIST']]);
  return (libraries as RawReply[]).length === 0 && (await countKeys(holt)) === 0;
}

async function replicate(given: ReplicationOptions): Promise<never> {
  const { source, writer, report } = given;
  let options = given;
  for (let reason: string | undefined; ; await sleep(1000)) {
    if (!(await connect(options))) continue;
    const { phase, layout } = writer.position;
    if (phase === 'following' && layout !== layoutOf(source)) reason = 'the source has moved slots';
    if (reason !== undefined || phase !== 'following') await prepareCopy(options);
    if (reason !== undefined) report.say(`${reason}: starting again with a new copy`);
    const error = await new Replication(options).run();
    if (error instanceof CannotImportError || error instanceof SlotsMovedError) {
      await writer.update({ phase: 'copying' });
      throw new DirectoryError(
        `${error.message}. The import has stopped, and takes a new copy when it is run again`,
      );
    }
    if (error instanceof LexRangeError) {
      report.say('from now on, the results of lexicographical ranges are read from the source');
      options = { ...options, readsLexRanges: true };
      reason = undefined;
    } else if (error instanceof NeedsCopyError) reason = error.message;
    else throw error;
  }
}

async function connect({ source, writer, report }: ReplicationOptions): Promise<boolean> {
  await writer.update({});
  try {
    await source.connect();
    return true;
  } catch (error) {
    if (!(error instanceof DirectoryError) || error instanceof SlotsMovedError) throw error;
    report.say(`waiting for the source: ${error.message}`);
    return false;
  }
}

/** A new copy deletes the old one, which may be the only data left. */
async function prepareCopy({ source, writer, directory }: ReplicationOptions): Promise<void> {
  const { position } = writer;
  if (position.source !== source.name) throw otherImport(position);
  if (position.shards.length > 0) {
    const infos = await Promise.all(source.shards.map((shard) => shard.info('replication')));
    const isSameHistory = infos.every((info, at) => continues(info, position.shards[at]));
    const left = await source.keyCount();
    const copied = await countKeys(writer);
    // As if one shard had lost half of its keys.
    if (!isSameHistory && left < copied * (1 - 0.5 / infos.length)) {
      throw new DirectoryError(
        `The source seems to have lost data: it has ${left} keys, and Holt has ${copied}. ` +
          "`holt end-import` keeps Holt's copy. To start again, also run FLUSHALL in Holt",
      );
    }
  }
  await writer.update({ phase: 'copying' });
  Spool.clear(directory);
}

// `holt import`: brings the keys of an RDB file into a running cluster, each with one RESTORE, and
// its libraries of functions.
//
// The whole file is checked first (import-file.ts), so that a damaged one changes nothing. Existing
// keys and libraries are kept unless --replace is given, so an interrupted import can be run again.
// Keys and libraries that the cluster cannot take are listed at the end.

import { setTimeout as sleep } from 'node:timers/promises';
import { defaultRequestLimits } from '../../resp/index.js';
import { isEmptyCollection, type RdbKey, sealPayload } from '../../sqlite-sm/index.js';
import { type AdminClient, type AdminReply, AdminReplyError } from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import type { AccessArguments } from './access.js';
import { checkImportFile, recordsOf } from './import-file.js';
import { Progress } from './progress.js';
import { withReplica } from './snapshot.js';

export interface ImportArguments extends AccessArguments {
  readonly file: string;
  /** `host:port` where plain clients reach a server. */
  readonly to: string;
  readonly replace: boolean;
  /** For all keys. Left out: the database that each has in the file. */
  readonly database?: number | undefined;
}

/** Limits for unanswered commands: high enough to hide the round trips. */
const keysAhead = 1000;
const bytesAhead = 16 * 1024 * 1024;
/** The most bytes of a key and its value. The rest of the command takes less than a KiB. */
const restoreBytesMax = defaultRequestLimits.commandBytesMax - 1024;
/** The most bytes of a name that a message shows. */
const shownBytesMax = 100;
/** How long a group may be without a leader. */
const patienceMs = 60_000;
const retryMs = 250;
/** Replies that pass when the group has a leader again. */
const passingCodes = ['CLUSTERDOWN', 'UNCERTAIN', 'TRYAGAIN', 'LOADING'];

/** Throws `DirectoryError`. When keys or libraries were left out, the exit code is 1. */
export async function runImport(args: ImportArguments): Promise<void> {
  const progress = new Progress();
  try {
    const fileBytes = await checkImportFile(args.file, args.database, progress);
    const result = await withReplica({ ...args, connect: args.to }, (client) => {
      return new Import(client, args, progress).run(fileBytes);
    });
    progress.end();
    process.stdout.write(`${summary(args, result)}\n`);
    if (result.refusedKeys.length + result.refusedLibraries.length > 0) process.exitCode = 1;
  } finally {
    progress.end();
  }
}

class ImportResult {
  restored = 0;
  /** Keys that were there already. */
  kept = 0;
  emptyCount = 0;
  /** Records that belong to a module and not to a key. */
  moduleCount = 0;
  /** The reasons, one for each key. */
  readonly refusedKeys: string[] = [];
  libraries = 0;
  keptLibraries = 0;
  /** The reasons, one for each library. */
  readonly refusedLibraries: string[] = [];
}

class Import {
  readonly #client: AdminClient;
  readonly #args: ImportArguments;
  readonly #progress: Progress;
  #db = 0;
  readonly #result = new ImportResult();
  /** Keys and bytes that were sent and have no reply yet. */
  #keys = 0;
  #bytes = 0;
  #failure: Error | undefined;
  /** Set while something waits for a reply. */
  #onReply: (() => void) | undefined;

  constructor(client: AdminClient, args: ImportArguments, progress: Progress) {
    this.#client = client;
    this.#args = args;
    this.#progress = progress;
  }

  async run(fileBytes: number): Promise<ImportResult> {
    const progress = this.#progress;
    progress.begin(`importing to ${this.#args.to}`, fileBytes);
    for await (const record of recordsOf(this.#args.file, (length) => progress.add(length))) {
      if (record.kind === 'key') await this.#add(record);
      else if (record.kind === 'functions') await this.#load(record.source);
      else if (record.key === undefined) this.#result.moduleCount++;
      else this.#refuse(record.key, 'Values of modules are not supported');
    }
    await this.#untilBelow(1, 0);
    return this.#result;
  }

  async #load(source: Buffer): Promise<void> {
    const [name = ''] = /(?<=^#!.*\bname=)\w+/.exec(source.toString('latin1')) ?? [];
    const found = await this.#command('FUNCTION', 'LIST', 'LIBRARYNAME', name);
    if ((found as readonly unknown[]).length > 0 && !this.#args.replace) {
      this.#result.keptLibraries++;
      return;
    }
    try {
      // When it is sent again, some of the groups may have it.
      await this.#command('FUNCTION', 'LOAD', 'REPLACE', source);
      this.#result.libraries++;
    } catch (error) {
      if (!(error instanceof AdminReplyError)) throw error;
      this.#result.refusedLibraries.push(`"${name}": ${reasonOf(error)}`);
    }
  }

  async #add(key: RdbKey): Promise<void> {
    const db = this.#args.database ?? key.db;
    if (db !== this.#db) {
      // A command that is sent again has to find its database selected.
      await this.#untilBelow(1, 0);
      await this.#client.command('SELECT', String(db));
      this.#db = db;
    }
    const { length } = key.contents;
    await this.#untilBelow(keysAhead, Math.max(0, bytesAhead - length));
    this.#keys++;
    this.#bytes += length;
    this.#restore(key)
      .catch((error: Error) => {
        this.#failure ??= error;
      })
      .finally(() => {
        this.#keys--;
        this.#bytes -= length;
        this.#onReply?.();
      });
  }

  async #untilBelow(keys: number, bytes: number): Promise<void> {
    while (this.#keys >= keys || this.#bytes > bytes) {
      if (this.#failure !== undefined || this.#keys === 0) break;
      await new Promise<void>((resolve) => {
        this.#onReply = resolve;
      });
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #restore(key: RdbKey): Promise<void> {
    const { name, expiresMs, contents, version, idleSeconds, frequency } = key;
    // A server closes the connection when a command is too long.
    if (name.length + contents.length > restoreBytesMax) {
      return this.#refuse(
        key,
        `it has ${contents.length} bytes, and a command may have ${restoreBytesMax}`,
      );
    }
    const command = ['RESTORE', name, String(expiresMs ?? 0), sealPayload(contents, version)];
    command.push('ABSTTL');
    if (this.#args.replace) command.push('REPLACE');
    if (idleSeconds !== undefined) command.push('IDLETIME', String(idleSeconds));
    if (frequency !== undefined) command.push('FREQ', String(frequency));
    try {
      await this.#command(...command);
      this.#result.restored++;
    } catch (error) {
      if (!(error instanceof AdminReplyError)) throw error;
      if (error.code === 'BUSYKEY') this.#result.kept++;
      // Anything else is about all keys.
      else if (error.code !== 'ERR') throw refusal(key, error);
      else if (isEmptyCollection(contents)) this.#result.emptyCount++;
      else this.#refuse(key, reasonOf(error));
    }
  }

  #refuse({ name, db }: Pick<RdbKey, 'name' | 'db'>, reason: string): void {
    const shown =
      name.length > shownBytesMax ? `${name.toString('utf8', 0, shownBytesMax)}…` : name;
    this.#result.refusedKeys.push(`"${shown}" of database ${db}: ${reason}`);
  }

  /** Sends the command again while its group has no leader. */
  async #command(...command: readonly (string | Buffer)[]): Promise<AdminReply> {
    const begunMs = performance.now();
    for (;;) {
      try {
        return await this.#client.command(...command);
      } catch (error) {
        const isPassing = error instanceof AdminReplyError && passingCodes.includes(error.code);
        if (!isPassing || performance.now() - begunMs > patienceMs) throw error;
      }
      await sleep(retryMs);
    }
  }
}

function reasonOf({ code, message }: AdminReplyError): string {
  return code === 'MOVED'
    ? 'this port has only a part of the keys. Give the base port of a server'
    : message.replace(/^ERR /, '');
}

function refusal({ name, db }: RdbKey, error: AdminReplyError): DirectoryError {
  return new DirectoryError(
    `The import stopped at the key "${name}" of database ${db}: ${reasonOf(error)}. Run it ` +
      'again to continue: existing keys are left as they are',
  );
}

function summary({ file, to }: ImportArguments, result: ImportResult): string {
  const { restored, kept, emptyCount, moduleCount, refusedKeys } = result;
  const { libraries, keptLibraries, refusedLibraries } = result;
  const lines = [`imported ${restored} keys from ${file} to ${to}`];
  if (kept > 0) lines.push(`left ${kept} keys as they are, which were there already`);
  if (libraries > 0) lines.push(`loaded ${libraries} libraries of functions`);
  if (keptLibraries > 0) {
    lines.push(
      `left ${keptLibraries} libraries of functions as they are, which were there already`,
    );
  }
  if (emptyCount > 0) lines.push(`left out ${emptyCount} empty collections, as Redis does`);
  for (const refused of refusedKeys) lines.push(`left out the key ${refused}`);
  for (const refused of refusedLibraries) lines.push(`left out the library ${refused}`);
  if (moduleCount > 0) lines.push(`left out ${moduleCount} records of modules that are not keys`);
  return lines.join('\n');
}

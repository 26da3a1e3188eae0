// Watches running scripts: the keys that they read, for clients that keep values (CLIENT TRACKING),
// the commands that they call, for MONITOR, and what their users may not do, for ACL LOG.
//
//   redis.call ─▶ machine ─▶ ScriptWatch ── before the reply ─┬─▶ the client's port
//                                                             └─▶ the proxy that sent the command
//
// The state machine is asked for keys and commands only while somebody wants to know.

import {
  type BulkChange,
  commandKeys,
  findCommand,
  NameSet,
  type Refusal,
  type SqliteStateMachine,
} from '../../sqlite-sm/internal.js';
import type { PendingCommand, ScriptActions, ScriptListener } from '../link/index.js';

/** A script may call a million commands. The first of them are shown. */
const callsMax = 10_000;
const callsBytesMax = 16 * 1024 * 1024;
/** It may be refused as many. A few of them say what is wrong. */
const refusalsMax = 10;
const bulkCallsMax = 32;

export interface ScriptWatchOptions {
  readonly machine: Pick<SqliteStateMachine, 'readFormOf'>;
  /** Clients, here or at a proxy, want to be told when keys change that they have read. */
  readonly isTracking: () => boolean;
  /** A proxy has clients that monitor it. */
  readonly wantsCalls: () => boolean;
}

export class ScriptWatch implements ScriptListener {
  readonly #options: ScriptWatchOptions;
  /** For MONITOR at this port. */
  #show: ScriptListener['onScriptCall'];
  #collectsReads = false;
  #collectsCalls = false;
  #reads = new NameSet();
  #calls: ScriptActions['calls'][number][] = [];
  #callsBytes = 0;
  #refusals: Refusal[] = [];
  #bulkCalls: ScriptActions['calls'][number][] = [];
  onBulkCalls: ScriptListener['onBulkCalls'];
  onRefusals: ScriptListener['onRefusals'];

  constructor(options: ScriptWatchOptions) {
    this.#options = options;
  }

  readFormOf(args: readonly Buffer[]): string | undefined {
    return this.#options.machine.readFormOf(args);
  }

  get onScriptCall(): ScriptListener['onScriptCall'] {
    return this.#show;
  }

  set onScriptCall(show: ScriptListener['onScriptCall']) {
    this.#show = show;
    this.onUse();
  }

  /** Called when clients may want other events than before. */
  onUse(): void {
    this.#collectsReads = this.#options.isTracking();
    this.#collectsCalls = this.#show !== undefined || this.#options.wantsCalls();
    this.forget();
  }

  get wantsCalls(): boolean {
    return this.#collectsReads || this.#collectsCalls;
  }

  onCall(database: number, args: readonly Buffer[]): void {
    if (this.#collectsReads) this.#addReads(args);
    if (this.#collectsCalls) this.#addCall(database, args);
  }

  onRefusal(refusal: Refusal): void {
    if (this.#refusals.length < refusalsMax) this.#refusals.push(refusal);
  }

  onBulkChange({ command, databases }: BulkChange): void {
    if (this.#bulkCalls.length === bulkCallsMax) return;
    const words = command === 'swapdb' ? [command, ...databases] : [command];
    const args = words.map((word) => Buffer.from(String(word)));
    this.#bulkCalls.push({ database: databases[0] ?? 0, args });
  }

  #addReads(args: readonly Buffer[]): void {
    const command = findCommand(args[0]!);
    if (command?.flags.includes('readonly') !== true) return;
    for (const key of commandKeys(command, args)) this.#reads.add(key.toString('latin1'));
  }

  #addCall(database: number, args: readonly Buffer[]): void {
    if (this.#calls.length === callsMax) return;
    for (const arg of args) this.#callsBytes += arg.length;
    if (this.#callsBytes <= callsBytesMax) this.#calls.push({ database, args });
  }

  /** The last command is about to be answered. */
  tell(pending: PendingCommand): void {
    const bulkCalls = this.#bulkCalls;
    if (this.#reads.size + this.#calls.length + this.#refusals.length + bulkCalls.length === 0)
      return;
    const done = {
      reads: [...this.#reads],
      calls: this.#calls,
      refusals: this.#refusals,
      bulkCalls,
    };
    this.forget();
    const { tracked, connection } = pending;
    if (tracked !== undefined) tracked.names = [...tracked.names, ...done.reads];
    if (connection.onScripts !== undefined) return connection.onScripts(pending, done);
    for (const { database, args } of done.calls) this.#show?.(database, args);
    if (bulkCalls.length > 0) this.onBulkCalls?.(connection.session, bulkCalls);
    if (done.refusals.length > 0) this.onRefusals?.(connection.session, done.refusals);
  }

  /** It will run again. */
  forget(): void {
    if (this.#reads.size > 0) this.#reads = new NameSet();
    this.#calls = [];
    this.#callsBytes = 0;
    this.#refusals = [];
    if (this.#bulkCalls.length > 0) this.#bulkCalls = [];
  }
}

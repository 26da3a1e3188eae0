// What a server keeps for a connection. Settings are restored on a new one; a transaction is lost.

import { itemsOf, textOf, type Value } from '../../../resp/text/index.js';
import { type Command, keywordAt } from './command.js';

/** In the order in which they are restored. */
const settingNames = ['auth', 'hello', 'select', 'setname', 'readonly'] as const;
export type Settings = { [Name in (typeof settingNames)[number]]?: Command | undefined };

export class ConnectionState {
  #settings: Settings;
  /** The commands since MULTI. */
  #queued: Command[] | undefined;
  #isWatching = false;
  #isTransactionLost = false;

  constructor(settings: Settings) {
    this.#settings = { ...settings };
  }

  get database(): string {
    return String(this.#settings.select?.[1] ?? 0);
  }

  get isInTransaction(): boolean {
    return this.#queued !== undefined;
  }

  /** The commands that prepare a new connection for `next`. */
  handshake(next: Command): Command[] {
    // The password may have changed since the last login.
    const settings = { ...this.#settings, ...(keywordAt(next, 0) === 'auth' && { auth: next }) };
    return settingNames.map((name) => settings[name]).filter((each) => each !== undefined);
  }

  onReply(command: Command, reply: Value): void {
    const name = keywordAt(command, 0);
    if (reply.type === 'error') {
      if (name === 'exec' && this.isInTransaction) this.#endTransaction();
    } else if (name === 'exec' || name === 'discard' || name === 'reset') {
      const queued = this.#queued ?? [];
      this.#endTransaction();
      if (name === 'reset') this.#settings = {};
      for (const [at, result] of itemsOf(reply).entries()) this.onReply(queued[at] ?? [], result);
    } else if (this.isInTransaction && textOf(reply) === 'QUEUED') this.#queued!.push(command);
    else if (name === 'multi') this.#queued = [];
    else if (name === 'watch') this.#isWatching = true;
    else if (name === 'unwatch') this.#endTransaction();
    else this.#remember(name, command);
  }

  /** `unanswered`: the command that was under way. */
  onLoss(unanswered: Command = []): void {
    if (endsTransaction(unanswered)) this.#endTransaction();
    this.#isTransactionLost = this.isInTransaction || this.#isWatching;
  }

  /** Throws if the command would run outside its transaction, or without its WATCH. */
  checkTransaction(command: Command): void {
    if (!this.#isTransactionLost) return;
    const name = keywordAt(command, 0);
    if (name === 'multi') this.#queued ??= [];
    if (!this.isInTransaction) return;
    if (endsTransaction(command)) this.#endTransaction();
    if (name === 'reset') return;
    const advice = this.isInTransaction ? '. End it with DISCARD' : '';
    throw new Error(`the transaction was lost with its connection, and had no effect${advice}`);
  }

  #endTransaction(): void {
    this.#queued = undefined;
    this.#isWatching = false;
    this.#isTransactionLost = false;
  }

  #remember(name: string, command: Command): void {
    const settings = this.#settings;
    if (name === 'auth' || name === 'select' || name === 'readonly') settings[name] = command;
    if (name === 'readwrite') settings.readonly = undefined;
    if (name === 'client' && keywordAt(command, 1) === 'setname') settings.setname = command;
    if (name !== 'hello' || command.length === 1) return;
    settings.hello = command.slice(0, 2);
    for (const rest = command.slice(2); rest.length > 0;) {
      if (keywordAt(rest, 0) === 'auth') settings.auth = rest.splice(0, 3);
      else settings.setname = ['CLIENT', ...rest.splice(0, 2)];
    }
  }
}

function endsTransaction(command: Command): boolean {
  return ['exec', 'discard', 'reset'].includes(keywordAt(command, 0));
}

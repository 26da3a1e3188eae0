// A replica that has skipped a command asks its leader to log a comparison of that command's keys.
// All replicas then sample them at the same entry, and the metadata group compares the samples.

import { isErrorReply } from '../../../resp/internal.js';
import {
  compareKeysArgs,
  featuresAt,
  type NamedKey,
  type SqliteStateMachine,
} from '../../../sqlite-sm/internal.js';
import type { GroupCommands } from '../../link/index.js';

type Link = Pick<GroupCommands, 'send' | 'stop'>;

export interface KeyComparisonOptions {
  readonly machine: Pick<SqliteStateMachine, 'applyVersion' | 'audit'>;
  /** Opens a link to the leader of this replica's own group. */
  readonly openLink: () => Link;
}

export class KeyComparison {
  readonly #options: KeyComparisonOptions;
  #link: Link | undefined;
  #isBusy = false;
  /** Kept until the comparison is in the log. */
  #keys: readonly NamedKey[] | undefined;

  constructor(options: KeyComparisonOptions) {
    this.#options = options;
  }

  /** To be called periodically, which limits what a client can cause by repeating a command. */
  check(): void {
    const { machine } = this.#options;
    // Raising the version for this would end the time in which an upgrade can be undone.
    if (this.#isBusy || !featuresAt(machine.applyVersion).keyComparison) return;
    this.#keys ??= machine.audit.takeSkippedKeys();
    if (this.#keys === undefined) return;
    this.#isBusy = true;
    this.#link ??= this.#options.openLink();
    this.#link.send(compareKeysArgs(this.#keys), (reply) => {
      this.#isBusy = false;
      if (!isErrorReply(reply)) this.#keys = undefined;
    });
  }

  stop(): void {
    this.#link?.stop();
  }
}

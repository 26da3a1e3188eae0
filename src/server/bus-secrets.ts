// The secrets by which the servers of a cluster recognize each other.
//
// The first line of their file is the secret that this server proves. If there is a second line, it
// is accepted from others as well. So a secret is replaced while the servers run: docs/security.md
// has the steps. The file is looked at again and again, because it may be a link that changes.

import fs from 'node:fs';
import { join } from 'node:path';
import { nodeTimers } from '../../raft/internal.js';
import { linesOf, readFileIfExists } from '../disk/index.js';
import type { Logger } from '../group/index.js';
import type { ServerOptions } from '../options/index.js';

const lookMs = 2_000;

export class BusSecrets {
  /** Undefined when the secret was not given in a file. */
  readonly #path: string | undefined;
  readonly #log: Pick<Logger, 'info' | 'warn'>;
  #values: readonly string[];
  /** What the last look found, if it was new. It may have been half a file. */
  #candidate: string | undefined;
  #lastProblem: string | undefined;
  #onChange: (secrets: readonly string[]) => void = () => {};
  #cancel: (() => void) | undefined;

  constructor(
    { dir, busSecret, busSecretFile }: Pick<ServerOptions, 'dir' | 'busSecret' | 'busSecretFile'>,
    log: Pick<Logger, 'info' | 'warn'>,
  ) {
    this.#log = log;
    this.#values = [busSecret];
    const path = busSecretFile === '' ? join(dir, 'bus-secret') : busSecretFile;
    const found = secretsOf(readFileIfExists(path) ?? Buffer.alloc(0));
    // A variable counts more than the file.
    if (found[0] !== busSecret || busSecret === '') return;
    this.#path = path;
    this.#values = found;
    if (this.#values.length > 1) this.#tell('a second bus secret is accepted');
  }

  /** The secret that this server proves comes first. */
  get values(): readonly string[] {
    return this.#values;
  }

  /** Follows the file, if there is one. A later call replaces `onChange`. */
  watch(onChange: (secrets: readonly string[]) => void): void {
    const path = this.#path;
    if (path === undefined) return;
    this.#onChange = onChange;
    this.#cancel ??= nodeTimers.every(lookMs, () => {
      fs.readFile(path, (error, bytes) => {
        if (this.#cancel === undefined) return;
        if (error !== null) return this.#warn(error.message);
        const found = secretsOf(bytes);
        if (found[0] === '') this.#warn('its first line is empty');
        else this.#take(found);
      });
    });
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #take(found: readonly string[]): void {
    this.#lastProblem = undefined;
    const text = found.join('\n');
    const isNew = text !== this.#values.join('\n');
    const isWhole = text === this.#candidate;
    this.#candidate = isNew ? text : undefined;
    if (!isNew || !isWhole) return;
    const isReplaced = found[0] !== this.#values[0];
    this.#values = found;
    if (isReplaced) this.#tell('the bus secret has changed');
    else if (found.length > 1) this.#tell('other bus secrets are accepted');
    else this.#tell('no other bus secret is accepted');
    this.#onChange(found);
  }

  #tell(text: string): void {
    this.#log.info({ file: this.#path, accepted: this.#values.length }, text);
  }

  #warn(reason: string): void {
    if (reason === this.#lastProblem) return;
    this.#lastProblem = reason;
    this.#log.warn(
      { file: this.#path, reason },
      'cannot read the bus secret: keeping the previous one',
    );
  }
}

function secretsOf(bytes: Buffer): readonly string[] {
  const [first = '', second = ''] = linesOf(bytes);
  return second === '' ? [first] : [first, second];
}

// Keeps the importer from disturbing SHUTDOWN and FAILOVER at a master that it follows.
//
// Both pause the writes until a replica acknowledges exactly the master's offset. FAILOVER then
// promotes that replica, so the importer normally acknowledges one byte less than it has. That is
// enough for WAIT, which appends a request for acknowledgements to the writes that it waits for.

import { type Access, AdminClient } from '../../../cluster/index.js';
import type { Address } from '../../../options/index.js';

const answerMs = 10_000;

/** The offset to acknowledge. A master counts 0 until it hears another, and may itself be at 0. */
export function offsetToAcknowledge(received: number, isShuttingDown: boolean): number {
  return isShuttingDown ? received : Math.max(1, received - 1);
}

/** It has a connection of its own, because a replication link gets no replies. */
export class SourceWatch {
  isShuttingDown = false;
  readonly #connect: () => Promise<AdminClient>;
  readonly #say: (text: string) => void;
  #client: AdminClient | undefined;
  #isBusy = false;
  #isClosed = false;

  constructor({ host, port }: Address, access: Access, say: (text: string) => void) {
    this.#connect = () => AdminClient.connect(host, port, access, answerMs);
    this.#say = say;
  }

  /** Never rejects: the replication link reports a master that cannot be reached. */
  async check(): Promise<void> {
    if (this.#isBusy || this.#isClosed) return;
    this.#isBusy = true;
    try {
      this.#client ??= await this.#connect();
      const info = String(await this.#client.command('INFO'));
      this.isShuttingDown = /^shutdown_in_milliseconds:/m.test(info);
      const isWaiting = /^master_failover_state:waiting-for-sync/m.test(info);
      if (isWaiting && !/^slave\d+:.*,port=[1-9]/m.test(info)) await this.#abort(this.#client);
    } catch {
      this.#client?.close();
      this.#client = undefined;
    }
    this.#isBusy = false;
    if (this.#isClosed) this.close();
  }

  close(): void {
    this.#isClosed = true;
    this.#client?.close();
  }

  /** The master has accepted the FAILOVER only because of the importer, and would wait for ever. */
  async #abort(client: AdminClient): Promise<void> {
    const [reply] = await client.pipeline([['FAILOVER', 'ABORT']]);
    const problem = 'a FAILOVER at the source has no replica to promote';
    this.#say(
      reply instanceof Error
        ? `warning: ${problem}, and blocks its writes. Run FAILOVER ABORT there`
        : `${problem}, and was aborted`,
    );
  }
}

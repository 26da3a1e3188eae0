// Tells systemd how the server is doing, where a unit has `Type=notify`.
//
// The messages are datagrams on a Unix socket, which Node.js cannot send. `systemd-notify` sends
// them instead, so the unit needs `NotifyAccess=all`.

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** `systemd-notify` waits until its message is read, for five seconds at most. */
const notifyTimeoutMs = 10_000;

export class ServiceManager {
  readonly #isListening = (process.env.NOTIFY_SOCKET ?? '') !== '';
  readonly #warn: (text: string) => void;
  /** Messages are sent one after the other, so that the last status stays. */
  #sent: Promise<void> = Promise.resolve();

  constructor(warn: (text: string) => void) {
    this.#warn = warn;
  }

  starting(): void {
    this.#send('STATUS=Starting');
  }

  /**
   * The server listens. Its groups may have no majority yet: the first server of a cluster would
   * wait for that in vain where servers are started one after the other.
   */
  ready(): void {
    this.#send('READY=1', 'STATUS=Running');
  }

  /** Resolves when all messages are sent or have failed. */
  stopping(): Promise<void> {
    this.#send('STOPPING=1', 'STATUS=Stopping: handing leaderships over');
    return this.#sent;
  }

  #send(...assignments: readonly string[]): void {
    if (this.#isListening) this.#sent = this.#sent.then(() => this.#notify(assignments));
  }

  async #notify(assignments: readonly string[]): Promise<void> {
    try {
      await promisify(execFile)('systemd-notify', assignments, { timeout: notifyTimeoutMs });
    } catch (error) {
      const reason = (error as Error).message.trim();
      this.#warn(`cannot tell the service manager ${assignments[0]}: ${reason}`);
    }
  }
}

// A Node.js program that leads a process group of its own, and exchanges messages with its parent.
// The whole group ends with it.

import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';

export interface ProcessGroupEvents<Received> {
  onMessage(message: Received): void;
  /** Called once and in a later turn, unless `kill` comes first. */
  onEnd(reason: string): void;
}

const errorCharactersMax = 1000;

export class ProcessGroup<Sent extends object, Received> {
  readonly #events: ProcessGroupEvents<Received>;
  #leader: ChildProcess | undefined;
  #isOver = false;

  constructor(program: URL, env: NodeJS.ProcessEnv, events: ProcessGroupEvents<Received>) {
    this.#events = events;
    const onError = ({ message }: Error): void => this.#end(`cannot start a process: ${message}`);
    let leader: ChildProcess;
    try {
      leader = fork(fileURLToPath(program), [], {
        detached: true,
        execArgv: [],
        env,
        stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      });
    } catch (error) {
      setImmediate(onError, error as Error);
      return;
    }
    leader.on('error', onError);
    // Without a process there may be no streams either.
    if (leader.pid === undefined) return;
    this.#leader = leader;
    let errorText = '';
    leader.stderr!.on('data', (bytes: Buffer) => {
      errorText = `${errorText}${bytes}`.slice(0, errorCharactersMax);
    });
    leader.on('message', (message) => {
      if (!this.#isOver) events.onMessage(message as Received);
    });
    leader.on('close', (code, signal) => {
      const how = signal === null ? `with code ${code}` : `by ${signal}`;
      this.#end(`its process has exited ${how}${errorText === '' ? '' : `: ${errorText.trim()}`}`);
    });
  }

  send(message: Sent): void {
    // If this fails, the process has exited, and that is reported.
    this.#leader?.send(message, () => {});
  }

  /** Does not wait: a process may be held up by a disk that hangs. */
  kill(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    if (this.#leader === undefined) return;
    try {
      process.kill(-this.#leader.pid!, 'SIGKILL');
    } catch (error) {
      // All have ended, or what is left belongs to another user, as after `sudo`.
      if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
  }

  /** Closes the channel for messages, which the program takes as the request to end. */
  dismiss(): void {
    this.#isOver = true;
    if (this.#leader?.connected === true) this.#leader.disconnect();
  }

  #end(reason: string): void {
    if (this.#isOver) return;
    this.kill();
    this.#events.onEnd(reason);
  }
}

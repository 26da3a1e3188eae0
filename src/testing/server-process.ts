// The process of one temporary server. It keeps its parent alive only while that waits for it.

import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import type { Answer, Request } from './messages.js';

const program = fileURLToPath(new URL('../../bundles/server-main.js', import.meta.url));
const outputMax = 4000;
export const timeoutMs = 60_000;

export class ServerProcess {
  readonly #child: ChildProcess;
  readonly #waiting: ((answer: Answer) => void)[] = [];
  readonly #closed: Promise<void>;
  /** The end of its log, for error messages. */
  #output = '';
  #isRunning = true;

  constructor(lease: Socket) {
    // The loaders, debuggers and coverage tools of a test runner are not meant for the server.
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(HOLT|NODE|npm)_/.test(name),
    );
    const child = spawn(process.execPath, [program], {
      env: { ...Object.fromEntries(inherited), UV_THREADPOOL_SIZE: '8' },
      stdio: ['ignore', 'pipe', 'pipe', 'ipc', lease],
    });
    this.#child = child;
    const record = (text: unknown): void => {
      this.#output = `${this.#output}${text}`.slice(-outputMax);
    };
    for (const stream of [child.stdout, child.stderr])
      (stream as Socket).on('data', record).unref();
    child.on('error', record).on('message', (answer: Answer) => this.#waiting.shift()?.(answer));
    this.#closed = new Promise((resolve) =>
      child.once('close', () => {
        this.#isRunning = false;
        for (const done of this.#waiting.splice(0)) done({ error: 'the server has exited' });
        resolve();
      }),
    );
    child.unref();
    child.channel?.unref();
  }

  /** A replica whose port is taken only logs that, and waits. */
  checkPorts(): void {
    if (this.#output.includes('EADDRINUSE')) throw this.#error('a port is in use');
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  async ask(request: Request): Promise<Answer> {
    const answer = await this.#inTime<Answer>(
      new Promise((resolve) => {
        if (!this.#isRunning) return resolve({ error: 'the server has exited' });
        this.#waiting.push(resolve);
        this.#child.send(request);
      }),
    );
    if (answer.error !== undefined) throw this.#error(answer.error);
    return answer;
  }

  kill(): Promise<void> {
    this.#isRunning = false;
    this.#child.kill('SIGKILL');
    return this.#inTime(this.#closed);
  }

  #inTime<Result>(promise: Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(this.#error('the server does not respond')), timeoutMs);
      promise.then(resolve).finally(() => clearTimeout(timer));
    });
  }

  #error(reason: string): Error {
    return new Error(`Holt: ${reason}\n${this.#output}`.trim());
  }
}

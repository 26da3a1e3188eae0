// Makes reflinks of live.db in another process. Node.js clones a file only by opening and closing
// it, which would drop the locks that SQLite holds on it for this process.
//
// Starting a process pauses the server for a time that grows with its memory. So a shell starts
// before the data is loaded, runs `cp` for each request, and exits when its input closes.

import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

const script = `
while IFS= read -r source && IFS= read -r target; do
  cp --reflink=always -- "$source" "$target"
  echo $?
done`;

export class Reflinks {
  readonly #shell;
  readonly #waiting: ((isCloned: boolean) => void)[] = [];
  #hasEnded = false;

  constructor(searchPath = process.env.PATH) {
    const env = { PATH: searchPath };
    this.#shell = spawn('/bin/sh', ['-c', script], { env, stdio: ['pipe', 'pipe', 'ignore'] });
    // Both errors are followed by 'close', which also waits for a `cp` that is still running.
    this.#shell.on('error', () => this.stop());
    this.#shell.stdin.on('error', () => this.stop());
    this.#shell.on('close', () => {
      this.stop();
      for (const done of this.#waiting.splice(0)) done(false);
    });
    createInterface(this.#shell.stdout).on('line', (code) => this.#waiting.shift()?.(code === '0'));
  }

  /** As `MachineFiles.clone`. */
  readonly clone = (source: string, target: string, done: (isCloned: boolean) => void): void => {
    if (this.#hasEnded || `${source}${target}`.includes('\n')) {
      setImmediate(done, false);
      return;
    }
    this.#waiting.push(done);
    this.#shell.stdin.write(`${source}\n${target}\n`);
  };

  stop(): void {
    this.#hasEnded = true;
    this.#shell.stdin.end();
  }
}

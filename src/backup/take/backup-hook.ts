// Runs the operator's program for a finished backup, without a shell.

import { spawn } from 'node:child_process';

export interface HookResult {
  /** Undefined when it succeeded. */
  readonly problem: string | undefined;
  /** The end of what it wrote. */
  readonly output: string;
}

const outputCharactersMax = 2000;
/** What it has started may keep its output open after it has ended. */
const lastOutputMs = 500;

/** Only the program itself is killed when the time is up. The rest ends with the process group. */
export function runHook(program: string, backup: string, timeoutMs: number): Promise<HookResult> {
  return new Promise((resolve) => {
    let output = '';
    const child = spawn(program, [backup], { stdio: ['ignore', 'pipe', 'pipe'] });
    const end = (problem: string | undefined): void => {
      clearTimeout(timer);
      for (const stream of [child.stdout, child.stderr]) stream?.destroy();
      resolve({ problem, output: output.trim() });
    };
    let timer = setTimeout(() => {
      end(`it was killed after ${timeoutMs / 1000} s (backup-hook-timeout)`);
      child.kill('SIGKILL');
    }, timeoutMs);
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        output = `${output}${text}`.slice(-outputCharactersMax);
      });
    }
    child.on('error', ({ code, message }: NodeJS.ErrnoException) =>
      end(`cannot run "${program}": ${startProblems[code ?? ''] ?? message}`),
    );
    child.on('exit', (code, signal) => {
      const how = signal === null ? `with code ${code}` : `by ${signal}`;
      const problem = code === 0 ? undefined : `it has ended ${how}`;
      clearTimeout(timer);
      timer = setTimeout(() => end(problem), lastOutputMs);
      child.on('close', () => end(problem));
    });
  });
}

const startProblems: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such program. The option takes its path, without arguments',
  EACCES: 'it may not be executed',
};

// The process inside the enclosure: makes a run, and says what came of it.
//
// It ends with the program that started it: its standard input is closed then.

import fs from 'node:fs';
import { exitCodes } from './exit-codes.js';
import { ChaosRun, type RunOptions, Violation } from './run.js';

const options = JSON.parse(process.argv[2]!) as RunOptions;
const run = new ChaosRun(options);
let isKept = false;

// `bench/cleanup.ts` has killed the servers and removed their disks by then.
process.on('exit', () => {
  if (isKept) return;
  fs.rmSync(options.directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
});
process.stdin.on('end', () => process.exit(exitCodes.interrupted)).resume();

process.on('uncaughtException', onFault);

let code: number = exitCodes.passed;
try {
  await run.run();
} catch (error) {
  if (!(error instanceof Violation)) throw onFault(error);
  isKept = true;
  code = exitCodes.violation;
  process.stdout.write(
    `\nVIOLATION\n${error.message}\n\n` +
      `history: ${options.directory}/history.jsonl\nlogs: ${options.directory}/server-*.log\n`,
  );
}
process.stdout.write(`${run.summary.join('\n')}\n`);
process.exit(code);

function onFault(error: unknown): never {
  process.stderr.write(`chaos: ${(error as Error).stack}\n`);
  process.exit(exitCodes.problem);
}

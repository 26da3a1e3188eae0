// How much longer does `holt cli ping` take than an empty Node.js program?
//
//   node dist/bench/shell-start.bench.js [rounds] [port]

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';

const [rounds = '41', port = '21000'] = process.argv.slice(2);
const holt = join(import.meta.dirname, '../src/holt.cjs');
const cwd = fs.mkdtempSync(join(os.tmpdir(), 'holt-shell-start-'));
// Variables such as NODE_EXTRA_CA_CERTS slow down every start, which would flatter the ratio.
const options = { cwd, env: {} };

function millisecondsOf(...args: string[]): number {
  const startMs = performance.now();
  execFileSync(process.execPath, args, options);
  return performance.now() - startMs;
}

const median = (values: number[]): number => values.sort((a, b) => a - b)[values.length >> 1]!;

const server = spawn(
  process.execPath,
  [holt, 'start', '--port', port, '--http-port', '0'],
  options,
);
const exited = once(server, 'exit');
try {
  await new Promise<void>((resolve, reject) => {
    let output = '';
    server.stdout.resume();
    server.stderr.on('data', (chunk) => {
      output += chunk;
      if (output.includes('is running')) resolve();
    });
    server.once('close', () => reject(new Error(output)));
  });
  const times = Array.from({ length: Number(rounds) }, () => ({
    node: millisecondsOf('-e', '0'),
    shell: millisecondsOf(holt, 'cli', 'ping'),
  }));
  const node = median(times.map((each) => each.node));
  const shell = median(times.map((each) => each.shell));
  console.log(`node -e 0: ${node.toFixed(0)} ms, holt cli ping: ${shell.toFixed(0)} ms`);
  console.log(`ratio of the medians: ${(shell / node).toFixed(2)}`);
} finally {
  server.kill();
  await exited;
  fs.rmSync(cwd, { recursive: true });
}

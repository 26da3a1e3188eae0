// How much longer does `holt cli ping` take than an empty Node.js program?
//
//   node dist/bench/shell-start.bench.js [rounds] [port]

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { holtProgram } from '../cluster-scripts/local-cluster.js';
import { median } from './median.js';
import { MeasuredServer } from './search/measured-server.js';

const [rounds = 41, port = 21_000] = process.argv.slice(2).map(Number);
const server = await MeasuredServer.holt(port, join(import.meta.dirname, '../..'), '--http-port=0');
// Variables such as NODE_EXTRA_CA_CERTS slow down every start, which would flatter the ratio.
const options = { cwd: server.directory, env: {} };

function millisecondsOf(...args: string[]): number {
  const startMs = performance.now();
  execFileSync(process.execPath, args, options);
  return performance.now() - startMs;
}

const times = Array.from({ length: rounds }, () => ({
  node: millisecondsOf('-e', '0'),
  shell: millisecondsOf(holtProgram, 'cli', 'ping'),
}));
const node = median(times.map((each) => each.node));
const shell = median(times.map((each) => each.shell));
console.log(`node -e 0: ${node.toFixed(0)} ms, holt cli ping: ${shell.toFixed(0)} ms`);
console.log(`ratio of the medians: ${(shell / node).toFixed(2)}`);
await server.kill();

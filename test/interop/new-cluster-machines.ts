// Three machines on which people type commands: for new-cluster.test.ts, which starts this in an
// enclosure.
//
//   node new-cluster-machines.js DIRECTORY FIRST SECOND THIRD LAST
//
// Each script is typed on a machine of its own, the last one on the second. A server goes on in the
// background. Prints what `holt cluster status --json` says at the end.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { HostNetwork } from '../../bench/hosts/network.js';
import { within } from './eventually.js';
import { type ProgramResult, runProgram } from './run-program.js';

const holt = fileURLToPath(new URL('../../src/holt.cjs', import.meta.url));
const startMs = 60_000;

const [directory, ...scripts] = process.argv.slice(2) as [string, ...string[]];
const network = scripts[0]!.includes('127.0.0.') ? undefined : new HostNetwork();
const servers: ChildProcess[] = [];
process.on('exit', () => {
  for (const { pid, exitCode } of servers) if (exitCode === null) process.kill(-pid!, 'SIGKILL');
});

const bin = join(directory, 'bin');
fs.mkdirSync(bin);
// `holt` without an installation on each machine.
fs.writeFileSync(join(bin, 'holt'), `#!/bin/sh\nexec "${process.execPath}" "${holt}" "$@"\n`, {
  mode: 0o755,
});
const environment = { ...process.env, PATH: `${bin}:${process.env.PATH}` };

const prefixes = new Map<number, readonly string[]>();
for (const machine of [1, 2, 3]) {
  fs.mkdirSync(home(machine));
  prefixes.set(machine, network === undefined ? [] : network.add(machine).prefix);
}
await typeServer(1, scripts[0]!);
for (const machine of [2, 3]) {
  for (const path of ['password', 'data/server-1/bus-secret']) {
    fs.copyFileSync(join(home(1), path), join(home(machine), path.split('/').at(-1)!));
  }
  await typeServer(machine, scripts[machine - 1]!);
}
const created = await type(2, `export HOLT_REQUIREPASS_FILE=password\n${scripts[3]}`);
assert.equal(created.code, 0, created.stderr);
const address = /--connect (\S+)/.exec(scripts[3]!)![1];
const status = `holt cluster status --json --password-file password --connect ${address}`;
process.stdout.write((await type(3, status)).stdout);
process.exit(0);

function home(machine: number): string {
  return join(directory, `machine-${machine}`);
}

function type(machine: number, script: string): Promise<ProgramResult> {
  const [program, ...args] = [...prefixes.get(machine)!, 'sh', '-ec', script];
  return runProgram(program!, args, { cwd: home(machine), environment, deadlineMs: startMs });
}

/** Resolves when the server that the script ends with takes clients. */
async function typeServer(machine: number, script: string): Promise<void> {
  const [program, ...args] = [...prefixes.get(machine)!, 'sh', '-ec', script];
  // With a group of its own, so that the server ends with its shell.
  const server = spawn(program!, args, { cwd: home(machine), env: environment, detached: true });
  servers.push(server);
  let said = '';
  for (const stream of [server.stdout, server.stderr]) {
    stream.on('data', (chunk) => {
      said += chunk;
    });
  }
  await within(startMs, `server ${machine} takes clients`, () => {
    if (server.exitCode !== null) {
      process.stderr.write(said);
      process.exit(1);
    }
    return said.includes('"proxy open"');
  });
  assert(!said.includes('no other machine can reach this server'), said);
}

// On what the figures were taken, and how fast it was then.
//
// The speed of a shared machine varies. Two operations that involve neither Holt nor Redis show how
// much: a system call, and a synchronous write.

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { median } from './median.js';

export interface MachineSpeed {
  /** One getppid(2), called through Node. */
  readonly systemCallNs: number;
  /** Median of one write of 4 KiB into written blocks, with O_DSYNC. */
  readonly syncWriteUs: number;
}

const systemCalls = 200_000;
const syncWrites = 300;
const blockBytes = 4096;
const lookMs = 1000;

export function machineSpeed(directory: string): MachineSpeed {
  return { systemCallNs: systemCallNs(), syncWriteUs: syncWriteUs(join(directory, 'sync-write')) };
}

function systemCallNs(): number {
  const begin = process.hrtime.bigint();
  let parents = 0;
  for (let i = 0; i < systemCalls; i += 1) parents += process.ppid;
  if (parents === 0) throw new Error('no parent process');
  return Number(process.hrtime.bigint() - begin) / systemCalls;
}

const probeText = JSON.stringify(Array.from({ length: 1000 }, (_, at) => ({ [`k${at}`]: at / 7 })));

/**
 * The time of a fixed piece of work, about a millisecond. A virtual machine can lose half of its
 * speed for minutes to its neighbours, without any steal time. Other programs on the same machine
 * often interrupt the work, so only the shortest of several times says something.
 */
export function probeMicros(): number {
  const beganMs = performance.now();
  JSON.stringify(JSON.parse(probeText));
  return Math.round(1000 * (performance.now() - beganMs));
}

function syncWriteUs(path: string): number {
  const block = Buffer.alloc(blockBytes, 1);
  fs.writeFileSync(path, Buffer.alloc(blockBytes * syncWrites), { flush: true });
  const file = fs.openSync(path, fs.constants.O_WRONLY | fs.constants.O_DSYNC);
  try {
    const times = Array.from({ length: syncWrites }, (_, at) => {
      const begin = process.hrtime.bigint();
      fs.writeSync(file, block, 0, blockBytes, at * blockBytes);
      return Number(process.hrtime.bigint() - begin) / 1000;
    });
    return median(times);
  } finally {
    fs.closeSync(file);
    fs.rmSync(path);
  }
}

/**
 * Measures for a second how much of the processors all programs use, from 0 to 1. Those of low
 * priority (nice) do not count, because they leave the processors to others.
 */
export async function busyShare(): Promise<number> {
  const before = processorTimes();
  await sleep(lookMs);
  const after = processorTimes();
  return (after.busy - before.busy) / (after.all - before.all);
}

function processorTimes(): { readonly all: number; readonly busy: number } {
  const times = os.cpus().map((cpu) => cpu.times);
  const all = times.flatMap((each) => Object.values(each)).reduce((sum, each) => sum + each, 0);
  return { all, busy: all - times.reduce((sum, { idle, nice }) => sum + idle + nice, 0) };
}

export function describeMachine(directory: string): string {
  const cpus = os.cpus();
  return [
    `${cpus.length} × ${cpus[0]?.model.trim() ?? 'unknown processor'}`,
    `${(os.totalmem() / 1024 ** 3).toFixed(1)} GiB of memory`,
    `${os.type()} ${os.release()}`,
    diskText(directory),
    `Node.js ${process.versions.node}`,
  ].join(', ');
}

/** `ext4 on /dev/vda` */
function diskText(directory: string): string {
  const output = execFileSync('df', ['--output=source,fstype', directory], { encoding: 'utf8' });
  const [source = '', type = ''] = output.trim().split('\n').at(-1)!.split(/\s+/);
  return `${type} on ${source}`;
}

// A clock for a busy machine: it stands still while one of the processes is ready to run and gets no
// processor. So what takes a server a second takes a second, whatever else is running.

import fs from 'node:fs';

const lookMs = 100;
/** When a look comes later, this process or the whole machine has been stopped. */
const lateMs = 3 * lookMs;
/** Linux counts a wait when it ends, so it may be longer than the time since the last look. */
const owedMsMax = 2000;
/** Other programs disturb the servers when they take so much time from one within `recentLooks`. */
const disturbanceMs = 200;
const recentLooks = 20;

/** In the ticks of /proc/stat. */
interface ProcessorTimes {
  readonly all: number;
  /** Taken from a virtual machine by its host. */
  readonly stolen: number;
}

const tickMs = 10;

export class FairClock {
  nowMs = 0;
  /** The last time, by `performance.now`, at which other programs have disturbed the servers. */
  disturbedMs = Number.NEGATIVE_INFINITY;
  readonly #pids: () => readonly number[];
  readonly #waited = new Map<number, number>();
  readonly #used = new Map<number, number>();
  readonly #timer: NodeJS.Timeout;
  #wallMs = performance.now();
  #times = processorTimes();
  #owedMs = 0;
  /** For each recent look, the time that was lost to other programs. */
  #taken: number[] = [];

  constructor(pids: () => readonly number[]) {
    this.#pids = pids;
    this.#timer = setInterval(() => this.#look(), lookMs);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #look(): void {
    const wallMs = performance.now();
    const passedMs = Math.min(wallMs - this.#wallMs, lateMs);
    this.#wallMs = wallMs;
    const pids = this.#pids();
    const waitedMs = Math.max(0, ...increases(this.#waited, pids, waitedForProcessorMs));
    const own = increases(this.#used, [process.pid, ...pids], usedTicks).reduce((a, b) => a + b);
    const times = processorTimes();
    const all = times.all - this.#times.all;
    const stolenMs = (times.stolen - this.#times.stolen) * tickMs;
    this.#times = times;

    const lostMs = this.#owedMs + waitedMs + stolenMs;
    this.nowMs += Math.max(0, passedMs - lostMs);
    this.#owedMs = Math.min(Math.max(0, lostMs - passedMs), owedMsMax);

    // The servers also wait for each other, which excuses nothing.
    const foreignShare = all > own ? 1 - own / all : 0;
    this.#taken = [...this.#taken.slice(1 - recentLooks), waitedMs * foreignShare + stolenMs];
    if (this.#taken.reduce((a, b) => a + b) >= disturbanceMs) this.disturbedMs = wallMs;
  }
}

/** How much a counter of each process has risen since `last`, which is updated. */
function increases(
  last: Map<number, number>,
  pids: readonly number[],
  read: (pid: number) => number,
): number[] {
  return pids.map((pid) => {
    const now = read(pid);
    const before = last.get(pid) ?? now;
    last.set(pid, now);
    return Math.max(0, now - before);
  });
}

/** Of its first thread, which runs the event loop. */
function waitedForProcessorMs(pid: number): number {
  const [, waitedNs = 0] = numbersOf(`/proc/${pid}/schedstat`, (text) => text);
  return waitedNs / 1e6;
}

/** Of all its threads. */
function usedTicks(pid: number): number {
  const behindName = (text: string): string => text.slice(text.lastIndexOf(')') + 1);
  const [user = 0, system = 0] = numbersOf(`/proc/${pid}/stat`, behindName).slice(11);
  return user + system;
}

function processorTimes(): ProcessorTimes {
  const firstLine = (text: string): string => text.slice('cpu'.length, text.indexOf('\n'));
  const [user = 0, nice = 0, system = 0, , , , , stolen = 0] = numbersOf('/proc/stat', firstLine);
  return { all: user + nice + system, stolen };
}

/** Empty when the process has just exited, or the system has no such file. */
function numbersOf(path: string, partOf: (text: string) => string): number[] {
  try {
    return partOf(fs.readFileSync(path, 'utf8')).trim().split(/\s+/).map(Number);
  } catch {
    return [];
  }
}

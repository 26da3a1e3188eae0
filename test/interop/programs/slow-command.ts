// Loaded into a server before it starts: `DEL slow:2000` takes 2000 ms to execute, whatever else the
// machine does. The servers differ, as machines do: the second is faster, and the third slower.
// `STRLEN busy:2000` computes for as long, and `STRLEN asleep:2000` waits, as for a disk.

import { dataCommands } from '../../../sqlite-sm/index.js';

/** Then proxies go on during the command, and take a leader that sleeps for stalled. */
const hasThreads = Number(process.env.HOLT_THREADS) > 1;
const paces = [1, 0.7, 1.3];

const serverNumber = Number(/server-(\d+)$/.exec(process.argv.join(' '))?.[1] ?? 1);
const pace = paces[(serverNumber - 1) % paces.length]!;
const command = dataCommands.find(({ name }) => name === 'del')!;
const { run } = command;

Object.assign(command, {
  run: (...[keyspace, args]: Parameters<typeof run>) => {
    const ms = Number(/^slow:(\d+)/.exec(String(args[1]))?.[1] ?? 0);
    if (ms > 0) (hasThreads ? compute : sleep)(ms * pace);
    return run(keyspace, args);
  },
});

const read = dataCommands.find(({ name }) => name === 'strlen')!;
const { run: runRead } = read;

Object.assign(read, {
  run: (...[keyspace, args]: Parameters<typeof runRead>) => {
    const [, how, ms] = /^(busy|asleep):(\d+)/.exec(String(args[1])) ?? [];
    if (how !== undefined) (how === 'busy' ? compute : sleep)(Number(ms));
    return runRead(keyspace, args);
  },
});

function sleep(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

function compute(ms: number): void {
  const until = performance.now() + ms;
  while (performance.now() < until);
}

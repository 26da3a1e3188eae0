// Loaded into a server before it starts: `DEL slow:2000` takes 2000 ms to execute, whatever else the
// machine does. The servers differ, as machines do: the second is faster, and the third slower.
// `STRLEN busy:2000` computes for as long, and `STRLEN asleep:2000` waits, as for a disk.

import { dataCommands } from '../../../sqlite-sm/index.js';

const paces = [1, 0.7, 1.3];

const serverNumber = Number(/server-(\d+)$/.exec(process.argv.join(' '))?.[1] ?? 1);
const pace = paces[(serverNumber - 1) % paces.length]!;
const command = dataCommands.find(({ name }) => name === 'del')!;
const { run } = command;

Object.assign(command, {
  run: (...[keyspace, args]: Parameters<typeof run>) => {
    const ms = Number(/^slow:(\d+)/.exec(String(args[1]))?.[1] ?? 0);
    if (ms > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms * pace);
    return run(keyspace, args);
  },
});

const read = dataCommands.find(({ name }) => name === 'strlen')!;
const { run: runRead } = read;

Object.assign(read, {
  run: (...[keyspace, args]: Parameters<typeof runRead>) => {
    const [, how, ms] = /^(busy|asleep):(\d+)/.exec(String(args[1])) ?? [];
    if (how === 'asleep') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(ms));
    for (const until = performance.now() + Number(ms); how === 'busy'; ) {
      if (performance.now() >= until) break;
    }
    return runRead(keyspace, args);
  },
});

// The program of the thread that has the databases of all replicas of this process
// (`disk-thread.ts`).

import { type MessagePort, parentPort } from 'node:worker_threads';
import { nodeClock, nodeTimers } from '../../raft/effects/index.js';
import {
  type Answer,
  type MachineTimers,
  type Question,
  serveDisk,
} from '../../sqlite-sm/storage/disk/index.js';
import { takeBackgroundPriority } from './background-priority.js';
import { diskPort } from './disk-port.js';
import { machineFiles } from './files.js';
import { collectGarbage } from './garbage.js';
import { onePerTurn } from './one-per-turn.js';
import { Reflinks } from './reflinks.js';

const timers: MachineTimers = {
  after(milliseconds, callback) {
    // A timer takes at least a millisecond, and a copy or a load has thousands of these turns.
    if (milliseconds > 0) return nodeTimers.after(milliseconds, callback);
    const immediate = setImmediate(callback);
    return () => clearImmediate(immediate);
  },
};

const files = { ...machineFiles };

takeBackgroundPriority();

parentPort?.on('message', (message: MessagePort | 'useReflinks') => {
  if (message === 'useReflinks') files.clone ??= new Reflinks().clone;
  else serve(message);
});

function serve(port: MessagePort): void {
  const watchEnd = (onEnd: (reason: Error) => void): void => {
    port.on('close', () => onEnd(new Error('its owner is gone')));
  };
  const effects = { files, timers, clock: nodeClock, collectGarbage };
  serveDisk(onePerTurn(diskPort<Answer, Question>(port, watchEnd)), effects);
}

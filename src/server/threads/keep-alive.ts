// Lets other threads see that this thread's event loop runs.

import { nodeTimers } from '../../../raft/internal.js';
import type { WorkerData } from './protocol.js';

export function keepAlive(data: Pick<WorkerData, 'aliveAtNs' | 'alivePeriodMs' | 'thread'>): void {
  const mark = (): void => void Atomics.store(data.aliveAtNs, data.thread, process.hrtime.bigint());
  mark();
  nodeTimers.every(data.alivePeriodMs, mark);
}

// The memory that all replicas of a thread share. Everything else each of them has for itself.

import { BufferPool } from '../../../raft/internal.js';
import { SharedBudget } from './shared-budget.js';

const MiB = 1024 * 1024;

/**
 * Unused buffers, kept for the next entries. With a pool for each of a hundred replicas, every one
 * that ever had work would keep its buffers.
 */
export const bufferPool = new BufferPool(16 * MiB);

/** For values. `value-memory` sets its limit, for all threads together. */
export const memoryBudget = new SharedBudget(0);

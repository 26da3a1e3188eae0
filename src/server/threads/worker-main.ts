// The program of a worker thread. It enters through the index, as the other programs do, so that
// the bundler keeps the server in one chunk.

import { parentPort, workerData } from 'node:worker_threads';
import { runWorker } from '../index.js';

runWorker(workerData, parentPort!);

// BullMQ adds one job and processes it: bullmq_job.mjs BASE-PORT DATABASE PREFIX

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Queue, Worker } from 'bullmq';

const [port, db, prefix] = process.argv.slice(2);
const options = { connection: { host: '127.0.0.1', port: Number(port), db: Number(db) }, prefix };
await new Queue('mail', options).add('welcome', { password: 'hunter2' });
const worker = new Worker('mail', async ({ data }) => data.password.length, options);
const [, result] = await once(worker, 'completed');
assert.equal(result, 7);
process.exit(0);

// The rows on one server with 2 GB of documents or of one stream, and 200 MiB of memory for them.

import fs from 'node:fs';
import { join } from 'node:path';
import { type Load, runLoad } from './load.js';
import {
  addEntry,
  documentBytes,
  entryBytes,
  getDocument,
  readEntries,
  setDocument,
} from './requests.js';
import type { Run } from './run.js';
import { Server, type Store } from './server.js';

const fullBytes = 2e9;
const entriesPerRead = 500;
const createIndex = 'FT.CREATE index ON JSON SCHEMA $[0].id AS id NUMERIC $[0].text AS text TEXT';

export async function documents(run: Run, store: Store, isIndexed = false): Promise<void> {
  const requests = Math.ceil((fullBytes * run.scale) / documentBytes);
  // A prime step visits each document once, and not in the order of the file.
  const exchange = (number: number) => getDocument((number * 1_000_003) % requests);
  const write = { clients: 4, requests, exchange: setDocument };
  const read = { clients: 8, requests, exchange };
  if (isIndexed) await writeAndRead(run, store, 'indexed', write, read, createIndex);
  else await writeAndRead(run, store, 'documents', write, read);
}

export async function stream(run: Run, store: Store): Promise<void> {
  const reads = Math.ceil((fullBytes * run.scale) / entryBytes / entriesPerRead);
  const write = { clients: 1, pipeline: 500, requests: reads * entriesPerRead, exchange: addEntry };
  const readingOf = (ranges: number): Load => ({
    clients: 1,
    requests: reads,
    exchange: (number) => readEntries((number % ranges) * entriesPerRead, entriesPerRead),
  });
  const coldRate = await writeAndRead(run, store, 'stream', write, readingOf(reads));
  // A tenth of the stream is read ten times, at a server with plenty of memory.
  const ranges = Math.ceil(reads / 10);
  const server = new Server(store, fs.mkdtempSync(join(run.directory, 'server-')));
  await server.run({ ...run, memoryMiB: Math.ceil(2000 * run.scale) }, async () => {
    await runLoad(server.port, { ...write, requests: ranges * entriesPerRead });
    await server.untilIdle();
    const { perSecond } = await runLoad(server.port, readingOf(ranges));
    run.results.add(store, 'stream', { 'rate of reading ÷ in memory': coldRate / perSecond });
  });
  fs.rmSync(server.directory, { recursive: true });
}

/** Writes, reads everything, and starts again after a reboot. Returns the reads per second. */
async function writeAndRead(
  run: Run,
  store: Store,
  row: string,
  write: Load,
  read: Load,
  first?: string,
) {
  const dataBytes = fullBytes * run.scale;
  const setup = { ...run, memoryMiB: run.memoryMiB ?? Math.ceil(200 * run.scale) };
  const server = new Server(store, fs.mkdtempSync(join(run.directory, 'server-')));
  const rate = await server.run(setup, async () => {
    if (first !== undefined) await server.command(...first.split(' '));
    const writing = await runLoad(server.port, write);
    await server.untilIdle();
    const before = server.usage();
    const reading = await server.withoutPageCache(() => runLoad(server.port, read));
    run.results.add(store, row, {
      'writing, MB/s': (dataBytes / 1e6 / writing.requests) * writing.perSecond,
      'reading, MB/s': (dataBytes / 1e6 / reading.requests) * reading.perSecond,
      'bytes written ÷ data': before.writtenBytes / dataBytes,
      'bytes read ÷ data': server.usage(before).readBytes / dataBytes,
      'peak memory, MB': server.peakMemoryBytes / 1e6,
      'peak memory with mapped files, MB': server.peakResidentBytes / 1e6,
    });
    return reading.perSecond;
  });
  await server.reboot();
  const beganMs = performance.now();
  await server.run(setup, async () => {
    await runLoad(server.port, { ...read, requests: 1 });
    const { readBytes, writtenBytes } = server.usage();
    run.results.add(store, row, {
      'start, s': (performance.now() - beganMs) / 1000,
      'start, bytes read and written ÷ data': (readBytes + writtenBytes) / dataBytes,
      'start, peak memory, MB': server.peakMemoryBytes / 1e6,
    });
  });
  fs.rmSync(server.directory, { recursive: true });
  return rate;
}

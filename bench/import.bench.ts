// Compares `holt import` of a CSV file with `redis-cli --pipe` of the same commands, on three
// servers. It also prints the peak memory of the loader, for which it needs Linux.
//
//   node dist/bench/import.bench.js [rows] [json | hash] [base port]

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { holtProgram } from '../cluster-scripts/local-cluster.js';
import { encodeReply } from '../resp/internal.js';
import { payloadOfTextValue } from '../sqlite-sm/internal.js';
import { atEnd } from './cleanup.js';
import { holt } from './peers/holt.js';

const rowCount = Number(process.argv[2] ?? 1_000_000);
const type = process.argv[3] ?? 'json';
const basePort = Number(process.argv[4] ?? 29_500);
const rowsPerWrite = 10_000;
const printUsage = `process.on('exit', () => console.log(
  process.getBuiltinModule('fs').readFileSync('/proc/self/status', 'utf8').match(/VmHWM.*/)[0],
  'processor time:', (process.cpuUsage().user + process.cpuUsage().system) / 1e6, 's'))`;

const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-bench-'));
atEnd(() => fs.rmSync(directory, { recursive: true, force: true }));
const csvPath = join(directory, 'books.csv');
const commandsPath = join(directory, 'commands');
const usagePath = join(directory, 'usage.cjs');

function bookOf(id: number) {
  const title = `The history of part ${id}, revised`;
  return {
    id,
    title,
    author: `Author ${id % 5000}`,
    year: 1800 + (id % 225),
    price: (id % 400) / 4,
  };
}

function commandOf(book: ReturnType<typeof bookOf>): (string | Buffer)[] {
  const key = `book:${book.id}`;
  if (type === 'json') return ['JSON.SET', key, '$', JSON.stringify(book), 'NX'];
  const texts = Object.entries(book).flat().map(String);
  return ['RESTORE', key, '0', payloadOfTextValue({ type: 'hash', texts })];
}

function writeFiles(): void {
  fs.writeFileSync(usagePath, printUsage);
  fs.writeFileSync(csvPath, 'id,title,author,year,price\n');
  for (let first = 0; first < rowCount; first += rowsPerWrite) {
    const length = Math.min(rowsPerWrite, rowCount - first);
    const books = Array.from({ length }, (_, at) => bookOf(first + at));
    const lines = books.map((book) => `${Object.values({ ...book, title: `"${book.title}"` })}\n`);
    fs.appendFileSync(csvPath, lines.join(''));
    // An array of commands, without its first line.
    const bytes = encodeReply(books.map(commandOf), 2);
    fs.appendFileSync(commandsPath, bytes.subarray(bytes.indexOf('\n') + 1));
  }
}

/** Each load gets new servers. */
async function secondsOf(load: (port: string) => void): Promise<number> {
  const running = await holt.start(fs.mkdtempSync(join(directory, 'data-')), basePort, {});
  try {
    const port = String((await running.group!.settledLeader()).basePort);
    const startedAt = performance.now();
    load(port);
    const seconds = (performance.now() - startedAt) / 1000;
    assert.equal(Number(execFileSync('redis-cli', ['-p', port, 'DBSIZE'])), rowCount);
    return seconds;
  } finally {
    await running.dispose();
  }
}

writeFiles();
const piped = await secondsOf((port) => {
  const commands = fs.openSync(commandsPath, 'r');
  execFileSync('redis-cli', ['-p', port, '--pipe'], { stdio: [commands, 'ignore', 'inherit'] });
});
const imported = await secondsOf((port) => {
  const options = ['--key-template', 'book:{id}', '--as', type, '--to', `127.0.0.1:${port}`];
  const args = ['--require', usagePath, holtProgram, 'import', csvPath, ...options];
  execFileSync(process.execPath, args, { stdio: 'inherit' });
});
console.log(
  `redis-cli --pipe: ${piped.toFixed(1)} s, holt import: ${imported.toFixed(1)} s, ` +
    `ratio: ${(imported / piped).toFixed(2)}`,
);

// How long a sample of the state takes, by which replicas are compared.
//
//   node dist/bench/state-samples.bench.js [thousands of keys]
//
// Fills a state machine with strings of 100 bytes, or with hashes of 100 fields, and takes a
// hundred samples. Processor time, which other programs disturb less.

import { applyVersionMax, raiseVersionArgs } from '../sqlite-sm/internal.js';
import {
  applyNext,
  BenchTimer,
  inTemporaryDirectory,
  openMachine,
  payloadOf,
} from './lone-machine.js';

const keyCount = Number(process.argv[2] ?? 1000) * 1000;
const perEntry = 500;
const sampleCount = 100;
const everyMs = 10_000;
const value = 'v'.repeat(100);

const fields = Array.from({ length: 100 }, (_, at) => [`f${at}`, 'value']).flat();
const kinds = {
  strings: { count: keyCount, make: (at: number) => ['SET', `key:${at}`, value] },
  hashes: { count: keyCount / 100, make: (at: number) => ['HSET', `hash:${at}`, ...fields] },
};

inTemporaryDirectory((directory) => {
  let nowMs = 1_000_000_000_000;
  for (const [name, { count, make }] of Object.entries(kinds)) {
    const machine = openMachine(directory, new BenchTimer());
    const words = [raiseVersionArgs(applyVersionMax), [Buffer.from('flushall')]];
    applyNext(machine, payloadOf(words), nowMs);
    for (let from = 0; from < count; from += perEntry) {
      const commands = Array.from({ length: perEntry }, (_, at) => {
        return make(from + at).map((word) => Buffer.from(word));
      });
      applyNext(machine, payloadOf(commands), nowMs);
    }
    const times: number[] = [];
    machine.audit.takeSamples({ everyMs, isWanted: () => true, onSample: () => {} });
    for (let i = 0; i < sampleCount; i++) {
      nowMs += everyMs;
      const before = process.cpuUsage();
      applyNext(machine, payloadOf([]), nowMs);
      const { user, system } = process.cpuUsage(before);
      times.push((user + system) / 1000);
    }
    times.sort((a, b) => a - b);
    const [median, longest] = [times[sampleCount / 2]!, times.at(-1)!];
    console.log(
      `${count} ${name}: median ${median.toFixed(2)} ms, longest ${longest.toFixed(2)} ms`,
    );
    machine.close();
  }
});

// The figures of a soak test as text.

import { grouped } from '../number-text.js';
import type { SoakEvent } from './events.js';
import { type Figures, figuresOf, type Sample, windowSeconds } from './samples.js';
import { gibibytes } from './sizes.js';

/** One line about the last seconds. */
export function progressLine(samples: readonly Sample[]): string {
  const window = samples.slice(-windowSeconds);
  const { meanRate, errors, probeMicros } = figuresOf(window);
  const { second, windowP99Ms, servers } = window.at(-1)!;
  const causes = new Set(window.flatMap(({ slowedBy }) => slowedBy));
  return [
    `${String(second).padStart(5)} s`,
    `${grouped(meanRate).padStart(7)}/s`,
    `p99 ${grouped(windowP99Ms).padStart(5)} ms`,
    `probe ${grouped(probeMicros).padStart(5)} µs`,
    `disk ${servers.map(({ diskBytes }) => (diskBytes / 1024 ** 3).toFixed(1)).join(' ')} GiB`,
    `lag ${servers.map(({ lagEntries }) => lagEntries ?? '-').join(' ')}`,
    ...(causes.size > 0 ? [`slowed by ${[...causes].join(', ')}`] : []),
    ...(errors.size > 0 ? [`errors: ${errorsText(errors)}`] : []),
  ].join('  ');
}

/** The whole run, its first minute, and the time after each event. */
export function figuresText(samples: readonly Sample[], events: readonly SoakEvent[]): string {
  const starts = [{ second: 0, text: 'the start' }, ...events.filter(isFault)];
  const phases = starts.map(({ second, text }, at) => ({
    title: `from ${second} s (${text})`,
    some: samples.slice(second, starts[at + 1]?.second),
  }));
  return [
    { title: 'whole run', some: samples },
    ...(starts.length > 1 ? phases : [{ title: 'first minute', some: samples.slice(0, 60) }]),
  ]
    .filter(({ some }) => some.length > 0)
    .map(({ title, some }) => `${title}:\n${linesOf(figuresOf(some))}`)
    .join('\n');
}

export function isFault({ text }: SoakEvent): boolean {
  return text !== 'status';
}

function linesOf(figures: Figures): string {
  const { meanRate, slowestWindowRate, worstWindowP99Ms } = figures;
  const share = meanRate === 0 ? 0 : slowestWindowRate / meanRate;
  return [
    `  ${grouped(meanRate)} requests/s; ${share.toFixed(2)} of that in the slowest ` +
      `${windowSeconds} s; p99 ${grouped(worstWindowP99Ms)} ms in the worst ${windowSeconds} s`,
    `  a fixed piece of work took ${grouped(figures.probeMicros)} µs, and ` +
      `${grouped(figures.slowestWindowProbeMicros)} µs in the slowest ${windowSeconds} s`,
    `  errors: ${errorsText(figures.errors)}; longest time without writes: ` +
      `${figures.secondsWithoutWrites} s; most disk use: ${gibibytes(figures.mostDiskBytes)}`,
  ].join('\n');
}

function errorsText(errors: Figures['errors']): string {
  return [...errors].map(([kind, count]) => `${grouped(count)} ${kind}`).join(', ') || 'none';
}

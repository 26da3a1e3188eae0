// The picture of a soak test: five panels over the same time, with a line for each server where
// that applies. It has its own background, so that it is readable on light and dark pages.

import { grouped } from '../number-text.js';
import type { SoakEvent } from './events.js';
import type { Sample, ServerSample } from './samples.js';

type Series = (sample: Sample) => number | undefined;

const colours = ['#0a58ca', '#c2410c', '#15803d', '#7e22ce'];
const plot = { width: 760, height: 90 };
const margin = { left: 70, top: 70, row: 42, right: 24, bottom: 34 };
/** A longer run is drawn with the mean of several seconds at each point. */
const pointsMax = 380;

export function pictureOf(
  title: string,
  samples: readonly Sample[],
  events: readonly SoakEvent[],
): string {
  const serverCount = samples.at(-1)!.servers.length;
  const ofServers = (field: keyof ServerSample, unit: number): Series[] =>
    Array.from({ length: serverCount }, (_, at) => ({ servers }: Sample) => {
      const value = servers[at]?.[field];
      return value === undefined ? undefined : value / unit;
    });
  const panels: [string, Series[]][] = [
    ['requests per second', [({ requests }) => requests]],
    ['p99, ms', [({ p99Ms }) => p99Ms]],
    ['disk use of each server, MiB', ofServers('diskBytes', 1024 ** 2)],
    ['lag of each server, log entries', ofServers('lagEntries', 1)],
    ['memory of each server, MiB', ofServers('memoryBytes', 1024 ** 2)],
  ];
  const width = margin.left + plot.width + margin.right;
  const bottom = margin.top + panels.length * (plot.height + margin.row) - margin.row;
  const height = bottom + margin.bottom;
  const xOf = (second: number): number =>
    margin.left + Math.round((plot.width * second) / samples.length);
  const step = roundUp(samples.length / 8);
  const ticks = Array.from({ length: Math.floor(samples.length / step) + 1 }, (_, at) => at * step);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" ` +
      'font-family="system-ui, sans-serif" font-size="12" fill="#1f2937">',
    `<rect width="${width}" height="${height}" rx="8" fill="#ffffff"/>`,
    `<text x="${margin.left}" y="24" font-size="14" font-weight="600">${title}</text>`,
    ...events.map(
      ({ second, text }, at) =>
        `<path d="M${xOf(second)} 32V${bottom}" stroke="#9ca3af" stroke-dasharray="3"/>` +
        `<text x="${xOf(second) + 3}" y="${40 + (at % 2) * 11}" font-size="10">${text}</text>`,
    ),
    ...panels.map(([name, series], row) => {
      const y = margin.top + row * (plot.height + margin.row);
      return `<g transform="translate(${margin.left} ${y})">${panelOf(name, series, samples)}</g>`;
    }),
    ...ticks.map(
      (second) =>
        `<text x="${xOf(second)}" y="${bottom + 18}" text-anchor="middle">${second} s</text>`,
    ),
    '</svg>\n',
  ].join('\n');
}

function panelOf(name: string, series: readonly Series[], samples: readonly Sample[]): string {
  const span = Math.ceil(samples.length / pointsMax);
  const lines = series.map((read) =>
    Array.from({ length: Math.ceil(samples.length / span) }, (_, at) => {
      const values = samples.slice(at * span, (at + 1) * span).flatMap((one) => read(one) ?? []);
      if (values.length === 0) return undefined;
      return values.reduce((sum, value) => sum + value, 0) / values.length;
    }),
  );
  const top = 2 * roundUp(Math.max(...lines.flat().map((value) => value ?? 0)) / 2);
  const yOf = (value: number): number => Math.round(plot.height * (1 - value / top));
  const pathOf = (values: readonly (number | undefined)[]): string =>
    values
      .map((value, at) => {
        if (value === undefined) return '';
        const x = Math.round((plot.width * (at + 0.5)) / values.length);
        return `${values[at - 1] === undefined ? 'M' : 'L'}${x} ${yOf(value)}`;
      })
      .join('');
  return [
    `<text y="-8" font-weight="600">${name}</text>`,
    ...[0, top / 2, top].map(
      (tick) =>
        `<path d="M0 ${yOf(tick)}h${plot.width}" stroke="#e5e7eb"/>` +
        `<text x="-8" y="${yOf(tick) + 4}" text-anchor="end">${grouped(tick)}</text>`,
    ),
    ...lines.map(
      (values, at) =>
        `<path d="${pathOf(values)}" fill="none" stroke="${colours[at % colours.length]}"/>`,
    ),
  ].join('\n');
}

/** The next number that is 1, 2, 3, 4 or 5 followed by zeros. */
function roundUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  return [1, 2, 3, 4, 5, 10].map((each) => each * power).find((each) => each >= value)!;
}

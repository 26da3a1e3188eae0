// Draws throughput over time. The periods in which the cluster grows are shaded.

import { grouped } from '../number-text.js';

export interface Step {
  readonly title: string;
  readonly fromSecond: number;
  readonly toSecond: number;
}

export interface Growth {
  /** The replies in each second. */
  readonly rates: readonly number[];
  readonly steps: readonly Step[];
}

const plot = { width: 700, height: 240 };
const margin = { left: 56, top: 40, right: 24, bottom: 46 };
const rateStep = 500;
const title = 'SETs of 4 KiB per second while three servers with slow disks become nine';

export function pictureOf({ rates, steps }: Growth): string {
  const width = margin.left + plot.width + margin.right;
  const height = margin.top + plot.height + margin.bottom;
  const rateMax = (Math.round(Math.max(...rates) / rateStep) + 1) * rateStep;
  const xOf = (second: number): number => Math.round((plot.width * second) / rates.length);
  const yOf = (rate: number): number => Math.round(plot.height * (1 - rate / rateMax));
  const rateTicks = ticks(rateMax, rateStep);
  const timeTicks = ticks(rates.length, 30 * Math.ceil(rates.length / 300));
  const grid = rateTicks.map((rate) => `M0 ${yOf(rate)}h${plot.width}`).join('');
  const line = rates.map((rate, second) => `${xOf(second + 0.5)} ${yOf(rate)}`).join('L');
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" ` +
      'font-family="system-ui, sans-serif" font-size="12" fill="#1f2937">',
    `<title>${title}</title>`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    `<g transform="translate(${margin.left} ${margin.top})">`,
    text(0, -16, 'start', title),
    ...steps.flatMap((step) => {
      const [left, right] = [xOf(step.fromSecond), xOf(step.toSecond)];
      return [
        `<rect x="${left}" width="${right - left}" height="${plot.height}" fill="#fef3c7"/>`,
        text((left + right) / 2, 16, 'middle', step.title),
      ];
    }),
    `<path d="${grid}" stroke="#e5e7eb"/>`,
    ...rateTicks.map((rate) => text(-6, yOf(rate) + 4, 'end', grouped(rate))),
    ...timeTicks.map((second) => text(xOf(second), plot.height + 16, 'middle', `${second}`)),
    text(plot.width / 2, plot.height + 34, 'middle', 'seconds'),
    `<path d="M${line}" fill="none" stroke="#0a58ca" stroke-width="2"/>`,
    '</g>',
    '</svg>\n',
  ].join('\n');
}

function ticks(most: number, step: number): number[] {
  return Array.from({ length: Math.floor(most / step) + 1 }, (_, at) => at * step);
}

function text(x: number, y: number, anchor: string, content: string): string {
  return `<text x="${x}" y="${y}" text-anchor="${anchor}">${content}</text>`;
}

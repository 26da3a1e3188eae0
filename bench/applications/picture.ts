// Draws the processor time of each load as a multiple of that of Redis, with a bar for each
// contestant.

import { type LoadResult, ratioOf } from './results.js';

const title = 'Processor time for each operation ÷ Redis (shorter is better)';
const colours = ['#0a58ca', '#93c5fd', '#c2410c'];
const plotWidth = 480;
const margin = { left: 230, top: 64, right: 50, bottom: 12 };
const barHeight = 12;
const gap = 12;
const legendStep = 160;

export function pictureOf(titles: readonly string[], results: readonly LoadResult[]): string {
  const groupHeight = titles.length * barHeight + gap;
  const width = margin.left + plotWidth + margin.right;
  const height = margin.top + results.length * groupHeight + margin.bottom;
  const ratios = results.map((result) => titles.map((_, at) => ratioOf(result, at)));
  const unit = plotWidth / Math.max(...ratios.flat());
  const legend = titles.flatMap((name, at) => [
    bar(at * legendStep, -26, barHeight, at),
    text(at * legendStep + barHeight + 6, -16, 'start', name),
  ]);
  const groups = results.flatMap(({ name }, row) => [
    text(-8, row * groupHeight + (groupHeight - gap) / 2 + 4, 'end', name),
    ...ratios[row]!.flatMap((ratio, at) => {
      const [length, y] = [Math.round(ratio * unit), row * groupHeight + at * barHeight];
      return [bar(0, y, length, at), text(length + 5, y + 10, 'start', ratio.toFixed(1))];
    }),
  ]);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" ` +
      'font-family="system-ui, sans-serif" font-size="12" fill="#1f2937">',
    `<title>${title}</title>`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    `<g transform="translate(${margin.left} ${margin.top})">`,
    text(0, -40, 'start', title),
    ...legend,
    ...groups,
    '</g>',
    '</svg>\n',
  ].join('\n');
}

function bar(x: number, y: number, length: number, contestant: number): string {
  const size = `width="${length}" height="${barHeight - 1}"`;
  return `<rect x="${x}" y="${y}" ${size} fill="${colours[contestant]}"/>`;
}

function text(x: number, y: number, anchor: string, content: string): string {
  return `<text x="${x}" y="${y}" text-anchor="${anchor}">${content}</text>`;
}

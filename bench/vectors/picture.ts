// Recall against queries per second, with a panel for each data set and a line for each store.

import { grouped } from '../number-text.js';
import type { Curve } from './curves.js';

export interface Panel {
  readonly title: string;
  readonly curves: readonly Curve[];
}

/** In the order of the stores. Lines differ in their dashes as well as in colour. */
const styles = [
  ['#0a58ca', 3, ''],
  ['#0891b2', 3, '8 3'],
  ['#0f766e', 3, '2 3'],
  ['#c2410c', 1.5, '8 3'],
  ['#b45309', 1.5, '2 3'],
  ['#4b5563', 1.5, ''],
] as const;
const plot = { width: 330, height: 220 };
const margin = { left: 64, top: 96, column: 76, right: 24, bottom: 46 };
const recalls = [0.8, 0.9, 0.95, 0.99, 0.999];
const rates = [300, 1000, 3000, 10_000, 30_000];

/** Both axes are logarithmic: that of the recall in the share of missed neighbours. */
function xOf(recall: number): number {
  const missed = (each: number) => Math.log((1 - each) / (1 - recalls[0]!));
  return Math.round(
    (plot.width * missed(Math.min(recall, recalls.at(-1)!))) / missed(recalls.at(-1)!),
  );
}

function yOf(rate: number): number {
  return Math.round(
    plot.height * (1 - Math.log(rate / rates[0]!) / Math.log(rates.at(-1)! / rates[0]!)),
  );
}

function line(path: string, at: number): string {
  const [colour, width, dashes] = styles[at]!;
  return (
    `<path d="${path}" fill="none" stroke="${colour}" stroke-width="${width}" ` +
    `stroke-dasharray="${dashes || 'none'}"/>`
  );
}

function text(x: number, y: number, anchor: string, content: string): string {
  return `<text x="${x}" y="${y}" text-anchor="${anchor}">${content}</text>`;
}

function panelText({ title, curves }: Panel, column: number): string[] {
  const left = margin.left + column * (plot.width + margin.column);
  const grid = [
    ...recalls.map((recall) => `M${xOf(recall)} 0v${plot.height}`),
    ...rates.map((rate) => `M0 ${yOf(rate)}h${plot.width}`),
  ];
  const lines = curves.map(({ points }, at) => {
    const shown = points.filter(({ recall, rate }) => recall >= recalls[0]! && rate >= rates[0]!);
    return line(`M${shown.map(({ recall, rate }) => `${xOf(recall)} ${yOf(rate)}`).join('L')}`, at);
  });
  return [
    `<g transform="translate(${left} ${margin.top})">`,
    text(0, -14, 'start', `${title}: queries per second of processor time`),
    `<path d="${grid.join('')}" stroke="#e5e7eb"/>`,
    ...recalls.map((recall) => text(xOf(recall), plot.height + 16, 'middle', `${recall}`)),
    ...rates.map((rate) => text(-6, yOf(rate) + 4, 'end', grouped(rate))),
    text(plot.width / 2, plot.height + 34, 'middle', 'recall of ten neighbours'),
    ...lines,
    '</g>',
  ];
}

export function pictureOf(panels: readonly Panel[]): string {
  const width =
    margin.left + panels.length * (plot.width + margin.column) - margin.column + margin.right;
  const height = margin.top + plot.height + margin.bottom;
  const legend = panels[0]!.curves.flatMap(({ title }, at) => {
    const [x, y] = [margin.left + 250 * (at % 3), 22 + 22 * Math.floor(at / 3)];
    return [line(`M${x} ${y}h36`, at), text(x + 44, y + 4, 'start', title)];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" ` +
      'font-family="system-ui, sans-serif" font-size="12" fill="#1f2937">',
    '<title>Recall against queries per second, for Holt, Redis and pgvector</title>',
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    ...legend,
    ...panels.flatMap(panelText),
    '</svg>\n',
  ].join('\n');
}

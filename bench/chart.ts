// The chart next to the table: requests per second and p99 by number of clients, with a line for
// each peer.
//
// It has its own background, so that it is readable on light and dark pages.

import type { Measurement } from './drive.js';
import { median } from './median.js';
import { grouped } from './number-text.js';

/** In the order of the peers. Lines differ in mark and width as well as in colour. */
const styles = [
  {
    colour: '#0a58ca',
    width: 3,
    mark: (x: number, y: number) => `M${x - 4} ${y}a4 4 0 1 0 8 0a4 4 0 1 0 -8 0z`,
  },
  { colour: '#c2410c', width: 1.5, mark: (x: number, y: number) => `M${x - 4} ${y - 4}h8v8h-8z` },
  {
    colour: '#4b5563',
    width: 1.5,
    mark: (x: number, y: number) => `M${x} ${y - 5}l5 5l-5 5l-5 -5z`,
  },
];

const plot = { width: 310, height: 170 };
const margin = { left: 70, top: 76, column: 84, right: 24, bottom: 46 };

interface Scale {
  readonly ticks: readonly number[];
  /** From 0 at the bottom to 1 at the top. */
  at(value: number): number;
}

interface Panel {
  readonly title: string;
  readonly figure: (one: Measurement) => number;
  readonly scaleOf: (values: readonly number[]) => Scale;
}

const panels: readonly Panel[] = [
  { title: 'requests/s', figure: (one) => one.requestsPerSecond, scaleOf: linearScale },
  { title: 'p99, ms', figure: (one) => one.p99Ms, scaleOf: logarithmicScale },
];

/** An SVG of the loads with half SET, half GET. Undefined when none was measured. */
export function chartText(measurements: readonly Measurement[]): string | undefined {
  const charted = measurements.filter(({ row }) => row.mix.set === row.mix.get);
  if (charted.length === 0) return undefined;
  const peers = [...new Set(charted.map(({ peer }) => peer))];
  const [what] = charted[0]!.row.name.split(/, \d/) as [string];
  const width = margin.left + 2 * plot.width + margin.column + margin.right;
  const height = margin.top + plot.height + margin.bottom;
  const parts = panels.map((panel, column) => {
    const x = margin.left + column * (plot.width + margin.column);
    const text = panelText(`${what}: ${panel.title}`, panel, charted, peers);
    return `<g transform="translate(${x} ${margin.top})">\n${text}\n</g>`;
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" ` +
      'font-family="system-ui, sans-serif" font-size="12" fill="#1f2937">',
    `<title>${what} by number of clients: ${peers.join('; ')}</title>`,
    `<rect x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="8" ` +
      'fill="#ffffff" stroke="#d1d5db"/>',
    ...legend(peers),
    ...parts,
    '</svg>\n',
  ].join('\n');
}

function legend(peers: readonly string[]): string[] {
  const step = 180;
  return peers.map((peer, at) => {
    const { colour, width, mark } = styles[at % styles.length]!;
    const x = margin.left + at * step;
    return (
      `<path d="M${x} 28h28" stroke="${colour}" stroke-width="${width}"/>` +
      `<path d="${mark(x + 14, 28)}" fill="${colour}"/>` +
      `<text x="${x + 36}" y="32">${peer}</text>`
    );
  });
}

function panelText(
  title: string,
  { figure, scaleOf }: Panel,
  measurements: readonly Measurement[],
  peers: readonly string[],
): string {
  const clients = [...new Set(measurements.map(({ row }) => row.clients))].sort((a, b) => a - b);
  /** At equal distances, because 1 and 500 clients do not fit on one scale. */
  const xOf = (count: number): number =>
    Math.round(((clients.indexOf(count) + 0.5) * plot.width) / clients.length);
  const lines = peers.map((peer) => {
    const its = measurements.filter((one) => one.peer === peer);
    return clients.flatMap((count) => {
      const rounds = its.filter(({ row }) => row.clients === count).map(figure);
      return rounds.length === 0 ? [] : [{ x: xOf(count), value: median(rounds) }];
    });
  });
  const scale = scaleOf(lines.flat().map(({ value }) => value));
  const yOf = (value: number): number => Math.round(plot.height * (1 - scale.at(value)));
  return [
    `<text x="0" y="-12" font-weight="600">${title}</text>`,
    ...scale.ticks.map(
      (tick) =>
        `<path d="M0 ${yOf(tick)}h${plot.width}" stroke="#e5e7eb"/>` +
        `<text x="-8" y="${yOf(tick) + 4}" text-anchor="end">` +
        `${tick < 1 ? tick : grouped(tick)}</text>`,
    ),
    ...clients.map(
      (count, at) =>
        `<text x="${xOf(count)}" y="${plot.height + 18}" text-anchor="middle">` +
        `${count}${at === clients.length - 1 ? ' clients' : ''}</text>`,
    ),
    // The first peer's line is drawn last, above the others.
    ...lines.map((points, at) => lineText(points, at, yOf)).reverse(),
  ].join('\n');
}

function lineText(
  points: readonly { readonly x: number; readonly value: number }[],
  peer: number,
  yOf: (value: number) => number,
): string {
  const { colour, width, mark } = styles[peer % styles.length]!;
  const places = points.map(({ x, value }) => [x, yOf(value)] as const);
  return (
    `<polyline points="${places.map((place) => place.join(',')).join(' ')}" fill="none" ` +
    `stroke="${colour}" stroke-width="${width}"/>` +
    `<path d="${places.map(([x, y]) => mark(x, y)).join('')}" fill="${colour}"/>`
  );
}

/** From 0, with two to five steps of 1, 2 or 5 and zeros. */
function linearScale(values: readonly number[]): Scale {
  const most = Math.max(...values);
  const power = 10 ** Math.floor(Math.log10(most));
  const step = [power / 5, power / 2, power, power * 2].find((each) => most / each <= 5)!;
  const count = Math.ceil(most / step);
  const ticks = Array.from({ length: count + 1 }, (_, at) => at * step);
  return { ticks, at: (value) => value / (count * step) };
}

/** Whole powers of ten. */
function logarithmicScale(values: readonly number[]): Scale {
  const least = Math.floor(Math.log10(Math.min(...values)));
  const most = Math.max(least + 1, Math.ceil(Math.log10(Math.max(...values))));
  const ticks = Array.from({ length: most - least + 1 }, (_, at) => 10 ** (least + at));
  return { ticks, at: (value) => (Math.log10(value) - least) / (most - least) };
}

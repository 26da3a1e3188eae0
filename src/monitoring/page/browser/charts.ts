// The charts of the last minutes. They use the browser's monotonic clock, so that setting a clock
// cannot bend a line.

import { byId, element, show } from './dom.js';
import type { Figures, PastFigures } from './overview.js';

interface Chart {
  readonly title: string;
  /** The second line is dashed. Each with the word behind its figure. */
  readonly lines: readonly (readonly [name: keyof Figures, word: string, singular?: string])[];
  readonly text: (value: number) => string;
  readonly scale: uPlot.Scale;
  readonly axis: uPlot.Axis;
}

const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });
const count = (value: number): string => Math.round(value).toLocaleString('en');
const time = (ms: number): string =>
  ms < 1000 ? `${Number(ms.toPrecision(2))} ms` : `${Number((ms / 1000).toFixed(1))} s`;

/** The axis reaches 10 at least, so that a quiet line looks quiet. */
const counts: Omit<Chart, 'title' | 'lines'> = {
  text: count,
  scale: { range: (_, __, most) => [0, Math.max(10, 1.1 * (most ?? 0))] },
  axis: { space: 24, values: (_, all) => all.map((value) => compact.format(value)) },
};

/** In powers of ten, because one election would flatten all else for minutes. */
const times: Omit<Chart, 'title' | 'lines'> = {
  text: time,
  scale: {
    distr: 3,
    range: (_, least, most) => [
      10 ** Math.floor(Math.log10(Math.min(1, least || 1))),
      10 ** Math.ceil(Math.log10(Math.max(10, most || 1))),
    ],
  },
  axis: {
    splits: (_, __, least, most) =>
      [0.01, 0.1, 1, 10, 100, 1000, 10_000].filter((ms) => ms > least / 2 && ms < most * 2),
    filter: (_, all) => all,
    values: (_, all) => all.map(time),
  },
};

const charts: readonly Chart[] = [
  {
    title: 'Requests a second',
    lines: [
      ['requests', 'in all'],
      ['errors', 'errors', 'error'],
    ],
    ...counts,
  },
  {
    title: 'Latency',
    lines: [
      ['p50', 'p50'],
      ['p99', 'p99'],
    ],
    ...times,
  },
  { title: 'Lag of the slowest replica', lines: [['lag', 'entries', 'entry']], ...counts },
];

const keptSeconds = 300;
/** A line is broken where nothing was heard for longer. */
const gapSeconds = 5;

let points: { readonly seconds: number; readonly figures?: Figures }[] = [];
const plots: uPlot[] = [];

/** After the first `showFigures`. */
export function addPast(past: readonly PastFigures[]): void {
  const now = performance.now() / 1000;
  const earlier = past.map(({ agoSeconds, figures }) => ({ seconds: now - agoSeconds, figures }));
  // The first live point has no rates yet, which would break the lines.
  const [first, newest] = [points[0]!, earlier.at(-1)];
  if (first.figures?.requests === null && newest) points[0] = { ...newest, seconds: first.seconds };
  points = [...earlier.filter(({ seconds }) => seconds < points[0]!.seconds), ...points];
  draw(points.at(-1)!.seconds);
}

export function showFigures(figures: Figures): void {
  const seconds = performance.now() / 1000;
  if (seconds - (points.at(-1)?.seconds ?? seconds) > gapSeconds) {
    points.push({ seconds: seconds - 1 });
  }
  points = [
    ...points.filter((each) => seconds - each.seconds <= keptSeconds),
    { seconds, figures },
  ];
  draw(seconds);
}

function draw(seconds: number): void {
  if (plots.length === 0) plots.push(...charts.map(plotOf));
  for (const [at, chart] of charts.entries()) {
    plots[at]!.setData([
      points.map((each) => each.seconds - seconds),
      ...chart.lines.map(([name]) => points.map((each) => each.figures?.[name] ?? null)),
    ]);
    showValues(at, plots[at]!.cursor.idx);
  }
}

/** Those under the pointer, or the newest. */
function showValues(at: number, index: number | null | undefined): void {
  const { lines, text } = charts[at]!;
  const figures = points.at(index ?? -1)?.figures;
  const values = lines.map(([name, word, singular = word], line) => {
    const value = figures?.[name] ?? null;
    if (value === null && name === 'lag') return element('b', {}, 'unknown');
    const shown = value === null ? '–' : text(value);
    const unit = shown === '1' ? singular : word;
    return element('span', { class: `line-${line}` }, element('b', {}, shown), ` ${unit}`);
  });
  show(`values-${at}`, ...values);
}

function plotOf({ title, lines, scale, axis }: Chart, at: number): uPlot {
  const area = element('div', { class: 'plot', 'aria-hidden': 'true' });
  const values = element('p', { id: `values-${at}`, class: 'values' });
  const box = { class: 'box', 'aria-label': title };
  byId('charts').append(element('article', box, element('h2', {}, title), values, area));
  const font = `11px ${getComputedStyle(document.body).fontFamily}`;
  const labels = { stroke: colour('quiet'), font, ticks: { show: false } };
  const height = 110;
  const options: uPlot.Options = {
    width: area.clientWidth,
    height,
    padding: [8, 14, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { show: false } },
    scales: {
      x: { time: false, range: (_, least) => [Math.min(-60, least ?? 0), 0] },
      y: scale,
    },
    axes: [
      {
        ...labels,
        size: 20,
        grid: { show: false },
        incrs: [60, 120],
        values: (_, all) => all.map((s) => (s ? `${-s / 60} min` : 'now')),
      },
      { ...labels, ...axis, size: 50, grid: { stroke: colour('line'), width: 1 } },
    ],
    series: [
      {},
      { stroke: colour('accent'), fill: colour('wash'), width: 2, points: dots('accent') },
      { stroke: colour('second'), dash: [5, 4], width: 1.5, points: dots('second') },
    ].slice(0, lines.length + 1),
    hooks: { setCursor: [({ cursor }) => showValues(at, cursor.idx)] },
  };
  const plot = new uPlot(options, undefined, area);
  new ResizeObserver(() => plot.setSize({ width: area.clientWidth, height })).observe(area);
  return plot;
}

/** A figure between two gaps is on no line. */
function dots(name: string): uPlot.Series.Points {
  const filter = ({ data }: uPlot, line: number): number[] =>
    points.flatMap((_, at) => {
      const has = (step: number): boolean => typeof data[line]![at + step] === 'number';
      return has(0) && !has(-1) && !has(1) ? [at] : [];
    });
  return { show: false, size: 4, fill: colour(name), filter };
}

/** It is looked up for each drawing, so that the charts follow a change to dark or light. */
function colour(name: string): () => string {
  return () => getComputedStyle(document.body).getPropertyValue(`--${name}`);
}

// The figures of the last minutes. They are kept here, by the monotonic clock of the browser: the
// server keeps no history, and no clock that is set can bend a line.

import { byId, element, show } from './dom.js';
import type { Figures } from './overview.js';

interface Chart {
  readonly title: string;
  /** The second line is dashed. Each with the word behind its figure. */
  readonly lines: readonly (readonly [keyof Figures, string])[];
  readonly text: (value: number) => string;
  /** The axis reaches at least this far, so that a quiet line looks quiet. */
  readonly topMin: number;
}

const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });
const count = (value: number): string => Math.round(value).toLocaleString('en');
const time = (ms: number): string =>
  ms < 1000 ? `${Number(ms.toPrecision(2))} ms` : `${Number((ms / 1000).toFixed(1))} s`;

const charts: readonly Chart[] = [
  {
    title: 'Requests a second',
    lines: [
      ['requests', 'in all'],
      ['errors', 'errors'],
    ],
    text: count,
    topMin: 10,
  },
  {
    title: 'Latency',
    lines: [
      ['p50', 'p50'],
      ['p99', 'p99'],
    ],
    text: time,
    topMin: 1,
  },
  { title: 'Lag of the slowest replica', lines: [['lag', 'entries']], text: count, topMin: 10 },
];

const keptSeconds = 300;
/** A line is broken where nothing was heard for longer. */
const gapSeconds = 5;

let points: { readonly seconds: number; readonly figures?: Figures }[] = [];
const plots: uPlot[] = [];

export function showFigures(figures: Figures): void {
  const seconds = performance.now() / 1000;
  if (seconds - (points.at(-1)?.seconds ?? seconds) > gapSeconds) {
    points.push({ seconds: seconds - 1 });
  }
  points = [
    ...points.filter((each) => seconds - each.seconds <= keptSeconds),
    { seconds, figures },
  ];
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
  const values = lines.map(([name, word], line) => {
    const value = figures?.[name] ?? null;
    const figure = element('b', {}, value === null ? '–' : text(value));
    return element('span', { class: `line-${line}` }, figure, ` ${word}`);
  });
  show(`values-${at}`, ...values);
}

function plotOf({ title, lines, text, topMin }: Chart, at: number): uPlot {
  const area = element('div', { class: 'plot', 'aria-hidden': 'true' });
  const values = element('p', { id: `values-${at}`, class: 'values' });
  const box = { class: 'box', 'aria-label': title };
  byId('charts').append(element('article', box, element('h2', {}, title), values, area));
  const axis = { stroke: colour('quiet'), font: '11px system-ui', ticks: { show: false } };
  const height = 110;
  const options: uPlot.Options = {
    width: area.clientWidth,
    height,
    padding: [8, 14, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { show: false } },
    scales: {
      x: { time: false, range: (_, least) => [Math.min(-60, least ?? 0), 0] },
      y: { range: (_, __, most) => [0, Math.max(topMin, 1.1 * (most ?? 0))] },
    },
    axes: [
      {
        ...axis,
        size: 20,
        grid: { show: false },
        incrs: [30, 60, 120],
        values: (_, all) =>
          all.map((s) => (s ? `${s % 60 ? `${-s} s` : `${-s / 60} min`}` : 'now')),
      },
      {
        ...axis,
        size: 50,
        space: 24,
        grid: { stroke: colour('line'), width: 1 },
        values: (_, all) =>
          all.map((value) => (text === time ? time(value) : compact.format(value))),
      },
    ],
    series: [
      {},
      { stroke: colour('accent'), fill: colour('wash'), width: 2, points: { show: false } },
      { stroke: colour('second'), dash: [5, 4], width: 1.5, points: { show: false } },
    ].slice(0, lines.length + 1),
    hooks: { setCursor: [({ cursor }) => showValues(at, cursor.idx)] },
  };
  const plot = new uPlot(options, undefined, area);
  new ResizeObserver(() => plot.setSize({ width: area.clientWidth, height })).observe(area);
  return plot;
}

/** It is looked up for each drawing, so that the charts follow a change to dark or light. */
function colour(name: string): () => string {
  return () => getComputedStyle(document.body).getPropertyValue(`--${name}`);
}

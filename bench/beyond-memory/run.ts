// The settings and the results of one run of the benchmark.

import { median } from '../median.js';
import { grouped, threeDigits } from '../number-text.js';
import type { Store } from './server.js';

export interface Run {
  readonly stores: readonly Store[];
  /** Multiplies the amount of data, and the memory for values. */
  readonly scale: number;
  /** These replace the defaults of each row. */
  readonly memoryMiB: number | undefined;
  readonly seconds: number | undefined;
  readonly hasCloudDisk: boolean;
  readonly hasLargeCommands: boolean;
  /** Removed at the end. */
  readonly directory: string;
  /** Where the servers with strings are kept for later runs. */
  readonly keptDirectory: string;
  readonly results: Results;
}

export class Results {
  /** By figure, and then by the title of the store. */
  readonly #values = new Map<string, Map<string, number[]>>();

  /** Also prints them, because a run is long. */
  add({ title }: Pick<Store, 'title'>, row: string, figures: Record<string, number>): void {
    for (const [name, value] of Object.entries(figures)) {
      const figure = `${row}: ${name}`;
      const byStore = this.#values.get(figure) ?? new Map<string, number[]>();
      this.#values.set(figure, byStore.set(title, [...(byStore.get(title) ?? []), value]));
      console.error(`${title}, ${figure}: ${text(value)}`);
    }
  }

  /** Medians. In brackets is the first column divided by that one. */
  table(first: Store): string {
    const measured = [...this.#values.values()].flatMap((it) => [...it.keys()]);
    const titles = [...new Set([first.title, ...measured])];
    const lines = [...this.#values].map(([figure, byStore]) => {
      const medians = titles.map((title) => median(byStore.get(title) ?? [Number.NaN]));
      const cells = medians.map((value, at) => {
        const ratio = medians[0]! / value;
        if (Number.isNaN(value)) return '';
        return at > 0 && Number.isFinite(ratio) ? `${text(value)} (${text(ratio)})` : text(value);
      });
      return `| ${[figure, ...cells].join(' | ')} |`;
    });
    const head = [`| | ${titles.join(' | ')} |`, `|---|${'--:|'.repeat(titles.length)}`];
    return [...head, ...lines].join('\n');
  }
}

function text(value: number): string {
  return value >= 1000 ? grouped(value) : value < 0.1 ? value.toFixed(3) : threeDigits(value);
}

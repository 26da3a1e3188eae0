// Sizes as people write them.

import { UsageError } from '../../cluster-scripts/failure.js';

const units: Readonly<Record<string, number>> = { kb: 1024, mb: 1024 ** 2, gb: 1024 ** 3 };

/** As in `7gb` or `0.5mb`, in powers of 1,024. Throws `UsageError`. */
export function parseSize(text: string, option: string): number {
  const [, number, unit] = /^(\d+(?:\.\d+)?)([kmg]b)?$/.exec(text.toLowerCase()) ?? [];
  if (number === undefined) throw new UsageError(`${option}: "${text}" is no size, such as 7gb`);
  return Math.round(Number(number) * (unit === undefined ? 1 : units[unit]!));
}

export function gibibytes(bytes: number): string {
  return `${(bytes / 1024 ** 3).toFixed(2)} GiB`;
}

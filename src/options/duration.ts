// Durations as people write them, such as `90s` or `1.5h`.

const microseconds = {
  us: 1,
  µs: 1,
  ms: 1e3,
  s: 1e6,
  m: 60e6,
  min: 60e6,
  h: 3600e6,
  d: 86_400e6,
} as const;

export type TimeUnit = keyof typeof microseconds;

export function isTimeUnit(text: string | undefined): text is TimeUnit {
  return text !== undefined && Object.hasOwn(microseconds, text);
}

/** The duration in `unit`. Undefined unless the text is a number with a unit. */
export function parseDuration(text: string, unit: TimeUnit): number | undefined {
  const [, count, given] = /^(\d+(?:\.\d+)?) ?(\D+)$/.exec(text) ?? [];
  if (!isTimeUnit(given)) return undefined;
  return Math.round(Number(count) * microseconds[given]) / microseconds[unit];
}

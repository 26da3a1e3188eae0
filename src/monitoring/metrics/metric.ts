// A row of the tables that INFO and `docs/metrics.md` are made from.

import type { ServerContext } from '../../frontend/index.js';

export type Value = string | number;

export interface MetricColumns {
  readonly name: string;
  /** It only rises, until a restart or CONFIG RESETSTAT. Other fields are gauges for Prometheus. */
  readonly isCounter?: true;
  /** For the reference, if the name does not have it, as in `_bytes`, `_sec`, `_ms` or `_usec`. */
  readonly unit?: 'bytes' | 's' | 'µs' | 'ms' | '1/s';
  /** One sentence, without a full stop. */
  readonly meaning: string;
}

export type Metric = MetricColumns &
  (
    | {
        /** Undefined when it does not apply; it is omitted then. */
        readonly read: (context: ServerContext) => Value | undefined;
      }
    | { readonly lines: (context: ServerContext) => readonly (readonly [string, Value])[] }
  );

export interface MetricSection {
  /** The heading of the section. In lower case, it is its name in an INFO command. */
  readonly title: string;
  /** Shown only when it is asked for by name, or by `all` or `everything`. */
  readonly isExtra?: true;
  /** Omitted at a proxy. */
  readonly isOfReplica?: true;
  readonly metrics: readonly Metric[];
}

/** A field that tools for Redis expect, and that has only one value in Holt. */
export function constant(name: string, value: Value, reason?: string): Metric {
  const isText = typeof value === 'string';
  return {
    name,
    meaning: `Always ${isText ? `\`${value}\`` : value}${reason ? `: ${reason}` : ''}`,
    read: () => value,
  };
}

// Parses and checks the value of an option.

import { isTimeUnit, parseDuration } from './duration.js';
import { normalizedEventClasses } from './event-classes.js';
import { parseHost } from './host.js';
import type { OptionRow, OptionValue } from './options.js';
import { mergeOutputLimits } from './output-limits.js';

/** The values that an option may have, as in `an integer from 100 to 60000`. */
export function rangeText({ type, unit, min, max, choices }: OptionRow): string {
  switch (type) {
    case 'text':
      return 'a text';
    case 'host':
      return 'the name or the address of a host';
    case 'choice':
      return `one of ${choices!.join(', ')}`;
    case 'integer':
      return isTimeUnit(unit)
        ? `a whole number of ${unit} from ${min} to ${max}, or a duration such as 500ms, 30s or 1d`
        : `an integer from ${min} to ${max}`;
    case 'memory':
      return `a size from ${min} to ${max} bytes, as in 64mb`;
    case 'outputLimits':
      return 'limits, as in `pubsub 32mb 8mb 60`';
    case 'eventClasses':
      return 'letters, as in `KEA`';
  }
}

/** The value is not valid for the option. The message is the reason that Redis gives. */
export class OptionValueError extends Error {
  override name = 'OptionValueError';
}

/**
 * Parses a value. A value with several parts may leave some as they are in `present`. Throws
 * `OptionValueError`.
 */
export function parseOption(
  row: OptionRow,
  text: string,
  present: OptionValue = row.default,
): OptionValue {
  switch (row.type) {
    case 'text':
      return text;
    case 'host': {
      const host = text === '' ? '' : parseHost(text);
      if (host !== undefined) return host;
      throw new OptionValueError('argument must be the name or the address of a host');
    }
    case 'choice':
      for (const choice of row.choices!) {
        if (choice.toLowerCase() === text.toLowerCase()) return choice;
      }
      throw new OptionValueError(
        `argument(s) must be one of the following: ${row.choices!.join(', ')}`,
      );
    case 'integer': {
      if (/^(0|-?[1-9]\d*)$/.test(text)) return inRange(row, Number(text));
      const duration = isTimeUnit(row.unit) ? parseDuration(text, row.unit) : undefined;
      if (duration !== undefined && Number.isInteger(duration)) return inRange(row, duration);
      throw new OptionValueError("argument couldn't be parsed into an integer");
    }
    case 'memory': {
      const bytes = parseMemory(text);
      if (bytes !== undefined) return inRange(row, bytes);
      throw new OptionValueError('argument must be a memory value');
    }
    case 'outputLimits': {
      const merged = mergeOutputLimits(text, String(present), parseMemory);
      if ('value' in merged) return merged.value;
      throw new OptionValueError(merged.error);
    }
    case 'eventClasses': {
      const classes = normalizedEventClasses(text);
      if (classes !== undefined) return classes;
      throw new OptionValueError("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
    }
  }
}

function inRange({ min, max }: OptionRow, value: number): number {
  if (value >= min! && value <= max!) return value;
  throw new OptionValueError(`argument must be between ${min} and ${max} inclusive`);
}

/**
 * As in redis.conf, `k`, `m` and `g` are powers of 1000 and `kb`, `mb` and `gb` of 1024. `KiB` and
 * `Ki` are powers of 1024 too, and there may be a blank before the unit.
 */
function parseMemory(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)\s*(?:b|([kmgt])(b|ib?)?)?$/i.exec(text);
  if (match === null) return undefined;
  const [, count, unit = '', binary] = match;
  const base = binary === undefined ? 1000 : 1024;
  const bytes = Number(count) * base ** ' kmgt'.indexOf(unit.toLowerCase() || ' ');
  return Math.round(bytes);
}

// The common part of commands that wait while there is nothing for them.
//
// `run` never waits: it replies null. The replica that serves the client learns from `awaits` what
// the command waits for, and runs it again when that is there. So a transaction takes these
// commands as they are.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, type Reply } from '../../../resp/internal.js';
import { infinite, parseLongDouble } from '../../base/long-double.js';
import type { Keyspace } from '../keyspace.js';
import type { Awaited, DataCommand } from './table.js';

const notFloat = errorReply('ERR timeout is not a float or out of range');
const outOfRange = errorReply('ERR timeout is out of range');
const negative = errorReply('ERR timeout is negative');
const millisecondsMax = 2 ** 63;

/** Seconds, in milliseconds. */
export function parseTimeout(text: Buffer): number | ErrorReply {
  const seconds = parseLongDouble(text);
  if (seconds === undefined) return notFloat;
  if (seconds === infinite) return text.toString('latin1', 0, 1) === '-' ? negative : outOfRange;
  const { mantissa, exponent } = seconds;
  const milliseconds = Math.ceil(Number(mantissa) * 2 ** exponent * 1000);
  if (milliseconds >= millisecondsMax) return outOfRange;
  if (milliseconds < 0) return negative;
  // The shortest wait must not become 0, which means for ever.
  return mantissa > 0n ? Math.max(1, milliseconds) : 0;
}

/** A command whose arguments are right: it waits for `awaited`, and runs `pop`. */
export interface BlockingPop {
  readonly awaited: Awaited;
  readonly pop: (keyspace: Keyspace) => Reply;
}

type Parse = (args: readonly Buffer[]) => BlockingPop | ErrorReply;

export function withTimeout(
  timeoutText: Buffer,
  names: readonly Buffer[],
  type: string,
  pop: BlockingPop['pop'],
): BlockingPop | ErrorReply {
  const timeoutMs = parseTimeout(timeoutText);
  if (typeof timeoutMs !== 'number') return timeoutMs;
  return { awaited: { names, type, timeoutMs }, pop };
}

export function blockingRow(parse: Parse): Pick<DataCommand, 'run' | 'awaits'> {
  return {
    run: (keyspace, args) => {
      const parsed = parse(args);
      return 'kind' in parsed ? parsed : parsed.pop(keyspace);
    },
    awaits: (args) => {
      const parsed = parse(args);
      return 'kind' in parsed ? parsed : parsed.awaited;
    },
  };
}

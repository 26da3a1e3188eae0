// Redis 6 replicates some expiry times as durations. They count from the arrival of the command, so
// that the time which it spends in the spool does not extend them.

import { type Call, callOf, isKeyword } from './calls.js';
import { damagedStream } from './position.js';

export function withAbsoluteTimes(call: Call, arrivalMs: () => number): Call {
  const { command, db, args } = call;
  const { name } = command;
  switch (name) {
    case 'expire':
    case 'pexpire':
      return callOf(db, ['pexpireat', args[1]!, timeOf(args[2]!, name, arrivalMs)]);
    case 'setex':
    case 'psetex':
      return callOf(db, ['set', args[1]!, args[3]!, 'pxat', timeOf(args[2]!, name, arrivalMs)]);
    case 'set': {
      const at = args.length > 4 ? args.findLastIndex(isUnit) : -1;
      // Newer servers send only absolute times, and may have an operand that looks like a unit.
      if (at < 3 || args.slice(3).some((each) => /^if/i.test(each.toString('latin1', 0, 2))))
        return call;
      const time = timeOf(args[at + 1], String(args[at]), arrivalMs);
      return callOf(db, [...args.slice(0, 3), 'pxat', time]);
    }
    case 'msetex':
      return withLastTime(call, 2 + 2 * Number(String(args[1])));
    case 'hsetex':
      return withLastTime(call, 2);
    case 'restore': {
      if (isKeyword(args[2], '0') || args.slice(4).some((it) => isKeyword(it, 'absttl')))
        return call;
      const time = timeOf(args[2]!, 'px', arrivalMs);
      return callOf(db, [name, args[1]!, time, ...args.slice(3), 'absttl']);
    }
    default:
      return call;
  }
}

/**
 * Of a repeated time, as in `EX 1 EX 2`, the source makes only the last one absolute. No server
 * accepts the resulting `EX 1 PXAT 3`. The options begin at `start`.
 */
function withLastTime(call: Call, start: number): Call {
  const { args } = call;
  const times = new Set<number>();
  let last = -1;
  for (let at = start; at < args.length && !isKeyword(args[at], 'fields'); at++) {
    if (!['ex', 'px', 'exat', 'pxat'].some((unit) => isKeyword(args[at], unit))) continue;
    last = at++;
    times.add(last);
  }
  times.delete(last);
  if (times.size === 0) return call;
  return { ...call, args: args.filter((_, at) => !times.has(at) && !times.has(at - 1)) };
}

function isUnit(arg: Buffer): boolean {
  return isKeyword(arg, 'ex') || isKeyword(arg, 'px');
}

/** A unit that begins with `p` is milliseconds. */
function timeOf(duration: Buffer | undefined, unit: string, arrivalMs: () => number): string {
  if (!/^-?\d{1,19}$/.test(String(duration))) throw damagedStream('a duration is no number');
  return String(BigInt(arrivalMs()) + BigInt(String(duration)) * (/^p/i.test(unit) ? 1n : 1000n));
}

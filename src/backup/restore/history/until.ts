// The option --until.

import { type ClusterEvent, idOf } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import { parseDuration } from '../../../options/index.js';
import { type Bound, parseBound } from '../../offline/index.js';

/** For yargs. */
export const untilOption = {
  type: 'string',
  describe:
    'The point to go back to: a time such as 2026-03-01T12:00:00Z, an age such as 10m, ' +
    'before:ID or before:last for an event of `holt history`, or a log index',
} as const;

type Until = (nowMs: number, events: readonly ClusterEvent[]) => Bound;

/** Checks the text at once, before anything is read. Both steps throw `DirectoryError`. */
export function parseUntil(text: string | undefined): Until {
  if (text?.startsWith('before:'))
    return (_, events) => justBefore(text.slice('before:'.length), events);
  const ageMs = parseDuration(text ?? '', 'ms');
  if (ageMs !== undefined)
    return (nowMs) => ({ kind: 'time', ms: Math.max(0, Math.floor(nowMs - ageMs)) });
  const bound = parseBound(text);
  return () => bound;
}

/** The opposite of `parseUntil`. The result depends neither on the time nor on later events. */
export function untilTextOf(bound: Bound): string | undefined {
  if (bound.kind === 'all') return undefined;
  if (bound.kind === 'index') return String(bound.index);
  const [first] = bound.stops ?? [];
  if (first === undefined) return new Date(bound.ms).toISOString();
  const [group, stop] = first;
  return `before:${idOf({ ...stop, group })}`;
}

function justBefore(id: string, events: readonly ClusterEvent[]): Bound {
  const event =
    id === 'last' ? events.at(-1) : events.find(({ parts }) => parts.map(idOf).includes(id));
  if (event === undefined) {
    throw new DirectoryError(
      id === 'last'
        ? 'The history has no flush, swap or dropped index. Give a time, such as --until 10m'
        : `The history has no event "${id}". \`holt history\` lists the events`,
    );
  }
  const stops = new Map(event.parts.map((part) => [part.group, part]));
  return { kind: 'time', ms: event.stamp - 1, stops };
}

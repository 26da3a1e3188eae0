// Compares the events of a key with the writes of its only writer, and with its final state.
//
// The writer does not know when the feed began, when the key expired or what a gap has swallowed.
// So the checker keeps every position in the writes that explains the events so far.

import assert from 'node:assert/strict';
import { slotOfKey } from '../../checkers/databases.js';
import {
  applyEvent,
  type Change,
  describes,
  expiries,
  expiringField,
  type FeedEvent,
  type State,
  textOf,
} from './model.js';

export interface Write extends Change {
  readonly text: string;
  /** It was sent before the creation of the feed was acknowledged, so it may have no event. */
  readonly isEarly: boolean;
  /** False only for the last write of a key. The final state shows whether it took effect. */
  readonly isAcknowledged: boolean;
}

export interface KeyHistory {
  readonly key: string;
  readonly writes: readonly Write[];
  readonly final: State;
  readonly hasFlushes: boolean;
}

interface Position {
  /** The number of writes that have taken effect. */
  readonly count: number;
  readonly state: State;
}

/** `events`: those of all keys. */
export function checkKey(history: KeyHistory, events: readonly FeedEvent[]): void {
  const { key, writes, final } = history;
  const fail = (problem: string): never => {
    const own = events.filter((event) => (event.key ?? key) === key);
    const lines = [...writes, ...own].map((each) => JSON.stringify(each));
    assert.fail([`${key}: ${problem}`, ...lines].join('\n'));
  };
  const early = writes.filter(({ isEarly }) => isEarly);
  let positions = skip([{ count: 0, state: undefined }], { ...history, writes: early });
  let copy: State;
  let hasLoss = false;
  for (const [at, event] of events.entries()) {
    if (event.key === key) {
      positions = positions.flatMap((position) => advance(position, event, writes));
      copy = applyEvent(copy, event);
    } else if (event.event === 'flush' && covers(event.slots!, slotOfKey(key))) {
      positions = positions.map(({ count }) => ({ count, state: undefined }));
      copy = undefined;
    } else if (event.reason === 'overflow' || !follows(event, events[at - 1])) {
      positions = skip(positions, history);
      // The reader copies the keys again, long after the gap.
      copy = final;
      hasLoss = true;
    } else if (event.event === 'initial-done' && !hasLoss) {
      positions = positions.filter(({ state }) => textOf(state) === textOf(copy));
    }
    if (positions.length === 0) fail(`its writes do not explain event ${event.seq}`);
  }
  if (textOf(copy) !== textOf(final)) fail(`the copy has ${textOf(copy)} for ${textOf(final)}`);
  const isEnd = ({ count, state }: Position): boolean =>
    !writes[count]?.isAcknowledged && textOf(state) === textOf(final);
  if (!positions.some(isEnd)) fail('its last changes have no events');
}

export function follows(event: FeedEvent, previous: FeedEvent | undefined): boolean {
  return Number(event.seq) === Number(previous?.seq ?? 0) + 1;
}

function advance(position: Position, event: FeedEvent, writes: readonly Write[]): Position[] {
  if (event.event === 'initial') {
    return describes(event, undefined, position.state) ? [position] : [];
  }
  return successors(position, writes).filter(
    ({ events, state }) => events.includes(event.event!) && describes(event, position.state, state),
  );
}

/** After the next write, or after an expiry. */
function successors({ count, state }: Position, writes: readonly Write[]) {
  const after = ({ events, apply }: Change, count: number) => {
    return { events, count, state: apply(state) };
  };
  const written = writes.slice(count, count + 1).map((write) => after(write, count + 1));
  // HDEL deletes the key if the only other field is due, even before active expiry has found that.
  const emptied = written
    .filter(({ events }) => events.includes('hdel'))
    .filter((next) => Object.keys(next.state?.fields ?? {}).join() === expiringField)
    .map((next) => ({ ...next, events: ['del'], state: undefined }));
  return [
    ...written,
    ...emptied,
    ...expiries.map((expiry) => after(expiry, count)).filter((next) => next.state !== state),
  ];
}

/** All positions that are reached if any number of changes have no events. */
function skip(from: readonly Position[], { writes, hasFlushes }: KeyHistory): Position[] {
  const reached = new Map<string, Position>();
  const add = (each: Position) => reached.set(`${each.count} ${textOf(each.state)}`, each);
  from.forEach(add);
  for (const position of reached.values()) {
    successors(position, writes).forEach(add);
    if (hasFlushes) add({ count: position.count, state: undefined });
  }
  return [...reached.values()];
}

function covers(slots: string, slot: number): boolean {
  const ranges = slots.split(',').map((range) => range.split('-').map(Number));
  return ranges.some(([first, last]) => slot >= first! && slot <= last!);
}

// The events of all groups as one list. A FLUSHALL runs in every group, but is one event to a user.

import type { BulkChange, RecordPlace } from '../../sqlite-sm/internal.js';

export interface HistoryEvent extends BulkChange, RecordPlace {
  readonly stamp: number;
}

export interface GroupEvents {
  readonly group: number;
  readonly events: readonly HistoryEvent[];
}

export interface EventPart extends HistoryEvent {
  readonly group: number;
}

export interface ClusterEvent extends BulkChange {
  readonly id: string;
  /** Of its earliest part. */
  readonly stamp: number;
  /** At most one for each group. */
  readonly parts: readonly EventPart[];
}

/** Groups flush separately, and one of them may have to elect a leader first. */
const spreadMsMax = 5000;

export function idOf({ group, index, position }: EventPart): string {
  return position === 0 ? `${group}-${index}` : `${group}-${index}-${position}`;
}

/** Oldest first, without those that changed nothing. Replicas may report the same part. */
export function clusterEvents(histories: readonly GroupEvents[]): ClusterEvent[] {
  const distinct = new Map<string, EventPart>();
  for (const { group, events } of histories) {
    for (const event of events) distinct.set(JSON.stringify([group, event]), { ...event, group });
  }
  const parts = [...distinct.values()].sort(
    (a, b) =>
      a.stamp - b.stamp || a.group - b.group || a.index - b.index || a.position - b.position,
  );
  const merged: EventPart[][] = [];
  for (const part of parts) {
    const others = merged.find((each) => belongsTo(part, each));
    if (others === undefined) merged.push([part]);
    else others.push(part);
  }
  return merged.map(eventOf).filter(({ keyCount, names }) => keyCount + names.length > 0);
}

function belongsTo(part: EventPart, others: readonly EventPart[]): boolean {
  const { stamp, command, databases, names } = others[0]!;
  return (
    part.stamp - stamp <= spreadMsMax &&
    part.command === command &&
    part.databases.join() === databases.join() &&
    (command !== 'ft.dropindex' || part.names[0] === names[0]) &&
    others.every(({ group }) => group !== part.group)
  );
}

function eventOf(parts: readonly EventPart[]): ClusterEvent {
  const { stamp, command, databases } = parts[0]!;
  return {
    id: idOf(parts[0]!),
    stamp,
    command,
    databases,
    keyCount: parts.reduce((sum, { keyCount }) => sum + keyCount, 0),
    names: [...new Set(parts.flatMap(({ names }) => names))],
    parts: parts.toSorted((one, other) => one.group - other.group),
  };
}

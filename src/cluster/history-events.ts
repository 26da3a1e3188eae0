// The events of all groups as one list. A FLUSHALL runs in every group, but is one event to a user.

import type { BulkChange, RecordPlace } from '../../sqlite-sm/internal.js';

export interface HistoryEvent extends BulkChange, RecordPlace {
  readonly stamp: number;
  /**
   * In a two-phase commit, whose record runs a whole batch: the place of its part in this group.
   * Releases before 0.24.0 do not record it.
   */
  readonly placeInBatch?: number;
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

export function idOf({ group, index, position }: RecordPlace & { readonly group: number }): string {
  return position === 0 ? `${group}-${index}` : `${group}-${index}-${position}`;
}

/** Oldest first, without those that changed nothing. Replicas may report the same part. */
export function clusterEvents(histories: readonly GroupEvents[]): ClusterEvent[] {
  const parts = distinctParts(histories).sort(
    (a, b) =>
      a.stamp - b.stamp ||
      a.group - b.group ||
      a.index - b.index ||
      a.position - b.position ||
      (a.placeInBatch ?? 0) - (b.placeInBatch ?? 0),
  );
  const merged: EventPart[][] = [];
  for (const part of parts) {
    const others = merged.find((each) => belongsTo(part, each));
    if (others === undefined) merged.push([part]);
    else others.push(part);
  }
  return merged.map(eventOf).filter(({ keyCount, names }) => keyCount + names.length > 0);
}

/** Replicas of an earlier release report the same part without its place in the batch. */
function distinctParts(histories: readonly GroupEvents[]): EventPart[] {
  const reports = new Map<string, Map<number | undefined, EventPart>>();
  for (const { group, events } of histories) {
    for (const event of events) {
      const { placeInBatch, ...rest } = event;
      const key = JSON.stringify([group, rest]);
      const byPlace = reports.get(key) ?? new Map<number | undefined, EventPart>();
      reports.set(key, byPlace.set(placeInBatch, { ...event, group }));
    }
  }
  return [...reports.values()].flatMap((byPlace) => {
    if (byPlace.size > 1) byPlace.delete(undefined);
    return [...byPlace.values()];
  });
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

// The import state of Holt's groups, read and changed through a base port.

import {
  databaseCount,
  type ImportState,
  type SlotRange,
  slotCount,
} from '../../../../sqlite-sm/internal.js';
import type { RawReply } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import { type Endpoint, hasCode, isError, type Words } from '../endpoint.js';
import { keyOfSlot } from '../slot-keys.js';
import type { Position } from './position.js';

export interface Caller {
  callAll(commands: readonly Words[]): Promise<RawReply[]>;
}

export interface Groups {
  /** For each group a key that selects it. All writes of an import lock its slot. */
  readonly anchors: readonly string[];
  /** For each slot, the position of its group in `anchors`. */
  readonly groupOfSlots: Int16Array;
  /** Of the group with the last batch. Undefined: there is no import. */
  readonly state: ImportState | undefined;
  readonly position: Position | undefined;
  /** What the last import has stored when it ended, or empty. */
  readonly lastPosition: string;
  /** All groups belong to the same importer. */
  readonly isUniform: boolean;
  readonly seenMs: number;
}

interface Status {
  readonly slots: SlotRange[];
  readonly state?: ImportState;
  readonly lastPosition?: string;
}

/**
 * It waits for the commits of answered batches. A database below 16 must be selected. With the
 * anchors of an earlier result as `expected`, it takes one round trip for all groups.
 */
export async function readGroups(holt: Caller, expected: readonly string[] = []): Promise<Groups> {
  const ask = (keys: readonly string[]) =>
    holt.callAll(keys.map((key) => ['HOLT', 'IMPORT-STATUS', key]));
  const replies = expected.length > 0 ? await ask(expected) : [];
  const groupOfSlots = new Int16Array(slotCount).fill(-1);
  const anchors: string[] = [];
  const states: (ImportState | undefined)[] = [];
  let lastPosition = '';
  for (let slot = 0; slot >= 0; slot = groupOfSlots.indexOf(-1, slot + 1)) {
    const text = replies[expected.indexOf(keyOfSlot(slot))] ?? (await ask([keyOfSlot(slot)]))[0];
    const status = JSON.parse(String(text)) as Status;
    lastPosition ||= status.lastPosition ?? '';
    for (const [first, last] of status.slots) groupOfSlots.fill(anchors.length, first, last + 1);
    anchors.push(keyOfSlot(slot));
    states.push(status.state);
  }
  const known = states.flatMap((each) => each ?? []).sort((a, b) => b.batch - a.batch);
  const [state] = known;
  return {
    anchors,
    groupOfSlots,
    state,
    position: state && positionIn(state),
    lastPosition,
    isUniform: states.every((each) => each?.owner === state?.owner),
    seenMs: Math.max(0, ...known.map(({ seenMs }) => seenMs)),
  };
}

/** `holt end-import` has to work whatever was stored. */
function positionIn({ position }: ImportState): Position | undefined {
  try {
    return JSON.parse(position) as Position;
  } catch {
    return undefined;
  }
}

/** One command for each group, which take effect together. */
export function atomically(commands: readonly Words[]): readonly Words[] {
  return commands.length === 1 ? commands : [['MULTI'], ...commands, ['EXEC']];
}

/** As in HOLT IMPORT-OWN. */
export function changeOwner(
  anchors: readonly string[],
  expected: string,
  owner: string,
  position = '',
): readonly Words[] {
  return atomically(anchors.map((key) => ['HOLT', 'IMPORT-OWN', key, expected, owner, position]));
}

/** NOTOWNER is no error here, because the change may have been sent twice. */
export async function tryChangeOwner(
  holt: Caller,
  ...args: Parameters<typeof changeOwner>
): Promise<void> {
  await holt.callAll(changeOwner(...args)).catch((error) => {
    if (!hasCode(error, 'NOTOWNER')) throw error;
  });
}

export async function countKeys(holt: Caller): Promise<number> {
  return (await databaseSizes(holt)).reduce((sum, size) => sum + size, 0);
}

/** It leaves database 0 selected. INFO would leave out a group that has no leader. */
export async function databaseSizes(holt: Caller): Promise<number[]> {
  const databases = [...Array(databaseCount).keys()];
  const commands = databases.flatMap((db) => [['SELECT', String(db)], ['DBSIZE']]);
  const replies = await holt.callAll([...commands, ['SELECT', '0']]);
  return replies.filter((reply) => typeof reply === 'number');
}

/** A group raises its apply version for a write, and not for a read. This one changes nothing. */
export async function enableImports(holt: Endpoint): Promise<void> {
  const callAll: Caller['callAll'] = async (commands) => {
    const result = (await holt.attempt(changeOwner([String(commands[0]![2])], '', '')))[0]!;
    if (isError(result) && result.code === 'NOPERM') throw result;
    if (isError(result) && result.code === 'ERR') {
      throw new DirectoryError('All servers must be connected and run release 0.11.0 or later');
    }
    return holt.callAll(commands);
  };
  if ((await readGroups({ callAll })).state?.isFailback) {
    throw new DirectoryError('`holt failback` has closed Holt. Open it with `holt end-import`');
  }
}

/** Also for a release without imports. */
export async function isImporting(holt: Endpoint): Promise<boolean> {
  const status = await holt.callIfKnown('HOLT', 'IMPORT-STATUS', '');
  const { state } = JSON.parse(String(status ?? '{}')) as Partial<Status>;
  return state !== undefined && !state.isFailback;
}

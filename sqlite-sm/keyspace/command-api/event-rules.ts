// The keyspace events in the rows of commands (`keyEvents`). `key-events.ts` has the rule for rows
// without them.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';

/** The letters of the option. `K` and `E` are no classes, and `A` stands for several. */
export type EventClass = '$' | 'd' | 'e' | 'g' | 'h' | 'l' | 'm' | 'n' | 's' | 't' | 'x' | 'z';

export interface KeyEvent {
  readonly eventClass: EventClass;
  readonly event: string;
  readonly database: number;
  readonly name: Buffer;
}

/** A key that a command has changed. */
export interface ChangedKey {
  readonly database: number;
  readonly name: Buffer;
  isNew: boolean;
  isRemoved: boolean;
  /** Events besides those of the command, which come after them. */
  readonly others: string[];
}

export interface ChangingCommand {
  readonly args: readonly Buffer[];
  readonly reply: Reply;
  /** There is at least one key. */
  readonly keys: readonly ChangedKey[];
}

/** Without a class, the event has its usual one. */
export type Tell = (
  event: string,
  key: Pick<ChangedKey, 'database' | 'name'>,
  eventClass?: EventClass,
) => void;

/** The events of each key, besides `new` and `del`; or a function that tells all there are. */
export type KeyEvents = readonly string[] | ((command: ChangingCommand, tell: Tell) => void);

export function tellOfKey(key: ChangedKey, events: readonly string[], tell: Tell): void {
  if (key.isNew) tell('new', key);
  for (const event of events) tell(event, key);
  for (const event of key.others) tell(event, key);
  if (key.isRemoved) tell('del', key);
}

/** For a command whose events depend on more than its name. */
export function eventsOfEach(
  eventsOf: (command: ChangingCommand, key: ChangedKey) => readonly string[],
): KeyEvents {
  return (command, tell) => {
    for (const key of command.keys) tellOfKey(key, eventsOf(command, key), tell);
  };
}

/** For a command that may leave nothing: then the key is only deleted. */
export function unlessRemoved(event: string): KeyEvents {
  return eventsOfEach((_command, { isRemoved }) => (isRemoved ? [] : [event]));
}

/** The key of this name, if the command has changed it. */
export function findChanged(
  { keys }: ChangingCommand,
  name: Buffer | undefined,
): ChangedKey | undefined {
  return keys.find((key) => key.name.equals(name as Buffer));
}

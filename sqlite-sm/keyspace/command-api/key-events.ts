// The names under which Redis tells of changes of keys (`notify-keyspace-events`).
// https://redis.io/docs/latest/develop/use/keyspace-notifications/
//
// Most commands have one event for each key that they change, called like the command, and `del`
// after it when the key is gone. The rows of the others say what they have (`keyEvents`).
//
// Change feeds store these names, so another name needs an apply version.

import { mapKeyOf } from '../../base/map-key.js';
import type { KeyChange } from '../key-changes.js';
import {
  type ChangedKey,
  type EventClass,
  type KeyEvent,
  type Tell,
  tellOfKey,
} from './event-rules.js';
import type { ExecutedCommand } from './executed-command.js';
import type { CommandGroup } from './table.js';

const classes: Readonly<Partial<Record<CommandGroup, EventClass>>> = {
  string: '$',
  bitmap: '$',
  hyperloglog: '$',
  geo: 'z',
  hash: 'h',
  list: 'l',
  set: 's',
  'sorted-set': 'z',
  stream: 't',
};

/** Events whose class is not that of the command's group. */
const classesOfEvents: ReadonlyMap<string, EventClass> = new Map([
  ['del', 'g'],
  ['evicted', 'e'],
  ['expire', 'g'],
  ['expired', 'x'],
  ['hexpired', 'h'],
  ['new', 'n'],
  ['persist', 'g'],
  ['sexpired', 's'],
  ['sortstore', 'l'],
]);

/** The events of a command, in the order of Redis. */
export function keyEventsOf({ command, args, reply, changes }: ExecutedCommand): KeyEvent[] {
  if (changes === 'all') return [];
  const events: KeyEvent[] = [];
  const classOfGroup = command.module === undefined ? (classes[command.group] ?? 'g') : 'd';
  const tell: Tell = (event, { database, name }, given) => {
    const eventClass = given ?? classesOfEvents.get(event) ?? classOfGroup;
    events.push({ eventClass, event, database, name });
  };
  const keys = changedKeys(changes, tell);
  const { keyEvents = [command.name] } = command;
  if (typeof keyEvents !== 'function') for (const key of keys) tellOfKey(key, keyEvents, tell);
  else if (keys.length > 0) keyEvents({ args, reply, keys }, tell);
  return events;
}

/** In the order in which they were first changed. Tells of those that had expired. */
function changedKeys(changes: readonly KeyChange[], tell: Tell): ChangedKey[] {
  const keys = new Map<string, ChangedKey>();
  for (const { database, name, kind, event } of changes) {
    const id = `${database} ${mapKeyOf(name)}`;
    if (kind === 'expired') {
      const expired = { database, name, isNew: false, isRemoved: true, others: [] };
      tell(event ?? 'expired', expired);
      if (event !== undefined) tell('del', expired);
      continue;
    }
    let key = keys.get(id);
    if (key === undefined) {
      key = { database, name, isNew: kind === 'created', isRemoved: false, others: [] };
      keys.set(id, key);
    }
    key.isRemoved = kind === 'removed';
    if (event !== undefined) key.others.push(event);
  }
  return [...keys.values()];
}

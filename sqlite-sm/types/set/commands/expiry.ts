// Expiry of the members of sets. https://redis.io/docs/latest/commands/sexpire/

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, type Reply } from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { eventsOfEach } from '../../../keyspace/command-api/event-rules.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { type DataCommand, firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import {
  expiryCommands,
  NameList,
  parseTimeOption,
  timeWords,
  twoTimes,
} from '../../shared/expiry-commands.js';
import { type PlainSet, setType } from '../set.js';

const twoConditions = errorReply('ERR Only one of MNX or MXX arguments can be specified');

const memberList = new NameList('member');
const facts = { group: 'set', applyVersion: 22, since: '8.12.0' } as const;

interface AddOptions {
  readonly condition: 'mnx' | 'mxx' | undefined;
  /** Undefined removes the time that a member has. */
  readonly expiry: number | 'keep' | undefined;
  readonly members: readonly Buffer[];
}

/** The options come in any order, and MEMBERS last. */
function parseAddOptions(keyspace: Keyspace, args: readonly Buffer[]): AddOptions | ErrorReply {
  let condition: AddOptions['condition'];
  let expiry: AddOptions['expiry'];
  let at = 2;
  for (; at < args.length; at++) {
    const option = args[at] as Buffer;
    const givenCondition = (['mnx', 'mxx'] as const).find((word) => isWord(option, word));
    if (givenCondition !== undefined) {
      if (condition !== undefined) return twoConditions;
      condition = givenCondition;
      continue;
    }
    const given = isWord(option, 'keepttl')
      ? 'keep'
      : parseTimeOption(keyspace, args, at, 'saddex');
    if (given === undefined) break;
    if (expiry !== undefined) return twoTimes;
    if (typeof given === 'object') return given;
    expiry = given;
    if (given !== 'keep') at++;
  }
  const members = memberList.parse(args, at);
  return 'kind' in members ? members : { condition, expiry, members };
}

/** Changes all members or, if they do not meet the condition, none. */
function saddex(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseAddOptions(keyspace, args);
  if ('kind' in options) return options;
  const { condition, expiry, members } = options;
  const set = keyspace.edit(args[1] as Buffer, setType);
  if (set === null) return errors.wrongType;
  if (condition === 'mnx' && members.some((member) => set.has(member))) return 0;
  if (condition === 'mxx' && !members.every((member) => set.has(member))) return 0;
  const isPast = typeof expiry === 'number' && expiry <= keyspace.nowMs;
  if (!isPast) set.expect(members.length, members[0] as Buffer);
  let hasChanged = false;
  for (const member of members) {
    if (isPast ? set.delete(member) : addWith(set, member, expiry)) hasChanged = true;
  }
  keyspace.save(set);
  // Its events cannot tell from the arguments that the time was in the past.
  if (isPast && hasChanged && set.count > 0) keyspace.addEvent(args[1] as Buffer, 'srem');
  return hasChanged ? 1 : 0;
}

/** Returns whether the member was added, or its time was set or removed. */
function addWith(set: PlainSet, member: Buffer, expiry: AddOptions['expiry']): boolean {
  if (expiry === 'keep') return set.add(member);
  if (set.add(member, expiry)) return true;
  if (expiry === undefined && set.expiryOf(member) === null) return false;
  set.setExpiry(member, expiry);
  return true;
}

const saddexEvents = eventsOfEach(({ args }, { isRemoved, others }) => {
  if (others.includes('srem')) return [];
  if (isRemoved) return ['srem'];
  // A member may have the name of an option.
  const membersAt = args.findIndex((each, at) => at >= 2 && isWord(each, memberList.word));
  const isTime = (option: Buffer) => timeWords.some(({ word }) => isWord(option, word));
  return args.slice(2, membersAt).some(isTime) ? ['sadd', 'sexpire'] : ['sadd'];
});

export const setExpiryCommands: readonly DataCommand[] = [
  ...commandRows(facts, [
    {
      name: 'saddex',
      arity: -5,
      arguments: [
        arg.key(),
        arg.oneOfTokens('condition', ['mnx', 'mxx'], arg.optional),
        arg.expiration('KEEPTTL'),
        memberList.argument,
      ],
      flags: ['write', 'denyoom', 'fast'],
      keySpecs: [firstKey('RW', 'update')],
      summary: 'Add members to a set, and set when they expire.',
      complexity: 'O(N) for N members',
      run: saddex,
      keyEvents: saddexEvents,
    },
  ]),
  ...expiryCommands({
    type: setType,
    prefix: 's',
    names: memberList,
    deletionEvent: 'srem',
    facts,
  }),
];

// Commands that add points, and tell where they are.

import type { Buffer } from 'node:buffer';
import { errors, longDouble, nullArrayReply, type Reply } from '../../../../../resp/internal.js';
import * as arg from '../../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../../keyspace/command-api/arguments.js';
import { commandRows } from '../../../../keyspace/command-api/rows.js';
import { type DataCommand, firstKey } from '../../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../../keyspace/keyspace.js';
import { geohashOf, type Point, pointOf, scoreOf } from '../../geo/points.js';
import { distance } from '../../geo/search-area.js';
import { type ScoredMember, sortedSetType } from '../../sorted-set.js';
import { addMembers, noOptions } from '../changes.js';
import { parsePoint, parseUnit, unitArgument } from './arguments.js';

function geoadd(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = { ...noOptions };
  let at = 2;
  for (; at < args.length; at++) {
    const name = (['nx', 'xx', 'ch'] as const).find((word) => isWord(args[at] as Buffer, word));
    if (name === undefined) break;
    options[name] = true;
  }
  const isWhole = at < args.length && (args.length - at) % 3 === 0;
  if (!isWhole || (options.nx && options.xx)) return errors.syntax;
  const members: ScoredMember[] = [];
  for (; at < args.length; at += 3) {
    const [longitude, latitude, member] = args.slice(at, at + 3) as [Buffer, Buffer, Buffer];
    const point = parsePoint(longitude, latitude);
    if ('kind' in point) return point;
    members.push({ member, score: scoreOf(point) });
  }
  return addMembers(keyspace, args[1] as Buffer, members, options);
}

function geodist(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length > 5) return errors.syntax;
  const meters = args[4] === undefined ? 1 : parseUnit(args[4]);
  if (typeof meters === 'object') return meters;
  const set = keyspace.read(args[1] as Buffer, sortedSetType);
  if (set === null) return errors.wrongType;
  const [from, to] = [args[2], args[3]].map((member) => set?.score(member as Buffer));
  if (from === undefined || to === undefined) return null;
  return distanceText(distance(pointOf(from), pointOf(to)) / meters);
}

/** With four digits behind the point. */
export function distanceText(value: number): string {
  // A number this large has no bits left for a fraction, so the sum is rounded, ties to even.
  const roundingAid = 2 ** 52;
  const digits = String(value * 10_000 + roundingAid - roundingAid).padStart(5, '0');
  return `${digits.slice(0, -4)}.${digits.slice(-4)}`;
}

/** `missing` is the reply for members that do not exist. */
function answerEach(replyOf: (point: Point) => Reply, missing: Reply): DataCommand['run'] {
  return (keyspace, args) => {
    const set = keyspace.read(args[1] as Buffer, sortedSetType);
    if (set === null) return errors.wrongType;
    return args.slice(2).map((member) => {
      const score = set?.score(member);
      return score === undefined ? missing : replyOf(pointOf(score));
    });
  };
}

export function pointReply({ longitude, latitude }: Point): Reply {
  return [longDouble(longitude), longDouble(latitude)];
}

const readFacts = {
  flags: ['readonly'],
  keySpecs: [firstKey('RO', 'access')],
} as const;

export const geoPoints = commandRows({ group: 'geo', applyVersion: 3, since: '3.2.0' }, [
  {
    name: 'geoadd',
    arity: -5,
    arguments: [
      arg.key(),
      arg.oneOfTokens('condition', ['NX', 'XX'], {
        since: '6.2.0',
        ...arg.optional,
      }),
      { ...arg.token('CH', { since: '6.2.0', ...arg.optional }), name: 'change' },
      arg.block(
        'data',
        [arg.double('longitude'), arg.double('latitude'), arg.string('member')],
        arg.multiple,
      ),
    ],
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('RW', 'update')],
    summary: 'Add members with their longitude and latitude, or move them.',
    complexity: 'O(M log N) for M members, N in the sorted set',
    run: geoadd,
    keyEvents: ['zadd'],
  },
  {
    ...readFacts,
    name: 'geodist',
    arity: -4,
    arguments: [
      arg.key(),
      arg.string('member1'),
      arg.string('member2'),
      { ...unitArgument, ...arg.optional },
    ],
    summary: 'Return how far two members are from each other.',
    complexity: 'O(1)',
    run: geodist,
  },
  {
    ...readFacts,
    name: 'geohash',
    arity: -2,
    arguments: [arg.key(), arg.string('member', arg.optionalMultiple)],
    summary: 'Return where members are, as geohashes.',
    complexity: 'O(N) for N members',
    run: answerEach(geohashOf, null),
  },
  {
    ...readFacts,
    name: 'geopos',
    arity: -2,
    arguments: [arg.key(), arg.string('member', arg.optionalMultiple)],
    summary: 'Return where members are, as longitude and latitude.',
    complexity: 'O(N) for N members',
    run: answerEach(pointReply, nullArrayReply),
  },
]);

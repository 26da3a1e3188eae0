// HOLT FEED, for the whole cluster at any port. Definitions change by two-phase commit, like those
// of search indexes, and over the same links.

import {
  type ErrorReply,
  errorReply,
  isErrorReply,
  mapReply,
  type Reply,
  wrongArity,
} from '../../../resp/internal.js';
import {
  awaited,
  type FeedDefinition,
  type FeedStatus,
  featureVersions,
  feedArgs,
  findCommand,
  mayUsePrefixes,
  noSuchFeed,
  refusalOf,
  type Task,
} from '../../../sqlite-sm/internal.js';
import { clusterDownReply } from '../../link/index.js';
import { commitInAll, randomToken, type SearchContext } from '../../search/index.js';
import type { Connection } from '../connection/connection.js';
import { parseDefinition, valuesOf } from './definition.js';

export const feedHelp = [
  'FEED CREATE <stream> [PREFIX <prefix>]... [EVENTS <name>,...] [VALUES NONE|NEW|OLD|BOTH] ' +
    '[MAXLEN <count>] [MAXAGE <seconds>] [INITIAL] [OVERFLOW GAP|REFUSE]',
  '    Append the changes of keys in the selected database to a stream.',
  'FEED LIST',
  '    Return the names of the change feeds of the selected database.',
  'FEED INFO <stream>',
  '    Return the definition of a feed, its backlog and its problems.',
  'FEED DROP <stream>',
  '    End a feed. Its stream stays.',
];

export interface FeedCall {
  readonly db: number;
  readonly args: readonly Buffer[];
  readonly permissions: Connection['session']['permissions'];
  readonly wallMs: () => number;
}

const noPermission = errorReply(
  'NOPERM A feed needs the permissions to read all keys with its prefixes and to write its stream',
);

const wordOf = (arg: Buffer | undefined) => arg?.toString('latin1', 0, 16).toLowerCase();

export function isFeedCommand(name: string, args: readonly Buffer[]): boolean {
  return name === 'holt' && wordOf(args[1]) === 'feed';
}

export function changesFeeds(args: readonly Buffer[]): boolean {
  return wordOf(args[2]) === 'create' || wordOf(args[2]) === 'drop';
}

export function* runFeedCommand(context: SearchContext, call: FeedCall): Task<Reply> {
  const { db, args } = call;
  const verb = wordOf(args[2]);
  // No feed has a longer name.
  const name = args[3]?.toString('latin1', 0, 1024) ?? '';
  const commit = (change: Parameters<typeof feedArgs.change>[0]) =>
    commitInAll(context, 0, feedArgs.change(change), featureVersions.changeFeeds);
  if (verb === 'create' && args.length >= 4) {
    const definition = parseDefinition(randomToken(context), db, args.slice(3));
    if ('kind' in definition) return definition;
    return mayCreate(call, definition)
      ? yield* commit({ kind: 'create', definition })
      : noPermission;
  }
  if (verb === 'drop' && args.length === 4) {
    return mayWrite(call) ? yield* commit({ kind: 'drop', db, name }) : noPermission;
  }
  if (verb === 'list' && args.length === 3) return listOf(yield* askGroups(context, db));
  if (verb === 'info' && args.length === 4) {
    return infoOf(yield* askGroups(context, db), name, call.wallMs());
  }
  if (['create', 'drop', 'list', 'info'].includes(verb!)) return wrongArity(`holt|feed|${verb}`);
  return errorReply('ERR HOLT FEED takes CREATE, LIST, INFO or DROP. Try HOLT HELP.');
}

function mayCreate(call: FeedCall, { prefixes }: FeedDefinition): boolean {
  const { permissions, db, args } = call;
  if (permissions === undefined) return true;
  const row = { name: 'holt|feed', keySpecs: [], concernsDatabase: true } as const;
  return mayUsePrefixes(permissions, row, args, db, prefixes, false) && mayWrite(call);
}

function mayWrite({ permissions, db, args }: FeedCall): boolean {
  if (permissions === undefined) return true;
  const { keySpecs } = findCommand(Buffer.from('xadd'))!;
  return (
    refusalOf(permissions, { name: 'holt|feed', keySpecs }, args.slice(2, 4), db) === undefined
  );
}

interface Answers {
  /** By a group with slots. The others may have feeds that were dropped. */
  readonly definitions: readonly FeedDefinition[] | ErrorReply;
  readonly statuses: readonly (FeedStatus & { readonly group: number })[];
  readonly silentGroups: readonly number[];
}

/** Also the groups without slots, which may still have events. */
function* askGroups({ access }: SearchContext, db: number): Task<Answers> {
  const groups = access.view.map.groups.map(({ group }) => group);
  const replies = new Map<number, Reply>();
  yield* awaited<void>((done) => {
    for (const group of groups) {
      access.read(group, feedArgs.status(), (reply) => {
        if (replies.set(group, reply).size === groups.length) done();
      });
    }
  });
  const hasAnswered = (group: number): boolean => Buffer.isBuffer(replies.get(group));
  const statuses = groups
    .filter(hasAnswered)
    .flatMap((group) =>
      (JSON.parse(String(replies.get(group))) as FeedStatus[]).map((each) => ({ ...each, group })),
    )
    .filter(({ definition }) => definition.db === db);
  const owner = access.owners.find(hasAnswered);
  const definitions =
    owner === undefined
      ? ([...replies.values()].find(isErrorReply) ?? clusterDownReply)
      : statuses.filter(({ group }) => group === owner).map(({ definition }) => definition);
  return { definitions, statuses, silentGroups: groups.filter((group) => !hasAnswered(group)) };
}

function listOf({ definitions }: Answers): Reply {
  return 'kind' in definitions ? definitions : definitions.map(({ name }) => bytesOf(name));
}

function infoOf(answers: Answers, name: string, nowMs: number): Reply {
  const { definitions, statuses, silentGroups } = answers;
  if ('kind' in definitions) return definitions;
  const definition = definitions.find((each) => each.name === name);
  if (definition === undefined) return noSuchFeed;
  const parts = statuses.filter((each) => each.definition.id === definition.id);
  const stream = parts.find((each) => each.stream !== undefined)?.stream;
  const scan = stream === undefined ? null : stream.isScanning ? 'running' : 'done';
  const problems = [
    ...parts.flatMap((part) => problemsOf(part).map((text) => `group ${part.group}: ${text}`)),
    ...silentGroups.map((group) => `group ${group}: No answer, so its backlog is not included`),
  ];
  return mapReply([
    ['name', bytesOf(name)],
    ['prefixes', definition.prefixes.map(bytesOf)],
    ['events', definition.events],
    ['values', valuesOf(definition)],
    ['maxlen', definition.maxLength],
    ['maxage', definition.maxAgeMs / 1000],
    ['overflow', definition.refusesWrites ? 'refuse' : 'gap'],
    ['initial', definition.isInitial ? scan : 'no'],
    ['seq', stream?.seq ?? null],
    ['gaps', stream?.gaps ?? null],
    ['backlog', parts.reduce((sum, { backlog }) => sum + backlog, 0)],
    ['backlog-bytes', parts.reduce((sum, { backlogBytes }) => sum + backlogBytes, 0)],
    ['lag-ms', Math.max(0, ...parts.map(({ oldestMs = nowMs }) => Math.round(nowMs - oldestMs)))],
    ['problems', problems],
  ]);
}

function problemsOf({ problem, isOverflowing, isRefusing }: FeedStatus): string[] {
  return [
    ...(problem === '' ? [] : [problem]),
    ...(isRefusing ? ['Writes are refused, because the outbox is half full'] : []),
    ...(isOverflowing ? ['Events are being lost, because the outbox is full'] : []),
  ];
}

function bytesOf(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

// FT.*: indexes and queries. https://redis.io/docs/latest/commands/?group=search
//
// `search-steps.ts` hands them to the port's coordinator, except for FT.CONFIG.

import assert from 'node:assert/strict';
import {
  type ErrorReply,
  errorReply,
  okReply,
  pairMapReply,
  type Reply,
} from '../../../resp/internal.js';
import { arg, matchesGlob } from '../../../sqlite-sm/internal.js';
import { auditOf } from '../audit.js';
import type { ServerContext } from '../server-context.js';
import { type CommandRow, lowerCase, type Run } from './table.js';

/** The replies to the searches of a transaction, by their arguments, once it has run. */
export const queuedReplies = new WeakMap<readonly Buffer[], Reply>();

const errorCodes =
  /^(?:CLUSTERDOWN|CROSSSLOT|MISCONF|MOVED|NOPERM|OOM|READONLY|TRYAGAIN|UNCERTAIN)(?= )/;

/** Most errors of search have no code, as in Redis, and some begin with a name from the client. */
export function errorCodeOf({ text }: ErrorReply): string {
  return errorCodes.exec(text)?.[0] ?? 'ERR';
}

const queuedReply: Run = (_context, _session, args) => {
  assert(queuedReplies.has(args), 'A search is answered that has not run');
  return queuedReplies.get(args)!;
};

/** The settings of FT.CONFIG: an option of the server, or what always holds. */
const settings: Readonly<Record<string, { option: string } | string>> = {
  TIMEOUT: { option: 'search-timeout' },
  DEFAULT_DIALECT: { option: 'search-default-dialect' },
  ON_TIMEOUT: 'fail',
  MAXSEARCHRESULTS: '1000000',
  MINPREFIX: { option: 'search-min-prefix' },
  MAXPREFIXEXPANSIONS: { option: 'search-max-prefix-expansions' },
  MAXEXPANSIONS: { option: 'search-max-prefix-expansions' },
};

const config: Run = (context, session, args) => {
  const [, subcommand, name, value] = args;
  const wanted = Buffer.from(name!.toString('latin1', 0, 128).toUpperCase(), 'latin1');
  if (lowerCase(subcommand!) === 'get' && value === undefined) {
    const found = Object.entries(settings).filter(([each]) =>
      matchesGlob(wanted, Buffer.from(each)),
    );
    return pairMapReply(
      found.map(([each, setting]) => [
        each,
        typeof setting === 'string' ? setting : context.settings.textOf(setting.option)!,
      ]),
    );
  }
  if (lowerCase(subcommand!) !== 'set' || value === undefined || args.length > 4) {
    return errorReply('FT.CONFIG takes GET name, or SET name value');
  }
  const reply = setConfig(context, String(wanted), value);
  auditOf(context, session, args)(reply);
  return reply;
};

function setConfig(context: ServerContext, name: string, value: Buffer): Reply {
  const setting = Object.hasOwn(settings, name) ? settings[name] : undefined;
  if (setting === undefined) return errorReply('Invalid option');
  if (typeof setting === 'string') {
    return lowerCase(value) === setting ? okReply : errorReply(`${name} is always ${setting}`);
  }
  return context.settings.set([setting.option, String(value)]) ?? okReply;
}

const common = { group: 'search', module: 'search', since: '1.0.0', run: queuedReply } as const;
const index = arg.string('index');
const options = arg.string('option', arg.optionalMultiple);

function query(name: string, arity: number, summary: string, ...args: arg.Argument[]): CommandRow {
  return {
    ...common,
    name: `ft.${name}`,
    arity,
    arguments: args,
    flags: ['readonly', 'noscript'],
    categories: ['@search', '@read', '@slow'],
    search: 'query',
    concernsDatabase: true,
    summary,
    complexity: 'O(N) for N documents that have its terms',
  };
}

function change(name: string, arity: number, summary: string, ...args: arg.Argument[]): CommandRow {
  return {
    ...query(name, arity, summary, ...args),
    flags: ['write', 'noscript', 'no_multi'],
    categories: ['@search', '@write', '@slow'],
    search: 'change',
    isWrite: true,
    complexity: 'O(1); keys are indexed in the background',
  };
}

function dropping(name: string, summary: string, option: string): CommandRow {
  return {
    ...change(name, -2, summary, index, arg.token(option, arg.optional)),
    categories: ['@search', '@write', '@slow', '@dangerous'],
    complexity: 'O(1), or O(N) for N keys of the database if documents are deleted',
  };
}

const [alias, text] = [arg.string('alias'), arg.string('query')];
const [dictionary, terms] = [arg.string('dict'), arg.string('term', arg.multiple)];
const [ids, deleteOption] = [arg.string('id', arg.multiple), arg.token('DD', arg.optional)];
const ofWords = { complexity: 'O(N) for N stored terms' };
const constant = { complexity: 'O(1)' };

export const searchCommands: readonly CommandRow[] = [
  change('create', -2, 'Create an index of hashes or JSON documents.', index, options),
  change('alter', -2, 'Add fields to an index.', index, options),
  dropping('dropindex', 'Drop an index, and with DD delete its documents.', 'DD'),
  dropping('drop', 'Drop an index, and without KEEPDOCS delete its documents.', 'KEEPDOCS'),
  change('aliasadd', 3, 'Give an index another name.', alias, index),
  change('aliasupdate', 3, 'Add an alias, or move it to another index.', alias, index),
  change('aliasdel', 2, 'Remove an alias.', alias),
  ...[
    change('synupdate', -4, 'Add terms to a synonym group.', index, arg.string('group'), terms),
    query('syndump', 2, 'Return the synonyms of an index.', index),
    change('dictadd', -3, 'Add terms to a dictionary.', dictionary, terms),
    change('dictdel', -3, 'Remove terms from a dictionary.', dictionary, terms),
    query('dictdump', 2, 'Return the terms of a dictionary.', dictionary),
    query('spellcheck', -3, 'Suggest corrections for the words of a query.', index, text, options),
  ].map((command) => ({ ...command, ...ofWords })),
  query(
    'profile',
    -5,
    'Run a query, and show where its time goes.',
    index,
    arg.string('command'),
    arg.token('LIMITED', arg.optional),
    arg.string('query', { token: 'QUERY' }),
    options,
  ),
  query('search', -3, 'Return the documents that match a query.', index, text, options),
  query('aggregate', -3, 'Group, compute and sort the matches of a query.', index, text, options),
  {
    ...query(
      'hybrid',
      -7,
      'Fuse the hits of a text query and a vector query.',
      index,
      arg.string('query', { token: 'SEARCH' }),
      arg.string('field', { token: 'VSIM' }),
      arg.string('vector'),
      options,
    ),
    since: '8.4.0',
  },
  ...[
    query('get', 3, 'Return the fields of an indexed document.', index, arg.string('id')),
    query('mget', -3, 'Return the fields of indexed documents.', index, ids),
    change('del', -3, 'Delete the key of a document.', index, arg.string('id'), deleteOption),
  ].map((command) => ({ ...command, complexity: 'O(N) for N fields' })),
  query('tagvals', 3, 'Return the tags of a field.', index, arg.string('field')),
  { ...query('info', 2, 'Describe an index and its size.', index), ...constant },
  { ...query('_list', 1, 'Return the names of the indexes.'), ...constant },
  {
    ...query(
      '_definition',
      2,
      'Return the arguments that create an index, and its aliases.',
      index,
    ),
    ...constant,
  },
  { ...query('explain', -3, 'Show how a query is parsed.', index, text, options), ...constant },
  { ...query('explaincli', -3, 'As FT.EXPLAIN, line by line.', index, text, options), ...constant },
  {
    ...query(
      'cursor',
      -4,
      'Read or delete a cursor of FT.AGGREGATE.',
      arg.string('subcommand'),
      index,
      arg.string('cursor'),
      options,
    ),
    flags: ['readonly', 'noscript', 'no_multi'],
    search: 'cursor',
    complexity: 'O(N) for N rows',
  },
  {
    ...common,
    ...constant,
    name: 'ft.config',
    arity: -3,
    arguments: [arg.string('subcommand'), arg.string('name'), arg.string('value', arg.optional)],
    flags: ['admin', 'noscript'],
    categories: ['@search', '@admin', '@slow', '@dangerous'],
    summary: 'Get or set a setting of search.',
    run: config,
  },
];

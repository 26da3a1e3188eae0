// Functions in Lua, in libraries. https://redis.io/docs/latest/commands/?group=scripting

import { Buffer } from 'node:buffer';
import {
  errorReply,
  mapReply,
  okReply,
  type Reply,
  setReply,
  simpleString,
} from '../../../resp/internal.js';
import { matchesGlob } from '../../base/glob.js';
import * as arg from '../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../keyspace/command-api/arguments.js';
import { wrongSubcommand } from '../../keyspace/command-api/help.js';
import { commandRows } from '../../keyspace/command-api/rows.js';
import type { DataCommand } from '../../keyspace/command-api/table.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { applyVersionOfPayload } from '../../rdb/footer.js';
import { readLibrary } from '../../script-compiler/library.js';
import type { LibraryFunction } from '../../script-compiler/register-function.js';
import { scriptFlags } from '../../script-compiler/script.js';
import { chargesScripts } from '../../script-compiler/script-budget.js';
import { chargeCopy, chargeFunctions, chargeNewLibrary } from './function-costs.js';
import { dump, restore } from './function-dump.js';
import { findDuplicate } from './function-refusals.js';
import {
  divideArguments,
  keysAndArguments,
  readingFacts,
  scriptFacts,
  writingFacts,
} from './scripts.js';

const functionNotFound = errorReply('ERR Function not found');
const badKeyCount = errorReply('ERR Bad number of keys provided');
const libraryNotFound = errorReply('ERR Library not found');

function call(isReadonly: boolean): DataCommand['run'] {
  return (keyspace, args) => {
    const [, name, countText, ...rest] = args as [Buffer, Buffer, Buffer, ...Buffer[]];
    const called = keyspace.libraries.findFunction(name.toString('latin1'));
    if (called === undefined) return functionNotFound;
    const divided = divideArguments(countText, rest, badKeyCount);
    if ('kind' in divided) return divided;
    const { keys, others } = divided;
    return keyspace.scriptRunner.callFunction(keyspace, called, keys, others, isReadonly);
  };
}

// ------------------------------------------------------------------------------ changes

function load(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { libraries: store, features } = keyspace;
  const options = args.slice(2, -1);
  const unknown = options.find((option) => !isWord(option, 'replace'));
  if (unknown !== undefined) return errorReply(`ERR Unknown option given: ${unknown}`);
  const library = readLibrary((args.at(-1) as Buffer).toString('latin1'), features.correctedLua);
  if ('kind' in library) return library;
  const { name } = library;
  if (options.length === 0 && store.libraries.has(name)) {
    return errorReply(`ERR Library '${name}' already exists`);
  }
  const others = [...store.libraries.values()].filter((each) => each.name !== name);
  chargeFunctions(keyspace, others);
  chargeNewLibrary(keyspace, library);
  const refusal = library.refusal ?? findDuplicate(others, [library]);
  if (refusal !== undefined) return refusal;
  store.replace([...others, library]);
  return name;
}

function remove(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { libraries: store } = keyspace;
  const name = (args[2] as Buffer).toString('latin1');
  if (!store.libraries.has(name)) return libraryNotFound;
  chargeFunctions(keyspace, store.libraries.values());
  store.replace([...store.libraries.values()].filter((library) => library.name !== name));
  return okReply;
}

function flush(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length > 3) return wrongSubcommand('FUNCTION', args);
  const [, , mode] = args;
  if (mode !== undefined && !isWord(mode, 'sync') && !isWord(mode, 'async')) {
    return errorReply('ERR FUNCTION FLUSH only supports SYNC|ASYNC option');
  }
  const names = [...keyspace.libraries.libraries.keys()];
  if (names.length === 0) return okReply;
  keyspace.libraries.replace([]);
  keyspace.reportBulkChange({ command: 'function flush', databases: [], keyCount: 0, names });
  return okReply;
}

// ------------------------------------------------------------------------------ reads

function list(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  let pattern: Buffer | undefined;
  let hasSource = false;
  for (let at = 2; at < args.length; at++) {
    const word = args[at] as Buffer;
    if (!hasSource && isWord(word, 'withcode')) hasSource = true;
    else if (pattern === undefined && isWord(word, 'libraryname')) {
      at++;
      if (at === args.length) return errorReply('ERR library name argument was not given');
      pattern = inLowerCase((args[at] as Buffer).toString('latin1'));
    } else return errorReply(`ERR Unknown argument ${word}`);
  }
  const all = [...keyspace.libraries.libraries.values()];
  chargeFunctions(keyspace, all);
  const listed = all.filter(({ name }) => {
    if (pattern === undefined) return true;
    const text = inLowerCase(name);
    if (chargesScripts(keyspace)) keyspace.budget.match(pattern, text);
    return matchesGlob(pattern, text);
  });
  if (hasSource) for (const library of listed) chargeCopy(keyspace, library);
  return listed.map(({ name, source, functions }) =>
    mapReply([
      ['library_name', name],
      ['engine', 'LUA'],
      ['functions', functions.map(describe)],
      ...(hasSource ? [['library_code', Buffer.from(source, 'latin1')] as const] : []),
    ]),
  );
}

function inLowerCase(text: string): Buffer {
  return Buffer.from(text.toLowerCase(), 'latin1');
}

function describe({ name, description, flags }: LibraryFunction): Reply {
  const shown = scriptFlags.filter((flag) => flags.has(flag));
  return mapReply([
    ['name', name],
    ['description', description === undefined ? null : Buffer.from(description, 'latin1')],
    ['flags', setReply(shown.map(simpleString))],
  ]);
}

/** No function can be running while this command runs. */
function stats({ libraries: store }: Keyspace): Reply {
  const counts = mapReply([
    ['libraries_count', store.libraries.size],
    ['functions_count', store.functionCount],
  ]);
  return mapReply([
    ['running_script', null],
    ['engines', mapReply([['LUA', counts]])],
  ]);
}

// ------------------------------------------------------------------------------ table

const facts = {
  ...scriptFacts,
  since: '7.0.0',
  complexity: 'O(N) for N functions in all libraries',
} as const;

const callFacts = {
  arguments: [arg.string('function'), ...keysAndArguments],
  complexity: 'That of the function',
} as const;

const changeFacts = {
  flags: ['noscript', 'write'],
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
} as const;

export const functionCommands = commandRows(facts, [
  {
    ...writingFacts,
    ...callFacts,
    name: 'fcall',
    summary: 'Call a function.',
    run: call(false),
  },
  {
    ...readingFacts,
    ...callFacts,
    name: 'fcall_ro',
    summary: 'Call a function that only reads.',
    run: call(true),
  },
  {
    ...changeFacts,
    name: 'function|delete',
    arity: 3,
    arguments: [arg.string('library-name')],
    summary: 'Delete a library with its functions.',
    run: remove,
  },
  {
    name: 'function|dump',
    arity: 2,
    flags: ['noscript'],
    summary: 'Return all libraries as bytes that FUNCTION RESTORE takes.',
    run: dump,
  },
  {
    ...changeFacts,
    name: 'function|flush',
    arity: -2,
    arguments: [arg.oneOfTokens('flush-type', ['ASYNC', 'SYNC'], arg.optional)],
    summary: 'Delete all libraries.',
    run: flush,
  },
  {
    name: 'function|list',
    arity: -2,
    arguments: [
      arg.string('library-name-pattern', { token: 'LIBRARYNAME', ...arg.optional }),
      arg.token('WITHCODE', arg.optional),
    ],
    flags: ['noscript'],
    tips: ['nondeterministic_output_order'],
    summary: 'List the libraries with their functions.',
    run: list,
  },
  {
    ...changeFacts,
    name: 'function|load',
    arity: -3,
    arguments: [arg.token('REPLACE', arg.optional), arg.string('function-code')],
    flags: ['noscript', 'write', 'denyoom'],
    summary: 'Add a library, or replace the one that has its name.',
    run: load,
  },
  {
    ...changeFacts,
    name: 'function|restore',
    arity: -3,
    arguments: [
      arg.string('serialized-value'),
      arg.oneOfTokens('policy', ['FLUSH', 'APPEND', 'REPLACE'], arg.optional),
    ],
    flags: ['noscript', 'write', 'denyoom'],
    summary: 'Add the libraries that FUNCTION DUMP has returned.',
    applyVersionFor: (args) => applyVersionOfPayload(args[2]),
    run: restore,
  },
  {
    name: 'function|stats',
    arity: 2,
    flags: ['noscript', 'allow_busy'],
    tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
    summary: 'Count the libraries and their functions.',
    complexity: 'O(1)',
    run: stats,
  },
]);

// Requests that all work with one group. With two groups, `a`, `d` and database 16 are in one, and
// `b`, `c` and slot 0 in the other.

import type { ShardingReason } from '../../../sqlite-sm/internal.js';

export type Words = readonly (string | number)[];

export interface Case {
  readonly title: string;
  readonly commands: readonly Words[];
  /** Undefined: it also works with two groups. */
  readonly reason: ShardingReason | undefined;
}

const MiB = 1024 * 1024;
const wordsOf = (line: string | Words): Words =>
  typeof line === 'string' ? line.split(' ') : line;
const lua = (source: string, ...keys: string[]): Words => ['EVAL', source, keys.length, ...keys];
const call = (line: string) => `return redis.call('${line.split(' ').join("','")}')`;
const calls = (line: string, ...keys: string[]): Words => lua(call(line), ...keys);
const multi = (...lines: (string | Words)[]) => ['MULTI', ...lines, 'EXEC'];
const string = (key: string, mebibytes: number) => `SETRANGE ${key} ${mebibytes * MiB} x`;
const names = (count: number, prefix = '') => Array.from({ length: count }, (_, at) => prefix + at);
const loop = (count: number) => `for i = 1, ${count} do end`;
const noCluster = '#!lua flags=no-cluster\nreturn 1';
const library = `#!lua name=l\nredis.register_function('peek', function() ${call('GET a')} end)`;

function fails(reason: Case['reason'], ...lines: (string | Words)[]): Case {
  const commands = lines.map(wordsOf);
  const shown = (words: Words) => words.slice(0, 8).join(' ').replace('\n', ' ').slice(0, 70);
  return { title: commands.map(shown).join('; '), commands, reason };
}

const works = (...lines: (string | Words)[]): Case => fails(undefined, ...lines);

export const atBasePort: readonly Case[] = [
  fails('undeclared-key', calls('GET a', 'b')),
  fails('undeclared-key', calls('GET a')),
  fails('undeclared-key', 'SELECT 3', calls('GET a', 'b')),
  fails('undeclared-key', ['EVAL_RO', call('GET a'), 1, 'b']),
  fails('undeclared-key', calls('GET {a}x', 'a', 'b')),
  fails('undeclared-key', calls('GET a', ...names(40))),
  fails('undeclared-key', 'SET b 1', calls('MOVE b 16', 'b')),
  fails('undeclared-key', lua(`redis.call('SELECT', 1) ${call('GET a')}`, 'a', 'b')),
  fails('undeclared-key', 'SELECT 16', lua(`redis.call('SELECT', 0) ${call('GET b')}`)),
  fails('undeclared-key', ...multi('SET b 1', calls('GET {a}x', 'a'))),
  fails('undeclared-key', 'WATCH b', ...multi(calls('GET {a}x', 'a'))),
  fails('undeclared-key', ...multi('SCRIPT EXISTS 0', calls('GET {a}x', 'a'))),
  fails('undeclared-key', ['FUNCTION', 'LOAD', 'REPLACE', library], 'FCALL peek 1 b'),
  works(['FUNCTION', 'LOAD', 'REPLACE', library], 'FCALL peek 2 a b'),
  works(calls('MSET a 1 b 2', 'a', 'b')),
  works(calls('GET 39', ...names(40))),
  works(calls('GET {a}x', 'a')),
  works(calls('TIME', 'a', 'b')),
  works('SET b 1', calls('MOVE b 1', 'b')),
  works('SELECT 16', calls('GET a', 'b')),
  works('SELECT 16', calls('GET b')),
  works(...multi('SET b 1', calls('GET b', 'a'))),
  works(...multi('SET a 1', calls('GET {a}x'))),

  ...['KEYS *', 'SCAN 0', 'DBSIZE', 'RANDOMKEY', 'FLUSHDB', 'INFO keyspace'].flatMap((line) => [
    fails('whole-database', calls(line, 'a')),
    works('SELECT 16', calls(line)),
    works(line),
  ]),
  fails('whole-database', 'SELECT 16', calls('FLUSHALL')),
  fails('whole-database', calls('SWAPDB 1 2')),
  works('SWAPDB 1 2'),
  works(calls('INFO server')),

  fails('no-cluster-flag', lua(noCluster, 'a')),
  works('SELECT 16', lua(noCluster, 'a')),

  fails('sort-pattern', 'SORT a BY w*'),
  fails('sort-pattern', 'SORT_RO a LIMIT 0 1 GET {b}*'),
  fails('sort-pattern', 'SORT a BY {a}* STORE b'),
  fails('sort-pattern', calls('SORT a BY w*', 'a')),
  fails('sort-pattern', calls('SORT a BY {a}*', 'a', 'b')),
  fails('sort-pattern', ...multi('SUNION a b', 'SORT a BY {a}*')),
  works(...multi('SET b 1', 'SORT a BY {a}*')),
  works('SORT a BY {a}* STORE {a}x'),
  works('SORT a BY nosort GET # STORE b'),
  works('SELECT 16', 'SORT a BY w* STORE b'),

  fails('mixed-transaction', ...multi('DBSIZE', lua('return 1', 'a'))),
  fails('mixed-transaction', ...multi('SUNION a b', 'FLUSHDB')),
  works(...multi('SUNION a {a}x', 'FLUSHDB')),
  works(...multi('MSET a 1 b 2', 'DBSIZE')),
  works(...multi('RPOPLPUSH a b', 'DBSIZE')),
  works(...multi(['SCRIPT', 'LOAD', 'return 2'], lua('return 1', 'a'))),
  works('SELECT 16', ...multi('DBSIZE', lua('return 1', 'a'))),

  fails('large-values', string('a', 8.25), 'RENAME a b'),
  fails('large-values', string('b', 8.25), 'RENAME b a'),
  fails('large-values', string('b', 9), 'MOVE b 16'),
  fails('large-values', string('a', 9), lua('return 1', 'a', 'b')),
  fails('large-values', string('a', 5), string('d', 5), 'BITOP OR b a d'),
  fails('large-values', string('d', 9), ...multi('STRLEN d', 'SUNION a b')),
  fails('large-values', string('a', 9), ...multi('MSETNX a 1 b 2')),
  fails('large-values', ['RPUSH', 'a', ...names(180_000)], 'RENAME a b'),
  fails('large-values', ['SADD', 'a', ...names(80_000, 'x'.repeat(60))], 'SINTER a b'),
  works(['RPUSH', 'a', ...names(140_000)], 'RENAME a b'),
  works(['RPUSH', 'a', ...names(180_000)], 'RPOPLPUSH a b'),
  works(string('a', 7.75), 'RENAME a b'),
  works(string('a', 5), string('b', 5), lua('return 1', 'a', 'a', 'b')),
  works(string('a', 9), 'MSETNX a 1 b 2', 'RENAME a {a}x', 'DEL {a}x b'),
  works('SELECT 16', string('a', 9), 'RENAME a b'),

  fails('many-keys', ['SUNION', ...names(100_001)]),
  fails('many-keys', ...multi(['DEL', ...names(100_001)])),
  works(['DEL', ...names(100_001)]),
  works(...multi(['DEL', ...names(100_001, '{a}')])),

  fails('long-script', lua(loop(6_000_000), 'a', 'b')),
  works(lua(loop(1_000_000), 'a', 'b')),
  works(lua(loop(6_000_000), 'a', '{a}x')),
];

/** At the replica port of the group that has `b`. */
export const atReplicaPort: readonly Case[] = [
  fails('undeclared-key', calls('GET a', 'b')),
  fails('replica-port', 'SWAPDB 1 2'),
  fails('replica-port', ...multi('SWAPDB 1 2')),
  fails('replica-port', 'SET b 1', 'MOVE b 16'),
  works(calls('DBSIZE', 'b')),
  works(...multi('DBSIZE', calls('GET {b}x', 'b'))),
];

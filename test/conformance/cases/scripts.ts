// Scripts in Lua: what clients see of them. What Lua itself does is in test/lua/programs.ts.

import {
  between,
  type ConformanceCase,
  error,
  notAnInteger,
  ok,
  other,
  queued,
  textMatching,
  wrongArity,
} from '../conformance-case.js';

const noScript = error('NOSCRIPT No matching script. Please use EVAL.');
/** The SHA-1 of `return 1`. */
const digest = 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db';
const beyondMaxmemory = "OOM command not allowed when used memory > 'maxmemory'.";
const atMaxmemory = /^-OOM command not allowed when used memory > 'maxmemory'\. script: /;
const unknown = 'ffffffffffffffffffffffffffffffffffffffff';

export const scriptCases: readonly ConformanceCase[] = [
  {
    name: 'EVAL: keys, arguments and wrong numbers of them',
    steps: [
      [
        `EVAL "return {KEYS[1],KEYS[2],ARGV[1],ARGV[2]}" 2 {t}1 {t}2 a b`,
        ['{t}1', '{t}2', 'a', 'b'],
      ],
      ['EVAL "return #KEYS" 0 a', 0],
      ['EVAL "return 1" 1', error("ERR Number of keys can't be greater than number of args")],
      ['EVAL "return 1" -1', error("ERR Number of keys can't be negative")],
      ['EVAL "return 1" x', notAnInteger],
      ['EVAL "return 1"', wrongArity('eval')],
      ['EVALSHA x', wrongArity('evalsha')],
    ],
  },
  {
    name: 'SCRIPT LOAD, SCRIPT EXISTS, SCRIPT FLUSH and EVALSHA',
    steps: [
      ['SCRIPT FLUSH', ok],
      [`EVALSHA ${digest} 0`, noScript],
      ['EVALSHA x 0', noScript],
      [`SCRIPT EXISTS ${digest} ${unknown}`, [0, 0]],
      ['SCRIPT LOAD "return 1"', digest],
      ['SCRIPT LOAD "return 1"', digest],
      [`SCRIPT EXISTS ${digest} ${unknown}`, [1, 0]],
      [`SCRIPT EXISTS ${digest.toUpperCase()}`, [1]],
      [`EVALSHA ${digest} 0`, 1],
      [`EVALSHA ${digest.toUpperCase()} 0`, 1],
      ['SCRIPT FLUSH SYNC', ok],
      ['SCRIPT FLUSH ASYNC', ok],
      ['SCRIPT FLUSH NOW', error('ERR SCRIPT FLUSH only support SYNC|ASYNC option')],
      [`EVALSHA ${digest} 0`, noScript],
      ['EVAL "return 1" 0', 1],
      [`EVALSHA ${digest} 0`, 1],
    ],
  },
  {
    name: 'SCRIPT: what is wrong',
    steps: [
      ['SCRIPT', wrongArity('script')],
      ['SCRIPT LOAD', wrongArity('script|load')],
      ['SCRIPT EXISTS', wrongArity('script|exists')],
      ['SCRIPT KILL', error('NOTBUSY No scripts in execution right now.')],
      ['SCRIPT NOSUCH', error("ERR unknown subcommand 'NOSUCH'. Try SCRIPT HELP.")],
      [
        'SCRIPT LOAD "return +"',
        error(
          "ERR Error compiling script (new function): user_script:1: unexpected symbol near '+'",
        ),
      ],
    ],
  },
  {
    name: 'EVAL_RO and EVALSHA_RO: read only',
    steps: [
      ['SET k v', ok],
      [`EVAL_RO "return redis.call('GET', KEYS[1])" 1 k`, 'v'],
      [
        `EVAL_RO "return redis.call('DEL', KEYS[1])" 1 k`,
        textMatching(/not allowed from read-only scripts/),
      ],
      ['GET k', 'v'],
      ['SCRIPT LOAD "return 1"', digest],
      [`EVALSHA_RO ${digest} 0`, 1],
      [`EVALSHA_RO ${unknown} 0`, noScript],
    ],
  },
  {
    name: 'Scripts beyond maxmemory: they may release, and take nothing',
    steps: [
      ['CONFIG SET maxmemory 1gb', ok],
      ['SET lock mine', ok],
      ['CONFIG SET maxmemory 1', ok],
      ['SET k v', error(beyondMaxmemory)],
      [`EVAL "return redis.call('SET', KEYS[1], 'v')" 1 k`, textMatching(atMaxmemory)],
      [`EVAL "return redis.pcall('SET', KEYS[1], 'v')" 1 k`, error(beyondMaxmemory)],
      [['EVAL', '#!lua\nreturn 1', '0'], error(beyondMaxmemory)],
      [['EVAL', "#!lua flags=allow-oom\nreturn redis.call('SET', KEYS[1], 'v')", '1', 'k'], ok],
      ['SCRIPT LOAD "return 1"', digest],
      [`EVALSHA ${digest} 0`, 1],
      [`EVAL "return redis.call('DEL', KEYS[1])" 1 lock`, 1],
      [`EVAL "redis.call('DEL', KEYS[1]) return redis.call('SET', KEYS[2], 'v')" 2 {k}1 {k}2`, ok],
      ['CONFIG SET maxmemory 0', ok],
      ['SET k v', ok],
    ],
  },
  {
    name: 'Scripts in MULTI, and beside others',
    steps: [
      ['MULTI', ok],
      ['SCRIPT LOAD "return 1"', queued],
      [`EVALSHA ${digest} 0`, queued],
      [`EVAL "return redis.call('INCR', KEYS[1])" 1 k`, queued],
      ['GET k', queued],
      ['EXEC', [digest, 1, 1, '1']],
      [other(`EVAL "return redis.call('INCR', KEYS[1])" 1 k`), 2],
      ['GET k', '2'],
    ],
  },
  {
    name: 'Scripts ask the server who it is, and which commands it has',
    steps: [
      [`EVAL "return redis.call('INFO')" 0`, textMatching(/^# Server\r\nredis_version:[78]\./)],
      [
        `EVAL "return redis.call('INFO', 'replication')" 0`,
        textMatching(/^# Replication\r\nrole:master\r\n/),
      ],
      [`EVAL "return redis.call('INFO', 'nosuch')" 0`, ''],
      [`EVAL "return redis.call('COMMAND', 'INFO', 'get')[1][2]" 0`, 2],
      [`EVAL "return redis.call('COMMAND', 'INFO', 'nosuch')" 0`, [null]],
      [`EVAL "return redis.call('COMMAND', 'GETKEYS', 'get', 'a')" 0`, ['a']],
      [
        `EVAL "return string.match(redis.call('INFO'), redis.REDIS_VERSION) == redis.REDIS_VERSION" 0`,
        1,
      ],
    ],
  },
  {
    name: 'WAIT in a script does not wait',
    since: '7.2',
    steps: [[`EVAL "return redis.call('WAIT', 0, 0)" 0`, between(0, 2)]],
  },
  {
    name: 'A first line of a script that names no flags',
    steps: [
      [['EVAL', "#!lua flags=\nreturn redis.call('SET', KEYS[1], 'v')", '1', 'k'], ok],
      [['EVAL', '#!lua flags=,\nreturn 1', '0'], error('ERR Unexpected flag in script shebang: ')],
    ],
  },
];

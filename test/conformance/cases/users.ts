// Users: ACL, AUTH and what they may do.

import {
  type ConformanceCase,
  error,
  Matching,
  notAnInteger,
  ok,
  other,
  queued,
  type Step,
  simple,
  textMatching,
  wrongArity,
} from '../conformance-case.js';

const wrongPassword = error('WRONGPASS invalid username-password pair or user is disabled.');
const wrongBits = error(
  'ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096',
);
/** Redis 7.0 does not name the user. */
const noCommand = (name: string) =>
  textMatching(
    new RegExp(`^-NOPERM .* has no permissions to run the '${name.replace('|', '\\|')}'`),
  );
const noKey = textMatching(/^-NOPERM .*\bkeys?\b/);
const noChannel = textMatching(/^-NOPERM .*\bchannels?\b/);
const modifier = (rule: string, text: string) =>
  error(`ERR Error in ACL SETUSER modifier '${rule}': ${text}`);
const unknown = 'Unknown command or category name in ACL';
const hash = '30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4';

/** The value of a field of ACL GETUSER. */
function field(name: string, value: string): Matching {
  return new Matching(`${name} "${value}"`, (reply) => {
    const fields = reply as unknown[];
    return fields[fields.indexOf(name) + 1] === value;
  });
}

/** Of the newest entry of ACL LOG. */
function logged(values: Readonly<Record<string, unknown>>): Matching {
  return new Matching(JSON.stringify(values), (reply) => {
    const fields = (reply as unknown[][])[0] ?? [];
    return Object.entries(values).every(
      ([name, value]) => fields[fields.indexOf(name) + 1] === value,
    );
  });
}

/** What ACL DRYRUN says of each command: the key that is refused, or null. */
function dryRuns(user: string, commands: Readonly<Record<string, string | null>>): Step[] {
  return Object.entries(commands).map(([command, key]) => [
    `ACL DRYRUN ${user} ${command}`,
    key === null ? ok : textMatching(new RegExp(`access the '${key}' key$`)),
  ]);
}

/** Each case has a user of its own, because users outlive it otherwise. */
function withUser(name: string, steps: readonly Step[]): readonly Step[] {
  return [...steps, [other(`ACL DELUSER ${name}`), 1]];
}

export const userCases: readonly ConformanceCase[] = [
  {
    name: 'ACL WHOAMI and USERS: everybody begins as default',
    steps: withUser('u1', [
      ['ACL WHOAMI', 'default'],
      ['ACL SETUSER u1', ok],
      ['ACL USERS', ['default', 'u1']],
      ['ACL GETUSER none', null],
      ['ACL WHOAMI x', wrongArity('acl|whoami')],
    ]),
  },
  {
    name: 'ACL SETUSER: a new user is off and has no password',
    steps: withUser('u2', [
      ['ACL SETUSER u2 >pw', ok],
      ['AUTH u2 pw', wrongPassword],
      ['ACL SETUSER u2 on', ok],
      ['AUTH u2 pw', ok],
      ['AUTH u2 other', wrongPassword],
      ['ACL WHOAMI', noCommand('acl|whoami')],
      ['GET k', noCommand('get')],
      [other('ACL SETUSER u2 +acl|whoami +get'), ok],
      ['ACL WHOAMI', 'u2'],
      ['GET k', noKey],
    ]),
  },
  {
    name: 'ACL SETUSER: several passwords, and their hashes',
    steps: withUser('u3', [
      ['ACL SETUSER u3 on >pw >two', ok],
      ['AUTH u3 pw', ok],
      ['AUTH u3 two', ok],
      [other('ACL SETUSER u3 <two'), ok],
      ['AUTH u3 two', wrongPassword],
      [other('ACL GETUSER u3'), new Matching('the hash', (reply) => String(reply).includes(hash))],
      [other(`ACL SETUSER u3 !${hash}`), ok],
      ['AUTH u3 pw', wrongPassword],
      [other(`ACL SETUSER u3 #${hash}`), ok],
      ['AUTH u3 pw', ok],
      [other('ACL SETUSER u3 nopass'), ok],
      ['AUTH u3 whatever', ok],
      [other('ACL SETUSER u3 resetpass'), ok],
      ['AUTH u3 whatever', wrongPassword],
      [
        other('ACL SETUSER u3 <none'),
        modifier('<none', 'The password you are trying to remove from the user does not exist'),
      ],
      [
        other('ACL SETUSER u3 #12'),
        modifier(
          '#12',
          'The password hash must be exactly 64 characters and contain only lowercase ' +
            'hexadecimal characters',
        ),
      ],
    ]),
  },
  {
    name: 'ACL SETUSER: what is refused changes nothing',
    steps: withUser('u4', [
      ['ACL SETUSER u4 ~a', ok],
      ['ACL SETUSER u4 ~b word', modifier('word', 'Syntax error')],
      ['ACL SETUSER u4 ~b +none', modifier('+none', unknown)],
      ['ACL SETUSER u4 +@none', modifier('+@none', unknown)],
      ['ACL SETUSER u4 -client|none', modifier('-client|none', unknown)],
      ['ACL SETUSER u4 +get|a|b', modifier('+get|a|b', unknown)],
      [
        'ACL SETUSER u4 +config|get|x',
        modifier('+config|get|x', 'Allowing first-arg of a subcommand is not supported'),
      ],
      ['ACL SETUSER u4 %~', modifier('%~', 'Syntax error')],
      ['ACL SETUSER u4 (+get', textMatching(/^-ERR Unmatched parenthesis in acl selector/)],
      ['ACL SETUSER u4 )', modifier(')', 'Syntax error')],
      ['ACL SETUSER u4 ~* ~b', textMatching(/'~b': Adding a pattern after the \* pattern/)],
      ['ACL SETUSER u4 &* &b', textMatching(/'&b': Adding a pattern after the \* pattern/)],
      ['ACL GETUSER u4', field('keys', '~a')],
      ['ACL SETUSER "a b"', error("ERR Usernames can't contain spaces or null characters")],
      ['ACL SETUSER', wrongArity('acl|setuser')],
    ]),
  },
  {
    name: 'ACL GETUSER: rules on commands in their order',
    since: '7.2',
    steps: withUser('u5', [
      ['ACL SETUSER u5 +@all -@hash -@slow +hget', ok],
      ['ACL GETUSER u5', field('commands', '+@all -@hash -@slow +hget')],
      ['ACL SETUSER u5 -@hash', ok],
      ['ACL GETUSER u5', field('commands', '+@all -@slow +hget -@hash')],
      ['ACL SETUSER u5 -@all +@HASH +HGET +hGet', ok],
      ['ACL GETUSER u5', field('commands', '-@all +@hash +hget')],
      ['ACL SETUSER u5 -@all +client|list +config|get +config -config|set -config +config', ok],
      ['ACL GETUSER u5', field('commands', '-@all +client|list +config')],
      ['ACL SETUSER u5 -@all +select|0 +debug|object -debug', ok],
      ['ACL GETUSER u5', field('commands', '-@all +select|0 -debug')],
      ['ACL SETUSER u5 +@all +get', ok],
      ['ACL GETUSER u5', field('commands', '+@all +get')],
    ]),
  },
  {
    name: 'ACL LIST: a line that makes the same user',
    since: '7.2',
    steps: withUser('u6', [
      ['ACL SETUSER u6 on nopass %R~a ~b &c +@read (%W~d +set)', ok],
      [
        'ACL LIST',
        [
          'user default on nopass sanitize-payload ~* &* +@all',
          'user u6 on nopass sanitize-payload %R~a ~b resetchannels &c -@all +@read ' +
            '(%W~d resetchannels -@all +set)',
        ],
      ],
      ['ACL SETUSER u6 reset', ok],
      [
        'ACL LIST',
        [
          'user default on nopass sanitize-payload ~* &* +@all',
          'user u6 off sanitize-payload resetchannels -@all',
        ],
      ],
    ]),
  },
  {
    name: 'Commands: single ones, subcommands and categories',
    steps: withUser('u7', [
      ['ACL SETUSER u7 on nopass ~* +@all -ping -client|kill -@hash', ok],
      ['AUTH u7 x', ok],
      ['PING', noCommand('ping')],
      ['INCR n', 1],
      ['HSET h f v', noCommand('hset')],
      ['CLIENT SETNAME x', ok],
      ['CLIENT KILL TYPE master', noCommand('client|kill')],
      [other('ACL SETUSER u7 -@all +@stream +select|0'), ok],
      ['XLEN s', 0],
      ['XGROUP CREATE s g 0 MKSTREAM', ok],
      ['GET n', noCommand('get')],
      ['SELECT 0', ok],
      ['SELECT 1', noCommand('select')],
      ['QUIT', ok],
    ]),
  },
  {
    name: 'Keys: patterns, and the right to read or write',
    steps: withUser('u8', [
      ['ACL SETUSER u8 on nopass +@all %R~{t}r* %W~{t}w* ~{t}b*', ok],
      ['AUTH u8 x', ok],
      ['GET {t}r', null],
      ['GET {t}w', noKey],
      ['GET {t}x', noKey],
      ['SET {t}r v', noKey],
      ['SET {t}w v', ok],
      ['SET {t}w v GET', noKey],
      ['SET {t}b v GET', null],
      ['LPUSH {t}wl v', 1],
      ['STRLEN {t}r', 0],
      ['STRLEN {t}w', 1],
      ['STRLEN {t}x', noKey],
      ['EXISTS {t}r {t}w', 1],
      ['COPY {t}r {t}w', 0],
      ['COPY {t}w {t}r', noKey],
      ['BITFIELD {t}r GET u4 0', [0]],
      ['BITFIELD {t}r SET u4 0 1', noKey],
      ['MGET {t}r {t}b {t}x', noKey],
      ['SORT {t}r STORE {t}w', 0],
      ['SORT {t}r STORE {t}r', noKey],
      ['WATCH {t}x', noKey],
      ['OBJECT ENCODING {t}x', noKey],
    ]),
  },
  {
    name: 'Selectors: one of them has to allow all of a command',
    steps: withUser('u9', [
      ['ACL SETUSER u9 on nopass (+@write ~{t}w*) (+@read ~{t}r*)', ok],
      ['AUTH u9 x', ok],
      ['PING', noCommand('ping')],
      ['SET {t}w v', ok],
      ['GET {t}r', null],
      ['GET {t}w', noKey],
      ['SET {t}r v', noKey],
      ['COPY {t}r {t}w', noKey],
      [other('ACL SETUSER u9 clearselectors'), ok],
      ['GET {t}r', noCommand('get')],
    ]),
  },
  {
    name: 'ACL SETUSER: selectors in one word or in several',
    steps: withUser('u10', [
      [['ACL', 'SETUSER', 'u10', '(~a +get )', '( ~b)'], ok],
      ['ACL SETUSER u10 ( ~c ) (~d +get )', ok],
      [
        'ACL GETUSER u10',
        new Matching('four selectors', (reply) => {
          const selectors = (reply as unknown[])[11] as unknown[][];
          return selectors.map((each) => each[3]).join(' ') === '~a ~b ~c ~d';
        }),
      ],
      [['ACL', 'SETUSER', 'u10', ' () '], modifier(' () ', 'Syntax error')],
    ]),
  },
  {
    name: 'Channels: of PUBLISH, SUBSCRIBE and PSUBSCRIBE',
    steps: withUser('u11', [
      ['ACL SETUSER u11 on nopass +@all', ok],
      ['AUTH u11 x', ok],
      ['PUBLISH a x', noChannel],
      ['SUBSCRIBE a', noChannel],
      ['PSUBSCRIBE a*', noChannel],
      [other('ACL SETUSER u11 &a &b*'), ok],
      ['PUBLISH a x', 0],
      ['PUBLISH b1 x', 0],
      ['PUBLISH c x', noChannel],
      ['SPUBLISH c x', noChannel],
      ['PSUBSCRIBE b1*', noChannel],
      ['MULTI', ok],
      ['PUBLISH c x', noChannel],
      ['DISCARD', ok],
      ['PSUBSCRIBE b*', ['psubscribe', 'b*', 1]],
    ]),
  },
  {
    name: 'MULTI: a command is refused when it is queued',
    steps: withUser('u12', [
      ['ACL SETUSER u12 on nopass +@all -incr ~{t}*', ok],
      ['AUTH u12 x', ok],
      ['MULTI', ok],
      ['SET {t}a 1', queued],
      ['INCR {t}a', noCommand('incr')],
      ['EXEC', error('EXECABORT Transaction discarded because of previous errors.')],
      [other('EXISTS {t}a'), 0],
    ]),
  },
  {
    name: 'SORT: BY and GET need the right to read all keys',
    steps: withUser('u13', [
      ['ACL SETUSER u13 on nopass +sort ~{t}l', ok],
      ['AUTH u13 x', ok],
      ['SORT {t}l BY nosort', []],
      [
        'SORT {t}l BY {t}w*',
        error('ERR BY option of SORT denied due to insufficient ACL permissions.'),
      ],
      [
        'SORT {t}l GET #',
        error('ERR GET option of SORT denied due to insufficient ACL permissions.'),
      ],
    ]),
  },
  {
    name: 'ACL DRYRUN',
    steps: withUser('u14', [
      ['ACL SETUSER u14 +@all -del %R~r &c', ok],
      ['ACL DRYRUN u14 GET r', ok],
      ['ACL DRYRUN u14 SET r v', textMatching(/has no permissions to access the 'r' key$/)],
      ['ACL DRYRUN u14 DEL r', textMatching(/has no permissions to run the 'del' command$/)],
      ['ACL DRYRUN u14 PUBLISH d x', textMatching(/has no permissions to access the 'd' channel$/)],
      ['ACL DRYRUN u14 MEMORY USAGE x', textMatching(/access the 'x' key$/)],
      ['ACL DRYRUN u14 SUNSUBSCRIBE d', ok],
      ['ACL DRYRUN u14 EVAL x 5 r', ok],
      ['ACL DRYRUN none GET r', error("ERR User 'none' not found")],
      ['ACL DRYRUN u14 none r', error("ERR Command 'none' not found")],
      ['ACL DRYRUN u14 GET', wrongArity('get')],
      ['ACL DRYRUN u14 CONFIG', wrongArity('config')],
    ]),
  },
  {
    name: 'ACL LOG: what was refused, and how often',
    steps: withUser('u15', [
      ['ACL LOG RESET', ok],
      ['ACL LOG', []],
      ['ACL SETUSER u15 on nopass +@all -get ~{t}a resetchannels', ok],
      ['AUTH u15 x', ok],
      ['GET {t}a', noCommand('get')],
      ['GET {t}a', noCommand('get')],
      [
        other('ACL LOG'),
        logged({
          count: 2,
          reason: 'command',
          context: 'toplevel',
          object: 'get',
          username: 'u15',
        }),
      ],
      ['SET {t}b v', noKey],
      [other('ACL LOG 1'), logged({ count: 1, reason: 'key', object: '{t}b' })],
      ['PUBLISH c x', noChannel],
      [other('ACL LOG 1'), logged({ reason: 'channel', object: 'c' })],
      ['MULTI', ok],
      ['SET {t}b v', noKey],
      ['DISCARD', ok],
      [other('ACL LOG 1'), logged({ context: 'multi', reason: 'key', object: '{t}b' })],
      ['AUTH none x', wrongPassword],
      [other('ACL LOG 1'), logged({ reason: 'auth', object: 'AUTH', username: 'none' })],
      [other('ACL LOG 0'), []],
      [other('ACL LOG x'), notAnInteger],
    ]),
  },
  {
    name: 'HELLO: the last AUTH counts',
    since: '7.2',
    steps: withUser('u16', [
      ['ACL SETUSER u16 on >pw +@all', ok],
      ['HELLO 2 AUTH u16 wrong AUTH u16 pw', textMatching(/server,redis/)],
      ['ACL WHOAMI', 'u16'],
      ['HELLO 2 AUTH default x AUTH u16 wrong', wrongPassword],
      ['ACL WHOAMI', 'u16'],
      ['RESET', simple('RESET')],
      ['ACL WHOAMI', 'default'],
    ]),
  },
  {
    name: 'ACL DELUSER: the user who removes himself gets the reply',
    steps: [
      ['ACL SETUSER u17 on nopass +@all', ok],
      ['ACL DELUSER u17 none', 1],
      ['ACL SETUSER u17 on nopass +@all', ok],
      ['AUTH u17 x', ok],
      ['ACL DELUSER u17', 1],
      [other('ACL DELUSER default'), error("ERR The 'default' user cannot be removed")],
      [other('ACL DELUSER'), wrongArity('acl|deluser')],
    ],
  },
  {
    name: 'Keys: sizes and existence need either right, and what is counted the right to read',
    steps: withUser('u18', [
      ['ACL SETUSER u18 +@all %R~r %W~w', ok],
      ...[
        'TOUCH #',
        'EXISTS #',
        'TYPE #',
        'MEMORY USAGE #',
        'HEXISTS # f',
        'HSTRLEN # f',
        'SISMEMBER # m',
        'STRLEN #',
        'HLEN #',
        'LLEN #',
        'SCARD #',
        'ZCARD #',
        'XLEN #',
      ].flatMap((command) => {
        const of = (key: string): string => command.replace('#', key);
        return dryRuns('u18', { [of('r')]: null, [of('w')]: null, [of('x')]: 'x' });
      }),
      ...['SINTERCARD 2 r #', 'ZINTERCARD 2 r #', 'ZCOUNT # 0 1', 'PFCOUNT r #'].flatMap(
        (command) =>
          dryRuns('u18', { [command.replace('#', 'r')]: null, [command.replace('#', 'w')]: 'w' }),
      ),
    ]),
  },
  {
    name: 'Keys: those that are found by a count or a keyword',
    steps: withUser('u19', [
      ['ACL SETUSER u19 +@all %R~r* %W~w* %RW~b', ok],
      ['ACL GETUSER u19', field('keys', '%R~r* %W~w* ~b')],
      ...dryRuns('u19', {
        'EVAL x 1 b': null,
        'EVAL x 1 r': 'r',
        'EVAL_RO x 1 r': null,
        'EVAL x 0 r': null,
        'EVAL x -1 r': null,
        'GEORADIUS r 0 0 1 m': null,
        'GEORADIUS r 0 0 1 m STORE w': null,
        'GEORADIUS r 0 0 1 m STORE r2': 'r2',
        'GEORADIUS r 0 0 1 m STOREDIST r2': 'r2',
        'GEORADIUS w 0 0 1 m STOREDIST w2': 'w',
        'SORT w STORE w2': 'w',
        'BITFIELD w SET u4 0 1': 'w',
        'BITFIELD b INCRBY u4 0 1': null,
      }),
    ]),
  },
  {
    name: 'Selectors: they begin with nothing, and mistakes in them make no user',
    steps: withUser('u20', [
      ['ACL SETUSER u20 (word)', modifier('(word)', 'Syntax error')],
      ['ACL SETUSER u20 (&* &a)', textMatching(/'\(&\* &a\)': Adding a pattern after the/)],
      ['ACL SETUSER u20 (+get (+set ) )', textMatching(/^-ERR Error in ACL SETUSER modifier/)],
      ['ACL GETUSER u20', null],
      ['ACL SETUSER u20 on nopass +mget ~{t}a () (+mget ~{t}a ~{t}b)', ok],
      ['ACL GETUSER u20', textMatching(/selectors,commands,-@all,keys,,channels,,commands,/)],
      ['AUTH u20 x', ok],
      ['MGET {t}a {t}b {t}c', noKey],
      // The selector that allows the most names the key.
      [other('ACL LOG 1'), logged({ reason: 'key', object: '{t}c' })],
    ]),
  },
  {
    name: 'Channels: a subscriber stays while its channel is allowed, and no longer',
    steps: withUser('u21', [
      ['ACL SETUSER u21 on nopass +@all &a &b', ok],
      ['AUTH u21 x', ok],
      ['SSUBSCRIBE c', noChannel],
      ['SUBSCRIBE a', ['subscribe', 'a', 1]],
      [other('ACL SETUSER u21 resetchannels &a'), ok],
      [other('ACL SETUSER u21 allchannels'), ok],
      [other('CLIENT LIST'), textMatching(/ user=u21 /)],
      [other('ACL SETUSER u21 resetchannels &b'), ok],
      [other('PUBLISH a x'), 0],
    ]),
  },
  {
    name: 'ACL LOG: a right that is lost before EXEC, a subcommand, and a script',
    steps: withUser('u22', [
      ['ACL SETUSER u22 on nopass +@all -script|flush ~*', ok],
      ['AUTH u22 x', ok],
      ['MULTI', ok],
      ['INCR n', queued],
      [other('ACL SETUSER u22 -incr'), ok],
      ['EXEC', textMatching(/NOPERM/)],
      [other('ACL LOG 1'), logged({ context: 'multi', object: 'incr' })],
      ['SCRIPT FLUSH', noCommand('script|flush')],
      [other('ACL LOG 1'), logged({ context: 'toplevel', object: 'script|flush' })],
      [['EVAL', 'return redis.call("incr", KEYS[1])', '1', 'n'], textMatching(/^-ERR /)],
      [other('ACL LOG 1'), logged({ context: 'lua', object: 'incr' })],
      ['EXISTS n', 0],
    ]),
  },
  {
    name: 'ACL LOG: it has acllog-max-len entries at most',
    steps: [
      ['ACL LOG RESET', ok],
      ['CONFIG SET acllog-max-len 2', ok],
      ...['a', 'b', 'c'].map((name): Step => [`AUTH ${name} x`, wrongPassword]),
      ['ACL LOG', new Matching('two entries', (reply) => (reply as unknown[]).length === 2)],
      ['CONFIG SET acllog-max-len 128', ok],
    ],
  },
  {
    name: 'INFO counts refusals by their reason, and ACL LOG numbers its entries',
    since: '7.2',
    steps: withUser('u23', [
      ['ACL SETUSER u23 on nopass +@all -get', ok],
      ['CONFIG RESETSTAT', ok],
      ['AUTH none x', wrongPassword],
      ['HELLO 2 AUTH none x', wrongPassword],
      ['AUTH u23 x', ok],
      ['GET k', noCommand('get')],
      ['DEL k', noKey],
      ['PUBLISH c x', noChannel],
      ...['auth:2', 'cmd:1', 'key:1', 'channel:1'].map(
        (count): Step => ['INFO stats', textMatching(new RegExp(`acl_access_denied_${count}\r`))],
      ),
      [
        'ACL LOG 1',
        textMatching(/,entry-id,\d+,timestamp-created,\d+,timestamp-last-updated,\d+$/),
      ],
    ]),
  },
  {
    name: 'The user default may be off, or without rights, and others still log in',
    steps: withUser('u24', [
      ['ACL SETUSER u24 on >pw +@all', ok],
      [other('AUTH u24 pw'), ok],
      [other('ACL SETUSER default off'), ok],
      ['RESET', simple('RESET')],
      ['GET k', textMatching(/^-NOAUTH/)],
      [other('ACL SETUSER default on -@all'), ok],
      ['RESET', simple('RESET')],
      ['GET k', noCommand('get')],
      ['HELLO 2 AUTH u24 pw', textMatching(/server,redis/)],
      ['ACL SETUSER default +@all', ok],
      [other('AUTH default x'), ok],
    ]),
  },
  {
    name: 'HELLO: the last name counts, and none if anything is refused',
    since: '7.2',
    steps: [
      ['HELLO 2 SETNAME a SETNAME b', textMatching(/server,redis/)],
      ['HELLO 2 SETNAME c SETNAME "d e"', textMatching(/^-ERR Client names cannot contain/)],
      ['HELLO 2 SETNAME c AUTH none x', wrongPassword],
      ['CLIENT GETNAME', 'b'],
    ],
  },
  {
    name: 'ACL GENPASS, HELP and LOAD: what they refuse',
    steps: [
      ['ACL GENPASS -1', wrongBits],
      ['ACL GENPASS 4097', wrongBits],
      [
        'ACL GENPASS 1 2',
        error("ERR unknown subcommand or wrong number of arguments for 'GENPASS'. Try ACL HELP."),
      ],
      ['ACL HELP x', wrongArity('acl|help')],
      ['ACL LOAD', textMatching(/^-ERR This Redis instance is not configured to use an ACL file/)],
    ],
  },
  {
    name: 'ACL CAT',
    steps: [
      ['ACL CAT', textMatching(/\bkeyspace,.*\bscripting\b/)],
      ['ACL CAT none', error("ERR Unknown category 'none'")],
      ['ACL CAT transaction', textMatching(/multi/)],
      [
        'ACL CAT a b',
        error("ERR unknown subcommand or wrong number of arguments for 'CAT'. Try ACL HELP."),
      ],
    ],
  },
];

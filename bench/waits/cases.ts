// The expensive requests of waits.bench.ts.

export type Commands = readonly (readonly string[])[];

export interface Case {
  /** What another client sends first. It stays connected. */
  readonly setup?: () => Commands;
  readonly commands: () => Commands;
}

const MiB = 1024 * 1024;

export const times = <Item>(count: number, item: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => item(at));

function transaction(count: number, command: (at: number) => string[]): Commands {
  return [['MULTI'], ...times(count, command), ['EXEC']];
}

function repeated(count: number, ...command: string[]): Case {
  return { commands: () => transaction(count, () => command) };
}

const single = (...command: string[]): Case => ({ commands: () => [command] });
const inBatches = (command: string, item: (at: number) => string): Commands =>
  times(200, (batch) => [command, ...times(1000, (at) => item(1000 * batch + at))]);

/** The users `~` and `&` have 1,000 patterns of keys and of channels. */
const login = (user: string): string[] => ['AUTH', user, 'secret'];
const keys = times(10_000, (at) => `{k}999:${at}`);
const patterns = () => inBatches('PSUBSCRIBE', (at) => `*x${at}*`);
const channels = () => inBatches('SUBSCRIBE', (at) => `channel:${at}`.padEnd(100, 'c'));

const serverCommands: Record<string, Case> = {
  'EXEC, 1,000 CLIENT GETNAME of 1 MiB': {
    commands: () => [
      ['CLIENT', 'SETNAME', 'n'.repeat(MiB)],
      ...transaction(1000, () => ['CLIENT', 'GETNAME']),
    ],
  },
  'EXEC, 2,000 INFO everything': repeated(2000, 'INFO', 'everything'),
  'EXEC, 1,000 COMMAND DOCS': repeated(1000, 'COMMAND', 'DOCS'),
  'EXEC, 20,000 CLIENT LIST': repeated(20_000, 'CLIENT', 'LIST'),
  'EXEC, 2,000 ACL LIST': repeated(2000, 'ACL', 'LIST'),
  'EXEC, 20,000 PUBLISH': repeated(20_000, 'PUBLISH', 'channel', 'text'),
  'CLIENT TRACKING, 20,000 prefixes': {
    commands: () => [
      ['CLIENT', 'TRACKING', 'ON', 'BCAST', ...times(20_000, (at) => ['PREFIX', `p${at}:`]).flat()],
    ],
  },
  'CONFIG GET, 20,000 patterns': single('CONFIG', 'GET', ...times(20_000, (at) => `*x${at}*`)),
  'EXISTS, 10,000 keys, 1,000 patterns': { commands: () => [login('~'), ['EXISTS', ...keys]] },
  'SUBSCRIBE, 10,000 channels, 1,000 patterns': {
    commands: () => [login('&'), ['SUBSCRIBE', ...keys]],
  },
  'PUBLISH, 200,000 patterns': { setup: patterns, ...single('PUBLISH', 'c'.repeat(100), 'text') },
  'PUBLISH, a channel of 1 MiB': {
    setup: () => [['PSUBSCRIBE', `*${'c'.repeat(200)}x`]],
    ...single('PUBLISH', 'c'.repeat(MiB), 'text'),
  },
  'PUBSUB CHANNELS, none of 200,000': {
    setup: channels,
    ...single('PUBSUB', 'CHANNELS', '*cccccx*'),
  },
  'PUBSUB CHANNELS, all of 200,000': { setup: channels, ...single('PUBSUB', 'CHANNELS') },
  'MSET, 10,000 keys, BCAST, 1,000 patterns': {
    setup: () => [login('~'), ['HELLO', '3'], ['CLIENT', 'TRACKING', 'ON', 'BCAST']],
    ...single('MSET', ...keys.flatMap((key) => [key, ''])),
  },
};

const script = (source: string): string[] => ['EVAL', source, '1', 'k'];
const endless = (args: string): Case => single(...script(`for i=1,1e9 do redis.call(${args}) end`));
const scattered = (at: number): string => `${(at * 7919) % 1_000_003}`;
const zadd = (batch: number): string[] => [
  'ZADD',
  'k',
  ...times(100_000, (at) => [scattered(100_000 * batch + at), `${100_000 * batch + at}`]).flat(),
];
const largeSortedSet = (): Commands => times(20, zadd);

/** Each uses up the budget of a record, or comes close. */
const records: Record<string, Case> = {
  'record: 5,000 endless scripts': repeated(5000, ...script('while true do end')),
  'record: 5,000 scripts that fail after 10,000 SADD': repeated(
    5000,
    ...script("for i=1,10000 do redis.call('sadd',KEYS[1],i) end error('undone')"),
  ),
  'record: 50 scripts that fill tables': repeated(
    50,
    ...script("while true do local t={} for i=1,100000 do t['k'..i]=i end end"),
  ),
  'record: endless ZADD, scattered scores': endless("'zadd',KEYS[1],i*7919%1000003,'m'..i"),
  'record: endless ZADD, equal scores': endless("'zadd',KEYS[1],0,i*7919%10000019"),
  'record: endless ZADD, changed scores': endless("'zadd',KEYS[1],i*7919%1000003,i*31%400009"),
  'record: endless SET with expiry': endless("'set','{k}'..i,i,'ex',1000+i*7919%1000003"),
  'record: endless HSET of new keys': endless("'hset','{k}'..i,'a',i"),
  'record: 30 ZADD of 100,000 members': { commands: () => transaction(30, zadd) },
  'record: 150 SADD of 100,000 empty members': repeated(
    150,
    'SADD',
    'k',
    ...times(100_000, () => ''),
  ),
  'record: 20 DEL of 100,000 empty keys': repeated(20, 'DEL', ...times(100_000, () => '')),
  'record: 20,000 MSET of 100 keys': {
    commands: () =>
      transaction(20_000, (batch) => [
        'MSET',
        ...times(100, (at) => [`{k}${batch}:${at}`, '']).flat(),
      ]),
  },
  'record: endless ZINCRBY among 2,000,000': {
    setup: largeSortedSet,
    ...endless("'zincrby',KEYS[1],i*7919%1000003,i*104729%2000000"),
  },
  'record: 100 scripts that fail after removing 1,900,000': {
    setup: largeSortedSet,
    ...repeated(100, ...script("redis.call('zremrangebyrank',KEYS[1],0,1900000) error('undone')")),
  },
};

export const cases: Readonly<Record<string, Case>> = { ...serverCommands, ...records };

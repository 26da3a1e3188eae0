// COMMAND DOCS beside a real Redis (Debian's 7.0), and what redis-cli makes of it.

import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { ClusterUnderTest } from './cluster-under-test.js';
import { RedisOracle } from './redis-oracle.js';
import type { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

type Argument = Record<string, unknown> & { readonly arguments?: readonly Argument[] };

interface Doc {
  readonly summary: string;
  readonly arguments?: readonly Argument[];
  readonly subcommands?: Readonly<Record<string, Doc>>;
}

/** What later versions tell otherwise than 7.0, with what it is. */
const changedSince7: Readonly<Record<string, string>> = {
  'acl|cat': 'the argument is `category`, not `categoryname`',
  bitcount: 'the range has other names',
  bitfield: 'the blocks have other names',
  bitfield_ro: 'the block has another name',
  bitop: 'the operation is a choice',
  bitpos: 'the range has other names',
  'client|kill': 'addresses have names, SKIPME is a choice; MAXAGE is of a later version',
  'client|list': 'ID is the word before a repeated id, not a block',
  'client|reply': 'the choice has another name',
  'client|unblock': 'the choice has another name',
  'command|getkeys': 'there are arguments',
  'command|getkeysandflags': 'there are arguments',
  'config|get': 'a repeated argument, not a block',
  'config|set': 'the block has another name',
  exec: 'the conditions are new',
  flushall: 'the choice has another name',
  flushdb: 'the choice has another name',
  'function|flush': 'the choice has another name',
  geoadd: 'the block has another name',
  geohash: 'the members are optional',
  geopos: 'the members are optional',
  georadius: 'STORE and STOREDIST are a choice; a block has another name',
  georadius_ro: 'the block of COUNT has another name',
  georadiusbymember: 'STORE and STOREDIST are a choice; a block has another name',
  georadiusbymember_ro: 'the block of COUNT has another name',
  geosearch: 'blocks have other names',
  geosearchstore: 'blocks have other names',
  hello: 'the block behind AUTH has another name',
  hmset: 'the block has another name',
  hscan: 'NOVALUES is new',
  hset: 'the block has another name',
  lcs: 'the argument of MINMATCHLEN has a name of its own',
  mset: 'the block has another name',
  msetnx: 'the block has another name',
  pfmerge: 'the sources are optional',
  psubscribe: 'a repeated argument, not a block',
  'script|flush': 'the choice has another name',
  set: 'the comparisons are new',
  shutdown: 'the choice has another name',
  sort: 'the block of LIMIT has another name',
  sort_ro: 'the block of LIMIT has another name',
  xadd: 'some arguments have other names',
  xclaim: 'some arguments have other names',
  'xgroup|create': 'some arguments have other names',
  'xgroup|createconsumer': 'some arguments have other names',
  'xgroup|delconsumer': 'some arguments have other names',
  'xgroup|destroy': 'some arguments have other names',
  'xgroup|setid': 'some arguments have other names',
  'xinfo|consumers': 'some arguments have other names',
  'xinfo|stream': 'some arguments have other names',
  xread: 'MAXCOUNT and MAXSIZE are new',
  xreadgroup: 'some arguments have other names',
  xsetid: 'some arguments have other names',
  xtrim: 'KEEPREF and its like are new',
  zadd: 'the block has another name',
  zinter: 'COUNT is new',
  zinterstore: 'COUNT is new',
  zrange: 'the block of LIMIT has another name',
  zrangebylex: 'the block of LIMIT has another name',
  zrangebyscore: 'the block of LIMIT has another name',
  zrangestore: 'the block of LIMIT has another name',
  zrank: 'WITHSCORE is new',
  zrevrangebylex: 'the block of LIMIT has another name',
  zrevrangebyscore: 'the block of LIMIT has another name',
  zrevrank: 'WITHSCORE is new',
  zscan: 'NOSCORES is new',
  zunion: 'COUNT is new',
  zunionstore: 'COUNT is new',
};

/** Only 7.2 has a text to be shown. */
function withoutDisplayText(all: readonly Argument[] = []): Argument[] {
  return all.map(({ display_text: _text, ...argument }) => {
    const { arguments: parts } = argument;
    return parts === undefined ? argument : { ...argument, arguments: withoutDisplayText(parts) };
  });
}

/** By name, subcommands too. */
function flat(docs: Readonly<Record<string, Doc>>): Map<string, Doc> {
  return new Map(
    Object.entries(docs).flatMap(([name, doc]) => [[name, doc], ...flat(doc.subcommands ?? {})]),
  );
}

async function docsOf(connection: RespConnection): Promise<Map<string, Doc>> {
  await connection.call('HELLO', 3);
  const docs = flat((await connection.call('COMMAND', 'DOCS')) as Record<string, Doc>);
  connection.close();
  return docs;
}

describe('COMMAND DOCS', () => {
  let cluster: ClusterUnderTest;
  let redis: RedisOracle;
  let ours: Map<string, Doc>;
  let theirs: Map<string, Doc>;

  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1 });
    redis = await RedisOracle.start();
    ours = await docsOf(await cluster.server(1).connect());
    theirs = await docsOf(await redis.connect());
  });
  after(async () => {
    await redis?.stop();
    cluster?.dispose();
  });

  it('tells of the arguments what Redis tells', () => {
    const known = [...ours.keys()].filter((name) => theirs.has(name));
    assert(known.length > 100, `${known.length} commands in common`);
    const different = known.filter((name) => {
      const [own, other] = [ours, theirs].map((docs) => docs.get(name)!.arguments);
      return !isDeepStrictEqual(withoutDisplayText(own), withoutDisplayText(other));
    });
    assert.deepEqual(different.toSorted(), Object.keys(changedSince7).toSorted());
  });

  it('tells of newer arguments what Redis 8.8 tells', async () => {
    const newer = await RedisOracle.start([], 'Redis 8.8');
    const docs = await docsOf(await newer.connect()).finally(() => newer.stop());
    const names =
      'set delex digest msetex increx bitop shutdown zunion zunionstore zinter zinterstore ' +
      'xadd xtrim xreadgroup xackdel xdelex xnack xcfgset xidmprecord';
    const syntax = (all: readonly Argument[] = []): unknown =>
      all.map((each) => [each.name, each.type, each.token, each.flags, syntax(each.arguments)]);
    for (const name of names.split(' ')) {
      const own = ours.get(name)!.arguments?.filter(({ since }) => since !== '8.10.0');
      assert.deepEqual(syntax(own), syntax(docs.get(name)!.arguments), name);
    }
  });

  it('has summaries of its own', () => {
    const plain = ({ summary }: Doc): string => summary.toLowerCase().replace(/\.$/, '');
    const taken = new Set([...theirs.values()].map(plain));
    assert(taken.size > 300, `${taken.size} summaries of Redis`);
    const same = [...ours].filter(([, doc]) => taken.has(plain(doc))).map(([name]) => name);
    assert.deepEqual(same, []);
  });

  it('lets redis-cli show how a command is written', async () => {
    const usage = async (port: number, command: string): Promise<string> => {
      const args = ['-p', String(port), 'help', ...command.split(' ')];
      const { code, stdout, stderr } = await runProgram('redis-cli', args);
      assert.equal(code, 0, stderr);
      return stdout.trim().split('\n', 1)[0]!;
    };
    const { clientPort } = cluster.server(1);
    for (const [command, word] of [
      ['restore', 'ABSTTL'],
      ['getex', 'PERSIST'],
      ['expire', 'GT'],
      ['scan', 'MATCH'],
      ['copy', 'REPLACE'],
      ['mset', 'value'],
      ['hello', 'SETNAME'],
      ['client list', 'NORMAL'],
    ] as const) {
      const shown = await usage(clientPort, command);
      assert(shown.includes(word), `${command}: ${shown}`);
      assert.equal(shown, await usage(redis.port, command), command);
    }
  });
});

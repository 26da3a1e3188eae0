// `holt undo` on real servers. To place a write or a fault at an exact step, some tests run the
// undo in this process, and intercept its commands.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { readSnapshotSlots } from '../../sqlite-sm/index.js';
import { Scope, type ScopeArguments } from '../../src/backup/undo/scope.js';
import { type Past, Undo } from '../../src/backup/undo/undo.js';
import { AdminClient, AdminReplyError } from '../../src/cluster/index.js';
import { Endpoint, type Result, type Words } from '../../src/migration/import/endpoint.js';
import { Progress } from '../../src/tooling/progress.js';
import { makeAuthority, makeCertificate } from '../certificates.js';
import { ClusterUnderTest, mainPath, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RedisOracle } from './redis-oracle.js';
import { typedSession } from './typed-session.js';
import {
  enlargements,
  farMs,
  namesOfAllTypes,
  readsOfAllTypes,
  writesOfAllTypes,
} from './undo/values.js';

type Intercept = (commands: readonly Words[], send: () => Promise<Result[]>) => Promise<Result[]>;

const everything = { replace: true, delete: true };
const large = 'x'.repeat(5_000_000);
const library = (name: string, result: number): string =>
  `#!lua name=${name}\n-- é\nredis.register_function('${name}', function() return ${result} end)`;
const has = (commands: readonly Words[], name: string): boolean =>
  commands.some(([first]) => first === name);

let cluster: ClusterUnderTest;
let client: AdminClient;

const connect = () => AdminClient.connect('127.0.0.1', cluster.server(1).basePort);
const callAll = (commands: Iterable<Words>) => new Endpoint(client, 'holt').callAll([...commands]);

/** Returns the last reply. */
async function call(...lines: string[]): Promise<unknown> {
  return (await Promise.all(lines.map((line) => client.command(...line.split(' '))))).at(-1);
}

/** Long texts are hashed, so that a difference can be printed. */
async function contents(): Promise<unknown[]> {
  const short = (reply: unknown): unknown => {
    if (!Buffer.isBuffer(reply)) return Array.isArray(reply) ? reply.map(short) : reply;
    return reply.length < 300
      ? reply.toString('latin1')
      : createHash('sha1').update(reply).digest('hex');
  };
  return (await callAll(readsOfAllTypes)).map((reply, at) => [readsOfAllTypes[at], short(reply)]);
}

async function takePast(): Promise<Past> {
  const groups = cluster.groups.map(async (group) => {
    const reply = await (await cluster.leaderOf(group)).call('HOLT', 'SNAPSHOT', 'HOLD');
    const files = (reply as string[])[5]!;
    return { files, at: readSnapshotSlots(files) };
  });
  return { reachedMs: Date.now(), groups: await Promise.all(groups) };
}

/** `meanwhile` runs after the comparison, and `intercept` gets the pipelines from then on. */
async function undo(
  past: Past,
  args: ScopeArguments = {},
  { meanwhile, intercept }: { meanwhile?: () => Promise<unknown>; intercept?: Intercept } = {},
): Promise<string[]> {
  const scratch = fs.mkdtempSync(join(cluster.directory, 'undo-'));
  const progress = new Progress({ isTTY: false, columns: 0, write: () => true });
  const run = new Undo(past, new Scope(args), scratch, progress);
  const own = await connect();
  const pipeline = (commands: readonly Words[]) =>
    intercept?.(commands, () => own.pipeline(commands)) ?? own.pipeline(commands);
  try {
    await run.compare(new Endpoint(own, 'holt'));
    assert.equal(run.planned.count('failed'), 0, run.planned.planLines.join('\n'));
    await meanwhile?.();
    await run.write(new Endpoint({ pipeline, close: () => {} }, 'holt'));
    const lines = run.written.resultLines;
    return run.written.count('failed') > 0 ? lines : lines.filter((line) => !line.startsWith(' '));
  } finally {
    own.close();
    run.close();
  }
}

/** Returns all output. */
async function holt(code: number, ...args: string[]): Promise<string> {
  const result = await runHolt([...args, '--dir', cluster.server(1).directory], {
    TMPDIR: cluster.directory,
  });
  assert.equal(result.code, code, result.stdout + result.stderr);
  return result.stdout + result.stderr;
}

describe('holt undo', () => {
  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1, groupCount: 2 });
    client = await connect();
  });
  beforeEach(() => call('SELECT 0', 'FLUSHALL', 'FUNCTION FLUSH'));
  after(() => {
    client.close();
    cluster.dispose();
  });

  it('undoes a FLUSHALL after slots have moved, but only when it is confirmed', async () => {
    await call('MSET a 1 b 2 kept old', 'HSET doc tag x', 'FT.CREATE index SCHEMA tag TAG');
    const command = ['undo', '--until', await cluster.moment()];
    await holt(0, 'cluster', 'move-slots', '15495', '--to', '1');
    await call('FLUSHALL', 'MSET kept new added new');
    assert.match(await holt(0, ...command, '--dry-run', '--yes'), /restore 3 keys, 1 index, incl/);
    assert.match(await holt(1, ...command), /keep 1 key.*Nothing was changed.*--yes/s);
    assert.equal(await call('DBSIZE'), 2);
    assert.match(await holt(0, ...command, '--yes'), /^restored 3 keys, 1 index$/m);
    assert.doesNotMatch(String(fs.readdirSync(cluster.directory)), /holt-undo/);
    assert.deepEqual(await call('MGET a b kept added'), ['1', '2', 'new', 'new']);
    assert.deepEqual(await call('FT.SEARCH index @tag:{x} NOCONTENT'), [1, 'doc']);
  });

  it('restores what a FLUSHALL has found of the writes in its own batch', async () => {
    const clients = await Promise.all([1, 2, 3, 4, 5, 6].map(connect));
    const keysOf = (at: number) => ['a', 'b', 'c'].map((tag) => `{${tag}}${at}`);
    await call('SET earlier 1');
    await Promise.all(
      clients.map((each, at) =>
        at === 4
          ? each.command('FLUSHALL')
          : each.command('MSET', ...keysOf(at).flatMap((key) => [key, '1'])),
      ),
    );
    for (const each of clients) each.close();
    await holt(0, 'undo', '--until', 'before:last', '--yes');
    assert.equal(await call('DBSIZE'), 1 + 5 * 3);
  });

  it('says so if a FLUSHALL has found keys that the state before it lacks [slow]', async () => {
    await call('SET a 1', 'MULTI', 'MSET b 1 c 1', 'FLUSHALL', 'EXEC');
    const text = await holt(1, 'undo', '--until', 'before:last', '--yes');
    assert.match(text, /restored 1 key.*LACKS 2 OF THE 3 KEYS/s);
  });

  it('names the stream of a feed, which it keeps [slow]', async () => {
    await call('HOLT FEED CREATE changes PREFIX order:', 'SET order:1 a');
    try {
      await eventually('the event is delivered', async () => (await call('XLEN changes')) === 1);
      await call('FLUSHALL');
      await eventually('the flush is delivered', async () => (await call('EXISTS changes')) === 1);
      const text = await holt(0, 'undo', '--until', 'before:last', '--dry-run');
      assert.match(text, /keep 1 key of a change feed.*consumer groups.*\n +key "changes"/);
      assert.doesNotMatch(text, /--replace/);
    } finally {
      await call('HOLT FEED DROP changes');
    }
  });

  it('deletes nothing when a key could not be restored, or was evicted again', async () => {
    await call(`RPUSH {a}old a ${large}`, 'SET small 1');
    const past = await takePast();
    await call('RENAME {a}old {a}new', 'DEL small');
    const evictStaged: Intercept = async (commands, send) => {
      if (has(commands, 'RPUSH')) {
        for (const key of (await call('KEYS holt-undo-*')) as string[]) await call(`DEL ${key}`);
      }
      return send();
    };
    const lines = String(await undo(past, everything, { intercept: evictStaged }));
    assert.match(lines, /old" of .*: its temporary key was evicted.*new" of .*: it is not deleted/);
    const evictRestored: Intercept = async (commands, send) => {
      const replies = await send();
      if (has(commands, 'RENAMENX')) await call('DEL {a}old');
      return replies;
    };
    assert.match(String(await undo(past, everything, { intercept: evictRestored })), /again/);
    assert.equal(await call('LLEN {a}new'), 2);
    assert.deepEqual(await undo(past, everything), ['restored 1 key', 'deleted 1 key']);
  });

  it('takes keys from a backup, and asks at a terminal [slow]', async () => {
    const backup = join(cluster.directory, 'backup');
    await call('MSET a 1 b 2');
    await holt(0, 'backup', '--to', backup);
    await call('FLUSHALL');
    const command = `${process.execPath} ${mainPath} undo --from ${backup} --match a --connect ${cluster.server(1).baseAddress}`;
    for (const [answer, exitCode, keys] of [
      ['no', 1, []],
      ['\x04', 1, []],
      ['undo', 0, ['a']],
    ] as const) {
      const { code, screen } = await typedSession(command, /to continue: /, [answer]);
      assert.equal(code, exitCode, screen);
      assert.doesNotMatch(screen, /warning/);
      assert.match(screen, /Nothing was changed|restored 1 key/);
      assert.deepEqual(await call('KEYS *'), keys);
    }
  });

  it('says what is wrong with its arguments, the permissions or the memory [slow]', async () => {
    assert.match(await holt(2, 'undo'), /Give --until/);
    const { stderr } = await runHolt([
      'undo',
      '--until',
      '1s',
      '--connect',
      cluster.server(1).address,
    ]);
    assert.match(stderr, /Give the base port/);
    // Both keys are in one batch, so the string is restored although the set is refused.
    await call('SET a 1', 'SADD {a}set 1', 'FLUSHALL', 'MSET b 1 c 1 d 1');
    const command = ['undo', '--until', 'before:last', '--yes'];
    const rules = '~* +@read +@write +@transaction +@scripting +select +info +time';
    await call(`ACL SETUSER limited on nopass ${rules}`);
    assert.match(await holt(1, ...command, '--user', 'limited'), /NOPERM/);
    await call('ACL SETUSER limited +holt|backup +cluster|shards -restore');
    const stopped = await holt(1, ...command, '--user', 'limited');
    const [, saved] = /stopped: NOPERM.*--from (\S+)/.exec(stopped) ?? assert.fail(stopped);
    const again = ['undo', '--from', saved!, '--yes', '--replace', '--delete', '--user', 'limited'];
    await call('ACL SETUSER limited +restore', 'CONFIG SET maxmemory 1');
    try {
      assert.match(await holt(1, ...again), /stopped: OOM.*run it again/);
    } finally {
      await call('CONFIG SET maxmemory 0');
    }
    assert.match(await holt(0, ...again), /^restored 1 key\ndeleted 3 keys$/m);
    assert.equal(await call('EXISTS a {a}set'), 2);
  });

  it('reaches a Redis replica [slow]', async () => {
    await call('SET changed old', 'SADD set 1', `RPUSH list a ${large}`);
    const past = await takePast();
    await call('FLUSHALL', 'MSET changed new added new');
    const redis = await RedisOracle.start([
      '--replicaof',
      '127.0.0.1',
      `${cluster.server(1).basePort}`,
    ]);
    try {
      const replica = await redis.connect();
      await eventually('it follows', async () => (await replica.call('GET', 'added')) === 'new');
      await undo(past, everything);
      const reads = [
        ['GET', 'changed'],
        ['SCARD', 'set'],
        ['LLEN', 'list'],
        ['TTL', 'list'],
        ['DBSIZE'],
      ];
      await eventually(
        'it has the old keys',
        async () => `${await replica.pipeline(reads)}` === 'old,1,2,-1,3',
      );
    } finally {
      await redis.stop();
    }
  });

  for (const [title, more] of [
    ['every type', () => []],
    ['large values of every type [slow]', enlargements],
  ] as const) {
    it(`restores, replaces and deletes ${title}`, async () => {
      const empty = await takePast();
      await callAll([...writesOfAllTypes, ...more()]);
      const [before, past] = [await contents(), await takePast()];
      await call('FLUSHALL');
      assert.deepEqual(await undo(past), ['restored 15 keys']);
      assert.deepEqual(await contents(), before);
      assert.deepEqual(await undo(past, everything), []);

      await callAll(namesOfAllTypes.map((name) => ['EXPIRE', name, '1000']));
      assert.deepEqual(await undo(past, { delete: true }), []);
      assert.deepEqual(await undo(past, { replace: true }), ['replaced 15 keys']);
      await call('XACK stream group 1-1', 'HPERSIST hash FIELDS 1 a', 'SET json text');
      assert.deepEqual(await undo(past, { replace: true }), ['replaced 3 keys']);
      assert.deepEqual(await contents(), before);

      assert.deepEqual(await undo(empty, { replace: true }), []);
      assert.deepEqual(await undo(empty, { delete: true }), ['deleted 15 keys']);
      assert.equal(await call('DBSIZE'), 0);
    });
  }

  it('neither brings back nor touches keys whose expiry time has passed [slow]', async () => {
    await call('SET renewed old PX 1500', 'HSETEX all PX 1500 FIELDS 1 a 1');
    await call('HSET some a 1 b 2', 'HPEXPIRE some 1500 FIELDS 1 a');
    const endMs = Date.now() + 1600;
    const past = await takePast();
    await call('FLUSHALL', 'SET renewed new');
    await eventually('they have expired', async () => Date.now() > endMs);
    assert.deepEqual(await undo(past, { replace: true }), ['restored 1 key']);
    assert.deepEqual(await undo(past, { replace: true }), []);
    assert.deepEqual(await call('HGETALL some'), ['b', '2']);
    assert.equal(await call('GET renewed'), 'new');
    assert.equal(await call('DBSIZE'), 2);
  });

  it('keeps a present value if the past one expires before it is written', async () => {
    await call(`SET renewed old PXAT ${farMs}`);
    const past = await takePast();
    await call('SET renewed new');
    const later = [Buffer.from('4000000001'), Buffer.from('0')];
    const intercept: Intercept = async (commands, send) =>
      (await send()).map((result, at) => (commands[at]![0] === 'TIME' ? later : result));
    assert.match(
      String(await undo(past, everything, { intercept })),
      /^skipped 1 key that expired/,
    );
    assert.equal(await call('GET renewed'), 'new');
  });

  it('reverts SWAPDB, and keeps to the chosen databases and patterns', async () => {
    await call('MSET a 0 b 0', 'FT.CREATE index SCHEMA a TAG', 'SELECT 1', 'MSET a 1 c 1');
    await call('SWAPDB 0 2', 'SELECT 17', 'MSET a 17 b 17');
    const past = await takePast();
    await call('FLUSHDB', 'MSET a2 17 b2 17', 'SWAPDB 1 2');
    assert.deepEqual(await undo(past, { ...everything, database: [17], match: ['a*'] }), [
      'restored 1 key',
      'deleted 1 key',
    ]);
    await undo(past, { ...everything, database: [1, 2] });
    assert.deepEqual(await call('MGET a b a2 b2'), ['17', null, null, '17']);
    assert.deepEqual(await call('SELECT 1', 'MGET a b c'), ['1', null, '1']);
    assert.deepEqual(await call('FT._LIST'), []);
    assert.deepEqual(await call('SELECT 2', 'MGET a b c'), ['0', '0', null]);
    assert.deepEqual(await call('FT._LIST'), ['index']);
  });

  it('restores, replaces and deletes indexes, aliases and libraries [slow]', async () => {
    await call('FT.CREATE one SCHEMA a TAG', 'FT.CREATE two SCHEMA a TEXT');
    await call('FT.ALIASADD first one', 'FT.ALIASADD second two');
    await callAll(['f', 'g'].map((name) => ['FUNCTION', 'LOAD', library(name, 1)]));
    const definitions = () => Promise.all([call('FT._DEFINITION one'), call('FT._DEFINITION two')]);
    const [before, past] = [await definitions(), await takePast()];
    await call('FT.DROPINDEX one', 'FT.ALTER two SCHEMA ADD b TAG', 'FT.ALIASADD added two');
    await call('FT.CREATE three SCHEMA a TAG', 'FT.ALIASUPDATE second three', 'FUNCTION FLUSH');
    await callAll(['g', 'h'].map((name) => ['FUNCTION', 'LOAD', library(name, 2)]));

    assert.deepEqual(await undo(past, { match: ['one'] }), ['restored 1 index, 1 alias']);
    assert.deepEqual(await undo(past, { database: [0] }), []);
    assert.deepEqual(await undo(past), ['restored 1 library']);
    const meanwhile = () => client.command('FUNCTION', 'LOAD', 'REPLACE', library('g', 3));
    assert.deepEqual(await undo(past, { replace: true }, { meanwhile }), [
      'replaced 1 index, 1 alias',
      'skipped 1 library that a client wrote in the meantime',
    ]);
    assert.equal(await call('FCALL g 0'), 3);
    assert.deepEqual(await undo(past, everything), [
      'replaced 1 library',
      'deleted 1 index, 1 alias, 1 library',
    ]);
    assert.deepEqual(await definitions(), before);
    assert.deepEqual(await callAll(['a', 'b'].map((key) => ['FCALL', 'g', '1', key])), [1, 1]);
  });

  it('restores synonyms and dictionaries, and keeps later synonyms [slow]', async () => {
    const vector = 'v VECTOR SVS-VAMANA 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
    await call('SELECT 2', `FT.CREATE i SCHEMA a TEXT PHONETIC dm:en ${vector}`);
    await call('FT.SYNUPDATE i 1 vélo bike', 'FT.SYNUPDATE i 2 vélo skipinitialscan');
    const terms = Array.from({ length: 10_000 }, (_, at) => `w${at}`);
    await call(`FT.DICTADD d ${terms.join(' ')}`, 'FT.DICTADD d é', 'FT.DICTADD e a');
    const reads = ['FT._DEFINITION i', 'FT.SYNDUMP i', 'FT.DICTDUMP d', 'FT.DICTDUMP e'];
    const state = () => Promise.all(reads.map((line) => call(line)));
    const [before, past] = [await state(), await takePast()];
    await call('FLUSHALL');
    assert.deepEqual(await undo(past, { match: ['i'] }), ['restored 1 index, 1 synonym list']);
    assert.deepEqual(await undo(past), ['restored 2 dictionaries']);
    assert.deepEqual(await state(), before);

    await call('FT.SYNUPDATE i 3 car auto');
    const later = await state();
    await call('FT.ALTER i SCHEMA ADD b TAG', 'FT.DICTDEL e a');
    await call('FT.DICTDEL d é', 'FT.DICTADD d new');
    assert.deepEqual(await undo(past), ['restored 1 dictionary']);
    assert.deepEqual(await undo(past, everything), ['replaced 1 index, 1 dictionary']);
    assert.deepEqual(await state(), later);

    await call('FT.ALTER i SCHEMA ADD b TAG');
    const intercept: Intercept = async (commands, send) =>
      String(commands[1]?.[0]) === 'FT.SYNUPDATE' ? client.pipeline([['PING'], ['GET']]) : send();
    assert.match(String(await undo(past, everything, { intercept })), /left out 1 synonym list/);

    await call('FT.DROPINDEX i', 'FT.CREATE other SCHEMA a TEXT', 'FT.ALIASADD i other');
    assert.match(String(await undo(past)), /synonym list "i".*its index does not exist/);
    assert.deepEqual(await call('FT.SYNDUMP other'), []);
  });

  it('skips the keys that a client writes after the comparison', async () => {
    await call('MSET missing old changed old timed old gone old calm old', 'SADD set old');
    await call('XADD stream 1-1 a 1', 'XGROUP CREATE stream group 0', `SET staged ${large}`);
    await call('SET long old');
    const past = await takePast();
    await call('DEL missing set staged', 'MSET changed 1 timed 1 gone 1 calm 1 added 1');
    await call('XADD stream 2-1 a 2', `SET long ${large}`);
    const meanwhile = () =>
      call(
        'MSET missing new set new staged new changed new added new',
        `PEXPIREAT timed ${farMs}`,
        'DEL gone',
        'XREADGROUP GROUP group reader STREAMS stream >',
        'SETRANGE long 0 new',
      );
    assert.deepEqual(await undo(past, everything, { meanwhile }), [
      'replaced 1 key',
      'skipped 9 keys that a client wrote in the meantime',
    ]);
    assert.deepEqual(await call('MGET missing set staged changed added'), Array(5).fill('new'));
    assert.deepEqual(await call('MGET timed gone calm'), ['1', null, 'old']);
    assert.equal(await call('XLEN stream'), 2);
    assert.equal(await call('GETRANGE long 0 3'), 'newx');
    assert.deepEqual(await call('KEYS holt-*'), []);
  });

  it('skips a large key that a client writes after the last check', async () => {
    const past = await takePast();
    await call(`SET long ${large}`);
    const intercept: Intercept = async (commands, send) => {
      if (has(commands, 'EXEC')) await call('SET long new');
      return send();
    };
    assert.match(String(await undo(past, everything, { intercept })), /^skipped 1 key/);
    assert.equal(await call('GET long'), 'new');
  });

  it('hides a half-written value, lets it expire, and can be repeated', async () => {
    await call('FT.CREATE all SCHEMA a TAG', `HSET hash a 1 b ${large}`);
    const past = await takePast();
    await call('DEL hash');
    let isCut = false;
    const intercept: Intercept = async (commands, send) => {
      if (isCut) throw new Error('interrupted');
      isCut = has(commands, 'HSET');
      return send();
    };
    await assert.rejects(undo(past, {}, { intercept }), /interrupted/);
    const leftover = String(await call('KEYS *'));
    assert.match(leftover, /^holt-undo-staging:[^,]+$/);
    assert(Number(await call(`TTL ${leftover}`)) > 0);
    assert.deepEqual(await undo(past, everything), ['restored 1 key']);
    await call('FT.CREATE later SCHEMA a TAG');
    for (const index of ['all', 'later']) {
      assert.deepEqual(await call(`FT.SEARCH ${index} @a:{1} NOCONTENT`), [1, 'hash']);
    }
    assert.equal(await call('TTL hash'), -1);
  });

  it('does not publish a value that has lost a piece [slow]', async () => {
    await call(`RPUSH list a ${large}`);
    const past = await takePast();
    await call('DEL list');
    const intercept: Intercept = async (commands, send) => {
      if (has(commands, 'RPUSH')) await call('FLUSHDB');
      return send();
    };
    assert.match(String(await undo(past, {}, { intercept })), /^left out 1 key.*"list".*evicted/);
    assert.equal(await call('DBSIZE'), 0);
  });

  it('writes everything once although replies are uncertain [slow]', async () => {
    await call('MSET missing old changed old', `RPUSH list a ${large}`, 'FT.CREATE i SCHEMA a TAG');
    await client.command('FUNCTION', 'LOAD', library('f', 1));
    const past = await takePast();
    await call('FLUSHALL', 'FUNCTION FLUSH', 'MSET changed new added new');
    const pending = new Set(['SET', 'EVAL', 'RPUSH', 'RENAMENX', 'LOAD', 'FT.CREATE']);
    const uncertain = new AdminReplyError('UNCERTAIN the leader has changed');
    const intercept: Intercept = async (commands, send) => {
      const words = commands.flatMap((command) => command.slice(0, 2));
      const isHit = words.filter((word) => pending.delete(String(word))).length > 0;
      return (await send()).map((result) => (isHit ? uncertain : result));
    };
    assert.deepEqual(await undo(past, everything, { intercept }), [
      'restored 2 keys, 1 index, 1 library',
      'replaced 1 key',
      'deleted 1 key',
    ]);
    assert.equal(pending.size, 0);
    assert.equal(await call('LLEN list'), 2);
    assert.equal(await call('DBSIZE'), 3);
  });

  it('restores and replaces values beyond the limit of a command [slow]', async () => {
    await call('SELECT 16', `SETRANGE text ${2 ** 26 - 1} x`);
    for (let at = 0; at < 15; at++) await call(`RPUSH list ${at}${large}`);
    const past = await takePast();
    await call('DEL text', 'LPOP list');
    assert.deepEqual(await undo(past, everything), ['restored 1 key', 'replaced 1 key']);
    assert.deepEqual(
      await callAll([
        ['STRLEN', 'text'],
        ['LLEN', 'list'],
      ]),
      [2 ** 26, 15],
    );
    assert.deepEqual(await undo(past, everything), []);
  });
});

describe('holt undo on other clusters [slow]', () => {
  afterEach(() => {
    client.close();
    cluster.dispose();
  });

  it('continues when the leader is killed', async () => {
    cluster = await ClusterUnderTest.start();
    client = await connect();
    await callAll(Array.from({ length: 2500 }, (_, at) => ['SET', `key:${at}`, 'value']));
    await call(`RPUSH list a ${large} b`);
    const past = await takePast();
    await call('FLUSHALL');
    const pending = new Set(['SET', 'RPUSH']);
    const intercept: Intercept = async (commands, send) => {
      if (!pending.delete(String(commands[0]?.[0]))) return send();
      await eventually('server 2 leads', async () => {
        const leader = await cluster.leader();
        if (leader.number !== 2) await leader.call('HOLT', 'MEMBERS', 'TRANSFER-LEADER', 2);
        return leader.number === 2;
      });
      const [results] = await Promise.all([send(), cluster.server(2).kill9()]);
      await cluster.server(2).start();
      return results;
    };
    assert.deepEqual(await undo(past, {}, { intercept }), ['restored 2501 keys']);
    assert.equal(pending.size, 0);
    assert.deepEqual(await undo(past, everything), []);
  });

  it('connects with TLS and a password', async () => {
    cluster = await ClusterUnderTest.create({ serverCount: 1 });
    const authority = makeAuthority(cluster.directory, 'authority');
    const { cert, key } = makeCertificate(cluster.directory, 'own', { name: 'own', by: authority });
    const file = join(cluster.directory, 'password');
    fs.writeFileSync(file, 'secret');
    cluster
      .server(1)
      .launch([
        '--tls',
        'required',
        '--tls-auth-clients',
        'no',
        '--tls-cert-file',
        cert,
        '--tls-key-file',
        key,
        '--requirepass-file',
        file,
      ]);
    const access = { password: 'secret', tls: { ca: fs.readFileSync(authority.cert) } };
    client = await eventually('it listens', () =>
      AdminClient.connect('127.0.0.1', cluster.server(1).basePort, access),
    );
    await callAll([['SET', 'a', '1']]);
    await call('FLUSHALL');
    const command = ['undo', '--until', 'before:last', '--yes'];
    assert.match(await holt(1, ...command), /use --tls/);
    assert.match(await holt(1, ...command, '--cacert', authority.cert), /use --password-file/);
    await holt(0, ...command, '--cacert', authority.cert, '--password-file', file);
    assert.equal(await call('GET a'), '1');
  });
});

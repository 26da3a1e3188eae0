// Search on three servers, each of which leads one of three groups. The keys with the tags {b}, {c}
// and {a} belong to the groups 1, 2 and 3.

import assert from 'node:assert/strict';
import { eventually, pause } from './eventually.js';
import { lines } from './moving/fixture.js';
import type { RespConnection } from './resp-connection.js';
import { ask, createIndex, fill, Searching, totalOf } from './search-fixture.js';

describe('Search in a cluster', () => {
  const searching = new Searching({ serverCount: 3, groupCount: 3 });
  const count = 'FT.SEARCH index * LIMIT 0 0';

  before(() => searching.cluster.spreadLeaders());

  /** All base ports and replica ports, and a follower's with READONLY. */
  async function everyPort(): Promise<RespConnection[]> {
    const { servers, groups } = searching.cluster;
    const ports = servers.flatMap(({ basePort }) => [0, ...groups].map((at) => basePort + at));
    const clients = await Promise.all(
      [...ports, searching.port + 2].map((it) => searching.open(it)),
    );
    assert.equal(await clients.at(-1)!.call('READONLY'), 'OK');
    return clients;
  }

  async function exec(client: RespConnection, ...commands: string[]): Promise<unknown> {
    return (await client.pipeline(lines('MULTI', ...commands, 'EXEC'))).at(-1);
  }

  it('answers for all groups at every port, with the write just before', async () => {
    const { holt, cluster } = searching;
    const followerReads = async () =>
      Number((await cluster.server(1).replica(2).info()).get('total_follower_reads'));
    const before = await followerReads();
    for (const [round, client] of (await everyPort()).entries()) {
      await fill(holt, 9, (at) => ['n', 100 * round + at]);
      const reply = await client.call(
        ...['FT.SEARCH', 'index', `@n:[${100 * round} +inf]`, 'SORTBY', 'n', 'DESC', 'LIMIT', 1, 2],
      );
      const hit = (at: number) => [`doc:${at}`, ['n', String(100 * round + at)]];
      assert.deepEqual(reply, [9, ...hit(7), ...hit(6)]);
    }
    assert((await followerReads()) > before, 'The follower has searched its own index');
  });

  it('gives the same scores and results with three groups as with one', async () => {
    const single = await searching.open();
    assert.deepEqual(await single.pipeline(lines('SELECT 16', createIndex)), ['OK', 'OK']);
    const replies = [];
    for (const client of [searching.holt, single]) {
      await fill(client, 30, (at) => [
        ...['n', at, 'tags', `t${at % 4}`],
        ...['t', `${'red '.repeat(at % 3)}${'foxes '.repeat(at % 5)}sky`],
      ]);
      replies.push(
        await client.pipeline(
          lines(
            'FT.SEARCH index red|fox WITHSCORES LIMIT 3 12',
            'FT.SEARCH index fo* WITHSCORES SCORER TFIDF NOCONTENT',
            'FT.AGGREGATE index red GROUPBY 1 @tags REDUCE SUM 1 @n AS sum SORTBY 1 @tags',
            'FT.TAGVALS index tags',
          ),
        ),
      );
    }
    assert.deepEqual(replies[0], replies[1]);
    assert.match(String(replies[0]![0]), /^28,doc:\d+,\d\.\d+,/);
    assert.deepEqual(replies[0]![3], ['t0', 't1', 't2', 't3']);
  });

  it('takes definitions at any port, with any bytes', async () => {
    // Another server coordinates the two-phase commits.
    const { basePort } = searching.cluster.server(2);
    const [ofFollower, ofLeader] = [
      await searching.open(basePort + 1),
      await searching.open(basePort + 2),
    ];
    assert.equal(await ask(ofFollower, 'FT.CREATE ñ PREFIX 1 é: SCHEMA ü TAG'), 'OK');
    assert.equal(await ask(ofLeader, 'FT.ALTER ñ SCHEMA ADD ö NUMERIC'), 'OK');
    assert.equal(await ask(ofFollower, 'FT.ALIASADD å ñ'), 'OK');
    const [, , found, info] = await searching.holt.pipeline(
      lines('HSET é:{a} ü ß ö 1', 'HSET é:{c} ö ÿ', 'FT.SEARCH å @ü:{ß} RETURN 1 ö', 'FT.INFO å'),
    );
    assert.deepEqual(found, [1, 'é:{a}', ['ö', '1']]);
    assert.match(
      String(info),
      /^index_name,ñ,.*prefixes,é:,.*num_docs,1,.*'ÿ',.*key,é:\{c\},word_rules,unicode$/,
    );
  });

  it('has aliases, settings and the older form of a drop', async () => {
    const { holt } = searching;
    searching.atEnd(() => ask(holt, 'FT.CONFIG SET DEFAULT_DIALECT 1'));
    await fill(holt, 3);
    const conversation: [string, unknown][] = [
      ['FT.CREATE empty PREFIX 1 none: SCHEMA n NUMERIC', 'OK'],
      ['FT.ALIASADD alias empty', 'OK'],
      ['FT.ALIASUPDATE alias index', 'OK'],
      ['FT.CONFIG SET DEFAULT_DIALECT 2', 'OK'],
      ['FT.SEARCH alias @n>=$min NOCONTENT PARAMS 2 min 2', [1, 'doc:2']],
      ['FT.EXPLAINCLI alias *', ['<WILDCARD>', '']],
      ['FT.ALIASDEL alias', 'OK'],
      ['FT.ALIASDEL alias', '-Alias does not exist'],
      ['FT.DROP index', 'OK'],
      ['DBSIZE', 0],
    ];
    for (const [line, reply] of conversation) assert.deepEqual(await ask(holt, line), reply, line);
  });

  it('lets any port read a cursor', async () => {
    await fill(searching.holt, 7);
    const clients = await everyPort();
    let command = 'FT.AGGREGATE index * SORTBY 1 @n WITHCURSOR COUNT 2';
    const pages = [];
    for (let at = 0, cursor = -1; cursor !== 0; at += 3) {
      const [[, ...rows], next] = (await ask(clients[at]!, command)) as [string[][], number];
      pages.push(rows.map(([, n]) => n).join(''));
      if (next !== 0) command = `FT.CURSOR READ index ${next}`;
      cursor = next;
    }
    assert.deepEqual(pages, ['01', '23', '45', '6']);
    assert.equal(await ask(searching.holt, command), '-Cursor not found');
  });

  it('keeps its place among the writes of a pipeline', async () => {
    for (const port of [searching.port, searching.port + 1]) {
      const client = await searching.open(port);
      const tag = (at: number) => (port === searching.port ? 'abc'[at % 3] : 'b');
      const keys = Array.from({ length: 12 }, (_, at) => `doc:{${tag(at)}}${at}`);
      const writes = [...keys.map((key) => `HSET ${key} n 1`), ...keys.map((key) => `DEL ${key}`)];
      const replies = await client.pipeline(lines(...writes.flatMap((it) => [it, count, count])));
      const totals = writes.map((_, at) => (at < 12 ? at + 1 : 23 - at));
      assert.deepEqual(
        replies,
        totals.flatMap((total) => [1, [total], [total]]),
      );
    }
  });

  it('runs in a transaction of reads, which is not logged', async () => {
    const { holt } = searching;
    await holt.pipeline(lines('MSET a 1 b 2 c 3', 'HSET doc:{a} n 1', 'HSET doc:{c} t red'));
    const commands = ['FT.SEARCH index red NOCONTENT', 'MGET a b c', 'HGETALL doc:{a}', count];
    await totalOf(holt);
    const before = await lastIndexes();
    assert.deepEqual(await exec(holt, ...commands, 'FT.INFO none', 'SELECT 1', 'FT._LIST'), [
      ...[[1, 'doc:{c}'], ['1', '2', '3'], ['n', '1'], [2]],
      ...['-Unknown index name', 'OK', []],
    ]);
    assert.deepEqual(await lastIndexes(), before);
    const follower = (await everyPort()).at(-1)!;
    assert.deepEqual(await exec(follower, 'GET c', count), ['3', [2]]);
  });

  it('does not run in a transaction whose watched key has changed', async () => {
    const [{ holt }, other] = [searching, await searching.open()];
    await ask(holt, 'WATCH a b');
    assert.deepEqual(await exec(holt, count), [[0]]);
    await ask(holt, 'WATCH a b');
    await ask(other, 'SET a 1');
    assert.equal(await exec(holt, count), null);
  });

  it('is refused with the reason beside writes and in scripts', async () => {
    const { holt } = searching;
    assert.match(String(await exec(holt, count, 'SET a 1')), /^-EXECABORT .* with writes/);
    assert.match(String(await exec(holt, count, 'DBSIZE')), /^-EXECABORT .* all keys/);
    assert.match(String(await exec(holt, 'HELLO 3', count)), /^-EXECABORT .* with HELLO/);
    assert.match(String(await exec(holt, ...new Array(257).fill(count))), /at most 256 searches/);
    assert.match(String(await exec(holt, 'FT.DROPINDEX index')), /^-EXECABORT/);
    const script = "return redis.call('FT.SEARCH', 'index', '*')";
    assert.match(String(await holt.call('EVAL', script, 0)), /^-.*script/);
    assert.deepEqual(await holt.pipeline(lines('GET a', 'FT._LIST')), [null, ['index']]);
  });

  async function lastIndexes(): Promise<unknown[]> {
    const { cluster } = searching;
    await cluster.converged();
    const infos = cluster.groups.map((group) => cluster.server(group).replica(group).info('raft'));
    return (await Promise.all(infos)).map((info) => Number(info.get('raft_last_index')));
  }

  it('refuses to create an index that exists without a log entry', async () => {
    await totalOf(searching.holt);
    // The coordinator still logs that all groups have the index, at one of its ticks of 100 ms.
    const before = await eventually('the logs stand still', async () => {
      const indexes = await lastIndexes();
      await pause(500);
      assert.deepEqual(await lastIndexes(), indexes);
      return indexes;
    });
    assert.equal(await ask(searching.holt, createIndex), '-Index already exists');
    assert.deepEqual(await lastIndexes(), before);
  });

  it('loses its indexes by a flush of all groups, and keeps them when one is flushed', async () => {
    const { holt, cluster } = searching;
    await holt.pipeline(lines(...[...'abc'].map((tag) => `HSET doc:{${tag}} n 1`)));
    assert.equal(await cluster.server(2).replica(2).call('FLUSHALL'), 'OK');
    assert.equal(await totalOf(holt), 2);
    const replies = await holt.pipeline(
      lines('SWAPDB 0 1', 'FLUSHDB', 'SELECT 1', count, 'FLUSHDB', count, 'DBSIZE'),
    );
    assert.deepEqual(replies.slice(3), [[2], 'OK', '-index: no such index', 0]);
    for (const client of await everyPort()) {
      assert.deepEqual(await client.pipeline(lines('SELECT 1', 'FT._LIST')), ['OK', []]);
    }
  });

  it('deletes the documents of all groups before DD is answered', async () => {
    await fill(searching.holt, 20);
    const commands = lines('HSET other n 1', 'FT.DROPINDEX index DD', 'KEYS *');
    assert.deepEqual(await searching.holt.pipeline(commands), [1, 'OK', ['other']]);
  });

  it('gets and deletes documents by their keys at every port', async () => {
    const { holt } = searching;
    for (const client of await everyPort()) {
      await holt.pipeline(lines('HSET doc:{a} n 1', 'HSET doc:{b} n 2', 'HSET other n 3'));
      const commands = lines(
        'FT.MGET index doc:{b} other doc:{a}',
        'FT.DEL index doc:{a}',
        'FT.DEL index doc:{a} DD',
        'FT.DEL index other',
        'FT.DEL none doc:{b}',
        'FT.GET index doc:{a}',
        'FT.GET index doc:{b}',
      );
      const [documents, ...rest] = await client.pipeline(commands);
      assert.deepEqual(documents, [['n', '2'], null, ['n', '1']]);
      assert.deepEqual(rest, [1, 0, 0, '-Unknown index name', null, ['n', '2']]);
      assert.equal(await ask(holt, 'EXISTS doc:{a} doc:{b} other'), 2);
    }
    const single = await searching.open();
    const commands = lines(
      'SELECT 16',
      createIndex,
      'HSET doc:1 n 1',
      'FT.DEL index doc:1',
      'DBSIZE',
    );
    assert.deepEqual(await single.pipeline(commands), ['OK', 'OK', 1, 1, 0]);
  });

  it('needs permission for all keys under the prefixes of an index', async () => {
    const { holt } = searching;
    searching.atEnd(() => ask(holt, 'ACL DELUSER ann'));
    await fill(holt, 3);
    const client = await searching.open();
    const codesWith = async (rules: string, ...commands: string[]) => {
      assert.equal(await ask(holt, `ACL SETUSER ann reset on nopass +@all ${rules}`), 'OK');
      const [, ...replies] = await client.pipeline(lines('AUTH ann x', ...commands));
      return replies.map((reply) => (/^-NOPERM/.test(String(reply)) ? 'NOPERM' : 'yes')).join(' ');
    };
    const reads = [count, 'FT.AGGREGATE index *', 'FT.INFO index', 'FT.TAGVALS index tags'];
    for (const rules of [
      '~doc:1*',
      '~doc:',
      '%W~doc:*',
      '~* -@search',
      '~* -@search (~a* +@all)',
    ]) {
      assert.equal(await codesWith(rules, ...reads), 'NOPERM NOPERM NOPERM NOPERM', rules);
    }
    const byKey = ['FT.GET index doc:1', 'FT.DEL index doc:1'];
    assert.equal(await codesWith('~other:*', ...byKey), 'NOPERM NOPERM');
    assert.equal(await codesWith('%R~doc:*', ...byKey), 'yes NOPERM');
    assert.equal(await codesWith('~doc:*', ...byKey), 'yes yes');
    await codesWith('~other:*');
    assert.match(String(await exec(client, count)), /^-NOPERM/);
    assert.equal(await codesWith('%R~do*', ...reads), 'yes yes yes yes');
    assert.equal(await ask(holt, 'FT.CREATE own PREFIX 1 own: SCHEMA n NUMERIC'), 'OK');
    assert.equal(await ask(holt, 'FT.ALIASADD taken index'), 'OK');
    const moves = ['FT.ALIASUPDATE taken own', 'FT.ALIASUPDATE free own'];
    assert.equal(await codesWith('~own:*', ...moves), 'NOPERM yes');
    const changes = ['FT.CREATE all SCHEMA n NUMERIC', 'FT.DROPINDEX index DD'];
    assert.equal(await codesWith('%R~doc:*', ...changes), 'NOPERM NOPERM');
    assert.equal(await codesWith('~doc:*', ...changes), 'NOPERM yes');
  });

  it('counts a search once in the statistics', async () => {
    await totalOf(searching.holt);
    const { cluster } = searching;
    const names = [...(await cluster.server(2).replica(2).info('commandstats')).keys()];
    assert.deepEqual(
      names.filter((name) => name.includes('holt|search')),
      [],
    );
    assert.match(String(await ask(searching.holt, 'INFO commandstats')), /cmdstat_ft\.search:/);
  });
});

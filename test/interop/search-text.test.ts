// Synonyms, spelling, highlights and scores with several groups. Database 16 has only one.

import assert from 'node:assert/strict';
import { lines } from './moving/fixture.js';
import { ask, createIndex, fill, Searching } from './search-fixture.js';

describe('Text search with three groups', () => {
  const searching = new Searching({ serverCount: 1, groupCount: 3 });
  const words = ['FT.SYNUPDATE index g Lamp light', 'FT.DICTADD d lamb lime'];

  it('ranks by optional tags in a new cluster', async () => {
    await fill(searching.holt, 9, (at) => ['t', 'lamp', 'tags', at === 7 ? 'sale' : 'new']);
    const line = 'FT.SEARCH index lamp~@tags:{sale} NOCONTENT LIMIT 0 1';
    assert.deepEqual(await ask(searching.holt, line), [9, 'doc:7']);
  });

  it('gives the answers of one group', async () => {
    const single = await searching.open();
    await single.pipeline(lines('SELECT 16', createIndex));
    const replies = [];
    for (const client of [searching.holt, single]) {
      await fill(client, 20, (at) => [
        't',
        `${at % 4 ? 'lamp' : 'light'} w${at}${' x'.repeat(at)}`,
      ]);
      assert.deepEqual(await client.pipeline(lines(...words)), ['OK', 2]);
      const reads = lines(
        'FT.SPELLCHECK index w7|lame TERMS INCLUDE d',
        'FT.SEARCH index lamp SCORER BM25STD.NORM WITHSCORES HIGHLIGHT LIMIT 0 1',
        'FT.SEARCH index lamp SCORER BM25STD.NORM WITHSCORES EXPLAINSCORE SUMMARIZE LEN 3',
        'FT.AGGREGATE index light SCORER BM25STD.NORM ADDSCORES SORTBY 2 @__score DESC',
      );
      replies.push(await client.pipeline(reads));
    }
    assert.deepEqual(replies[0], replies[1]);
    assert(replies[0]!.every(Array.isArray));
    assert.deepEqual(replies[0]!.slice(0, 2), [
      [
        [
          'TERM',
          'lame',
          [
            ['0.75', 'lamp'],
            ['0', 'lamb'],
            ['0', 'lime'],
          ],
        ],
      ],
      [20, 'doc:0', '1', ['t', '<b>light</b> w0']],
    ]);
  });

  it('profiles each group', async () => {
    await fill(searching.holt, 20, () => ['t', 'lamp']);
    const reply = await ask(searching.holt, 'FT.PROFILE index SEARCH QUERY lamp LIMIT 0 0');
    const counts = [...String(reply).matchAll(/Type,Index,Time,[\d.]+,Counter,(\d+)/g)];
    assert.match(String(reply), /^20,Shards,/);
    assert.deepEqual(
      [counts.length, counts.reduce((sum, [, count]) => sum + Number(count), 0)],
      [3, 20],
    );
  });

  it('remembers the limits of prefixes, and still finds all words', async () => {
    await fill(searching.holt, 5, (at) => ['t', `w${at}`]);
    const commands = lines(
      'FT.CONFIG SET MINPREFIX 1',
      'FT.CONFIG SET MAXEXPANSIONS 2',
      'FT.CONFIG GET M*PREFIX*',
      'FT.SEARCH index w* LIMIT 0 0',
    );
    const settings = [
      ['MINPREFIX', '1'],
      ['MAXPREFIXEXPANSIONS', '2'],
    ];
    assert.deepEqual(await searching.holt.pipeline(commands), ['OK', 'OK', settings, [5]]);
  });

  it('takes synonyms, dictionaries and suggestions to a new group [slow]', async () => {
    const { holt } = searching;
    await holt.pipeline(lines(...words, 'FT.SUGADD s lamp 1', 'HSET doc:1 t light'));
    await searching.run('cluster add-group --replicas 1', 0, /./);
    await searching.run('cluster move-slots 0-16383 --to 4', 0, /./);
    const reads = lines('FT.SEARCH index lamp NOCONTENT', 'FT.DICTDUMP d', 'FT.SUGGET s l');
    assert.deepEqual(await holt.pipeline(reads), [[1, 'doc:1'], ['lamb', 'lime'], ['lamp']]);
    assert.deepEqual(await holt.pipeline(lines('FLUSHALL', 'FT.DICTDUMP d')), ['OK', []]);
  });
});

// Search indexes in imports, exports and failbacks. `moving/search-source.ts` is the source.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { lines, Moving } from './moving/fixture.js';
import { infoOf, searchSource } from './moving/search-source.js';

// These keys belong to three groups.
const documents = lines(...['a', 'b', 'c'].map((tag, n) => `HSET d:{${tag}} t red n ${n}`));
const tags = infoOf('d:', 't TAG SEPARATOR ,');
const tagsAndNumbers = infoOf('d:', 't TAG SEPARATOR ,', 'n NUMERIC SORTABLE UNF');
const shapes = infoOf('d:', 's GEOSHAPE coord_system SPHERICAL');
const shapesLeftOut = /left out the index "shapes" of database 0: .*GEOSHAPE/;

describe('Search indexes on their way from and to Redis', () => {
  const moving = new Moving({ serverCount: 1, groupCount: 3 });
  const finds = (query: string, count: number, index = 'idx') =>
    moving.replies(`FT.SEARCH ${index} ${query} LIMIT 0 0`, [count]);
  /** In all databases, by each group's own catalog. */
  const groupsHave = (count: number) =>
    eventually(`each group has ${count} indexes`, async () => {
      const server = moving.cluster.server(1);
      const infos = await Promise.all([1, 2, 3].map((at) => server.replica(at).info('search')));
      return infos.every((info) => info.get('search_number_of_indexes') === `${count}`);
    });

  it('come with a copy, and those that cannot are named', async () => {
    const { redis, url, indexes, synonyms } = await searchSource(moving);
    await redis.pipeline(documents);
    indexes.set('idx', tags).set('shapes', shapes);
    synonyms.push('car', ['1']);
    const checked = await moving.run(`import ${url} --check`, 1, /would leave out the index "sha/);
    assert.match(checked, /^note: .*aliases/m);
    const output = await moving.run(`import ${url}`, 1, shapesLeftOut);
    assert.match(output, /created 1 indexes\n.*aliases/s);
    await finds('@t:{red}', 3);
    await moving.replies('FT.SYNDUMP idx', synonyms);

    indexes.set('idx', tagsAndNumbers).delete('shapes');
    await moving.run(`import ${url}`, 0, /created 0 indexes\nleft 1 indexes as they are/);
    await moving.holt.call(...'FT.CREATE own SCHEMA t TAG'.split(' '));
    await moving.run(`compare ${url} --repair`, 0, /extra: index "own".*different value: index/s);
    await finds('@n:[1,2]', 2);
    assert.deepEqual(await moving.holt.call('FT._LIST'), ['idx']);
    await moving.run(`compare ${url}`, 0, /3 keys: no differences/);
  });

  it('go to the database of their keys, and a refused FT._LIST is reported [slow]', async () => {
    const source = await searchSource(moving);
    await source.redis.pipeline(documents);
    source.indexes.set('idx', tags);
    source.refusal = 'NOPERM no right';
    await moving.run(`import ${source.url}`, 1, /left out all indexes, if .*: NOPERM no right/);
    source.refusal = undefined;
    await moving.run(`import ${source.url}/1`, 0, /^imported 0 keys.*\nwrites since/);
    await moving.run(`import ${source.url}/0 --database 16`, 0, /created 1 indexes/);
    assert.deepEqual(await moving.holt.pipeline(lines('FT._LIST', 'SELECT 16')), [[], 'OK']);
    await finds('@t:{red}', 3);
  });

  it('follow the source through changes and flushes, up to the cut-over', async () => {
    const { redis, url, indexes } = await searchSource(moving);
    const changed = () => redis.call('FT._CREATEIFNX', 'idx', 'SCHEMA');
    await redis.pipeline(documents);
    indexes.set('idx', tags);
    const importer = await moving.importer(url).prints(/created the index "idx".*^following/ms);
    await finds('@t:{red}', 3);
    assert.match(String(await moving.holt.call('FT.DROPINDEX', 'idx', 'DD')), /^-READONLY/);

    indexes.set('idx', tagsAndNumbers).set('other', tags);
    await changed();
    await finds('@n:[1,2]', 2);
    await finds('@t:{red}', 3, 'other');
    indexes.delete('other');
    await redis.call('FT._DROPINDEXIFX', 'other', '');
    await groupsHave(1);

    // The index stays in database 0 of Redis.
    await redis.pipeline([['SWAPDB', '0', '1'], documents[0]!]);
    await importer.prints(/dropped the index "idx" of database 1/);
    await finds('@t:{red}', 1);
    await groupsHave(1);

    // The importer reports no further drop: the flush itself does that, in all groups.
    for (const flush of ['FLUSHDB', 'FLUSHALL']) {
      indexes.clear();
      await redis.call(flush);
      await groupsHave(0);
      indexes.set('idx', tags);
      await redis.pipeline(documents);
      await changed();
      await finds('@t:{red}', 3);
    }
    assert.equal(importer.output.match(/dropped/g)!.length, 2, importer.output);

    indexes.set('shapes', shapes);
    await changed();
    await importer.prints(shapesLeftOut);
    await moving.run(`cutover ${url}`, 1, /GEOSHAPE.*Nothing was changed/s);
    indexes.set('last', tags);
    assert.equal(await changed(), 0);
    await moving.run(`cutover ${url} --yes`, 0, /accepts writes.*warning: left out.*aliases/s);
    assert.deepEqual(await moving.holt.call('FT._LIST'), ['idx', 'last']);
    assert.equal(await importer.exited, 0);
    assert.doesNotMatch(importer.output, /again|stopped/);
  });

  it('bring their synonyms, and the dictionaries that the stream names [slow]', async () => {
    const source = await searchSource(moving, ['FT.SYNUPDATE', 'FT.DICTADD']);
    const { redis, url, indexes, synonyms, dictionaries } = source;
    const setSynonyms = (...dump: unknown[]) => {
      synonyms.splice(0, synonyms.length, ...dump);
      return redis.call('FT.SYNUPDATE', 'idx', '1');
    };
    const setDictionary = (dump: unknown) => {
      dictionaries.set('d', dump);
      return redis.call('FT.DICTADD', 'd', 'term');
    };
    await redis.pipeline(documents);
    indexes.set('idx', infoOf('d:', 't TEXT WEIGHT 1'));
    await setSynonyms('red', ['1'], 'Écarlate', ['1']);
    const importer = await moving.importer(url).prints(/^following/m);
    await finds('écarlate', 3);
    await setSynonyms(...synonyms, 'ruby', ['1', '2']);
    await finds('ruby', 3);
    assert.doesNotMatch(importer.output, /replaced/);

    for (const terms of [
      ['a', 'b'],
      ['b', 'c'],
    ]) {
      await setDictionary(terms);
      await moving.replies('FT.DICTDUMP d', terms);
    }
    await setDictionary({ err: 'NOPERM no right' });
    await importer.prints(/left out changes of the dictionary "d": NOPERM/);
    await moving.replies('FT.DICTDUMP d', ['b', 'c']);
    await setDictionary(['x'.repeat(300)]);
    await importer.prints(/left out changes of the dictionary "d": A term/);

    await setSynonyms('x'.repeat(300), ['2'], 'red', ['1']);
    await importer.prints(/replaced the index.*left out synonyms of the index "idx".*A term/s);
    await moving.replies('FT.SYNDUMP idx', ['red', ['1']]);
    await moving.run(`cutover ${url}`, 1, /missing synonyms: index "idx"/);
  });

  it('are copied again when a drop has deleted documents [slow]', async () => {
    const { redis, url, indexes } = await searchSource(moving);
    await moving.holt.call(...'FT.CREATE own SCHEMA t TAG'.split(' '));
    await moving.run(`import ${url} --follow`, 1, /Holt has the index "own"/);
    await moving.holt.call('FT.DROPINDEX', 'own');
    await redis.pipeline(documents);
    indexes.set('idx', tags).set('other', tags);
    const importer = await moving.importer(url).prints(/^following/m);
    indexes.delete('other');
    await redis.call('FT._DROPINDEXIFX', 'other', 'DD');
    await importer.prints(/deleted the documents of an index: starting again.*^following/ms);
    await finds('@t:{red}', 3);
    await groupsHave(1);
  });

  it('are left out of an export and a failback, with a warning', async () => {
    const to = (name: string) => ['--to', join(moving.cluster.directory, name)];
    const command = ['export', '--connect', `127.0.0.1:${moving.port}`];
    await moving.holt.pipeline(documents);
    assert.equal((await runHolt([...command, ...to('plain.rdb')])).stderr, '');
    await moving.holt.call(...'FT.CREATE idx SCHEMA t TAG'.split(' '));
    const { code, stderr } = await runHolt([...command, ...to('indexed.rdb')]);
    assert.equal(code, 0);
    assert.match(stderr, /^warning: the definitions of search indexes are left out/);
    const { url } = await moving.redis();
    await moving.run(`failback ${url}`, 0, /index "idx" of database 0 is not moved.*all 3 keys/s);
    assert.match(String(await moving.holt.call('FT.DROPINDEX', 'idx')), /^-READONLY/);
  });
});

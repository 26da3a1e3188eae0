// Search commands at a server that leads no group, so that all replies come packed over links.

import assert from 'node:assert/strict';
import { changeCatalogArgs } from '../../sqlite-sm/index.js';
import { definitionOf } from '../sqlite-sm/search/query-fixture.js';
import { playingWith } from './several-groups.js';

const create = ['FT.CREATE', 'index', 'PREFIX', '1', 'doc:', 'SCHEMA', 'color', 'TAG'];

describe('Search through the leaders on other servers [slow]', () => {
  it(
    'creates and drops an index',
    playingWith(2, (groups) => {
      for (const port of ['proxy', 'replica'] as const) {
        const client = groups.client(groups.followersOf(1)[0], port);
        assert.equal(groups.replyTo(client.tell(...create)), 'OK');
        assert.deepEqual(groups.replyTo(client.tell('FT._LIST')), ['index']);
        assert.equal(groups.replyTo(client.tell('FT.DROPINDEX', 'index')), 'OK');
        assert.equal(groups.replyTo(client.tell('FT.DROPINDEX', 'index')), '-Unknown Index name');
        assert.deepEqual(groups.replyTo(client.tell('FT._LIST')), []);
      }
    }),
  );

  it(
    'changes the catalog in no group if one of them refuses',
    playingWith(2, (groups) => {
      const client = groups.client();
      assert.equal(groups.replyTo(client.tell(...create)), 'OK');
      const definition = JSON.stringify(definitionOf('SCHEMA n NUMERIC'));
      const change = { kind: 'create', id: 'taken', name: 'taken', definition } as const;
      groups.leaderOf(2).process.propose(changeCatalogArgs(change));
      const catalogOf = (group: number) =>
        String(groups.leaderOf(group).process.machine.packIndexes());
      groups.until('only group 2 has the name', () => catalogOf(2).includes('taken'));
      const reply = groups.replyTo(client.tell('FT.ALIASADD', 'taken', 'index'));
      assert.match(JSON.stringify(reply), /Alias already exists/);
      groups.settle();
      assert.doesNotMatch(catalogOf(1), /taken/);
    }),
  );

  it(
    'merges an MGET over two groups in a transaction with a search',
    playingWith(2, (groups) => {
      const client = groups.client();
      groups.replyTo(client.tell('MSET', 'a', '1', 'b', '2'));
      client.tell('MULTI');
      client.tell('MGET', 'a', 'b');
      client.tell('FT._LIST');
      assert.deepEqual(groups.replyTo(client.tell('EXEC')), [['1', '2'], []]);
    }),
  );
});

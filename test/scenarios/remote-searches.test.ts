// Search commands at a server that leads no group, so that all replies come packed over links.

import assert from 'node:assert/strict';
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

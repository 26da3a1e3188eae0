// A cluster whose tests each begin with no keys and one index.

import assert from 'node:assert/strict';
import type { ClusterOptions } from './cluster-under-test.js';
import { Moving } from './moving/fixture.js';
import { RespConnection } from './resp-connection.js';

export const createIndex = 'FT.CREATE index PREFIX 1 doc: SCHEMA n NUMERIC t TEXT tags TAG';

/** The line is split at spaces. */
export function ask(client: RespConnection, line: string): Promise<unknown> {
  return client.call(...line.split(' '));
}

export async function totalOf(client: RespConnection, query = '*'): Promise<unknown> {
  const reply = await client.call('FT.SEARCH', 'index', query, 'LIMIT', 0, 0);
  return Array.isArray(reply) ? reply[0] : reply;
}

/** Writes the hashes `doc:0` and so on, or with `tag` in front of the number. */
export async function fill(
  client: RespConnection,
  count: number,
  fieldsOf = (at: number): (string | number | Buffer)[] => ['n', at],
  tag = '',
): Promise<void> {
  const writes = Array.from({ length: count }, (_, at) => [
    'HSET',
    `doc:${tag}${at}`,
    ...fieldsOf(at),
  ]);
  for (const reply of await client.pipeline(writes)) assert.equal(typeof reply, 'number');
}

export class Searching extends Moving {
  /** Call it inside `describe`. */
  constructor(options: ClusterOptions) {
    super(options);
    beforeEach(async () => {
      assert.equal(await ask(this.holt, createIndex), 'OK');
    });
    afterEach(() => {
      assert.doesNotMatch(this.cluster.logText(), /(?:search command|an index) has failed/);
    });
  }

  /** It is closed after the test. */
  async open(port = this.port): Promise<RespConnection> {
    const client = await RespConnection.open(port);
    this.atEnd(() => client.close());
    return client;
  }
}

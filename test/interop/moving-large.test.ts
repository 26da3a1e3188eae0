// Collections that do not fit in one command, in all kinds of import.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { lines, Moving } from './moving/fixture.js';

const fill = `local value = string.rep('x', 100000)
  for i = 1, 700 do
    redis.call('rpush', 'list', i .. value)
    if i <= 100 then
      redis.call('hset', 'hash', i, value)
      redis.call('xadd', 'stream', '*', 'f', value)
    end
  end`;

describe('An import of large collections', () => {
  const moving = new Moving({ groupCount: 2, serverCount: 1 });

  async function source() {
    const server = await moving.redis('Redis 8.8', '--rdbcompression no');
    await server.redis.call('EVAL', fill, 0);
    await server.redis.pipeline(
      lines(
        'HEXPIRE hash 5000 FIELDS 1 7',
        'XGROUP CREATE stream g 0',
        'XREADGROUP GROUP g c COUNT 1 STREAMS stream >',
      ),
    );
    return server;
  }

  it('follows them', async () => {
    const { redis, url } = await source();
    await redis.call('EXPIRE', 'list', 5000);
    await moving.run(`import ${url} --check`, 0, /no problems/);
    await moving.importer(url).prints(/^following/m);
    await redis.pipeline(lines('LPOP list', 'XADD stream * f v'));
    await moving.run(`compare ${url}`, 0, /3 keys: no differences/);
  });

  it('copies and repairs them, and leaves no temporary key', async () => {
    const { redis, url } = await source();
    await moving.run(`import ${url}`, 0, /^imported 3 keys/);
    assert.deepEqual(await moving.holt.pipeline(lines('TTL list', 'DBSIZE')), [-1, 3]);
    await redis.pipeline(lines('LPOP list', 'EXPIRE list 5000'));
    await moving.run(`import ${url}`, 0, /left 3 keys as they are/);
    await moving.run(`compare ${url} --repair`, 0, /1 different value\nrepaired all/);
    await moving.run(`compare ${url}`, 0, /3 keys: no differences/);
  });

  it('goes on without one if the user may not write the temporary key', async () => {
    const { url } = await source();
    const rules = 'app on nopass ~list ~hash ~stream +@all';
    await moving.holt.call('ACL', 'SETUSER', ...rules.split(' '));
    await moving.run(`import ${url} --user app`, 1, /^imported 2 keys.*\nleft out the key "list"/);
  });

  it('skips one that has expired, and names one with too large an element', async () => {
    const { redis } = await moving.redis('Redis 8.8', '--rdbcompression no');
    const [, directory] = (await redis.call('CONFIG', 'GET', 'dir')) as string[];
    await redis.call('HSET', 'hash', 'f', Buffer.alloc(2 ** 26));
    await redis.pipeline(lines('COPY hash expired', 'PEXPIRE expired 1000', 'SAVE'));
    await moving.replies('EXISTS expired', 0, redis);
    const file = join(directory!, 'dump.rdb');
    const report = await moving.run(`import ${file}`, 1, /"hash" .* one of its elements has over/);
    assert.doesNotMatch(report, /"expired"/);
    assert.equal(await moving.holt.call('DBSIZE'), 0);
  });
});

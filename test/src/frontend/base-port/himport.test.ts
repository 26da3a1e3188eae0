// HIMPORT at a base port. `b` is of the first group, and `a` of the second.

import assert from 'node:assert/strict';
import { fieldsetBytesMax } from '../../../../src/frontend/connection/fieldsets.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

describe('HIMPORT', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    for (const { harness } of proxy.groups) harness.raiseVersion();
    client = proxy.client();
    assert.equal(client.ask('HIMPORT PREPARE u name age'), '+OK');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  it('replaces a key of any type and group, with its expiry time', () => {
    client.ask('SET a text EX 100', 'HSET b old 1');
    assert.equal(client.ask('HIMPORT SET a u ada 36', 'himport set b u bob 7'), '+OK +OK');
    assert.equal(client.ask('HGETALL a', 'TTL a'), '*4 $4 name $3 ada $3 age $2 36 :-1');
    assert.equal(client.ask('HKEYS b'), '*2 $4 name $3 age');
  });

  it('keeps fieldsets for one connection, until they are discarded', () => {
    assert.match(proxy.client().ask('HIMPORT SET a u ada 36'), /^-ERR no such fieldset/);
    assert.equal(client.ask('HIMPORT PREPARE u id', 'HIMPORT SET a u 1', 'HLEN a'), '+OK +OK :1');
    assert.equal(client.ask('HIMPORT DISCARD u', 'HIMPORT DISCARD u'), ':1 :0');
    assert.match(client.ask('HIMPORT SET a u 1'), /^-ERR no such fieldset/);
    client.ask('HIMPORT PREPARE u id', 'HIMPORT PREPARE v id');
    assert.equal(client.ask('HIMPORT DISCARDALL'), ':2');
  });

  it('refuses what does not fit, and keeps the earlier fieldset', () => {
    assert.match(client.ask('HIMPORT PREPARE u id id'), /^-ERR duplicate field/);
    assert.match(client.ask('HIMPORT SET a u ada'), /^-ERR value count/);
    assert.match(client.ask('HIMPORT SET a u'), /^-ERR wrong number of arguments/);
    const half = 'f'.repeat(fieldsetBytesMax / 2);
    assert.equal(client.askWords(['HIMPORT', 'PREPARE', 'v', half]), '+OK');
    assert.equal(client.askWords(['HIMPORT', 'PREPARE', 'v', half]), '+OK');
    assert.match(client.askWords(['HIMPORT', 'PREPARE', 'u', half]), /^-ERR the fieldsets/);
    assert.equal(client.ask('EXISTS a', 'HIMPORT SET a u ada 36'), ':0 +OK');
  });

  it('is hidden from scripts, which have no connection', () => {
    const script = "return redis.call('HIMPORT', 'SET', KEYS[1], 'u', 'ada', '36')";
    assert.match(client.askWords(['EVAL', script, '1', 'a']), /^-ERR Unknown Redis command/);
    assert.match(client.ask('himport|set SET a u ada 36'), /^-ERR unknown command/);
  });

  it('sees the fieldsets of a transaction in their order, and keeps them only after EXEC', () => {
    const queued = ['MULTI', 'HIMPORT SET a u ada 36', 'HIMPORT PREPARE u id', 'HIMPORT SET b u 1'];
    assert.match(client.ask(...queued, 'DISCARD', 'HIMPORT SET a u 1'), /-ERR value count/);
    assert.match(client.ask(...queued, 'EXEC'), /\*3 \+OK \+OK \+OK$/);
    assert.equal(client.ask('HLEN a', 'HKEYS b', 'HIMPORT SET a u 1'), ':2 *1 $2 id +OK');
  });
});

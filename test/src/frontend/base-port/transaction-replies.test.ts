// The replies of a transaction come through a proxy as its group gave them, in the client's version
// of the protocol.

import assert from 'node:assert/strict';
import { encodeReply, errorReply, type Reply } from '../../../../resp/index.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { ScriptedProxy } from './scripted-groups.js';

const contents = [
  'RPUSH list a b c',
  'SADD set 1 2 3',
  'HSET hash f 1 g 2',
  'ZADD zset 1.5 a 2 b',
  'XADD stream 1-1 f 1 g 2',
  'SET text a',
];
const transaction = [
  'MULTI',
  'LRANGE list 0 -1',
  'LRANGE none 0 -1',
  'SMEMBERS set',
  'HGETALL hash',
  'HMGET hash f none g',
  'ZRANGE zset 0 -1 WITHSCORES',
  'XRANGE stream - +',
  'XREAD STREAMS stream 0',
  'LPUSH text a',
  'GET none',
  'GET text',
  'BLPOP none 0',
  'INCR n',
  'EXEC',
];

describe('A transaction through a proxy', () => {
  let proxy: ScriptedProxy;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 16383]);
    proxy.groups[0]!.harness.raiseVersion();
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  it('has them one by one, even if all are texts', () => {
    const client = proxy.client();
    client.ask('SET text a');
    const heard = client.ask('MULTI', 'GET text', 'ECHO b', 'GET text', 'EXEC');
    assert.equal(heard, '+OK +QUEUED +QUEUED +QUEUED *3 $1 a $1 b $1 a');
  });

  it('passes the check of the script budget even if it only loads scripts', () => {
    proxy.groups[0]!.leader!.refusalOfScripts = errorReply('ERR too slow');
    assert.equal(
      proxy.client().ask('MULTI', 'SCRIPT LOAD return', 'EXEC'),
      '+OK +QUEUED -ERR too slow',
    );
  });

  for (const protocol of [2, 3] as const) {
    for (const isCut of [false, true]) {
      const how = isCut ? 'after a lost link' : 'at once';
      it(`has all its replies ${how}, in RESP${protocol}`, () => {
        const client = proxy.client();
        client.session.protocol = protocol;
        client.ask(...contents);
        const given: Reply[] = [];
        proxy.groups[0]!.replyWith = (reply) => {
          given.push(reply);
          return reply;
        };
        let cuts = 0;
        proxy.toProxy = (bytes) => {
          // The element of a list, as the group sends it.
          if (!isCut || cuts > 0 || !bytes.includes('\x01\0\0\0c')) return bytes;
          cuts += 1;
          return 'cut';
        };
        client.send(...transaction);
        proxy.world.run(3000);
        const queued = '+QUEUED\r\n'.repeat(transaction.length - 2);
        const replies = given.find((reply) => Array.isArray(reply))!;
        const expected = encodeReply(replies, protocol).toString('latin1');
        assert.equal(client.socket.text, `+OK\r\n${queued}${expected}`);
        assert.match(expected, /-WRONGTYPE .*:1\r\n$/s);
        assert.equal(cuts, isCut ? 1 : 0);
        assert.equal(client.ask('GET n').at(-1), '1');
      });
    }
  }
});

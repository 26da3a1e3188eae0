import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { deflateSync } from 'node:zlib';
import { commandNames, makeCommand } from '../../../bench/load/commands.js';
import { RequestWriter } from '../../../bench/load/request-writer.js';
import { RequestParser } from '../../../resp/index.js';

const size = { leastBytes: 3, mostBytes: 3 };

/** What a server reads when the keys are 7, 8, 9 … */
function written(names: readonly (typeof commandNames)[number][], valueSize = size): string[] {
  const socket = new PassThrough({ highWaterMark: 1 << 30 });
  const writer = new RequestWriter();
  let key = 7;
  for (const name of names) {
    for (const template of makeCommand(name, valueSize).templates) {
      writer.add(template, key, () => {
        key += 1;
        return key;
      });
    }
  }
  writer.writeTo(socket);
  const parser = new RequestParser();
  parser.authenticated = true;
  parser.feed(socket.read());
  const commands: string[] = [];
  for (let args = parser.next(); args !== undefined; args = parser.next()) {
    commands.push(args.join(' '));
  }
  return commands;
}

describe('load: commands', () => {
  it('have values that do not compress well', () => {
    const [command] = written(['set'], { leastBytes: 4096, mostBytes: 4096 });
    assert(deflateSync(command!).length > 3000);
  });

  it('are requests with keys as redis-benchmark calls them', () => {
    assert.deepEqual(written(['set', 'get', 'ping', 'incr']), [
      'SET key:000000000007 f5w',
      'GET key:000000000007',
      'PING',
      'INCR counter:000000000007',
    ]);
  });

  it('with several keys have another one in each place', () => {
    const [mget] = written(['mget']);
    const keys = Array.from({ length: 10 }, (_, at) => `key:${String(7 + at).padStart(12, '0')}`);
    assert.equal(mget, `MGET ${keys.join(' ')}`);
  });

  it('have values of all sizes of a range, evenly spread', () => {
    const lengths = written(['set'], { leastBytes: 10, mostBytes: 640 }).map(
      (command) => command.split(' ')[2]!.length,
    );
    assert.equal(lengths.length, 64);
    assert.deepEqual([lengths[0], lengths[1], lengths[63]], [10, 20, 640]);
    assert.equal(written(['set'], { leastBytes: 1, mostBytes: 3 }).length, 3);
  });

  it('are all whole requests', () => {
    assert.equal(written(commandNames).length, commandNames.length);
  });
});

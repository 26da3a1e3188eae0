// What a browser sends on behalf of a web page is not taken for commands.

import assert from 'node:assert/strict';
import { removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { Gate } from './scripted-gate.js';

describe('A request in HTTP', () => {
  after(removeDirectories);

  for (const lines of [
    ['POST / HTTP/1.1', 'SET a 1'],
    ['post', 'SET a 1'],
    ['GET / HTTP/1.1', 'Host: 127.0.0.1:7000', 'SET a 1'],
    ['MULTI', 'HOST:', 'SET a 1', 'EXEC'],
  ]) {
    it(`ends the connection, and nothing behind it runs: ${lines.join(', ')}`, () => {
      const gate = new Gate();
      const client = gate.connect();
      const answer = client.send(...lines);
      assert(client.socket.isDestroyed);
      assert.deepEqual(gate.taken, []);
      assert.doesNotMatch(answer, /unknown command/);
      gate.harness.machine.close();
    });
  }

  it('is none where the words are arguments, or parts of longer ones', () => {
    const gate = new Gate();
    const client = gate.connect();
    assert.match(client.send('ECHO POST', 'POSTS a', 'HOST a'), /^\$4 POST -ERR unknown .* -ERR /);
    assert(!client.socket.isDestroyed);
    gate.harness.machine.close();
  });
});

import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Gate } from '../scripted-gate.js';

describe('A long pipeline of server commands', () => {
  const echoes = Array.from({ length: 10 }, (_, at) => `echo ${at}`);
  const replies = (from: number, to: number): string =>
    Array.from({ length: to - from }, (_, at) => `$1 ${from + at}`).join(' ');

  function slowGate(): Gate {
    const gate = new Gate();
    gate.microsecondsOfCommand = 250;
    return gate;
  }

  it('gives way to other clients each millisecond, and keeps its order', async () => {
    const gate = slowGate();
    const [busy, other] = [gate.connect(), gate.connect()];
    assert.equal(busy.send(...echoes.slice(0, 9)), replies(0, 4));
    assert.equal(busy.send(echoes[9]!), '');
    assert.equal(other.send('ping'), '+PONG');
    await nextTurn();
    assert.equal(busy.take(), replies(4, 8));
    await nextTurn();
    assert.equal(busy.take(), replies(8, 10));
  });

  it('is answered to its end when the client has ended its side', async () => {
    const client = slowGate().connect();
    assert.equal(client.send(...echoes), replies(0, 4));
    client.socket.emit('end');
    while (!client.socket.isDestroyed) await nextTurn();
    assert.equal(client.take(), replies(4, 10));
  });
});

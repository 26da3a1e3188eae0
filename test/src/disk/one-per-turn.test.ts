import assert from 'node:assert/strict';
import { onePerTurn } from '../../../src/disk/one-per-turn.js';

describe('A port that delivers one message for each turn of the event loop', () => {
  it('lets other work run between messages, and keeps their order, with the end last', async () => {
    const seen: string[] = [];
    const port = onePerTurn<never, string>({
      post() {},
      close() {},
      listen(onMessage, onEnd) {
        for (const message of ['a', 'b', 'c']) onMessage(message);
        onEnd(new Error('end'));
      },
    });
    const other = (left: number): void => {
      seen.push('other');
      if (left > 1) setImmediate(other, left - 1);
    };
    await new Promise<void>((resolve) => {
      port.listen(
        (message) => seen.push(message),
        ({ message }) => {
          seen.push(message);
          resolve();
        },
      );
      setImmediate(other, 3);
    });
    assert.deepEqual(seen, ['a', 'other', 'b', 'other', 'c', 'other', 'end']);
  });
});

import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import {
  type Introduction,
  introductionText,
  isNonce,
  isProofOfAsking,
  readIntroduction,
} from '../../../src/cluster/introduction.js';

const nonce = '0123456789abcdef'.repeat(4);
const introduction: Introduction = {
  format: 1,
  clusterId: 'c'.repeat(32),
  directory: { replicaId: 'a'.repeat(40), host: '127.0.0.1', port: 17_000 },
};

describe('An introduction', () => {
  it('tells who a server is to those that share the bus secret', () => {
    const text = introductionText(introduction, 'secret', nonce);
    assert.deepEqual(readIntroduction(text, ['another', 'secret'], nonce), { introduction });
  });

  it('does not tell the secret', () => {
    assert(!introductionText(introduction, 'a-long-secret', nonce).includes('a-long-secret'));
  });

  it('is not believed with another secret, another nonce or another cluster', () => {
    const text = introductionText(introduction, 'secret', nonce);
    const other = text.replace('c'.repeat(32), 'd'.repeat(32));
    for (const [given, secret, asked] of [
      [text, 'another', nonce],
      [text, '', nonce],
      [text, 'secret', nonce.replace('0', 'f')],
      [other, 'secret', nonce],
    ] as const) {
      const { problem } = readIntroduction(given, [secret], asked) as { problem: string };
      assert.match(
        problem,
        /^it says that it belongs to cluster \w+, and its bus secret differs from/,
      );
    }
  });

  it('is for those who prove that they know the secret, if there is one', () => {
    const proof = createHmac('sha256', 'secret').update(`holt asks ${nonce}`).digest('hex');
    assert(isProofOfAsking('secret', nonce, proof));
    assert(!isProofOfAsking('another', nonce, proof));
    assert(!isProofOfAsking('secret', nonce.replace('0', 'f'), proof));
    assert(!isProofOfAsking('secret', nonce, ''));
    const known = createHmac('sha256', '').update(`holt asks ${nonce}`).digest('hex');
    assert(!isProofOfAsking('', nonce, known), 'anybody knows the empty secret');
  });

  it('that makes no sense is none', () => {
    assert.deepEqual(readIntroduction('PONG', ['secret'], nonce), {
      problem: 'it does not identify itself',
    });
    assert.deepEqual(readIntroduction('{"format":3}', ['secret'], nonce), {
      problem: 'it introduces itself in format 3, expected 1 or 2',
    });
  });

  it('is asked for with a nonce of 32 bytes', () => {
    assert.equal(isNonce(nonce), true);
    for (const text of ['', 'ab', `${nonce}00`, nonce.replace('a', 'g')]) {
      assert.equal(isNonce(text), false);
    }
  });
});

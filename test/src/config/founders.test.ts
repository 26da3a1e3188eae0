import assert from 'node:assert/strict';
import { assertFounders, foundersOf, resolveOptions } from '../../../src/config/index.js';

describe('The option founders', () => {
  const variables = {
    HOLT_DIR: '/nowhere',
    HOLT_JOIN: 'holt:7000',
    HOLT_JOIN_AS: 'a:7000',
    HOLT_BUS_SECRET: 'secret',
    HOLT_FOUNDERS: ' a:7000  b:7000 [::1]:7000',
  };

  it('is a list of addresses', () => {
    const options = resolveOptions({}, variables);
    assertFounders(options);
    assert.deepEqual(foundersOf(options), ['a:7000', 'b:7000', '[::1]:7000']);
  });

  const refusals: readonly [Record<string, string>, RegExp][] = [
    [{ HOLT_FOUNDERS: 'a:7000 b:7000' }, /expected 3 to 15 different servers/],
    [{ HOLT_FOUNDERS: 'a:7000 b:7000 a:7000' }, /expected 3 to 15 different servers/],
    [{ HOLT_FOUNDERS: 'a b c' }, /expected host:port/],
    [{ HOLT_JOIN: 'holt' }, /expected host:port/],
    [{ HOLT_JOIN: '' }, /needs join/],
    [{ HOLT_BUS_SECRET: '' }, /a bus secret/],
    [{ HOLT_FOUNDERS: '', HOLT_FOUNDING_PERMIT_FILE: 'permit' }, /needs the option founders/],
    [{ HOLT_FOUNDERS: '', HOLT_FOUNDING_FROM: 's3://a' }, /use `holt restore`/],
    [{ HOLT_FOUNDING_UNTIL: 'before:last' }, /need founding-from/],
    [{ HOLT_FOUNDING_KEY_FILE: 'key.txt' }, /need founding-from/],
    [{ HOLT_FOUNDING_FROM: 's3://user:secret@a' }, /without credentials/],
    [{ HOLT_FOUNDING_FROM: 's3://a', HOLT_FOUNDING_UNTIL: '10m' }, /takes no age/],
    [{ HOLT_FOUNDING_FROM: 's3://a', HOLT_FOUNDING_KEY_FILE: 'AGE-SECRET-KEY-1' }, /not the key/],
  ];
  for (const [change, message] of refusals) {
    it(`is refused with ${JSON.stringify(change)}`, () => {
      const options = resolveOptions({}, { ...variables, ...change });
      assert.throws(() => assertFounders(options), message);
    });
  }
});

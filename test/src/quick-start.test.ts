import assert from 'node:assert/strict';
import yargs from 'yargs';
import { startOptions } from '../../src/cli/index.js';
import { commandLineOptions } from '../../src/cli/server.js';
import { simpleOptions } from '../../src/quick-start.js';

describe('A simple command line', () => {
  it('gives the same values as yargs', () => {
    for (const value of ['007', 'true', 'help', '"quoted"', 'a=b', '* -::*', 'a.b']) {
      const words = ['start', '--port', value, '--log-level', value];
      const known = { ...commandLineOptions(), ...startOptions };
      const parsed = yargs(words).options(known).parseSync();
      const expected = { port: parsed.port, 'log-level': parsed['log-level'] };
      assert.deepEqual(simpleOptions(words), expected);
    }
    assert.deepEqual(simpleOptions(['server']), {});
  });

  for (const line of [
    'stop --dir a',
    'start --help',
    'start redis.conf',
    'start --new',
    'start --groups 2',
    'start --dir',
    'start --dir=a',
    'start --dir --port',
    'start --dir a --dir b',
    'server --port 1',
    'server --requirepass secret',
  ]) {
    it(`is not "${line}"`, () => assert.equal(simpleOptions(line.split(' ')), undefined));
  }
});

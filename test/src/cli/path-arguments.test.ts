import assert from 'node:assert/strict';
import { commandsOf } from '../../../src/cli/command-tree.js';
import { holtCommands } from '../../../src/cli/commands.js';
import { checkPathArguments } from '../../../src/cli/path-arguments.js';
import { UsageError } from '../../../src/tooling/exit.js';

describe('An argument that takes a path', () => {
  it('refuses addresses, without repeating their passwords', () => {
    for (const to of [
      'gs://bucket/today',
      's3://ada:secret@bucket/today',
      's3://bucket/today?key=secret',
      's3://bucket/a/../b',
      's3://bucket//b',
      's3://',
      's3:/bucket',
      's3:bucket/today',
      'HTTPS://ada:secret@example.org/x',
      'file:///backups',
      'nas:/backups',
      'ada@nas:backups',
      '127.0.0.1:6379',
      '[::1]:6379',
    ]) {
      assert.throws(
        () => checkPathArguments({ _: ['backup'], to }),
        (error) => error instanceof UsageError && !error.message.includes('secret'),
        to,
      );
    }
  });

  it('accepts local names with colons, and the addresses that an import takes', () => {
    for (const to of ['./s3://x', '/mnt/s3:/x', '2026-03-01T12:00:00Z', 'v1.2-12:30', 'a@b-9:30']) {
      assert.doesNotThrow(() => checkPathArguments({ _: ['backup'], to }), to);
    }
    const args = { _: ['import'], file: 'redis://host', to: '127.0.0.1:6379' };
    assert.doesNotThrow(() => checkPathArguments(args));
  });

  it('accepts a bucket only for backups and exports', () => {
    const check = (command: string, name: string) => () =>
      checkPathArguments({ _: [command], [name]: 's3://bucket/today' });
    assert.doesNotThrow(check('backup', 'to'));
    assert.doesNotThrow(check('restore', 'from'));
    assert.doesNotThrow(check('verify', 'dir'));
    assert.throws(check('restore', 'dir'), UsageError);
    assert.throws(check('import', 'file'), UsageError);
  });

  it('is checked in every command whose help describes one', () => {
    let count = 0;
    for (const { path, options, positionals } of commandsOf(holtCommands)) {
      if (path === 'start' || path === 'server') continue;
      for (const [name, { type, describe = '' }] of [...options, ...positionals]) {
        const isPath = /^(?!host:port).*(file|director|certificate)/i.test(describe);
        if (type !== 'string' || !isPath) continue;
        const args = { _: path.split(' '), [name]: ['local', 'gs://bucket'] };
        assert.throws(() => checkPathArguments(args), UsageError, `${path} --${name}`);
        count++;
      }
    }
    assert(count > 80, `${count}`);
  });
});

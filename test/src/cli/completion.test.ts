import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { commandsOf } from '../../../src/cli/command-tree.js';
import { holtCommands } from '../../../src/cli/commands.js';
import { completionScript } from '../../../src/cli/completion.js';

describe('Completion in bash', () => {
  const script = completionScript('bash', commandsOf(holtCommands));

  /** For the last word of the line. */
  function offered(line: string): string {
    const tab = `COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _holt; echo "\${COMPREPLY[*]}"`;
    const args = ['-c', `${script}${tab}`, 'bash', ...line.split(' ')];
    return execFileSync('bash', args, { encoding: 'utf8' }).trim();
  }

  it('offers commands and subcommands', () => {
    assert.equal(offered('holt st'), 'start stop status');
    assert.equal(offered('holt cluster --dir data add-'), 'add-group add-replica');
    assert.equal(offered('holt completion '), 'bash zsh fish');
  });

  it('offers the flags of a command and its parent, and the options of a server', () => {
    assert.equal(offered('holt cluster drain 2 --d'), '--dir --dry-run');
    assert.equal(offered('holt cluster rebalance --no'), '--no-wait');
    assert.equal(offered('holt start --backup-e'), '--backup-every --backup-encrypt-to');
  });

  it('offers fixed values, and leaves file names to the shell', () => {
    assert.equal(offered('holt export --for val'), 'valkey-9');
    assert.equal(offered('holt cluster --dir '), '');
  });
});

import assert from 'node:assert/strict';
import { decodeCommands } from '../../../sqlite-sm/index.js';
import { toShare } from '../../../src/frontend/shared-scripts.js';
import { encodeBatch } from '../../sqlite-sm/machine-fixture.js';

function chosen(commands: string[][]): string[] {
  const names = commands.map(([name]) => name!);
  const dataCommands = decodeCommands(encodeBatch(commands), 0, commands.length);
  return toShare({ names, dataCommands }).map(({ args }) => String(args[1]).trim());
}

describe('The scripts of a transaction that all groups get', () => {
  const scripts = (count: number, length = 0) =>
    Array.from({ length: count }, (_, at) => ['eval', `${at}`.padEnd(length), '0']);

  it('are the last 500 different ones, in their order among the other commands', () => {
    const again = Array(1000).fill(['eval_ro', '599', '0']);
    const all = chosen([['script|load', 'load'], ...scripts(600), ...again]);
    assert.deepEqual([all.length, all[0], all[1], all.at(-1)], [501, 'load', '100', '599']);
  });

  it('are none beside SCRIPT FLUSH', () => {
    assert.deepEqual(chosen([['script|flush', 'flush'], ...scripts(2)]), ['flush']);
  });

  it('are fewer when they are long, but at least the last', () => {
    assert.deepEqual(chosen(scripts(5, 600_000)), ['3', '4']);
    assert.deepEqual(chosen(scripts(2, 2_000_000)), ['1']);
  });
});

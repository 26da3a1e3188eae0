import assert from 'node:assert/strict';
import { pino } from 'pino';
import { logOfGroup } from '../../../../src/server/process/log.js';

describe('The log of a group', () => {
  function linesOf(write: (log: ReturnType<typeof logOfGroup>) => void): string[] {
    const lines: string[] = [];
    const output = { write: (line: string) => lines.push(line.trimEnd()) };
    write(logOfGroup(pino({ base: null, timestamp: false }, output), 0));
    return lines;
  }

  it('names its group in each line', () => {
    const lines = linesOf((log) => {
      log.info('started');
      log.info({ term: 2 }, 'elected');
    });
    assert.deepEqual(lines, [
      '{"level":30,"group":0,"msg":"started"}',
      '{"level":30,"group":0,"term":2,"msg":"elected"}',
    ]);
  });

  it('has the key once in a line about another group', () => {
    const lines = linesOf((log) => log.info({ group: 3 }, 'reconfiguring'));
    assert.deepEqual(lines, ['{"level":30,"group":3,"msg":"reconfiguring"}']);
  });

  it('keeps the message and the stack of an error', () => {
    const [line] = linesOf((log) => log.error({ err: new Error('no disk') }, 'failed'));
    const { group, err } = JSON.parse(line!);
    assert.deepEqual([group, err.message], [0, 'no disk']);
    assert.match(err.stack, /^Error: no disk\n/);
  });
});

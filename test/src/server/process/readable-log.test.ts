import assert from 'node:assert/strict';
import { stripVTControlCharacters } from 'node:util';
import { type Logger, pino } from 'pino';
import { hasColours, readableLine } from '../../../../src/server/process/readable-log.js';

/** Half past two in the afternoon, wherever the test runs. */
const time = new Date(2026, 0, 2, 14, 30, 5, 7).toISOString();

function shown(write: (log: Logger) => void, isColoured = false): string {
  let text = '';
  const options = { level: 'debug', base: null, timestamp: () => `,"time":"${time}"` };
  write(pino(options, { write: (json) => (text += readableLine(json, isColoured)) }));
  return text;
}

describe('The log at a terminal', () => {
  it('takes an error whose message has very many lines', () => {
    const err = new Error('a\n'.repeat(300_000));
    assert(shown((log) => log.error({ err }, 'failed')).split('\n').length > 300_000);
  });

  it('has time, level, text and fields', () => {
    const fields = {
      port: 7001,
      to: 'a:1',
      why: 'no room',
      none: '',
      ids: [1, 2],
      at: { a: null },
    };
    assert.equal(
      shown((log) => log.child({ group: 1 }).warn(fields, 'it is so')),
      '14:30:05.007 WARN  it is so  group=1 port=7001 to=a:1 why="no room" none="" ids=[1,2] ' +
        'at={"a":null}\n',
    );
    for (const level of ['debug', 'info', 'warn', 'error', 'fatal'] as const) {
      const line = shown((log) => log[level]('größer'));
      assert.equal(line, `14:30:05.007 ${level.toUpperCase().padEnd(5)} größer\n`);
    }
  });

  it('escapes what would steer the terminal, wherever it is', () => {
    const name = 'a\r\n\x1b[2J\x7f\x9b\u202e\u2028\u{e0041}';
    const safe = String.raw`a\r\n\u001b[2J\u007f\u009b\u202e\u2028\udb40\udc41`;
    assert.equal(
      shown((log) => log.info({ name, [name]: [name] }, name)),
      `14:30:05.007 INFO  ${safe}  name="${safe}" ${safe}=["${safe}"]\n`,
    );
  });

  it('shows a stack trace in indented lines, with its cause', () => {
    const cause = new Error('below');
    const err = Object.assign(new TypeError('one\ntwo\x9d', { cause }), { code: 'EIO' });
    const [first, ...trace] = shown((log) => log.fatal({ err }, 'ending'))
      .trimEnd()
      .split('\n');
    assert.equal(first, '14:30:05.007 FATAL ending  err={"code":"EIO"}');
    assert.deepEqual(trace.slice(0, 2), ['    TypeError: one', '    two\\u009d']);
    assert.match(trace[2]!, /^ {8}at .*readable-log\.test/);
    assert(trace.includes('    caused by: Error: below'));
    assert(trace.every((line) => line.startsWith('    ')));
  });

  it('says the same in colours, unless NO_COLOR is set or the terminal has none', () => {
    const write = (log: Logger): void => log.error({ group: 1 }, 'bad');
    assert(shown(write, true).includes('\x1b[31mERROR\x1b[0m'));
    assert.equal(stripVTControlCharacters(shown(write, true)), shown(write));
    const environments = [{}, { NO_COLOR: '' }, { NO_COLOR: '1' }, { TERM: 'dumb' }];
    assert.deepEqual(environments.map(hasColours), [true, true, false, false]);
  });
});

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { parseConfig, readConfigFile } from '../../../src/config/config-file.js';

function parsed(text: string): Record<string, string> {
  return Object.fromEntries(parseConfig(text, 'holt.conf'));
}

describe('Config file', () => {
  it('has an option a line, comments and blank lines', () => {
    const text = '# who\n\n  bind   10.0.0.1  \r\n\t# and how\nMaxClients 5';
    assert.deepEqual(parsed(text), { bind: '10.0.0.1', maxclients: '5' });
  });

  it('takes quotes as redis.conf does', () => {
    assert.deepEqual(parsed('requirepass "a b\\x21 # \\"c"'), { requirepass: 'a b! # "c' });
    assert.deepEqual(parsed("requirepass 'it\\'s'"), { requirepass: "it's" });
    assert.deepEqual(parsed('requirepass ""'), { requirepass: '' });
    assert.deepEqual(parsed('requirepass "größer"'), { requirepass: 'größer' });
  });

  it('takes several addresses without quotes', () => {
    assert.deepEqual(parsed('bind 127.0.0.1  -::1'), { bind: '127.0.0.1 -::1' });
    assert.deepEqual(parsed('bind "127.0.0.1 -::1"'), { bind: '127.0.0.1 -::1' });
  });

  it('is read as editors save it', () => {
    const text = '\uFEFFtimeout\t5  \t\r\n\tmaxclients  7\t\r\nmin-free-disk 1 GB \r\n\r\n';
    const expected = { timeout: '5', maxclients: '7', 'min-free-disk': '1 GB' };
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-config-'));
    const path = join(directory, 'holt.conf');
    try {
      for (const encoding of ['utf8', 'utf16le'] as const) {
        fs.writeFileSync(path, text, encoding);
        assert.deepEqual(Object.fromEntries(readConfigFile(path)), expected, encoding);
      }
    } finally {
      fs.rmSync(directory, { recursive: true });
    }
  });

  it('may have non-breaking spaces, which stay in passwords and in quotes', () => {
    const text =
      'timeout\u00a05\nmin-free-disk 1\u202fGB\nzone\u00a0"a\u00a0b"\nrequirepass a\u00a0b';
    assert.deepEqual(parsed(text), {
      timeout: '5',
      'min-free-disk': '1 GB',
      zone: 'a\u00a0b',
      requirepass: 'a\u00a0b',
    });
    assert.deepEqual(parsed('requirepass\u00a0pw\u00a0#\u00a0why'), { requirepass: 'pw' });
  });

  it('may have a comment after a value', () => {
    assert.deepEqual(parsed("timeout 300 # it's five minutes"), { timeout: '300' });
    for (const password of ['#', '#a', 'a#']) {
      assert.equal(parsed(`requirepass ${password} # why`).requirepass, password);
    }
  });

  it('may have CR line ends, also after a comment', () => {
    assert.deepEqual(parsed('# who\rrequirepass pw\r\rtimeout 5\r'), {
      requirepass: 'pw',
      timeout: '5',
    });
    assert.deepEqual(parsed('timeout 5\n# who\rrequirepass pw\r\n').requirepass, 'pw');
  });

  it('the last of two lines counts', () => {
    assert.deepEqual(parsed('timeout 1\ntimeout 2\n'), { timeout: '2' });
  });

  it('refuses what it does not know, with file and line', () => {
    const cases: [string, string][] = [
      ['timeout 1\nfoo bar\n', 'holt.conf:2: there is no option "foo"'],
      ['time-out 5', 'holt.conf:1: there is no option "time-out" (did you mean timeout?)'],
      ['config other.conf', 'holt.conf:1: there is no option "config"'],
      [
        'save 900 1',
        'holt.conf:1: there is no option "save", only in Redis. ' +
          'Snapshots are not in the format of Redis: see `snapshot-period-seconds`',
      ],
      [
        'tls-port 6380',
        'holt.conf:1: there is no option "tls-port", only in Redis. ' +
          'Every port takes clients with TLS, next to others or instead of them: ' +
          'see `tls`, where `required` stands for `port 0`',
      ],
      ['timeout', 'holt.conf:1: expected `timeout value`, quoted if it has spaces'],
      ['requirepass a b', 'holt.conf:1: expected `requirepass value`, quoted if it has spaces'],
      ['timeout 1 second', 'holt.conf:1: expected `timeout value`, quoted if it has spaces'],
      ['requirepass "gr\\xf6\\xdfer"', 'holt.conf:1: the line is not UTF-8'],
      ['\nrequirepass "a b', 'holt.conf:2: unbalanced quotes'],
    ];
    for (const [text, message] of cases) {
      assert.throws(() => parsed(text), { name: 'DirectoryError', message });
    }
  });

  it('a file that cannot be read is named', () => {
    assert.throws(() => readConfigFile('/nonexistent/holt.conf'), {
      message: /^Cannot read the config file "\/nonexistent\/holt.conf": ENOENT/,
    });
  });
});

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { chooseAddress } from '../../../src/cli/start/address.js';
import { readRedisConfig } from '../../../src/cli/start/redis-config.js';
import { readToken, tokenOf } from '../../../src/cli/start/secrets.js';

describe('A redis.conf', () => {
  let directory: string;
  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-conf-'));
  });
  afterEach(() => fs.rmSync(directory, { recursive: true }));

  function read(...lines: string[]) {
    const path = join(directory, 'redis.conf');
    fs.writeFileSync(path, [`dir ${directory}`, ...lines].join('\n'));
    const { values, summary } = readRedisConfig(path);
    return { values: Object.fromEntries(values), summary: summary.join('\n') };
  }

  it('becomes options, with paths relative to its dir', () => {
    const { values, summary } = read('PORT 7', 'loglevel warning', 'aclfile u.acl', 'databases 16');
    assert.deepEqual(values, {
      dir: join(directory, 'holt-data'),
      aclfile: join(directory, 'u.acl'),
      port: '7',
      'log-level': 'warn',
    });
    assert.equal(summary, '');
  });

  it('has one summary of what is ignored, and of data that is not loaded', () => {
    fs.writeFileSync(join(directory, 'old.rdb'), '');
    const { summary } = read('save 1 1', 'save 2 2', 'dbfilename old.rdb', 'daemonize yes');
    assert.match(summary, /ignored 2 settings.*\n.*:5: daemonize .*\n.*old\.rdb is not loaded/);
  });

  it('has all refused lines listed at once, without their secrets', () => {
    const lines = [
      'user ada on >hush',
      'rename-command CONFIG hush',
      'masterauth hush',
      'hide-user-data-from-log yes',
      'requirepas hush',
      'unixsocketperm 700',
      'tls-ca-cert-dir /a',
      'tls-dh-params-file a',
      'slaveof a 1',
      'maxmemory much',
      'databases 64',
      'include missing',
      'constructor 1',
      'tls-port 6380',
    ];
    assert.throws(
      () => read(...lines),
      ({ message }: Error) => {
        const numbers = [...message.matchAll(/conf:(\d+):/g)].map(([, line]) => Number(line) - 2);
        assert.deepEqual(numbers, [...lines.keys()]);
        return !message.includes('hush');
      },
    );
  });

  it('may have the default user as CONFIG REWRITE writes it', () => {
    const hash = createHash('sha256').update('pw').digest('hex');
    const passwordOf = (...lines: string[]) => read(...lines).values.requirepass;
    assert.equal(passwordOf('user default on nopass sanitize-payload ~* &* +@all'), undefined);
    assert.equal(passwordOf(`user default on #${hash} ~* &* alldbs +@all`, 'requirepass pw'), 'pw');
    assert.equal(passwordOf('user default on >pw allkeys allchannels allcommands'), 'pw');
    const { values, summary } = read('requirepass pw', 'user default on nopass ~* +@all');
    assert.equal(values.requirepass, 'pw');
    assert.match(summary, /:3: user has no effect: clients need the password/);
  });

  it('is refused when its default user has other rights or another password', () => {
    const hash = createHash('sha256').update('hush').digest('hex');
    for (const lines of [
      ['user default off nopass ~* &* +@all'],
      ['user default on ~* &* +@all'],
      ['user default on nopass ~* &* +@all -flushall'],
      ['user default on nopass ~a* &* +@all'],
      ['user default on nopass ~* resetchannels +@all'],
      ['user default on >hush >other ~* &* +@all'],
      ['user default on > ~* &* +@all'],
      [`user default on #${hash} ~* &* +@all`],
      [`user default on #${hash} ~* &* +@all`, 'requirepass other'],
      ['user default on >hush ~* &* +@all', 'requirepass other'],
      ['user ada on nopass ~* &* +@all'],
    ]) {
      const isRefusal = ({ message }: Error) => /:2: user: /.test(message) && !/hush/.test(message);
      assert.throws(() => read(...lines), isRefusal, lines[0]);
    }
  });

  it('may have obsolete directives, and limits at their defaults', () => {
    const { summary } = read(
      'list-max-ziplist-entries 512',
      'lua-replicate-commands yes',
      'sanitize-dump-payload yes',
      'tls-prefer-server-ciphers yes',
      'proto-max-bulk-len 512mb',
    );
    assert.match(summary, /ignored 4 settings.*\n.*:6: proto-max-bulk-len has no effect/);
    assert.throws(() => read('proto-max-bulk-len 1gb'), /the limit is always 64mb/);
  });

  it('announces the address that a node of a Redis Cluster announced', () => {
    const lines = [
      'cluster-announce-ip 10.0.0.1',
      'cluster-announce-hostname a.example',
      'cluster-announce-port 7000',
      'cluster-announce-tls-port 0',
      'cluster-announce-bus-port 17000',
    ];
    const announced = (...more: string[]) => {
      const { values } = read(...lines, ...more);
      return [values['announce-host'], values['announce-base-port']];
    };
    assert.deepEqual(announced(), [undefined, undefined]);
    assert.deepEqual(announced('cluster-enabled yes'), ['10.0.0.1', '7000']);
    const byName = announced('cluster-enabled yes', 'cluster-preferred-endpoint-type hostname');
    assert.deepEqual(byName, ['a.example', '7000']);
    assert.equal(read('availability-zone east').values.zone, 'east');
  });

  it('includes by patterns that match nothing, or match directories', () => {
    assert.match(read('include /missing/*.conf').summary, /:2: no file matches \/missing/);
    for (const name of ['a.d', 'b.d']) fs.mkdirSync(join(directory, name));
    fs.writeFileSync(join(directory, 'b.d', 'own.conf'), 'timeout 4');
    assert.equal(read('include */own.conf').values.timeout, '4');
  });

  it('requires TLS when Redis had no plain port', () => {
    const { port, tls } = read('tls-port 6380', 'port 0').values;
    assert.deepEqual([port, tls], ['6380', 'required']);
  });

  it('includes files in their order, but not itself', () => {
    fs.writeFileSync(join(directory, '1.inc'), 'timeout 1\nrequirepass pw');
    fs.writeFileSync(join(directory, '2.inc'), 'timeout 2');
    const { timeout, requirepass } = read('timeout 3', 'include *.inc').values;
    assert.deepEqual([timeout, requirepass], ['2', 'pw']);
    assert.throws(() => read('include *'), /includes itself/);
  });
});

describe('The address of `holt start`', () => {
  const local = { host: '127.0.0.1', basePort: 7000 };
  const remote = { host: '10.0.0.1', basePort: 7000 };
  for (const [hints, host, port] of [
    [{}, '127.0.0.1', 6379],
    [{ bind: '::1', port: '7' }, '::1', 7],
    [{ bind: '127.0.0.1 10.0.0.1' }, '10.0.0.1', 6379],
    [{ bind: '*', joinAs: 'a.example:7' }, 'a.example', 7],
    [{ known: remote }, '10.0.0.1', 7000],
    [{ known: remote, bind: '*' }, '10.0.0.1', 7000],
    [{ known: local, bind: '-::1 localhost' }, '127.0.0.1', 7000],
    [{ known: local, bind: '127.0.0.1 10.0.0.2' }, '10.0.0.2', 7000],
  ] as const) {
    it(`follows from ${JSON.stringify(hints)}`, async () => {
      assert.deepEqual(await chooseAddress(hints), { host, port });
    });
  }

  it('is refused when options contradict each other', async () => {
    await assert.rejects(chooseAddress({ port: '1', joinAs: 'a:2' }), /give only one/);
    const hints = { bind: '127.0.0.1', join: { host: '10.0.0.1', port: 1 } };
    await assert.rejects(chooseAddress(hints), /could not reach/);
  });
});

describe('A join token', () => {
  it('carries both secrets, and is refused when it is cut off', () => {
    const secrets = { busSecret: 'a"b', requirepass: 'pä ss' };
    const token = tokenOf(secrets);
    assert.deepEqual(readToken(`${token}\r\n`), secrets);
    for (let length = 0; length < token.length; length++) {
      assert.throws(() => readToken(token.slice(0, length)), /incomplete/);
    }
  });
});

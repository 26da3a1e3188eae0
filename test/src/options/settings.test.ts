// CONFIG GET and SET, with the texts of Redis 7.

import assert from 'node:assert/strict';
import { optionRows, type ServerOptions } from '../../../src/options/options.js';
import { redisParameters } from '../../../src/options/redis-parameters.js';
import {
  checkFor,
  type SettingCheck,
  Settings,
  type SettingsChange,
} from '../../../src/options/settings.js';
import { defaultOptions } from './default-options.js';

function settings(check?: SettingCheck): Settings {
  return new Settings(defaultOptions, check === undefined ? {} : { check });
}

const ofPort = { 'cluster-enabled': 'yes', port: '7001', replicaof: '127.0.0.1 7101' };

function got(patterns: readonly string[], from = settings()): Record<string, string> {
  const search = from.search(ofPort);
  for (const pattern of patterns) search.add(Buffer.from(pattern));
  return Object.fromEntries(search.found);
}

const failed = (name: string, reason: string) =>
  `ERR CONFIG SET failed (possibly related to argument '${name}') - ${reason}`;

describe('Settings', () => {
  it('match patterns with letters that the name lacks in a class', () => {
    for (const pattern of ['maxclient[sz9]', 'maxclient[^z]', 'm?xc\\lient*']) {
      assert.deepEqual(got([pattern]), { maxclients: '12000' });
    }
    assert.deepEqual(got(['maxclient*z', 'maxclient*9']), {});
  });

  it('show options and the parameters of Redis that tools ask for', () => {
    assert.deepEqual(got(['maxclients', 'save', 'appendonly', 'port', 'nosuch']), {
      maxclients: '12000',
      save: '',
      appendonly: 'yes',
      port: '7001',
    });
  });

  it('match patterns, each name once, and keep the case of a name that was asked for', () => {
    assert.deepEqual(got(['slowlog-*', '*LOWLOG-MAX-LEN']), {
      'slowlog-log-slower-than': '10000',
      'slowlog-max-len': '128',
    });
    assert.deepEqual(got(['TimeOut', 'timeout', 't[i]meout']), { TimeOut: '0' });
    const all = got(['*']);
    for (const [name, { isHidden }] of optionRows) {
      assert.equal(Object.hasOwn(all, name), isHidden !== true, name);
    }
  });

  it('are changed all together, and every change is told', () => {
    const changes: unknown[] = [];
    const publish = (change: SettingsChange): unknown => changes.push(changed.take(change));
    const changed: Settings = new Settings(defaultOptions, { publish });
    assert.equal(changed.set(['TIMEOUT', '5', 'slowlog-max-len', '7']), undefined);
    assert.deepEqual([changed.values.timeout, changed.values.slowlogMaxLen], [5, 7]);
    assert.deepEqual(got(['timeout'], changed), { timeout: '5' });
    assert.deepEqual(changes, [{ timeout: 5, slowlogMaxLen: 7 }]);
    assert.equal(defaultOptions.timeout, 0);
  });

  it('are refused with the texts of Redis, and then none is changed', () => {
    const immutable = "can't set immutable config";
    const unknown = (name: string) =>
      `ERR Unknown option or number of arguments for CONFIG SET - '${name}'`;
    const cases: [string[], string][] = [
      [['foo', 'bar'], unknown('foo')],
      [['timeout', '5', 'Foo', '1'], unknown('Foo')],
      [['bus-secret', 'x'], unknown('bus-secret')],
      [['dir', '/tmp'], failed('dir', `${immutable}: start the server with --dir`)],
      [['databases', '16'], failed('databases', immutable)],
      [['slaveof', 'a 1'], failed('slaveof', immutable)],
      [['timeout', 'x', 'databases', '6'], failed('databases', immutable)],
      [['log-level', 'info', 'LogLevel', 'notice'], failed('LogLevel', 'duplicate parameter')],
      [['timeout', '5', 'timeout', '6'], failed('timeout', 'duplicate parameter')],
      [
        ['timeout', '5', 'maxclients', 'abc'],
        failed('maxclients', "argument couldn't be parsed into an integer"),
      ],
      [['timeout', '-1'], failed('timeout', 'argument must be between 0 and 2147483647 inclusive')],
      [
        ['log-level', 'loud'],
        failed('log-level', 'argument(s) must be one of the following: debug, info, warn, error'),
      ],
    ];
    for (const [words, text] of cases) {
      const refusing = settings();
      assert.equal(refusing.set(words)?.text, text);
      assert.deepEqual(refusing.values, defaultOptions);
    }
  });

  it('of one port are published, and the same at all that take them', () => {
    const ports: Settings[] = [];
    const changes: unknown[] = [];
    const publish = (change: SettingsChange): void => {
      for (const [at, port] of ports.entries()) changes.push([at, port.take(change)]);
    };
    for (let at = 0; at < 3; at += 1) ports.push(new Settings(defaultOptions, { publish }));
    const words = ['timeout', '5', 'hash-max-ziplist-entries', '7', 'slowlog-max-len', '128'];
    assert.equal(ports[1]!.set(words), undefined);
    const expected = { timeout: '5', 'hash-max-listpack-entries': '7' };
    for (const port of ports) assert.deepEqual(got(Object.keys(expected), port), expected);
    const change = { timeout: 5, hashMaxListpackEntries: 7 };
    assert.deepEqual(changes, [
      [0, change],
      [1, change],
      [2, change],
    ]);
    // As a port that starts later is told, when it has heard of some already.
    const later = { ...defaultOptions, ...change, maxclients: 9 };
    assert.deepEqual(ports[0]!.take(later), { maxclients: 9 });
    assert.equal(ports[0]!.take(later), undefined);
  });

  it('take what tools set of Redis, and show it', () => {
    const words = [
      'hash-max-listpack-value',
      '1kb',
      'lua-time-limit',
      '100',
      'activerehashing',
      'NO',
    ];
    const changed = settings();
    assert.equal(changed.set(words), undefined);
    assert.deepEqual(got(['hash-max-*-value', 'lua-time-limit', 'busy-*', 'activere*'], changed), {
      'hash-max-listpack-value': '1024',
      'hash-max-ziplist-value': '1024',
      'lua-time-limit': '100',
      'busy-reply-threshold': '100',
      activerehashing: 'no',
    });
    assert.equal(
      changed.set(['hz', 'x'])?.text,
      failed('hz', "argument couldn't be parsed into an integer"),
    );
  });

  it('take values that are as they are here, and say why there are no others', () => {
    const all = got(['*']);
    for (const [name, { takes }] of redisParameters) {
      const refusal = settings().set([name, all[name]!]);
      assert.equal(refusal === undefined, takes !== 'nothing', `${name}: ${refusal?.text}`);
    }
    assert.match(settings().set(['appendonly', 'no'])!.text, /always "yes" here\. The Raft log/);
    assert.match(
      settings().set(['appendonly', 'maybe'])!.text,
      /must be one of the following: yes,/,
    );
  });

  it('have a limit for a cache, with the units and policies of Redis', () => {
    const changed = settings();
    const words = ['maxmemory', '100mb', 'maxmemory-policy', 'Allkeys-LRU', 'lfu-decay-time', '0'];
    assert.equal(changed.set(words), undefined);
    const { maxmemory, maxmemoryPolicy, lfuDecayTime } = changed.values;
    assert.deepEqual([maxmemory, maxmemoryPolicy, lfuDecayTime], [104_857_600, 'allkeys-lru', 0]);
    assert.equal(changed.set(['maxmemory', '1g']), undefined);
    assert.equal(changed.values.maxmemory, 1_000_000_000);
    assert.equal(
      changed.set(['maxmemory-samples', '0'])?.text,
      failed('maxmemory-samples', 'argument must be between 1 and 2147483647 inclusive'),
    );
    assert.match(changed.set(['maxmemory-policy', 'lru'])!.text, /following: volatile-lru, vol/);
  });

  it('have the level of the log in the words of Redis, too', () => {
    const changed = settings();
    assert.deepEqual(got(['log*level'], changed), { 'log-level': 'info', loglevel: 'notice' });
    assert.equal(changed.set(['loglevel', 'warning']), undefined);
    assert.deepEqual(got(['log*level'], changed), { 'log-level': 'warn', loglevel: 'warning' });
    assert.equal(
      changed.set(['loglevel', 'info'])?.text,
      failed(
        'loglevel',
        'argument(s) must be one of the following: debug, verbose, notice, warning',
      ),
    );
  });

  it('of a port are its own', () => {
    assert.deepEqual(got(['replicaof', 'slaveof', 'cluster-enabled']), {
      replicaof: '127.0.0.1 7101',
      slaveof: '127.0.0.1 7101',
      'cluster-enabled': 'yes',
    });
  });

  it('a change that this server must not have is refused', () => {
    const refusing = settings(({ requirepass }) =>
      requirepass === '' ? { option: 'requirepass', reason: 'needs a password' } : undefined,
    );
    assert.equal(
      refusing.set(['timeout', '5', 'requirepass', ''])?.text,
      "ERR CONFIG SET failed (possibly related to argument 'requirepass') - needs a password",
    );
    assert.equal(refusing.values.timeout, 0);
    assert.equal(refusing.set(['requirepass', 'secret']), undefined);
  });

  it('refuse options of TLS that do not fit to the present ones', () => {
    const at = (given: Partial<ServerOptions>): Settings =>
      new Settings({ ...defaultOptions, ...given }, { check: checkFor('127.0.0.1', 1000) });
    const refusal = (from: Settings, ...words: string[]): string | undefined =>
      from.set(words)?.text;
    assert.match(refusal(at({}), 'tls', 'required')!, /'tls'\) - `required` needs a certificate/);
    const certificate = {
      tlsCertFile: 'a.crt',
      tlsKeyFile: 'a.key',
      tlsAuthClients: 'no',
    } as const;
    const server = at(certificate);
    const wanted =
      /'tls-auth-clients'\) - `yes` needs the authorities of the clients' certificates/;
    assert.match(refusal(server, 'tls-auth-clients', 'yes')!, wanted);
    assert.equal(refusal(server, 'tls', 'off', 'tls-auth-clients', 'yes'), undefined);
    assert.match(refusal(server, 'tls', 'required')!, wanted);
    assert.equal(refusal(server, 'tls', 'required', 'tls-auth-clients', 'no'), undefined);
    const withoutUsers = /'tls-auth-clients-user'\) - `CN` needs certificates of clients/;
    assert.match(refusal(server, 'tls-auth-clients-user', 'CN')!, withoutUsers);
    assert.equal(
      refusal(at({ ...certificate, tlsCaCertFile: 'ca' }), 'tls-auth-clients', 'yes'),
      undefined,
    );
  });
});

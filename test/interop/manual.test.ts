// The examples of the README and the manual, run as they stand there. Every block for a shell or
// for Node.js is either followed here, or listed with the reason why it is not.

import assert from 'node:assert/strict';
import { start } from '../../src/testing/index.js';
import { blocksOf, exchangesOf, manualPages } from '../manual/examples.js';
import { Reader } from '../manual/reader.js';
import { eventually, pause } from './eventually.js';
import { runProgram } from './run-program.js';

/** By page: a text of each example that is not run here, and why. */
const notRun: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'README.md': {
    'npm ci': 'It installs and runs the tests. cluster-script.test.ts starts that cluster',
    'npm pack': 'install.test.ts runs it',
    'holt token': 'install.test.ts runs it',
    '--replace 1': 'install.test.ts runs it',
  },
  'docs/benchmarks.md': {
    'npm run load': 'It is a measurement of a minute',
    'npm run soak': 'It is a measurement of half an hour. .ci/long has a shorter one',
    'dist/bench/beyond-memory/main.js': 'It is a measurement of an hour',
  },
  'docs/clients.md': { sentinelPassword: 'It is a fragment. sentinel.test.ts has such clients' },
  'docs/cli.md': {
    'cluster init': 'new-cluster.test.ts runs it',
    '--join-as': 'new-cluster.test.ts runs it',
    'cluster create': 'new-cluster.test.ts runs it',
  },
  'docs/installing.md': {
    '--global': 'It changes the machine. install.test.ts installs into a project',
    'git+URL': 'It needs npm 12. install.test.ts installs from git',
    'node-gyp': 'It compiles SQLite for minutes',
    useradd: 'It changes the machine. install.test.ts installs a tarball',
    runuser: 'It needs the user of the service. starting.md has this command',
    systemctl: 'It changes the machine. systemd.test.ts checks the unit',
  },
  'docs/object-storage.md': {
    'before-upgrade': 'It needs a bucket. object-storage.test.ts has these commands',
    'age-keygen': 'It needs a bucket. object-storage.test.ts has these commands',
    'aws s3 sync': 'object-storage.test.ts runs it, with rclone for the download',
  },
  'docs/operations.md': {
    'leave-out': 'It needs a command that crashes its replicas',
    'free-slots': 'It needs a coordinator that is lost while it holds locks',
  },
  'docs/testing.md': { beforeAll: 'Jest is not a dependency' },
  'docs/tutorial.md': { 'npm pack': 'It changes the machine. install.test.ts installs a tarball' },
  'docs/zones.md': {
    '--zone': 'It needs several machines. zones.test.ts has this option',
    '--leader-zone': 'It needs several machines. zones.test.ts has this option',
  },
};

/** container.test.ts and recipes.test.ts cover these. */
const withOwnTest = ['docs/containers.md', 'docs/recipes.md'];

const stories: Readonly<Record<string, (reader: Reader) => Promise<void>>> = {
  async 'README.md'(reader) {
    await reader.type('holt start');
    assert.match(await reader.follow('holt import'), /\n1\nbook:7\n.*http:\/\/127/s);
  },

  async 'docs/archive.md'(reader) {
    const directory = { 's3://bucket/path': 'archive' };
    await reader.follow('holt start', directory);
    await eventually('the archive has its first base', async () =>
      /The archive reaches/.test(await reader.type('holt status')),
    );
    await reader.type('holt stop');
    await reader.follow('holt verify', directory);
    await reader.follow('holt restore', directory);
    assert.equal(await reader.type('ls restored'), 'server-1\nserver-2\nserver-3\n');
  },

  async 'docs/backup.md'(reader) {
    await reader.type(
      'holt init --dir new --server 10.0.0.2:6379 && mkdir data && mv new/server-1 data/server-2',
      'echo secret > password',
      'holt server --dir data/server-2 --requirepass-file password',
    );
    const client = 'REDISCLI_AUTH=secret redis-cli -h 10.0.0.2';
    await reader.type(`${client} MSET key value user:1 Ada`);
    await reader.follow('holt backup');
    await reader.follow('holt verify');
    await reader.follow('restore --from backups');
    await pause(1100);
    const until = new Date().toISOString();
    await pause(1100);
    await reader.type(`${client} FLUSHALL`, 'rm -r restored');
    await reader.follow('undo --from', { undo: 'undo --yes' });
    assert.equal(await reader.type(`${client} KEYS '*'`), 'user:1\n');
    await reader.follow('undo --until', { undo: 'undo --yes' });
    assert.equal(await reader.type(`${client} GET key`), 'value\n');
    await reader.follow('restore --connect', { '10m': '1s' });
    await reader.type('holt stop --dir data/server-2', 'rm -r restored');
    await reader.type('cp password data/server-2/');
    const restored = await reader.follow('--until', { '2026-03-01T11:59:00Z': until });
    assert.match(restored, /the password in "data\/server-2\/password" is not restored/);
    // Only a terminal can confirm.
    await reader.follow('holt recover', { recover: 'recover --yes' });
    await reader.follow('--backup-every', { '/mnt/backups': 'scheduled' });
    assert.equal(await reader.type('redis-cli CONFIG GET backup-every'), 'backup-every\n86400\n');
  },

  async 'docs/cli.md'(reader) {
    const output = await reader.follow('holt status');
    assert.match(output, /^cluster [\s\S]*\nready\nbacked up[\s\S]*has stopped/);
    await reader.type('holt stop');
    await reader.follow('holt init');
    await reader.follow('--bind 0.0.0.0');
  },

  async 'docs/cluster.md'(reader) {
    await reader.type('holt start');
    for (const host of [2, 3]) {
      await reader.type(`holt start --join 10.0.0.1:6379 --bind 10.0.0.${host} --dir data-${host}`);
    }
    await reader.follow('set-replicas');
    await reader.programs[2]!.prints(/tolerates 1 server failure/);
    await reader.follow('transfer-leader');
    await reader.programs[2]!.stop();
    await eventually('server 3 is down', async () =>
      /^3 +down/m.test(await reader.type('holt status')),
    );
    await reader.follow('--replace 3', {
      '…': '$(holt token)',
      '--replace 3': '--replace 3 --bind 10.0.0.3 --dir data-4',
    });
    const { output } = await reader.programs[3]!.prints(/tolerates 1 server failure/);
    // The ports of a test may be in the range of outgoing connections.
    const warnings = output.split('\n').filter((line) => line.startsWith('{"level":40'));
    assert.deepEqual(
      warnings.filter((line) => !line.includes('ip_local_port_range')),
      [],
    );
    await reader.follow('add-group');
  },

  async 'docs/export.md'(reader) {
    await reader.type('holt start --groups 2', 'redis-cli SET key value');
    await reader.follow('holt export');
    assert.equal(await reader.type('redis-cli -h OLD-HOST GET key'), 'value\n');
    await reader.follow('--rdb');
  },

  async 'docs/from-redis.md'(reader) {
    const old = 'redis-cli -h OLD-HOST';
    await reader.type('echo repl-diskless-sync-delay 0 > old.conf', 'redis-server ./old.conf');
    await reader.type('echo maxmemory 1gb > redis.conf', `${old} MSET user:1 ada user:2 bob`);
    await reader.follow('redis.conf', { '/etc/redis/': '' });
    for (const step of ['--check', '--follow', 'holt compare', 'holt cutover', 'holt failback']) {
      await reader.follow(step);
    }
    await reader.type('holt end-import --dir holt-data');
    // This server has neither a password nor TLS.
    await reader.follow('masterauth', { PASSWORD: "''", 'replication yes': 'replication no' });
    await eventually('Redis follows', async () =>
      (await reader.type(`${old} INFO replication`)).includes('master_link_status:up'),
    );
    assert.match(await reader.follow('WAIT-FOLLOWERS'), /^1\n/);
    for (const step of ['import redis://OLD-HOST:6379', '--repair', '--rdb', 'MIGRATE']) {
      await reader.type('redis-cli FLUSHALL');
      await reader.follow(step);
      assert.equal(await reader.type('redis-cli GET user:1'), 'ada\n', step);
    }
    await reader.type('holt stop', 'rm -r holt-data');
    await reader.follow('ACL LIST');
    await reader.follow('--exclude');
  },

  async 'docs/loading.md'(reader) {
    await reader.type('holt start');
    assert.match(await reader.follow('books.csv'), /has 2 documents\n1\nbook:007\n/);
    await reader.follow('--format csv');
    assert.match(await reader.type('cat books-export.csv'), /^key,.*\nbook:00/s);
    await reader.follow('--format jsonl');
    assert.equal(await reader.type('redis-cli -n 1 JSON.GET book:008 .year'), '1815\n');
  },

  async 'docs/monitoring.md'(reader) {
    await reader.type('holt start --http-port 8379', 'holt health --wait 1m');
    assert.equal(await reader.follow('holt health'), 'ready\nok\nready\n');
  },

  async 'docs/security.md'(reader) {
    await reader.follow('ca.key');
    reader.env.HOLT_REQUIREPASS = 'secret';
    const edits = { 'redis-cli': 'echo secret | redis-cli', '--askpass': '--askpass PING' };
    assert.match(await reader.follow('--askpass', edits), /PONG/);
    await reader.follow('app.key');
    assert.match(await reader.follow('encrypted-'), /^encrypted-\S{32}\n$/);
  },

  async 'docs/shell.md'(reader) {
    await reader.type('holt start');
    await reader.follow('greeting');
  },

  async 'docs/starting.md'(reader) {
    await reader.type('holt start');
    await reader.follow('--join');
    await reader.type('holt stop', 'holt health --live', 'holt stop --dir holt-data-6479');
  },

  async 'docs/testing.md'(reader) {
    await reader.follow('greeting');
    await reader.follow('holt.kill', {
      'const holt': "import { start } from 'holt';\nimport { Redis } from 'ioredis';\nconst holt",
      'restart(leader);': 'restart(leader);\nredis.disconnect();\nawait holt.stop();',
    });
  },

  async 'docs/threads.md'(reader) {
    await reader.follow('--threads');
  },

  async 'docs/tutorial.md'(reader) {
    for (const step of ['holt start', 'hello', 'holt import', 'JSON.GET', 'machines', 'JSON.SET']) {
      await reader.follow(step);
    }
    assert.match(await reader.type('holt console'), /http:\/\/127/);
    await reader.follow('kill -9');
    await eventually('the status names the dead server', async () =>
      /^1 +down/m.test(await reader.type('holt status')),
    );
    await reader.follow('holt status');
    await reader.programs[0]!.stop('SIGINT');
    await reader.type('holt start --servers 3');
    await reader.follow('still here');
    await reader.follow('FLUSHALL');
    // Only a terminal can confirm.
    assert.match(await reader.follow('holt history', { undo: 'undo --yes' }), /FLUSHALL/);
    await reader.follow('LIMIT 0 0');
    await reader.follow('holt stop');
  },
};

describe('The examples of', function () {
  this.timeout(180_000);

  for (const page of manualPages.filter((each) => !withOwnTest.includes(each))) {
    const blocks = blocksOf(page);
    if (blocks.some(({ language }) => /^(sh|console|js)$/.test(language))) {
      it(`${page} work in a shell`, async () => {
        const reader = await Reader.of(page);
        try {
          await stories[page]?.(reader);
          const left = reader.notRun(Object.keys(notRun[page] ?? {}));
          assert.deepEqual(left, [], 'Follow these examples, or list them in `notRun`');
        } finally {
          await reader.leave();
        }
      });
    }

    const sessions = blocks.filter(({ text }) => text.startsWith('> '));
    if (sessions.length === 0) continue;
    it(`${page} get the replies that they show`, async () => {
      const exchanges = sessions.flatMap((block) => exchangesOf(block, '> '));
      const lines = exchanges.map(([command]) => command);
      const holt = await start();
      try {
        const args = ['-p', String(holt.port)];
        const { stdout } = await runProgram('redis-cli', args, { input: `${lines.join('\n')}\n` });
        assert.equal(stdout.trimEnd(), exchanges.map(([, reply]) => reply).join('\n'));
      } finally {
        await holt.stop();
      }
    });
  }
});

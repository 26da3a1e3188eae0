// `holt cli` as a process: beside redis-cli, in pipes, and at a terminal.

import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { shellWord } from '../../src/tooling/shell-word.js';
import { makeCertificate } from '../certificates.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { runProgram } from './run-program.js';
import { StartedProgram } from './started-program.js';

const holt = [process.execPath, join(import.meta.dirname, '../../src/holt.cjs')];
const program = holt.map(shellWord).join(' ');
const cli = `${program} cli`;
const keys = { ctrlC: '\x03', ctrlD: '\x04', up: '\x1b[A' };

let cwd: string;
let env: NodeJS.ProcessEnv;
const servers: StartedProgram[] = [];
const terminals: Terminal[] = [];

/** `script` gives the program a pseudo-terminal. */
class Terminal {
  screen = '';
  readonly exited: Promise<unknown[]>;
  readonly child: ChildProcessWithoutNullStreams;
  #seen = 0;

  constructor(args = '') {
    const command = `stty cols 200 rows 40; exec ${cli} ${args}`;
    this.child = spawn('script', ['-qec', command, '/dev/null'], { cwd, env });
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.screen += text.replaceAll('\r', '');
    });
    this.exited = once(this.child, 'close');
    terminals.push(this);
  }

  /** Then waits for each text in turn. */
  async type(input: string, ...texts: string[]): Promise<void> {
    this.child.stdin.write(input);
    for (const text of texts) {
      await eventually(text, () => this.screen.includes(text, this.#seen)).catch(() =>
        assert.fail(`"${text}" is not in ${JSON.stringify(this.screen.slice(-1000))}`),
      );
      this.#seen = this.screen.indexOf(text, this.#seen) + text.length;
    }
  }

  enter(line: string, reply: string): Promise<void> {
    return this.type(`${line}\r`, '\n', reply, '> ');
  }
}

async function sh(line: string, input: string | Buffer = '', code = 0): Promise<string> {
  const result = await runProgram('sh', ['-ec', line], { cwd, environment: env, input });
  assert.equal(result.code, code, `${line}\n${result.stderr}${result.stdout}`);
  return result.stdout + result.stderr;
}

function startServer(...args: string[]): Promise<unknown> {
  servers.push(
    new StartedProgram([...holt, 'start', ...args, '--http-port', '0', '--threads', '1'], {
      cwd,
      env,
    }),
  );
  return servers.at(-1)!.prints(/is running as server/);
}

function inNewDirectory(): void {
  before(() => {
    cwd = fs.mkdtempSync(join(os.tmpdir(), 'holt-shell-'));
    env = { PATH: process.env.PATH, HOME: cwd, TERM: 'xterm' };
  });
  after(async () => {
    for (const { child } of terminals.splice(0)) child.kill('SIGKILL');
    await Promise.all(servers.splice(0).map((server) => server.stop()));
    fs.rmSync(cwd, { recursive: true, force: true });
  });
}

const allBytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
const comparedLines = String.raw`flushall
set bytes "${allBytes.toString('hex').replace(/../g, '\\x$&')}"
mset 'it\'s' "é \"b\"\n" empty ""

mget bytes "it's" empty nosuch
incrby big 9223372036854775807
rpush list 1 2 3 4 5 6 7 8 9 10 11
lrange list 0 -1
lrange nosuch 0 -1
blpop nosuch 0.01
hset hash a 1 b 2
hgetall hash
hgetall nosuch
sadd set a
smembers set
smembers nosuch
zadd zset 1.5 a inf b
zrange zset 0 -1 withscores
xadd stream 1-1 a b
xread streams stream 0
json.set doc $ '{"a":[1]}'
json.get doc
command docs set
command info get
eval "redis.setresp(3) return {true,false,{map={[1]={2}}}}" 0
info cluster
multi
incr hash
lrange list 0 -1
exec
nosuch "a"
select 1
dbsize
`;

describe('holt cli', function () {
  this.timeout(180_000);
  inNewDirectory();
  let port: number;

  before(async () => {
    port = (await freeBasePorts(1))[0]!;
    await sh('echo sesame > password');
    await startServer('--port', String(port), '--requirepass-file', 'password');
    await sh('cp password holt-data');
  });

  it('is named by holt start', () => servers[0]!.prints(/Shell +holt cli --password-file FILE\n/));

  for (const flags of ['', '--no-raw', '--json', '-3 --raw', '-3 --no-raw']) {
    const mark = flags === '' ? '' : ' [slow]';
    it(`prints the bytes that redis-cli prints, with "${flags}"${mark}`, async () => {
      await sh(`REDISCLI_AUTH=sesame redis-cli -p ${port} ${flags} > theirs`, comparedLines);
      await sh(`${cli} ${flags} > ours`, comparedLines, 1);
      const read = (name: string) => fs.readFileSync(join(cwd, name), 'latin1');
      assert.match(read('theirs'), /9223372036854775807/);
      // redis-cli adds the duration of a slow command.
      assert.equal(read('ours'), read('theirs').replace(/^\(\d+\.\d\ds\)\n/gm, ''));
    });
  }

  it('has completion, help, indented JSON, subscriptions and a history at a terminal', async () => {
    const terminal = new Terminal();
    await terminal.type('', `127.0.0.1:${port}> `);
    await terminal.enter(`json.set book $ '{"title":"Émile"}'`, 'OK');
    await terminal.type('json.ge', 'json.ge');
    await terminal.type('\t', 't ');
    await terminal.enter('book', '{\n  "title": "Émile"\n}');
    await terminal.enter('help del', 'DEL key [key ...]');
    await terminal.enter('get "a', 'a quote is not closed');
    await terminal.enter(`flushall${keys.ctrlC}select 3`, 'OK');
    await terminal.type('subscribe news\r', '(integer) 1');
    await sh(`${cli} publish news hello`);
    await terminal.type('', '3) "hello"');
    await terminal.type(keys.ctrlC, '[3]> ');
    await terminal.enter('client info', 'db=3');
    await terminal.type('blpop queue 0\rflushall\r', 'flushall\n');
    await terminal.type(keys.ctrlC, 'skipped the next line', 'interrupted', '> ');
    await terminal.enter('echo last', '"last"');
    await terminal.enter('auth sesame', 'OK');
    await terminal.enter(keys.up, '"last"');
    await terminal.type(keys.ctrlD);
    assert.deepEqual(await terminal.exited, [0, null]);
    assert.doesNotMatch(await sh('cat .holt_history'), /sesame/);
    assert.equal(fs.statSync(join(cwd, '.holt_history')).mode & 0o777, 0o600);

    const next = new Terminal(`--connect 127.0.0.1:${port}`);
    await next.type('', '> ');
    await next.enter('auth sesame', 'OK');
    await next.enter(keys.up, '"last"');
    await next.enter('help @json', 'JSON.GET key');
    await next.enter('exists book', '(integer) 1');
    await next.type('exit\r');
    assert.deepEqual(await next.exited, [0, null]);
  });

  it('says what is wrong, with an exit code [slow]', async () => {
    assert.equal(await sh(`${cli} -n 2 echo --help`), '--help\n');
    assert.match(await sh(`${cli} --help`), /holt cli \[command.*--no-raw/s);
    assert.match(await sh(`${cli} get`, '', 1), /^ERR wrong number/);
    assert.match(await sh(`${cli} -p 1`, '', 2), /--connect/);
    assert.match(await sh(`${cli} --connect 127.0.0.1:${port} ping`, '', 1), /--password-file/);
    assert.match(await sh(`HOLT_REQUIREPASS=no ${cli} ping`, '', 1), /^holt: WRONGPASS/);
    assert.match(await sh(`${cli} ping > /dev/full`, '', 1), /^holt: ENOSPC.*\n$/);
    assert.match(await sh(cli, '\ufeffping\r\nget "a\nping', 1), /^PONG\nholt: stopped at line 2/);
    await sh(`${cli} acl setuser ada on '>pw' '~a:*' +get`);
    assert.match(
      await sh(`HOLT_REQUIREPASS=pw ${cli} --user ada`, 'get a:1\nget b', 1),
      /^\nNOPERM/,
    );
  });

  it('sends no escape sequence to a terminal, in any format [slow]', async () => {
    const script = `'return {ARGV[1], {ok=ARGV[1]}, {err=ARGV[1]}}'`;
    for (const flags of ['', '--raw', '--json']) {
      const terminal = new Terminal(`${flags} eval ${script} 0 '\x1b]0;title\x07\x9b2J\u202e'`);
      await terminal.exited;
      assert.equal(terminal.screen.match(/title/g)?.length, 3, terminal.screen);
      assert.match(terminal.screen, /^[ -~\n]+$/);
    }
  });

  it('stores and prints a value of 64 MiB [slow]', async () => {
    fs.writeFileSync(join(cwd, 'value'), randomBytes(64 * 2 ** 20));
    assert.match(await sh(`${cli} -x set large < value`, '', 1), /at most 64 MiB/);
    await sh(
      `head -c -100 value | ${cli} -x set large; tail -c 100 value | ${cli} -x append large`,
    );
    await sh(`echo >> value; ${cli} get large | cmp - value`);
    assert.equal(await sh(`${cli} --json get large | head -c 1`), '"');
    const terminal = new Terminal();
    await terminal.type('', '> ');
    await terminal.enter('get large', 'of 67108864 bytes shown');
    const uncut = new Terminal('--no-raw');
    await uncut.type('', '> ');
    await uncut.type('get large\r', '\\x00');
    await uncut.type(keys.ctrlC, `${port}> `);
    assert(uncut.screen.length < 64 * 2 ** 20);
  });
});

describe('holt cli with three servers and TLS [slow]', function () {
  this.timeout(180_000);
  inNewDirectory();

  it('continues at another server when its own is killed', async () => {
    const addresses = (await freeBasePorts(3)).map((port) => `127.0.0.1:${port}`);
    const { cert, key } = makeCertificate(cwd, 'server', { name: 'server' });
    env = {
      ...env,
      HOLT_TLS: 'required',
      HOLT_TLS_CERT_FILE: cert,
      HOLT_TLS_KEY_FILE: key,
      HOLT_TLS_CA_CERT_FILE: cert,
    };
    await sh(`${program} init --dir holt-cluster --server ${addresses.join(' ')}`);
    await Promise.all([1, 2, 3].map((each) => startServer('--dir', `holt-cluster/server-${each}`)));
    const untilLed = () => eventually('there is a leader', () => sh(`${cli} set probe 1`));
    await untilLed();
    const [idle, blocked, subscriber] = [
      new Terminal('-n 2'),
      new Terminal(),
      new Terminal('subscribe news'),
    ];
    await idle.type('', `${addresses[0]}[2]> `);
    await idle.enter('incr count', '(integer) 1');
    await blocked.type('', '> ');
    await blocked.type('blpop queue 0\r');
    await eventually('it blocks', async () => /cmd=blpop/.test(await sh(`${cli} client list`)));
    await subscriber.type('', '(integer) 1');

    await servers[0]!.stop();
    await blocked.type('', 'was not sent again', '> ');
    await subscriber.type('', 'Messages are missed', 'reconnected', '(integer) 1');
    await untilLed();
    await idle.type('incr count\r', `reconnected to ${addresses[1]}`, '(integer) 2', '[2]> ');
    await blocked.enter('publish news again', '(integer)');
    await subscriber.type('', '"again"');

    // An operator needs the shell most when the majority is lost.
    await servers[1]!.stop();
    // A command that is typed before the shell has seen the end of its connection is not repeated.
    const sockets = `ss -Htn state established state close-wait dst ${addresses[1]}`;
    await eventually(
      'the shells have closed their sockets',
      async () => (await sh(sockets)) === '',
    );
    await idle.type('info server\r', `reconnected to ${addresses[2]}`, 'redis_version');
  });
});

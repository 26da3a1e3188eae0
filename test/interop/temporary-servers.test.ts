import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { start } from '../../src/testing/index.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

const library = new URL('../../src/testing/index.js', import.meta.url);

async function increment(url: string): Promise<number> {
  const client = new Redis(url);
  return client.incr('count').finally(() => client.disconnect());
}

describe('start()', () => {
  it('gives each caller a server of its own, with its options', async () => {
    const all = await Promise.all([start(), start({ options: { requirepass: 'p@ss' } })]);
    try {
      assert.deepEqual(await Promise.all(all.map(({ url }) => increment(url))), [1, 1]);
      const client = await RespConnection.open(all[1].port);
      assert.match(String(await client.call('GET', 'count')), /^-NOAUTH/);
    } finally {
      await Promise.all(all.map(({ stop }) => stop()));
    }
    await assert.rejects(RespConnection.open(all[0].port), /ECONNREFUSED/);
    await assert.rejects(all[0].restart(1), /was stopped/);
  });

  it('fails over when the leader is killed', async () => {
    const holt = await start({ servers: 3 });
    try {
      assert.equal(await increment(holt.url), 1);
      const old = await holt.leader();
      await holt.kill(old);
      assert.equal(await increment(holt.servers[(await holt.leader()) - 1]!.url), 2);
      await holt.restart(old);
      assert.equal(await increment(holt.servers[old - 1]!.url), 3);
      await assert.rejects(holt.kill(4), /from 1 to 3/);
    } finally {
      await holt.stop();
    }
  });

  it('is loaded, like the libraries, where `require` takes only CommonJS, as in Jest', async () => {
    const program = `
      const { encodeReply } = require('holt/resp');
      const { keySlot } = require('holt/sqlite-sm');
      const { openRaft } = require('holt/raft');
      require('holt').start().then(async (holt) => {
        const reply = String(encodeReply(await holt.leader(), 2)).trim();
        console.log('%s %d %s', reply, keySlot(Buffer.from('foo')), typeof openRaft);
        await holt.stop();
      });`;
    const args = ['--no-experimental-require-module', '-e', program];
    const cwd = join(import.meta.dirname, '../../..');
    const { stdout, stderr } = await runProgram(process.execPath, args, { cwd });
    assert.equal(stdout, ':1 12182 function\n', stderr);
  });

  it('explains wrong options', async () => {
    await assert.rejects(start({ servers: 0 }), /servers is 0/);
    await assert.rejects(start({ options: { maxmemroy: 1 } }), /no option "maxmemroy".*maxmemory/);
  });

  for (const [how, last, code] of [
    ['is killed', 'process.kill(process.pid, 9)', undefined],
    ['forgets to stop it', '', 0],
  ] as const) {
    it(`is quiet, and leaves nothing behind when the test ${how}`, async () => {
      const TMPDIR = fs.mkdtempSync(join(os.tmpdir(), 'holt-start-'));
      const script = `import('${library}').then(({ start }) => start()).then(({ port }) => {
        fs.writeSync(1, port + ' ' + fs.readdirSync(os.tmpdir()).length);
        ${last}
      })`;
      try {
        const environment = { ...process.env, TMPDIR };
        const result = await runProgram(process.execPath, ['-e', script], { environment });
        assert.deepEqual([result.code, result.stderr], [code, '']);
        assert.match(result.stdout, /^\d+ 1$/);
        await eventually('its files are gone', () => fs.readdirSync(TMPDIR).length === 0);
        await assert.rejects(RespConnection.open(parseInt(result.stdout, 10)), /ECONNREFUSED/);
      } finally {
        fs.rmSync(TMPDIR, { recursive: true });
      }
    });
  }
});

// The Bayes classifier of rspamd. One instance learns in Holt, and another the same mails in Redis.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { SeededRandom } from '../../sqlite-sm/machine-fixture.js';
import { eventually } from '../eventually.js';
import { RedisOracle } from '../redis-oracle.js';
import { StartedProgram } from '../started-program.js';
import { runScenario } from './scenario.js';

/** It has none of the modules that use the network, and the timeout that the manual asks for. */
function configuration(directory: string, port: number, store: string): string {
  return `
options { pidfile = "${directory}/pid"; url_tld = "${directory}/tlds"; disable_hyperscan = true;
  dns { nameserver = ["127.0.0.1"]; } task_timeout = 60s; words_decay = 100000; }
logging { type = "console"; level = "warning"; }
actions { reject = 15; }
redis { servers = "${store}"; timeout = 7s; }
classifier "bayes" {
  tokenizer { name = "osb"; } cache { } backend = "redis"; new_schema = true;
  min_tokens = 11; min_learns = 5;
  statfile { symbol = "BAYES_HAM"; spam = false; }
  statfile { symbol = "BAYES_SPAM"; spam = true; }
}
group "statistics" { symbols { "BAYES_SPAM" { weight = 5; } "BAYES_HAM" { weight = -3; } } }
worker "controller" { bind_socket = "127.0.0.1:${port}"; secure_ip = "127.0.0.1"; count = 1; }
`;
}

async function startRspamd(directory: string, port: number, store: string) {
  fs.mkdirSync(directory);
  // The full list of domains takes long to compile.
  fs.writeFileSync(join(directory, 'tlds'), 'com\norg\n');
  fs.writeFileSync(join(directory, 'rspamd.conf'), configuration(directory, port, store));
  const folders = ['DBDIR', 'RUNDIR', 'LOGDIR'].map((name) => `--var=${name}=${directory}`);
  const program = new StartedProgram(
    ['rspamd', '--no-fork', '--insecure', `--config=${directory}/rspamd.conf`, ...folders],
    { cwd: directory },
  );
  await eventually('rspamd listens', async () => {
    return (await fetch(`http://127.0.0.1:${port}/ping`)).ok;
  }).catch((cause) => assert.fail(`${cause}\n${program.output}`));
  return async (path: string, mail: string) => {
    const response = await fetch(`http://127.0.0.1:${port}/${path}`, {
      method: 'POST',
      body: mail,
    });
    const text = await response.text();
    assert.equal(response.status, 200, `${path}: ${text}\n${program.output}`);
    return JSON.parse(text) as { symbols: Record<string, { options: string[] }> };
  };
}

const random = new SeededRandom(1);
let mailCount = 0;

/** `spamShare` of its words are from the vocabulary of spam. */
function makeMail(wordCount: number, spamShare: number): string {
  const words = Array.from({ length: wordCount }, (_, at) => {
    const stem = random.below(100) < 100 * spamShare ? 'offer' : 'meeting';
    const ending = [...random.below(wordCount < 1000 ? 12 : 5000).toString(26)].map((digit) =>
      String.fromCharCode(97 + Number.parseInt(digit, 26)),
    );
    return `${stem}x${ending.join('')}${at % 10 === 9 ? '\r\n' : ' '}`;
  });
  mailCount += 1;
  const head = `From: a@example.com\r\nTo: b@example.org\r\nMessage-ID: <${mailCount}@example.com>`;
  return `${head}\r\nSubject: mail\r\n\r\n${words.join('')}\r\n`;
}

await runScenario(async ({ cluster, server, killLeader }) => {
  const redis = await RedisOracle.start([], 'Redis 8.8');
  const [withHolt, withRedis] = await Promise.all([
    startRspamd(join(cluster.directory, 'with-holt'), 11_334, server.baseAddress),
    startRspamd(join(cluster.directory, 'with-redis'), 11_434, `127.0.0.1:${redis.port}`),
  ]);
  for (let at = 0; at < 40; at++) {
    if (at === 20) await killLeader();
    const isSpam = at % 2 === 0;
    // The long mail is a transaction of tens of thousands of commands.
    const mail = makeMail(at === 30 ? 20_000 : 100, isSpam ? 0.9 : 0.1);
    for (const ask of [withHolt, withRedis]) await ask(isSpam ? 'learnspam' : 'learnham', mail);
  }
  const verdicts = new Set<string>();
  for (const spamShare of [0, 0.1, 0.3, 0.5, 0.7, 0.9, 1]) {
    const mail = makeMail(60, spamShare);
    const { symbols } = await withHolt('checkv2', mail);
    assert.deepEqual(symbols, (await withRedis('checkv2', mail)).symbols);
    for (const name of Object.keys(symbols)) verdicts.add(name);
  }
  assert.deepEqual([...verdicts].sort(), ['BAYES_HAM', 'BAYES_SPAM']);
  const keyCount = await (await redis.connect()).call('DBSIZE');
  assert.equal(await (await cluster.leader()).call('DBSIZE'), keyCount);
  assert(Number(keyCount) > 20_000, `${keyCount} keys`);
  await redis.stop();
});

// The commands of the README on three machines, with an installed package, while a client writes.
// install.test.ts starts this in an enclosure.
//
//   node readme-machines.js PROJECT namespaces|loopback

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { HostNetwork } from '../../bench/hosts/network.js';
import { eventually, pause } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';
import { StartedProgram } from './started-program.js';

const [project, kind] = process.argv.slice(2) as [string, string];
const network = kind === 'namespaces' ? new HostNetwork() : undefined;
const subnet = network ? '10.77.0.' : '127.0.0.1';
const [port] = network ? [6379] : await freeBasePorts(1);
const readme = fs.readFileSync(join(project, 'node_modules/holt/README.md'), 'utf8');
const commands = [...readme.matchAll(/^(?:HOLT_TOKEN=… )?holt (?:start|token)[^#\n]*/gm)].map(
  ([line]) => line.trim(),
);
assert.equal(commands.length, 6, commands.join('\n'));

const home = (machine: number) => join(project, `machine-${machine}`);
const prefixes = new Map<number, readonly string[]>();
for (const machine of [1, 2, 3]) {
  fs.mkdirSync(home(machine));
  prefixes.set(machine, network?.add(machine).prefix ?? []);
}
const started: StartedProgram[] = [];
process.on('exit', () => {
  for (const program of started) program.stop();
});
let token = '';

function type(machine: number, text: string): StartedProgram {
  let line = text.replace('…', token).replaceAll('10.0.0.', subnet).replace('6379', `${port}`);
  if (!network && line.includes('holt start')) line += ` --port ${port} --dir holt-data`;
  if (!network && line.includes('--join')) line += ` --bind ${subnet}${machine}`;
  const env = { ...process.env, PATH: `${join(project, 'node_modules/.bin')}:${process.env.PATH}` };
  const command = [...prefixes.get(machine)!, 'sh', '-c', line];
  started.push(new StartedProgram(command, { cwd: home(machine), env }));
  return started.at(-1)!;
}

async function connect(machine: number): Promise<RespConnection> {
  const client = await RespConnection.open(port!, `${subnet}${machine}`);
  if (network) assert.equal(await client.call('AUTH', password), 'OK');
  return client;
}

const acknowledged = ['first'];
let target: number | undefined = 1;

async function writeUntilDone(): Promise<void> {
  for (let count = 0; target !== undefined;) {
    const machine: number = target;
    const client = await connect(machine);
    for (; target === machine; await pause(2)) {
      const key = `key:${count++}`;
      const reply = await client.call('SET', key, key).catch(() => 'lost connection');
      if (reply === 'OK') acknowledged.push(key);
    }
    client.close();
  }
}

async function moreWrites(): Promise<void> {
  const wanted = acknowledged.length + 20;
  await eventually('writes are acknowledged', () => acknowledged.length >= wanted);
}

const single = await type(1, commands[0]!).prints(/is running/);
await type(1, 'redis-cli -p 6379 set first first').prints(/^OK/);
await single.stop('SIGINT');
const first = await type(1, commands[1]!).prints(/is running/);
const password = network ? fs.readFileSync(join(home(1), 'holt-data/password'), 'utf8').trim() : '';
token = (await type(1, commands[2]!).prints(/^holt-.*\n/)).output.trim();
const writing = writeUntilDone();
await moreWrites();
if (network) {
  await type(2, 'holt start --join 10.0.0.1:6379').prints(/bus secret.* and its password.*TOKEN/);
}
const second = type(2, commands[3]!);
const third = type(3, commands[4]!);
for (const server of [second, third]) await server.prints(/tolerates 1 server failure/);

target = 2;
await first.stop();
fs.rmSync(join(home(1), 'holt-data'), { recursive: true });
if (network) await type(1, commands[1]!).prints(/holds no server\. Add --new/);
await type(1, `${commands[1]} --new`).prints(/Not creating a second cluster/);
await moreWrites();
await type(1, commands[5]!).prints(/running as server 4[\s\S]*tolerates 1 server failure/);

// From here on there is no majority without the replacement.
await third.stop();
await moreWrites();
target = undefined;
await writing;
const reader = await connect(1);
assert.deepEqual(await reader.call('MGET', ...acknowledged), acknowledged);
process.stdout.write(`${acknowledged.length} acknowledged writes are there\n`);
process.exit(0);

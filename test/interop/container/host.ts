// What a container engine does: a bridge, a name server, volumes, and processes in namespaces.
//
//   clients, name server ── bridge0 (10.78.0.254) ─┬─ eth0 of a container, 10.78.0.N
//                                                  └─ …
//
// It changes mounts and the network, so it runs only in an enclosure (bench/hosts/enclosure.ts).

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import dgram from 'node:dgram';
import dns from 'node:dns/promises';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { eventually } from '../eventually.js';
import { type ProgramResult, runProgram } from '../run-program.js';
import { readConfig } from './containerfile.js';
import { imagePath } from './image.js';

const ownAddress = '10.78.0.254';
/** That of a name server which takes questions and never answers. */
const silentAddress = '10.78.0.253';
const config = readConfig();

/** As process 1 of a new container. The arguments: image, volume, Host's, name, command. */
const enterImage = (mounts: readonly Mount[]): string => `
set -e
root=$1 volume=$2 host=$3
hostname "$4"
shift 4
mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
mount -t sysfs -o ro sysfs "$root/sys"
mount --bind /dev/null "$root/dev/null"
mount --bind /dev/urandom "$root/dev/urandom"
mount --bind "$host/resolv.conf" "$root/etc/resolv.conf"
mount --bind "$volume" "$root${config.volume}"
mount --bind -o ro "$host/secrets" "$root/run/secrets"
${mounts.map(mountCommand).join('\n')}
mount -o remount,bind,ro "$root"
exec chroot "$root" "$@"
`;

function mountCommand({ source, target, isReadOnly }: Mount): string {
  const path = `"$root${target}"`;
  return `mkdir -p ${path} && mount --bind -o ${isReadOnly ? 'ro' : 'rw'} "${source}" ${path}`;
}

export class Host {
  readonly #root: string;
  readonly #directory: string;
  readonly #nameServer: ChildProcess;
  readonly #silentNameServer = dgram.createSocket('udp4').bind(53, silentAddress);
  #startCount = 0;

  /** `root` is that of the image. Volumes and other files are made in `directory`. */
  static async create(root: string, directory: string): Promise<Host> {
    assert.deepEqual(os.networkInterfaces(), {}, 'This is not a network of its own');
    for (const path of [join(root, 'run/secrets'), join(directory, 'secrets')])
      fs.mkdirSync(path, { recursive: true });
    fs.writeFileSync(join(directory, 'resolv.conf'), `nameserver ${ownAddress}\n`);
    fs.writeFileSync(join(directory, 'names'), '');
    fs.copyFileSync(join(directory, 'resolv.conf'), join(directory, 'clients.conf'));
    await run(`mount --bind ${directory}/clients.conf /etc/resolv.conf`);
    await run('mount -t tmpfs tmpfs /run');
    await run('ip link set lo up');
    await run('ip link add bridge0 address 02:00:00:00:00:fe up type bridge');
    await run(`ip addr add ${ownAddress}/24 dev bridge0`);
    await run(`ip addr add ${silentAddress}/24 dev bridge0`);
    return new Host(root, directory);
  }

  private constructor(root: string, directory: string) {
    this.#root = root;
    this.#directory = directory;
    const args = ['--no-daemon', '--conf-file=', '--no-resolv', '--no-hosts', '--local=/#/'];
    args.push('--bind-interfaces', `--listen-address=${ownAddress}`);
    this.#nameServer = spawn('dnsmasq', [...args, `--addn-hosts=${directory}/names`], {
      stdio: 'ignore',
    });
  }

  stop(): void {
    this.#nameServer.kill();
    this.#silentNameServer.close();
  }

  /** Whether containers first ask a name server that does not answer, and wait for it. */
  setSlowNames(areSlow: boolean): void {
    const addresses = areSlow ? [silentAddress, ownAddress] : [ownAddress];
    const lines = addresses.map((address) => `nameserver ${address}\n`);
    fs.writeFileSync(join(this.#directory, 'resolv.conf'), lines.join(''));
  }

  /** Returns its path in containers. */
  addSecret(name: string, text: string): string {
    fs.writeFileSync(join(this.#directory, 'secrets', name), `${text}\n`);
    return `/run/secrets/${name}`;
  }

  /** Replaces all that the name server knows. */
  async setNames(records: readonly (readonly [name: string, address: string])[]): Promise<void> {
    const resolver = new dns.Resolver({ timeout: 500 });
    resolver.setServers([ownAddress]);
    const isKnown = (name: string) => resolver.resolve4(name).then(Boolean);
    // Until it answers, SIGHUP would end it.
    await eventually('the name server runs', () =>
      isKnown('none.test').catch(({ code }) => code === 'ENOTFOUND'),
    );
    const mark = `mark-${process.hrtime.bigint()}.test`;
    const lines = [...records, [mark, ownAddress]].map(([name, address]) => `${address} ${name}\n`);
    fs.writeFileSync(join(this.#directory, 'names'), lines.join(''));
    this.#nameServer.kill('SIGHUP');
    await eventually('the name server knows the names', () => isKnown(mark));
  }

  /** With the owner that the image gives it, and what a new file system has. */
  newVolume(): string {
    const volume = fs.mkdtempSync(join(this.#directory, 'volume-'));
    const { uid, gid, mode } = fs.statSync(join(this.#root, config.volume));
    fs.chownSync(volume, uid, gid);
    fs.chmodSync(volume, mode);
    fs.mkdirSync(join(volume, 'lost+found'), { mode: 0o700 });
    return volume;
  }

  /** Starts a server. */
  async start(options: ContainerOptions): Promise<Container> {
    const container = await this.launch(options);
    await eventually('Holt runs in the container', () =>
      /^\S*node\0/.test(container.read('cmdline')),
    );
    return container;
  }

  async launch(options: ContainerOptions): Promise<Container> {
    const { entrypoint = config.entrypoint, command = config.command, mounts = [] } = options;
    this.#startCount += 1;
    const link = `link${this.#startCount}`;
    await run(`ip netns add ${link}`);
    await run(`ip link add ${link} master bridge0 up type veth peer name eth0 netns ${link}`);
    await run(`ip netns exec ${link} sh -c 'echo 1 > /proc/sys/net/ipv4/conf/eth0/arp_notify'`);
    await run(`ip -n ${link} addr add ${options.address}/24 dev eth0`);
    await run(`ip -n ${link} link set eth0 up && ip -n ${link} link set lo up`);
    const paths = [this.#root, options.volume, this.#directory];
    const child = spawn('nsenter', [
      `--net=/run/netns/${link}`,
      'unshare',
      '--mount',
      '--uts',
      '--pid',
      '--fork',
      'sh',
      '-c',
      enterImage(mounts),
      'sh',
      ...paths,
      options.name,
      ...asUser(options, [...entrypoint, ...command]),
    ]);
    return new Container(options, link, child);
  }
}

export interface ContainerOptions {
  readonly name: string;
  readonly address: string;
  readonly volume: string;
  readonly variables: Readonly<Record<string, string>>;
  readonly mounts?: readonly Mount[];
  /** By default those of the image. */
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
}

interface Mount {
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
}

export class Container {
  readonly options: ContainerOptions;
  /** All that it has written. */
  log = '';
  readonly #link: string;
  /** `unshare`, the parent of its process 1. */
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown[]>;

  constructor(options: ContainerOptions, link: string, child: ChildProcess) {
    this.options = options;
    this.#link = link;
    this.#child = child;
    this.#closed = once(child, 'close');
    for (const stream of [child.stdout!, child.stderr!]) {
      stream.on('data', (bytes) => (this.log += bytes));
    }
  }

  /** Of its process 1, as seen from outside. */
  get #pid(): number {
    const { pid } = this.#child;
    const text = fs.readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
    assert.notEqual(text, '', `${this.options.name} does not run`);
    return Number(text);
  }

  /** A file that /proc has about its process 1. */
  read(name: string): string {
    return fs.readFileSync(`/proc/${this.#pid}/${name}`, 'utf8');
  }

  exec(...command: readonly string[]): Promise<ProgramResult> {
    const enter = ['--target', String(this.#pid), '--mount', '--uts', '--net', '--pid'];
    return runProgram('nsenter', [...enter, '--root', '--wd', ...asUser(this.options, command)]);
  }

  async isHealthy(): Promise<boolean> {
    const { code, stderr } = await this.exec(...config.healthCheck);
    assert(code === 0 || code === 1, stderr);
    return code === 0;
  }

  /** Returns the exit code. */
  stop(): Promise<unknown> {
    process.kill(this.#pid, config.stopSignal);
    return this.finish();
  }

  /** Waits until it has ended, and returns the exit code. */
  async finish(): Promise<unknown> {
    await eventually('the container has ended', () => this.#child.exitCode !== null);
    await this.#unplug();
    return (await this.#closed)[0];
  }

  /** As when its machine fails: nobody is told that its connections are gone. */
  async vanish(): Promise<void> {
    await this.#unplug();
    process.kill(this.#pid, 'SIGKILL');
    await this.#closed;
  }

  #unplug(): Promise<void> {
    return run(`ip link del ${this.#link}`);
  }
}

/** Without any capabilities, and with no other variables than those of image and container. */
function asUser({ variables }: ContainerOptions, command: readonly string[]): string[] {
  const all = Object.entries({ PATH: imagePath, ...config.variables, ...variables });
  return [
    '/usr/bin/setpriv',
    `--reuid=${config.uid}`,
    `--regid=${config.gid}`,
    '--clear-groups',
    '--no-new-privs',
    '--bounding-set=-all',
    '/usr/bin/env',
    '-i',
    ...all.map(([name, value]) => `${name}=${value}`),
    ...command,
  ];
}

async function run(command: string): Promise<void> {
  const { code, stderr } = await runProgram('sh', ['-c', command]);
  assert.equal(code, 0, `${command}: ${stderr}`);
}

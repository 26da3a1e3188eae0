// Users belong to the cluster: whatever is changed at one port holds at all of them.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';

const wrongPass = '-WRONGPASS invalid username-password pair or user is disabled.';

/** One command over a connection of its own, as this user if one is given. */
async function at(port: number, command: string, login?: string): Promise<unknown> {
  const connection = await RespConnection.open(port);
  try {
    if (login !== undefined) {
      const reply = await connection.call('AUTH', ...login.split(' '));
      if (reply !== 'OK') return reply;
    }
    return await connection.call(...command.split(' '));
  } finally {
    connection.close();
  }
}

function portsOf({ basePort, clientPort }: ServerUnderTest): number[] {
  return [basePort, clientPort];
}

describe('Users of a cluster', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true });
  });
  after(() => cluster.dispose());

  async function everywhere(command: string, login?: string): Promise<unknown[]> {
    const ports = cluster.servers.filter(({ isRunning }) => isRunning).flatMap(portsOf);
    return Promise.all(ports.map((port) => at(port, command, login)));
  }

  it('hold at every port when they are made at one', async () => {
    const [first, second] = cluster.servers;
    assert.equal(await at(first!.basePort, 'ACL SETUSER ada on >pw ~a:* +@all'), 'OK');
    assert.equal(await at(first!.basePort, 'ACL WHOAMI', 'ada pw'), 'ada', 'at once');
    await eventually('ada is everywhere', async () => {
      return (await everywhere('ACL WHOAMI', 'ada pw')).every((name) => name === 'ada');
    });
    assert.equal(await at(second!.clientPort, 'ACL DELUSER ada nobody'), 1);
    await eventually('ada is nowhere', async () => {
      return (await everywhere('PING', 'ada pw')).every((reply) => reply === wrongPass);
    });
  });

  it('are not changed by what would lock everybody out, nor in a transaction', async () => {
    const { basePort } = cluster.server(2);
    for (const rules of ['off', '-acl|setuser', 'resetpass']) {
      const reply = String(await at(basePort, `ACL SETUSER default ${rules}`));
      assert.match(reply, /^-ERR nobody would be left who can log in/, rules);
    }
    const refusal = "-ERR The 'default' user cannot be removed";
    assert.equal(await at(basePort, 'ACL DELUSER default'), refusal);
    assert.equal(await at(basePort, 'ACL SAVE'), 'OK');
    const connection = await RespConnection.open(basePort);
    const replies = await connection.pipeline([['MULTI'], ['ACL', 'SETUSER', 'eve'], ['EXEC']]);
    assert.match(String(replies[1]), /^-ERR Command not allowed inside a transaction/);
    assert.match(String(replies[2]), /^-EXECABORT/);
    connection.close();
    assert.equal(await at(basePort, 'ACL GETUSER eve'), null);
  });

  it('are in backups, and in what is made of them or of a server', async () => {
    const [first] = cluster.servers;
    await at(first!.basePort, 'ACL SETUSER kept on >pw +@all ~*');
    const backup = join(cluster.directory, 'backup');
    const taken = await runHolt(['backup', '--connect', first!.address, '--to', backup]);
    assert.equal(taken.code, 0, taken.stderr);
    assert.deepEqual(fs.readdirSync(backup).toSorted(), ['group-1', 'users.json']);
    await eventually('the last server knows the user', async () => {
      return (await at(cluster.server(3).basePort, 'PING', 'kept pw')) === 'PONG';
    });
    assert.equal(await cluster.server(3).stop(), 0);
    for (const from of [backup, cluster.server(3).directory]) {
      const [basePort] = await freeBasePorts(1);
      const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-restored-'));
      const made = ['--dir', directory, '--server', `127.0.0.1:${basePort}`];
      const restored = await runHolt(['restore', '--from', from, ...made]);
      assert.equal(restored.code, 0, restored.stderr);
      await hasKept(ClusterUnderTest.existing(directory, [basePort!], { serverCount: 1 }));
    }
    await cluster.server(3).start();
  });

  /** A cluster of one server, which is recovered, and then moved to another disk. */
  async function hasKept(made: ClusterUnderTest): Promise<void> {
    try {
      const server = made.server(1);
      for (const next of ['recover', 'adopt', undefined]) {
        await server.start();
        assert.equal(await at(server.basePort, 'ACL WHOAMI', 'kept pw'), 'kept');
        await eventually('users can be changed', async () => {
          return (await at(server.basePort, 'ACL SETUSER kept +get', 'kept pw')) === 'OK';
        });
        assert.equal(await server.stop(), 0);
        if (next === undefined) continue;
        if (next === 'adopt') {
          fs.cpSync(server.directory, `${server.directory}-copy`, { recursive: true });
          fs.rmSync(server.directory, { recursive: true });
          fs.renameSync(`${server.directory}-copy`, server.directory);
        }
        const yes = next === 'recover' ? ['--yes'] : [];
        const changed = await runHolt([next, '--dir', server.directory, ...yes]);
        assert.equal(changed.code, 0, changed.stderr);
      }
    } finally {
      made.dispose();
    }
  }
});

describe('A file of users from a Redis', () => {
  let cluster: ClusterUnderTest;
  let path: string;

  before(async () => {
    cluster = await ClusterUnderTest.create({ serverCount: 1 });
    path = join(cluster.directory, 'users.acl');
  });
  after(() => cluster.dispose());

  it('gives a new cluster its users, and later only by ACL LOAD', async () => {
    const server = cluster.server(1);
    const options = ['--aclfile', path];
    fs.writeFileSync(path, 'user ada on >pw +nothing\n');
    const sentence = await server.refusal(options);
    assert.match(sentence, /Cannot take users: .*users\.acl:1: .*Unknown command or category name/);
    fs.writeFileSync(path, 'user ada on >"pw" ~* &* +@all\nuser bob on nopass +ping -delex\n');
    await server.start(options);
    const warningCount = () => server.log.match(/users\.acl:1: as in Redis, quotes/g)?.length;
    await eventually('the start warns of the quotes', async () => warningCount() === 1);
    await eventually('the cluster has the users', async () => {
      return (await at(server.basePort, 'ACL WHOAMI', 'ada pw')) === 'ada';
    });
    assert.equal(await at(server.basePort, 'ACL DELUSER bob'), 1);
    assert.equal(await server.stop(), 0);
    fs.appendFileSync(path, 'user eve on nopass +ping\n');
    await server.start(options);
    assert.deepEqual(await at(server.basePort, 'ACL USERS'), ['ada', 'default']);
    await eventually('the file replaces the users', async () => {
      return (await at(server.basePort, 'ACL LOAD')) === 'OK';
    });
    assert.deepEqual(await at(server.basePort, 'ACL USERS'), ['ada', 'bob', 'default', 'eve']);
    await eventually('ACL LOAD warns of the quotes', async () => warningCount()! > 1);
    fs.writeFileSync(path, '');
    assert.match(String(await at(server.basePort, 'ACL LOAD')), /^-ERR .*defines no user/);
    fs.writeFileSync(path, 'ada on\n');
    assert.match(
      String(await at(server.basePort, 'ACL LOAD')),
      /^-ERR .*:1: line should start with/,
    );
    assert.deepEqual(await at(server.basePort, 'ACL USERS'), ['ada', 'bob', 'default', 'eve']);
    assert.doesNotMatch(server.log, />"?pw/);
  }).timeout(120_000);
});

describe('A file of users at a server without a majority', () => {
  let cluster: ClusterUnderTest;
  let path: string;

  before(async () => {
    cluster = await ClusterUnderTest.create({ hasElections: true });
    path = join(cluster.directory, 'users.acl');
  });
  after(() => cluster.dispose());

  it('holds from the first connection on, and comes before other changes', async () => {
    const lines = ['default on nopass +info +ping', 'ada on >pw ~* &* +@all', 'bob on >pw +ping'];
    fs.writeFileSync(path, lines.map((line) => `user ${line}\n`).join(''));
    const [first, second] = cluster.servers as [ServerUnderTest, ServerUnderTest];
    first.launch(['--aclfile', path]);
    const firstReplies = portsOf(first).map((port) =>
      eventually('the port answers', () => at(port, 'ACL WHOAMI')),
    );
    for (const reply of await Promise.all(firstReplies)) assert.match(String(reply), /^-NOPERM/);
    for (const port of portsOf(first)) {
      assert.equal(await at(port, 'ACL WHOAMI', 'ada pw'), 'ada');
      assert.match(String(await at(port, 'CONFIG GET bind', 'bob pw')), /^-NOPERM/);
    }

    const ada = await RespConnection.open(first.basePort);
    assert.equal(await ada.call('AUTH', 'ada', 'pw'), 'OK');
    const changed = eventually('a user is added', async () => {
      return (await ada.call('ACL', 'SETUSER', 'eve', 'on')) === 'OK';
    });
    await Promise.all(cluster.servers.slice(1).map((server) => server.start()));
    await changed;
    // The connection has outlived the moment at which the cluster took the file.
    assert.deepEqual(await ada.call('ACL', 'USERS'), ['ada', 'bob', 'default', 'eve']);
    ada.close();
    await eventually('the file holds at a server that has not read it', async () => {
      return String(await at(second.basePort, 'ACL WHOAMI')).startsWith('-NOPERM');
    });
  }).timeout(120_000);

  it('may have 10,000 users, which reach every server and outlive a restart', async () => {
    const [first, second] = cluster.servers as [ServerUnderTest, ServerUnderTest];
    const line = (_: unknown, n: number): string => `user u${n} on >p${n} ~k${n}:* +acl|whoami\n`;
    fs.appendFileSync(path, Array.from({ length: 10_000 }, line).join(''));
    assert.equal(await at(first.basePort, 'ACL LOAD', 'ada pw'), 'OK');
    assert.equal(await at(first.basePort, 'ACL SETUSER u9999 >new', 'ada pw'), 'OK');
    const everyPortKnows = async (): Promise<boolean> => {
      const ports = cluster.servers.flatMap(portsOf);
      const names = await Promise.all(ports.map((port) => at(port, 'ACL WHOAMI', 'u9999 new')));
      return names.every((name) => name === 'u9999');
    };
    await eventually('every port knows the last user', everyPortKnows);
    await second.restart();
    await eventually('the restarted server does, too', everyPortKnows);
    assert.equal(((await at(second.basePort, 'ACL USERS', 'ada pw')) as string[]).length, 10_003);
  }).timeout(120_000);
});

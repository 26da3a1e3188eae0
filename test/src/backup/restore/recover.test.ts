// `holt recover` on a survivor of five servers, which lacks a group.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { runRecover } from '../../../../src/backup/restore/recover.js';
import { makeServers, planCluster } from '../../../../src/init/index.js';
import { makeDirectory, removeDirectories } from '../../../sqlite-sm/machine-fixture.js';

describe('holt recover, on a server that lacks a group,', () => {
  let root: string;
  const server = (number: number): string => join(root, `server-${number}`);

  beforeEach(() => {
    root = makeDirectory();
    const addresses = [1, 2, 3, 4, 5].map((n) => ({ host: `10.0.0.${n}`, basePort: 7000 }));
    makeServers(planCluster(root, addresses, { groups: 2, replicas: 3 }));
  });
  afterEach(removeDirectories);

  async function refusalAt(number: number): Promise<string> {
    const before = fs.readdirSync(server(number));
    const message = await runRecover({ dir: server(number), yes: true }).then(
      () => assert.fail('it has recovered'),
      (error: Error) => error.message,
    );
    assert.deepEqual(fs.readdirSync(server(number)), before);
    return message;
  }

  it('names the group, and a command with the directories that are left', async () => {
    for (const lost of [1, 3, 4]) fs.rmSync(server(lost), { recursive: true });
    const message = await refusalAt(2);
    assert.match(
      message,
      /^Cannot recover: server 2 has no replica of group 2\. .*\n {2}group 2 is on/,
    );
    const command =
      `holt restore --from ${server(2)} --from ${server(5)} ` +
      `--dir ${server(2)}-restored --server 10.0.0.2:7000`;
    assert(message.includes(`\n  ${command}\n`), message);
  });

  it('has a placeholder for a directory on another machine', async () => {
    for (const lost of [1, 3, 4, 5]) fs.rmSync(server(lost), { recursive: true });
    assert.match(await refusalAt(2), /server-2 --from DIRECTORY-OF-SERVER-[145] --dir /);
  });
});

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { basename, dirname, join } from 'node:path';
import { assertUnused } from '../../../src/server/join.js';
import {
  isRemovalUnfinished,
  keepServerFiles,
  showsRemoval,
} from '../../../src/server/removed-server.js';

describe('A removed server', () => {
  const own = [
    'before-recovery-2026/identity.json',
    'directory/log',
    'group-1/live.db',
    'identity.json',
    'map.json',
    'restored-users.acl',
  ];
  let directory: string;

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-removed-'));
    for (const name of [...own, 'bus-secret', 'tls.crt']) {
      fs.mkdirSync(dirname(join(directory, name)), { recursive: true });
      fs.writeFileSync(join(directory, name), name);
    }
  });
  afterEach(() => fs.rmSync(directory, { recursive: true }));

  function assertKept(kept: string): void {
    for (const name of own) assert.equal(fs.readFileSync(join(kept, name), 'utf8'), name);
    assert.deepEqual(fs.readdirSync(directory).sort(), [basename(kept), 'bus-secret', 'tls.crt']);
  }

  it('believes only a map that is at least as new as its own', () => {
    const at = (revision: number, servers = [1, 2, 3]) => ({ map: { revision, servers } });
    assert.equal(showsRemoval(at(8), 4, 7), true);
    assert.equal(showsRemoval(at(7), 4, 7), true);
    assert.equal(showsRemoval(at(6), 4, 7), false);
    assert.equal(showsRemoval(at(8, [1, 2, 4]), 4, 7), false);
    assert.equal(showsRemoval(at(8), 4, 0), false);
    assert.equal(showsRemoval({}, 4, 7), false);
  });

  it('makes room for its successor only while all others are up', () => {
    const peer = { map: { revision: 8, servers: [1, 2, 3, 4], replaced: [1] } };
    assert.equal(showsRemoval(peer, 1, 7, true), true);
    assert.equal(showsRemoval(peer, 1, 7, false), false);
    assert.equal(showsRemoval(peer, 4, 7, true), false);
  });

  it('keeps its files, and can join with what remains', () => {
    assertKept(keepServerFiles(directory));
    assertUnused(directory);
  });

  it('continues after a crash', () => {
    fs.mkdirSync(join(directory, 'removing'));
    fs.renameSync(join(directory, 'group-1'), join(directory, 'removing/group-1'));
    assert(isRemovalUnfinished(directory));
    assertKept(keepServerFiles(directory));
    assert(!isRemovalUnfinished(directory));
  });

  it('does not join with a replica that was moved back without the identity', () => {
    fs.renameSync(join(keepServerFiles(directory), 'group-1'), join(directory, 'group-1'));
    assert.throws(() => assertUnused(directory), /no identity.json, but group-1\./);
  });
});

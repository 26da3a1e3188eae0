import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { mountId } from '../../../src/disk/index.js';

describe('mountId', () => {
  let root: string;
  const make = (path: string): unknown => fs.mkdirSync(join(root, path), { recursive: true });

  beforeEach(() => {
    root = fs.realpathSync(fs.mkdtempSync(join(os.tmpdir(), 'holt-mount-')));
    for (const path of ['proc/self', 'my data/group', 'sys/dev/block', 'sys/block/sdx']) make(path);
    fs.symlinkSync('../../block/sdx', join(root, 'sys/dev/block/8:16'));
  });
  afterEach(() => fs.rmSync(root, { recursive: true }));

  function idAs(id: number, device: string, type: string): string | undefined {
    const lines = [
      '1 0 0:20 / / rw - overlay overlay rw',
      `${id} 1 ${device} / ${root}/my\\040data rw shared:1 - ${type} /dev/sdx rw`,
      `3 1 0:21 / ${root}/my\\040data/gr rw - tmpfs tmpfs rw`,
    ];
    fs.writeFileSync(join(root, 'proc/self/mountinfo'), `${lines.join('\n')}\n`);
    return mountId(join(root, 'my data/group'), root);
  }

  for (const [type, device, directory] of [
    ['ext4', '8:16', 'sys/fs/ext4/sdx'],
    ['xfs', '8:16', 'sys/fs/xfs/sdx'],
    ['jfs', '8:16', 'sys/block/sdx'],
    ['btrfs', '0:40', 'sys/fs/btrfs/uuid'],
    ['nfs4', '0:40', 'sys/class/bdi/0:40'],
  ] as const) {
    it(`of ${type} is the same in a new container, and changes with a new mount`, () => {
      make(`${directory}/devices/sdx`);
      const first = idAs(50, device, type);
      assert.equal(idAs(51, device, type), first);
      fs.renameSync(join(root, directory), join(root, 'unmounted'));
      make(`${directory}/devices/sdx`);
      assert.notEqual(idAs(50, device, type), first);
    });
  }

  it('of other file systems is the id of the mount', () => {
    assert.equal(idAs(50, '0:40', 'zfs'), 'zfs id 50');
  });

  it('is unknown without /proc', () => assert.equal(mountId(root, root), undefined));
});

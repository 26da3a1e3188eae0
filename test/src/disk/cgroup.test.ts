import assert from 'node:assert/strict';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { cgroupCores, cgroupMemoryBytes } from '../../../src/disk/cgroup.js';
import { makeDirectory, removeDirectories } from '../../sqlite-sm/machine-fixture.js';

function limitWith(
  cgroup: string,
  limits: Readonly<Record<string, string>>,
  read: (root: string) => number = cgroupMemoryBytes,
): number {
  const root = makeDirectory();
  const write = (path: string, text: string): void => {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.writeFileSync(join(root, path), `${text}\n`);
  };
  write('proc/self/cgroup', cgroup);
  for (const [path, text] of Object.entries(limits)) write(`sys/fs/cgroup/${path}`, text);
  return read(root);
}

describe('The memory limit of a control group', () => {
  after(removeDirectories);

  it('is the lowest of the group and its ancestors', () => {
    const limits = {
      'pods/memory.max': '9000',
      'pods/pod/memory.max': '5000',
      'pods/pod/holt/memory.max': 'max',
      'pods/other/memory.max': '1000',
    };
    assert.equal(limitWith('0::/pods/pod/holt', limits), 5000);
    assert.equal(limitWith('0::/pods/pod/holt', { ...limits, 'pods/memory.high': '4000' }), 4000);
  });

  it('is found with cgroup v1, also where only the group itself is mounted', () => {
    const cgroup = '5:cpu,cpuacct:/other\n4:memory:/docker/holt\n0::/';
    const limits = {
      'memory/docker/memory.limit_in_bytes': '7000',
      'memory/docker/holt/memory.limit_in_bytes': '9223372036854771712',
      'memory/other/memory.limit_in_bytes': '1000',
    };
    assert.equal(limitWith(cgroup, limits), 7000);
    assert.equal(limitWith(cgroup, { 'memory/memory.limit_in_bytes': '3000' }), 3000);
  });

  it('is not the soft limit of cgroup v1, although Node.js reports that', () => {
    const limitOf = (limits: Record<string, string>, reportedBytes: number): number =>
      limitWith('4:memory:/docker/holt', limits, (root) => cgroupMemoryBytes(root, reportedBytes));
    for (const group of ['memory', 'memory/docker/holt']) {
      const soft = { [`${group}/memory.soft_limit_in_bytes`]: '1000' };
      const withHard = (bytes: string) => ({ ...soft, [`${group}/memory.limit_in_bytes`]: bytes });
      assert.equal(limitOf(soft, 1000), Number.POSITIVE_INFINITY);
      assert.equal(limitOf(withHard('8000'), 1000), 8000);
      assert.equal(limitOf(withHard('1000'), 1000), 1000);
      assert.equal(limitOf(withHard('8000'), 500), 500, 'another limit that Node.js knows');
    }
  });

  it('is not the protected memory of cgroup v2', () => {
    const limits = { 'a/memory.min': '500', 'a/memory.low': '1000', 'a/memory.max': '8000' };
    assert.equal(limitWith('0::/a', limits), 8000);
  });

  it('is infinite when the files are missing, make no sense or are those of another group', () => {
    const none = Number.POSITIVE_INFINITY;
    assert.equal(cgroupMemoryBytes(makeDirectory()), none);
    assert.equal(limitWith('nonsense\n0::/a', { 'a/memory.max': '', 'memory.max': '-1' }), none);
    assert.equal(limitWith('0::/../a', { 'memory.max': '1000' }), none);
  });
});

describe('The processor quota of a control group', () => {
  after(removeDirectories);

  it('is the lowest of the group and its ancestors, with v2 and v1', () => {
    const v2 = { 'pod/cpu.max': '250000 100000', 'pod/holt/cpu.max': 'max 100000' };
    assert.equal(limitWith('0::/pod/holt', v2, cgroupCores), 2.5);
    const v1 = (quota: string) => ({
      'cpu/cpu.cfs_quota_us': quota,
      'cpu/cpu.cfs_period_us': '500',
    });
    assert.equal(limitWith('3:cpu,cpuacct:/', v1('2000'), cgroupCores), 4);
    assert.equal(limitWith('3:cpu,cpuacct:/', v1('-1'), cgroupCores), Number.POSITIVE_INFINITY);
  });
});

// Identifies one mount of a file system. Writes that were not synced may be lost when it ends, as
// when a volume is detached by force, although boot id, device and inodes are the same afterwards.
//
// The mount ids of Linux do not serve: they are reused, and each start of a container or a systemd
// unit gets new ones. But the kernel creates a directory in /sys when it mounts a file system, with
// an inode number that it does not reuse. All containers see the same one.

import fs from 'node:fs';
import { basename } from 'node:path';

/** Undefined where the system does not list its mounts. `root` contains proc/ and sys/. */
export function mountId(directory: string, root = ''): string | undefined {
  try {
    const { id, device, type, source } = mountOf(fs.realpathSync(directory), root);
    const path = kernelDirectories(`${root}/sys`, device, type, source).find(fs.existsSync);
    if (path === undefined) return `${type} id ${id}`;
    return `${type} instance ${fs.statSync(path, { bigint: true }).ino}`;
  } catch {
    return undefined;
  }
}

type Mount = Readonly<Record<'id' | 'device' | 'point' | 'type' | 'source', string>>;

/** The one with the longest mount point, and of several there the topmost. */
function mountOf(path: string, root: string): Mount {
  const lines = fs.readFileSync(`${root}/proc/self/mountinfo`, 'utf8').trim().split('\n');
  return lines
    .map(parseMount)
    .filter(({ point }) => point === '/' || `${path}/`.startsWith(`${point}/`))
    .reduce((best, mount) => (mount.point.length >= best.point.length ? mount : best));
}

function parseMount(line: string): Mount {
  const character = (_: string, octal: string) => String.fromCharCode(Number.parseInt(octal, 8));
  const fields = line.split(' ').map((field) => field.replace(/\\([0-7]{3})/g, character));
  const [id = '', , device = '', , point = ''] = fields;
  const [type = '', source = ''] = fields.slice(fields.indexOf('-') + 1);
  return { id, device, point, type, source };
}

/** The best one comes first. */
function kernelDirectories(sys: string, device: string, type: string, source: string): string[] {
  const block = `${sys}/dev/block/${device}`;
  if (fs.existsSync(block)) {
    const driver = type.replace(/^ext[23]$/, 'ext4');
    // The directory of the device itself is new whenever it is attached.
    return [`${sys}/fs/${driver}/${basename(fs.realpathSync(block))}`, block];
  }
  const btrfs = `${sys}/fs/btrfs`;
  if (type === 'btrfs' && fs.existsSync(btrfs)) {
    const name = basename(fs.existsSync(source) ? fs.realpathSync(source) : source);
    const all = fs.readdirSync(btrfs).map((uuid) => `${btrfs}/${uuid}`);
    return all.filter((each) => fs.existsSync(`${each}/devices/${name}`));
  }
  // NFS and FUSE.
  return [`${sys}/class/bdi/${device}`];
}

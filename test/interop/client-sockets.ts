// Counts the sockets that a server holds for the clients of one port. It needs Linux.

import fs from 'node:fs';

/**
 * Files and connections with other servers are left out, because a cluster opens more of them for
 * some time after its start. A socket that is missing from the kernel's table of TCP connections is
 * counted, because that is how a leaked descriptor of a closed connection appears.
 */
export function clientSocketCount(pid: number, port: number): number {
  const rows = fs.readFileSync(`/proc/${pid}/net/tcp`, 'utf8').trim().split('\n').slice(1);
  const others = rows
    .map((row) => row.trim().split(/\s+/))
    .filter(([, local]) => Number.parseInt(local!.split(':')[1]!, 16) !== port)
    .map((columns) => `socket:[${columns[9]}]`);
  return fs
    .readdirSync(`/proc/${pid}/fd`)
    .map((number) => targetOf(`/proc/${pid}/fd/${number}`))
    .filter((target) => target.startsWith('socket:') && !others.includes(target)).length;
}

/** Empty if the descriptor was closed meanwhile. */
function targetOf(path: string): string {
  try {
    return fs.readlinkSync(path);
  } catch {
    return '';
  }
}

// What file systems, storage appliances and desktops put into a directory by themselves.

const visibleNames = new Set([
  'lost+found',
  'aquota.user',
  'aquota.group',
  '~snapshot',
  '#snapshot',
  '#recycle',
  '@eaDir',
  '@Recycle',
  '@Recently-Snapshot',
  '$RECYCLE.BIN',
  'System Volume Information',
  'Thumbs.db',
  'desktop.ini',
]);

/** Most are hidden, such as `.snapshot`, `.zfs` and `.nfs0001`. No file of a server is. */
export function belongsToVolume(name: string): boolean {
  return name.startsWith('.') || visibleNames.has(name);
}

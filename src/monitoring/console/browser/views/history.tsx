// How far back the cluster can go, and the command that undoes each flush, swap or drop.

import { countText, durationText, listed } from '../../../page/wording.js';
import { type Bytes, jsonText, toText } from '../bytes.js';
import { type Connection, checked, fieldsOf } from '../connection.js';
import { Load } from '../loading.js';
import { Box, data, Table } from '../parts.js';

/** As `HistoryReport` in src/cluster/reports.ts, which needs the types of Node.js. */
interface Report {
  readonly fromMs: number | null;
  readonly unknownServers: readonly { readonly server: number }[];
  readonly events: readonly {
    readonly id: string;
    readonly stamp: number;
    readonly command: string;
    readonly databases: readonly number[];
    readonly keyCount: number;
    readonly names: readonly Bytes[];
  }[];
}

export function History() {
  return <Load read={readHistory}>{(history) => <Events {...history} />}</Load>;
}

async function readHistory(connection: Connection) {
  const [report, config] = await connection.pipeline([
    ['HOLT', 'BACKUP', 'HISTORY', 'LIST'],
    ['CONFIG', 'GET', 'dir'],
  ]);
  const dir = toText(`${fieldsOf(config).dir ?? ''}`) || 'DIRECTORY';
  return { ...(JSON.parse(jsonText(checked(report!) as Bytes)) as Report), dir };
}

function Events({ fromMs, events, unknownServers, dir }: Report & { dir: string }) {
  const undo = (...flags: string[]) => (
    <samp class="data copy">
      {['holt undo', ...flags, `--dir '${dir.replaceAll("'", "'\\''")}'`].join(' ')}
    </samp>
  );
  const rows = events
    .toReversed()
    .map(({ id, stamp, command, databases, keyCount, names }) => [
      new Date(stamp).toLocaleString(),
      command.toUpperCase(),
      databases.join(', ') || 'all',
      keyCount > 0 && countText(keyCount),
      names.length > 0 && data(names.join(', ')),
      undo(
        `--until before:${id}`,
        ...databases.map((database) => `--database ${database}`),
        ...(command === 'swapdb' ? ['--replace --delete'] : []),
      ),
    ]);
  const silent = unknownServers.map(({ server }) => server);
  return (
    <div class="stack">
      {silent.length > 0 && (
        <p class="box warning">The history of {listed('server', silent)} is unknown.</p>
      )}
      <Box title="History">
        {fromMs === null ? (
          <p>No time is known to be restorable in all groups.</p>
        ) : (
          <p>
            The cluster can go back <b>{durationText((Date.now() - fromMs) / 1000)}</b>, to any time
            from {new Date(fromMs).toLocaleString()} until now.
          </p>
        )}
        <p class="quiet">
          Run an undo on this server's machine. It shows what it would do, and asks.{' '}
          <code>holt history</code> also covers the archive, and more than the last 100 events.
        </p>
      </Box>
      <Box title="Events">
        <Table
          heads={['Time', 'Command', 'Databases', 'Keys', 'Dropped', 'To undo it']}
          rows={rows}
          empty="No flush, swap or dropped index in that time."
        />
      </Box>
    </div>
  );
}

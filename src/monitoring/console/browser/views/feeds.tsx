// The change feeds of a database, with how far their streams are behind.

import { countText, lagText } from '../../../page/wording.js';
import { type Bytes, shown } from '../bytes.js';
import { type Connection, fieldsOf, type Reply } from '../connection.js';
import { Load } from '../loading.js';
import { Box, keyLink, Table } from '../parts.js';

const heads = ['Stream', 'Prefixes', 'Events', 'Gaps', 'Backlog', 'Lag', 'State'];

export function Feeds() {
  return (
    <Load read={readRows}>
      {(rows) =>
        rows.length > 0 && (
          <Box title="Change feeds">
            <Table heads={heads} rows={rows} />
          </Box>
        )
      }
    </Load>
  );
}

async function readRows(connection: Connection) {
  const names = await connection.call<Bytes[]>('HOLT', 'FEED', 'LIST').catch((error: Error) => {
    // Users who are not administrators see only the streams, as all do during an upgrade.
    if (/^(?:NOPERM|ERR unknown) /.test(error.message)) return [];
    throw error;
  });
  if (names.length === 0) return [];
  const replies = await connection.pipeline(names.map((name) => ['HOLT', 'FEED', 'INFO', name]));
  return names.map((name, at) => [keyLink(name), ...cellsOf(replies[at]!)]);
}

function cellsOf(reply: Reply) {
  if (reply instanceof Error) return ['–', '–', '–', '–', '–', reply.message];
  const feed = fieldsOf(reply);
  const prefixes = feed.prefixes as Bytes[];
  const problems = (feed.problems as string[]).map((text) => <div key={text}>{text}</div>);
  const state = feed.initial === 'running' ? 'sending the existing keys' : 'delivering';
  return [
    prefixes.includes('') ? 'all keys' : prefixes.map((prefix) => shown(prefix)).join(' '),
    ...[feed.seq, feed.gaps, feed.backlog].map((count) =>
      count === null ? 'unknown' : countText(Number(count)),
    ),
    lagText(Number(feed['lag-ms'])),
    problems.length > 0 ? problems : state,
  ];
}

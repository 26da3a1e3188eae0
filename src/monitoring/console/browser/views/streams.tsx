// Streams, with their consumer groups and how far these are behind.

import { useState } from 'preact/hooks';
import { counted, countText } from '../../../page/wording.js';
import type { Bytes } from '../bytes.js';
import { type Connection, fieldsOf, type Reply } from '../connection.js';
import { Paged } from '../loading.js';
import { data, keyLink, Problem, Table } from '../parts.js';
import { trailIn } from '../route.js';
import { askAbout, scanKeys } from '../scan.js';
import { idText } from '../stream-ids.js';
import { Feeds } from './feeds.js';

const groupsMax = 200;

export function Streams() {
  const [version, setVersion] = useState(0);
  return (
    <>
      <div class="bar">
        <p class="quiet grows">
          Pending messages are delivered and not acknowledged. A group's lag counts those not yet
          delivered.
        </p>
        <button type="button" onClick={() => setVersion(version + 1)}>
          Reload
        </button>
      </div>
      <div class="stack">
        <Feeds key={`feeds ${version}`} />
        <Paged key={version} read={readStreams} trail={trailIn('page')}>
          {({ keys, facts, next }) => (
            <div class="stack">
              {keys.map((key, at) => (
                <Stream key={key} name={key} facts={facts[at]!} />
              ))}
              {keys.length === 0 && (
                <p class="box quiet placeholder">
                  {next ? 'No streams so far. Next continues the search.' : 'No streams found.'}
                </p>
              )}
            </div>
          )}
        </Paged>
      </div>
    </>
  );
}

async function readStreams(connection: Connection, cursor: string) {
  const page = await scanKeys(connection, cursor, ['TYPE', 'stream']);
  return { ...page, facts: await askAbout(connection, page.keys, [['XLEN'], ['XINFO', 'GROUPS']]) };
}

function Stream({ name, facts: [length, reply] }: { name: Bytes; facts: Reply[] }) {
  const groups = Array.isArray(reply) ? reply.map(fieldsOf) : [];
  groups.sort((one, other) => Number(other.lag) - Number(one.lag));
  const rows = groups
    .slice(0, groupsMax)
    .map((group) => [
      data(group.name as Bytes),
      countText(Number(group.consumers)),
      countText(Number(group.pending)),
      idText(`${group['last-delivered-id']}`, ' at '),
      group.lag === null ? 'unknown' : countText(Number(group.lag)),
      <progress key="lag" aria-label="Lag" value={Number(group.lag)} max={Number(length) || 1} />,
    ]);
  return (
    <article class="box">
      <h2>
        {keyLink(name)} {typeof length === 'number' && <small>{counted(length, 'message')}</small>}
      </h2>
      {reply instanceof Error ? (
        <Problem error={reply} />
      ) : (
        <Table
          heads={['Group', 'Consumers', 'Pending', 'Last delivered', 'Lag', '']}
          rows={rows}
          empty="No consumer groups."
        />
      )}
      {groups.length > groupsMax && <p class="quiet">And {groups.length - groupsMax} more.</p>}
    </article>
  );
}

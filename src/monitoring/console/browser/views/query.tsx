// The query box of an index: hits, time and plan.

import { useState } from 'preact/hooks';
import { counted } from '../../../page/wording.js';
import { type Bytes, fromText, shown, toText } from '../bytes.js';
import { type Connection, chunks, type Reply } from '../connection.js';
import { Paged } from '../loading.js';
import { Box, keyLink, submitted, Table } from '../parts.js';
import { rangeOf } from '../values/value-page.js';
import { highlighted, randomTag } from './highlights.js';

const hitsPerPage = 20;
const columnsMax = 8;

interface Target {
  readonly index: Bytes;
  /** The fields to show. Empty: all that a document has. */
  readonly returned: readonly Bytes[];
}

export function Query(target: Target) {
  const [run, setRun] = useState({ query: '*' });
  return (
    <Box title="Query">
      <form
        class="bar"
        onSubmit={submitted(({ query }) => setRun({ query: fromText(query!.trim() || '*') }))}
      >
        <input
          name="query"
          class="data"
          aria-label="Query"
          placeholder="word @tag:{value} @number:[1 10]"
          autocomplete="off"
          spellcheck={false}
        />
        <button type="submit">Search</button>
      </form>
      <Paged key={run} read={(connection, cursor) => search(connection, cursor, target, run.query)}>
        {({ total, tookMs, plan, hits, tag }) => {
          const names = [...new Set(hits.flatMap(({ fields }) => [...fields.keys()]))];
          const columns = names.slice(0, columnsMax);
          return (
            <>
              <p role="status">
                <b>{counted(total, 'hit')}</b>{' '}
                <span class="quiet">in {tookMs.toFixed(1)} ms, measured in the browser</span>
              </p>
              <Table
                heads={['Key', 'Score', ...columns.map((name) => shown(name, 40))]}
                rows={hits.map(({ key, score, fields }) => [
                  keyLink(key),
                  score.toFixed(2),
                  ...columns.map((name) => fields.has(name) && highlighted(fields.get(name)!, tag)),
                ])}
              />
              {names.length > columnsMax && (
                <p class="quiet">Open a key to see its other fields.</p>
              )}
              <h3>Plan</h3>
              <pre class="scrolls">{plan}</pre>
            </>
          );
        }}
      </Paged>
    </Box>
  );
}

async function search(connection: Connection, cursor: string, target: Target, query: Bytes) {
  const { index, returned } = target;
  const [plan] = await connection.pipeline([['FT.EXPLAIN', index, query]]);
  const command = [
    'FT.SEARCH',
    index,
    query,
    'WITHSCORES',
    ...(returned.length > 0 ? ['RETURN', returned.length, ...returned] : []),
    'LIMIT',
    cursor,
    hitsPerPage,
  ];
  const tag = randomTag();
  let begunMs = performance.now();
  let [reply] = await connection.pipeline([[...command, 'HIGHLIGHT', 'TAGS', tag, tag]]);
  // Older servers and indexes with NOHL or NOOFFSETS refuse HIGHLIGHT.
  if (reply instanceof Error) {
    begunMs = performance.now();
    reply = await connection.call(...command);
  }
  const [total, ...rest] = reply as [number, ...Reply[]];
  return {
    tag,
    total,
    tookMs: performance.now() - begunMs,
    plan: plan instanceof Error ? plan.message : (toText(`${plan}`) ?? shown(`${plan}`, Infinity)),
    next: rangeOf(cursor, hitsPerPage, total).next,
    hits: chunks(rest, 3).map(([key, score, fields]) => ({
      key: key as Bytes,
      score: Number(score),
      fields: new Map(chunks(fields as Bytes[], 2) as [Bytes, Bytes][]),
    })),
  };
}

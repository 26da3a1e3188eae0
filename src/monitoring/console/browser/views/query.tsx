// The query box of an index: hits, time and plan.

import { useState } from 'preact/hooks';
import { counted } from '../../../page/wording.js';
import { type Bytes, fromField, fromText, shown, toText } from '../bytes.js';
import { Paged } from '../loading.js';
import { Box, keyLink, submitted } from '../parts.js';
import { currentRoute, linkWith, trailIn } from '../route.js';
import { type Hit, search, type Target } from '../search.js';
import { randomTag, summary } from './highlights.js';

const fieldsMax = 12;
/** A longer value gets a line of its own. */
const shortBytesMax = 60;

export function Query(target: Target) {
  const { vectorFields } = target;
  const { query = '', near = '', field: fieldName } = currentRoute();
  const field = vectorFields.find(({ name }) => name === fieldName) ?? vectorFields[0];
  const question = { query: query || '*', near: near && field ? { to: near, field } : undefined };
  const [version, setVersion] = useState(0);
  const [tag] = useState(randomTag);
  const run = submitted((form) => {
    const near = form.near?.trim() ? fromField(form.near.trim()) : undefined;
    const address = linkWith({ query: fromText(form.query!.trim()), near, field: form.field });
    if (address === location.hash) setVersion(version + 1);
    else location.assign(address);
  });
  return (
    <Box title="Query">
      <form class="bar" onSubmit={run}>
        <input
          key={`query ${query}`}
          name="query"
          class="data"
          aria-label="Query"
          placeholder="word @tag:{value} @number:[1 10]"
          autocomplete="off"
          spellcheck={false}
          defaultValue={toText(query) ?? ''}
        />
        {field && (
          <input
            key={`near ${near}`}
            name="near"
            class="data"
            aria-label="Similar to"
            placeholder="Similar to: a key, or [0.5, 1, …]"
            autocomplete="off"
            spellcheck={false}
            defaultValue={near && shown(near, Infinity)}
          />
        )}
        {vectorFields.length > 1 && (
          <select
            name="field"
            aria-label="Vector field"
            value={field!.name}
            onChange={(event) => event.currentTarget.form!.requestSubmit()}
          >
            {vectorFields.map(({ name }) => (
              <option key={name} value={name}>
                {shown(name, 40)}
              </option>
            ))}
          </select>
        )}
        <button type="submit">Search</button>
      </form>
      <Paged
        key={JSON.stringify([question, version])}
        trail={trailIn('page')}
        read={(connection, cursor) => search(connection, cursor, target, question, tag)}
      >
        {({ total, tookMs, plan, hits }) => (
          <>
            <p role="status">
              <b>{counted(total, question.near ? 'nearest document' : 'hit')}</b>{' '}
              <span class="quiet">in {tookMs.toFixed(1)} ms, measured in the browser</span>
            </p>
            <ol class="hits">
              {hits.map((hit) => (
                <li key={hit.key}>
                  <div class="bar">
                    {keyLink(hit.key)}
                    <span class="quiet grows">
                      {question.near
                        ? `distance ${hit.score.toPrecision(3)}`
                        : `score ${hit.score.toFixed(2)}`}
                    </span>
                    {field && (
                      <a href={linkWith({ query: undefined, near: hit.key })}>Find similar</a>
                    )}
                  </div>
                  <Fields fields={hit.fields} tag={tag} />
                </li>
              ))}
            </ol>
            <h3>Plan</h3>
            <pre class="scrolls">{plan}</pre>
          </>
        )}
      </Paged>
    </Box>
  );
}

function Fields({ fields, tag }: { fields: Hit['fields']; tag: Bytes }) {
  // A field that matches is shown even if it comes late in a wide document.
  const kept = fields.filter(([, value], at) => at < fieldsMax || value.includes(tag));
  const isLong = ([, value]: Hit['fields'][number]) =>
    value.replaceAll(tag, '').length > shortBytesMax;
  return (
    <dl>
      {[...kept.filter((field) => !isLong(field)), ...kept.filter(isLong)].map((field) => (
        <div key={field[0]} class={isLong(field) ? 'long' : ''}>
          <dt>{shown(field[0], 40)}</dt> <dd>{summary(field[1], tag)}</dd>
        </div>
      ))}
      {fields.length > kept.length && (
        <div class="quiet">and {counted(fields.length - kept.length, 'more field')}</div>
      )}
    </dl>
  );
}

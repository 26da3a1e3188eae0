// Keys by prefix, pattern and type, beside the value of the chosen one.

import { useState } from 'preact/hooks';
import { bytesText, durationText } from '../../../page/wording.js';
import { type Bytes, fromText, shown, unquoted } from '../bytes.js';
import type { Connection } from '../connection.js';
import { Paged } from '../loading.js';
import { dataLink, submitted, Table } from '../parts.js';
import { currentRoute, linkWith } from '../route.js';
import { askAbout, patternOf, prefixOf, scanKeys } from '../scan.js';
import { valueTypes } from '../values/types.js';
import { KeyValue } from './key-value.js';

const prefixesMax = 12;

export function Keys() {
  const { pattern = '', type = '', key, path = '$' } = currentRoute();
  const [version, setVersion] = useState(0);
  const refresh = () => setVersion((last) => last + 1);
  const find = submitted(({ text, type }) => {
    location.assign(linkWith({ pattern: unquoted(text!) ?? fromText(text!), type }));
    refresh();
  });
  return (
    <div class="columns">
      <section class="box" aria-label="Keys">
        <Filter pattern={pattern} type={type} onSubmit={find} />
        <KeyList key={`${type} ${pattern}`} pattern={pattern} type={type} version={version} />
      </section>
      {key === undefined ? (
        <p class="box quiet placeholder">Choose a key to see its value.</p>
      ) : (
        <KeyValue key={JSON.stringify([key, path])} name={key} path={path} onChange={refresh} />
      )}
    </div>
  );
}

interface Search {
  readonly pattern: Bytes;
  readonly type: string;
}

function Filter({ pattern, type, onSubmit }: Search & { onSubmit: (event: Event) => void }) {
  return (
    <form class="bar" onSubmit={onSubmit}>
      <input
        name="text"
        aria-label="Prefix or pattern"
        placeholder="Prefix, or pattern with *"
        autocomplete="off"
        value={pattern && shown(pattern, Infinity)}
      />
      <select
        name="type"
        aria-label="Type"
        value={type}
        onChange={(event) => event.currentTarget.form!.requestSubmit()}
      >
        <option value="">all types</option>
        {Object.entries(valueTypes).map(([name, { title }]) => (
          <option key={name} value={name}>
            {title}
          </option>
        ))}
      </select>
      <button type="submit">Find</button>
    </form>
  );
}

function KeyList({ pattern, type, version }: Search & { version: number }) {
  const trail = useState<string[]>([]);
  const read = async (connection: Connection, cursor: string) => {
    const match = /[*?[]/.test(pattern) ? pattern : patternOf(pattern);
    const page = await scanKeys(connection, cursor, [
      'MATCH',
      match,
      ...(type ? ['TYPE', type] : []),
    ]);
    const facts = await askAbout(connection, page.keys, [['TYPE'], ['MEMORY', 'USAGE'], ['TTL']]);
    return { ...page, facts };
  };
  return (
    <Paged key={version} read={read} trail={trail}>
      {({ keys, facts, next }) => (
        <>
          <nav class="chips" aria-label="Prefixes">
            {pattern && <a href={linkWith({ pattern: undefined })}>all keys</a>}
            {prefixesOf(keys, pattern).map((prefix) =>
              dataLink(prefix, linkWith({ pattern: patternOf(prefix) })),
            )}
          </nav>
          <Table
            heads={['Key', 'Type', 'Size', 'Expires in']}
            empty={next ? 'No keys so far. Next continues the search.' : 'No keys found.'}
            rows={keys.map((key, at) => {
              const [type, bytes, seconds] = facts[at]!;
              return [
                dataLink(key, linkWith({ key, path: undefined }), key === currentRoute().key),
                type instanceof Error
                  ? type.message.replace(/^NOPERM.*/, 'no access').slice(0, 20)
                  : valueTypes[String(type)]?.title,
                typeof bytes === 'number' && bytesText(bytes),
                typeof seconds === 'number' && seconds >= 0 && durationText(seconds),
              ];
            })}
          />
        </>
      )}
    </Paged>
  );
}

/** Those that lead one level further than the literal beginning of the pattern. */
function prefixesOf(keys: readonly Bytes[], pattern: Bytes): Bytes[] {
  const start = pattern.replace(/\\./gs, '_').search(/[*?[]|$/);
  return [...new Set(keys.flatMap((key) => prefixOf(key, start) ?? []))].slice(0, prefixesMax);
}

// Keys by prefix, pattern and type, beside the value of the chosen one.

import { useState } from 'preact/hooks';
import { bytesText, counted, countText, durationText } from '../../../page/wording.js';
import { type Bytes, fromField, shown } from '../bytes.js';
import type { Command, Connection } from '../connection.js';
import { Load, Paged } from '../loading.js';
import { dataLink, submitted, Table } from '../parts.js';
import { currentRoute, linkWith, trailIn } from '../route.js';
import { askAbout, isPattern, memoryUsage, pageSize, patternOf, scanKeys } from '../scan.js';
import { valueTypes } from '../values/types.js';
import { rangeOf } from '../values/value-page.js';
import { DeleteKeys } from './delete-keys.js';
import { KeyTree } from './key-tree.js';
import { KeyValue } from './key-value.js';
import { NewKey } from './new-key.js';

interface Search {
  readonly pattern: Bytes;
  readonly type: string;
}

type Survey = Awaited<ReturnType<typeof survey>>;

/** The list reads this many names before it shows anything, unless the address asks for more. */
const usualScan = 2000;

export function Keys() {
  const { pattern = '', type = '', key, path = '$', near, scan } = currentRoute();
  const [version, setVersion] = useState(0);
  const [dialog, setDialog] = useState<'create' | 'delete'>();
  const refresh = () => setVersion((last) => last + 1);
  const closeDialog = (): void => {
    setDialog(undefined);
    refresh();
  };
  const find = submitted(({ text, type }) => {
    location.assign(linkWith({ pattern: fromField(text!), type }));
    refresh();
  });
  const match = isPattern(pattern) ? pattern : patternOf(pattern);
  const filter = ['MATCH', match, ...(type ? ['TYPE', type] : [])];
  const wanted = Number(scan) || usualScan;
  return (
    <div class="columns">
      <section class="box" aria-label="Keys">
        <Filter pattern={pattern} type={type} onSubmit={find} />
        <div class="bar actions">
          {pattern && <a href={linkWith({ pattern: undefined })}>All keys</a>}
          <span class="grows" />
          <button type="button" onClick={() => setDialog('create')}>
            New key
          </button>
          {pattern && (
            <button type="button" onClick={() => setDialog('delete')}>
              Delete these keys
            </button>
          )}
        </div>
        <Load
          key={JSON.stringify([filter, wanted, version])}
          read={(connection) => survey(connection, filter, wanted)}
        >
          {(found) => <KeyList {...found} pattern={pattern} type={type} wanted={wanted} />}
        </Load>
        {dialog === 'create' && <NewKey onClose={closeDialog} />}
        {dialog === 'delete' && (
          <DeleteKeys pattern={match} filter={filter} onClose={closeDialog} />
        )}
      </section>
      {key === undefined ? (
        <p class="box quiet placeholder">Choose a key to see its value.</p>
      ) : (
        <KeyValue
          key={JSON.stringify([key, path, near])}
          name={key}
          path={path}
          near={near}
          onChange={refresh}
        />
      )}
    </div>
  );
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

async function survey(connection: Connection, filter: Command, wanted: number) {
  const [total] = await connection.pipeline([['DBSIZE']]);
  const { keys, next } = await scanKeys(connection, '0', filter, wanted, wanted / usualScan);
  return {
    keys,
    isSample: next !== undefined,
    total: typeof total === 'number' ? total : undefined,
  };
}

function KeyList(props: Survey & Search & { wanted: number }) {
  const { keys, isSample, total, pattern, type, wanted } = props;
  const read = async (connection: Connection, cursor: string) => {
    const { first, last, next } = rangeOf(cursor, pageSize, keys.length);
    const names = keys.slice(first, last + 1);
    const facts = await askAbout(connection, names, [['TYPE'], memoryUsage, ['TTL']]);
    return { names, facts, next };
  };
  const isPartOfAll = total !== undefined && (isSample || pattern !== '' || type !== '');
  return (
    <>
      <p role="status">
        <b>
          {isSample && 'A sample of '}
          {counted(keys.length, 'key')}
        </b>
        {isPartOfAll && <span class="quiet"> of {countText(total)} in the database</span>}
        {isSample && (
          <>
            <span class="quiet">
              . The scan has not ended, so keys and prefixes may be missing.{' '}
            </span>
            <a href={linkWith({ scan: `${5 * wanted}` })}>Scan further</a>
          </>
        )}
      </p>
      <nav class="prefixes" aria-label="Prefixes">
        <KeyTree keys={keys} start={literalLength(pattern)} isSample={isSample} />
      </nav>
      <Paged read={read} trail={trailIn('page')}>
        {({ names, facts }) => (
          <Table
            heads={['Key', 'Type', 'Size', 'Expires in']}
            empty={emptyText(pattern, isSample)}
            rows={names.map((key, at) => {
              const [type, bytes, seconds] = facts[at]!;
              return [
                dataLink(key, linkWith({ key }), key === currentRoute().key),
                type instanceof Error
                  ? type.message.replace(/^NOPERM.*/, 'no access').slice(0, 20)
                  : valueTypes[String(type)]?.title,
                typeof bytes === 'number' && bytesText(bytes),
                typeof seconds === 'number' && seconds >= 0 && durationText(seconds),
              ];
            })}
          />
        )}
      </Paged>
    </>
  );
}

function emptyText(pattern: Bytes, isSample: boolean): string {
  if (isSample) return 'No keys so far.';
  return isPattern(pattern) && /(?<!\\)[?[]/.test(pattern)
    ? 'No keys found. In a pattern, write \\[ and \\? for these characters themselves.'
    : 'No keys found.';
}

/** The length of the beginning that all keys of a search share. */
function literalLength(pattern: Bytes): number {
  return isPattern(pattern) ? pattern.replace(/\\./gs, '_').search(/[*?[]|$/) : pattern.length;
}

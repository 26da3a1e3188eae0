// One key: its value in pages, and the buttons that change it.

import { useState } from 'preact/hooks';
import { bytesText, counted, durationText } from '../../../page/wording.js';
import { type Bytes, shown } from '../bytes.js';
import { Load, Paged } from '../loading.js';
import { data, dataLink, focus, Table } from '../parts.js';
import { linkWith } from '../route.js';
import { deletion, type Edit, expiry } from '../values/edits.js';
import type { Cell, ValuePage } from '../values/value-page.js';
import { type WatchedKey, watchKey } from '../values/watched-key.js';
import { Editor } from './editor.js';

interface Props {
  readonly name: Bytes;
  /** Within a JSON document. */
  readonly path: Bytes;
  readonly onChange: () => void;
}

export function KeyValue({ name, path, onChange }: Props) {
  const [version, setVersion] = useState(0);
  const [edit, setEdit] = useState<Edit>();
  const trail = useState<string[]>([]);
  const reload = () => setVersion(version + 1);
  const onClose = (wasSent: boolean): void => {
    setEdit(undefined);
    if (!wasSent) return;
    reload();
    onChange();
  };
  const button = (each: Edit) => (
    <button type="button" key={each.title} onClick={() => setEdit(each)}>
      {each.title}
    </button>
  );
  const contents = ({ text, heads = [], rows = [], edits, note }: ValuePage) => (
    <>
      {note && <p class="quiet">{note}</p>}
      {text !== undefined && <pre class="scrolls">{text}</pre>}
      <Table
        heads={[...heads, '']}
        rows={rows.map((row) => [
          ...row.cells.map(cellOf),
          <div key="edits" class="actions">
            {row.edits?.map(button)}
          </div>,
        ])}
      />
      <div class="bar">{edits?.map(button)}</div>
    </>
  );
  const value = (watched: WatchedKey) => (
    <>
      <div class="bar">
        <p class="quiet grows">{summaryOf(watched)}</p>
        {[expiry(name, watched.seconds), deletion('Delete key', name, ['UNLINK', name])].map(
          button,
        )}
      </div>
      {path !== '$' && (
        <p>
          {data(path)} of {dataLink(name, linkWith({ path: undefined }))}
        </p>
      )}
      <Paged
        trail={trail}
        read={(connection, cursor) =>
          watched.type.read({ connection, cursor, key: name, path, length: watched.length })
        }
      >
        {contents}
      </Paged>
      {edit && <Editor edit={edit} write={watched.write} onClose={onClose} />}
    </>
  );
  return (
    <section key={version} class="box" aria-label="Value" tabIndex={-1} ref={focus}>
      <div class="bar">
        <h2 class="data grows">{shown(name)}</h2>
        <button type="button" onClick={reload}>
          Reload
        </button>
      </div>
      <Load staysOpen read={(connection) => watchKey(connection, name)}>
        {(watched) => (watched ? value(watched) : <p class="quiet">This key does not exist.</p>)}
      </Load>
    </section>
  );
}

function cellOf(cell: Cell) {
  if (typeof cell === 'string') return data(cell);
  if ('path' in cell) return dataLink(cell.name, linkWith({ path: cell.path }));
  if ('pairs' in cell) {
    return cell.pairs.map(([name, value], at) => (
      <div key={at}>
        <span class="quiet">{data(name!)}</span> {data(value!)}
      </div>
    ));
  }
  return <span class="quiet">{cell.note}</span>;
}

function summaryOf({ type, length, bytes, seconds }: WatchedKey): string {
  const parts = [
    type.title,
    type.count && counted(length, type.count.noun),
    bytes !== undefined && `${bytesText(bytes)} of memory`,
    seconds >= 0 && `expires in ${durationText(seconds)}`,
  ];
  return parts.filter(Boolean).join(' · ');
}

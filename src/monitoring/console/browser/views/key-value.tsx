// One key: its value in pages, and the buttons that change it.

import { useState } from 'preact/hooks';
import { bytesText, counted, durationText } from '../../../page/wording.js';
import { type Bytes, fromField, shown, toText } from '../bytes.js';
import { Load, Paged } from '../loading.js';
import { data, dataLink, focus, submitted, Table } from '../parts.js';
import { currentRoute, linkWith, trailIn } from '../route.js';
import { deletion, type Edit, expiry, renaming, textBytesMax } from '../values/edits.js';
import { valueTypes } from '../values/types.js';
import type { Cell, ValuePage } from '../values/value-page.js';
import { type WatchedKey, watchKey } from '../values/watched-key.js';
import { Editor } from './editor.js';
import { Json } from './json.js';

interface Props {
  readonly name: Bytes;
  /** Within a JSON document. */
  readonly path: Bytes;
  readonly near: Bytes | undefined;
  readonly onChange: () => void;
}

export function KeyValue({ name, path, near, onChange }: Props) {
  const [version, setVersion] = useState(0);
  const [edit, setEdit] = useState<Edit>();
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
  const contents = ({ formats, heads = [], rows = [], edits, note }: ValuePage) => (
    <>
      {note && <p class="quiet">{note}</p>}
      {formats && <Formatted formats={formats} />}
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
        {[
          renaming(name),
          expiry(name, watched.seconds),
          deletion('Delete key', name, ['UNLINK', name]),
        ].map(button)}
      </div>
      {path !== '$' && (
        <p>
          {data(path)} of {dataLink(name, linkWith({ path: undefined }))}
        </p>
      )}
      {watched.type === valueTypes.vectorset && <Similar near={near} />}
      <Paged
        trail={trailIn('part')}
        read={(connection, cursor) =>
          watched.type.read({ connection, cursor, key: name, path, near, length: watched.length })
        }
      >
        {contents}
      </Paged>
      {edit && (
        <Editor
          edit={edit}
          connection={watched.connection}
          refusal={watched.refusal}
          onClose={onClose}
        />
      )}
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

function Formatted({ formats }: { formats: NonNullable<ValuePage['formats']> }) {
  const all = Object.entries(formats);
  const [format, text] = all.find(([name]) => name === currentRoute().format) ?? all[0]!;
  return (
    <>
      {all.length > 1 && (
        <nav class="chips" aria-label="Formats">
          {all.map(([name]) => (
            <a key={name} href={linkWith({ format: name })} aria-current={name === format}>
              {name}
            </a>
          ))}
        </nav>
      )}
      <pre class="scrolls">{format === 'JSON' ? <Json text={text} /> : text}</pre>
    </>
  );
}

function Similar({ near }: { near: Bytes | undefined }) {
  const find = submitted(({ text }) =>
    location.assign(linkWith({ near: text!.trim() ? fromField(text!.trim()) : undefined })),
  );
  return (
    <form class="bar" onSubmit={find}>
      <input
        name="text"
        class="data"
        aria-label="Similar to"
        placeholder="Similar to: an element, or [0.5, 1, …]"
        autocomplete="off"
        defaultValue={near === undefined ? '' : shown(near, Infinity)}
      />
      <button type="submit">Search</button>
    </form>
  );
}

/** An element that holds JSON can be unfolded. */
function elementOf(bytes: Bytes) {
  const mayBeJson = /^[[{]/.test(bytes) && bytes.length <= textBytesMax;
  const text = mayBeJson ? toText(bytes.replaceAll('\r\n', '\n')) : undefined;
  if (text === undefined) return data(bytes);
  return (
    <span class="data">
      <Json text={text} preview={shown(bytes)} />
    </span>
  );
}

function cellOf(cell: Cell) {
  if (typeof cell === 'string') return elementOf(cell);
  if ('name' in cell) return dataLink(cell.name, linkWith(cell.to));
  if ('action' in cell) return <a href={linkWith(cell.to)}>{cell.action}</a>;
  if ('pairs' in cell) {
    return cell.pairs.map(([name, value], at) => (
      <div key={at}>
        <span class="quiet">{data(name!)}</span> {elementOf(value!)}
      </div>
    ));
  }
  return <span class="quiet note">{cell.note}</span>;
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

// The dialog in which a change is entered or confirmed.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { type Bytes, fromText, quoted, toText, unquoted } from '../bytes.js';
import type { Connection } from '../connection.js';
import { closeDialog, data, Problem, showModal, submitted } from '../parts.js';
import { linkWith } from '../route.js';
import type { Edit } from '../values/edits.js';
import { transact } from '../values/watched-key.js';

interface Props {
  readonly edit: Edit;
  /** The one that watches the key. */
  readonly connection: Connection;
  /** Why the key is not watched, so that nothing may be written. */
  readonly refusal?: Error | undefined;
  readonly onClose: (wasSent: boolean) => void;
  readonly children?: ComponentChildren;
}

export function Editor({ edit, connection, refusal, onClose, children }: Props) {
  const [error, setError] = useState<Error>();
  const [question, setQuestion] = useState<string>();
  const [stage, setStage] = useState<'entering' | 'inspecting' | 'sent'>('entering');
  const wasSent = stage === 'sent';
  const fields = Object.entries(edit.fields).map(([name, bytes]) => ({ name, ...fieldOf(bytes) }));
  const isDeletion = fields.length === 0;
  const save = async (form: Record<string, string>): Promise<void> => {
    const values = fields.map(({ name, read }) => read(form[name]!));
    const commands = edit.commands(...values);
    setError(undefined);
    setStage('inspecting');
    const finding = await Promise.resolve(edit.inspect?.(connection, ...values)).finally(() =>
      setStage('entering'),
    );
    if (finding?.question !== undefined && finding.question !== question) {
      return setQuestion(finding.question);
    }
    setStage('sent');
    if (refusal) throw refusal;
    const results = await transact(connection, [...commands, ...(finding?.commands ?? [])]);
    if (isDeletion && results.at(-1) === 0) throw new Error('The server found nothing to delete.');
    if (edit.leadsTo) location.assign(linkWith({ key: edit.leadsTo(...values) }));
    onClose(true);
  };
  return (
    <dialog class="box" aria-label={edit.title} ref={showModal} onClose={() => onClose(wasSent)}>
      <form
        class="fields"
        onSubmit={submitted((form) => save(form).catch(setError))}
        onInput={() => setQuestion(undefined)}
      >
        <h2>
          {edit.title}
          {edit.subject !== undefined && <>: {data(edit.subject)}</>}
        </h2>
        {children}
        {fields.map(({ name, text, hint }) => (
          <label key={name}>
            {name} {hint && <small>{hint}</small>}
            <textarea name={name} defaultValue={text} spellcheck={false} />
          </label>
        ))}
        {edit.hint && <p class="quiet">{edit.hint}</p>}
        {question && !error && (
          <p class="box warning" role="alert">
            {question}
          </p>
        )}
        <Problem error={error} />
        <div class="bar pager">
          <button type="button" disabled={wasSent && !error} onClick={closeDialog}>
            {wasSent && error ? 'Close and reload' : 'Cancel'}
          </button>
          <button type="submit" disabled={stage !== 'entering'} class={isDeletion ? 'failure' : ''}>
            {isDeletion ? 'Delete' : question ? 'Replace' : 'Save'}
          </button>
        </div>
      </form>
    </dialog>
  );
}

/** How a value is shown in a text field, and read back from it. */
function fieldOf(bytes: Bytes): { text: string; hint?: string; read: (text: string) => Bytes } {
  const text = toText(bytes);
  if (text !== undefined) return { text, read: fromText };
  // A text field turns every line end into LF, so only uniform ones can be restored.
  const lines = /(?<!\r)\n/.test(bytes) ? undefined : toText(bytes.replaceAll('\r\n', '\n'));
  if (lines !== undefined) {
    const read = (edited: string) => fromText(edited.replace(/\r?\n/g, '\r\n'));
    return { text: lines, hint: 'Lines end with CRLF', read };
  }
  const hint = 'Binary data, in quotes with escapes such as \\x00';
  return { text: quoted(bytes), hint, read: fromQuoted };
}

function fromQuoted(text: string): Bytes {
  const bytes = unquoted(text.trim());
  if (bytes === undefined) throw new Error('Write binary data between one pair of double quotes.');
  return bytes;
}

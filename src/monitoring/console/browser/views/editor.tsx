// The dialog in which a change is entered or confirmed.

import { useState } from 'preact/hooks';
import { type Bytes, fromText, quoted, toText, unquoted } from '../bytes.js';
import { data, Problem, submitted } from '../parts.js';
import type { Edit } from '../values/edits.js';
import type { WatchedKey } from '../values/watched-key.js';

interface Props {
  readonly edit: Edit;
  readonly write: WatchedKey['write'];
  readonly onClose: (wasSent: boolean) => void;
}

const showModal = (dialog: HTMLDialogElement | null) => dialog?.showModal();

export function Editor({ edit, write, onClose }: Props) {
  const [error, setError] = useState<Error>();
  const [wasSent, setWasSent] = useState(false);
  const fields = Object.entries(edit.fields).map(([name, bytes]) => {
    const text = toText(bytes);
    return { name, text: text ?? quoted(bytes), isQuoted: text === undefined };
  });
  const save = async (form: Record<string, string>): Promise<void> => {
    const values = fields.map(({ name, isQuoted }) =>
      (isQuoted ? fromQuoted : fromText)(form[name]!),
    );
    const commands = edit.commands(...values);
    setError(undefined);
    setWasSent(true);
    await write(commands);
    onClose(true);
  };
  return (
    <dialog class="box" aria-label={edit.title} ref={showModal} onClose={() => onClose(wasSent)}>
      <form class="fields" onSubmit={submitted((form) => save(form).catch(setError))}>
        <h2>
          {edit.title}: {data(edit.subject)}
        </h2>
        {fields.map(({ name, text, isQuoted }) => (
          <label key={name}>
            {name} {isQuoted && <small>Binary data, in quotes with escapes such as \x00</small>}
            <textarea name={name} defaultValue={text} spellcheck={false} />
          </label>
        ))}
        <Problem error={error} />
        <div class="bar pager">
          <button
            type="button"
            disabled={wasSent && !error}
            onClick={(event) => event.currentTarget.closest('dialog')!.close()}
          >
            {wasSent && error ? 'Close and reload' : 'Cancel'}
          </button>
          <button type="submit" disabled={wasSent} class={fields.length > 0 ? '' : 'failure'}>
            {fields.length > 0 ? 'Save' : 'Delete'}
          </button>
        </div>
      </form>
    </dialog>
  );
}

function fromQuoted(text: string): Bytes {
  const bytes = unquoted(text.trim());
  if (bytes === undefined) throw new Error('Write binary data between one pair of double quotes.');
  return bytes;
}

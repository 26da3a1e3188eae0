// The dialog that creates a key with its first element.

import { useState } from 'preact/hooks';
import { Load } from '../loading.js';
import { creation } from '../values/edits.js';
import { valueTypes } from '../values/types.js';
import { Editor } from './editor.js';

export function NewKey({ onClose }: { onClose: () => void }) {
  const [type, setType] = useState('string');
  const choices = Object.entries(valueTypes).filter(([, { first }]) => first !== undefined);
  return (
    <Load staysOpen read={async (connection) => connection}>
      {(connection) => (
        <Editor edit={creation(valueTypes[type]!.first!)} connection={connection} onClose={onClose}>
          <label>
            Type
            <select value={type} onChange={(event) => setType(event.currentTarget.value)}>
              {choices.map(([name, { title }]) => (
                <option key={name} value={name}>
                  {title}
                </option>
              ))}
            </select>
          </label>
        </Editor>
      )}
    </Load>
  );
}

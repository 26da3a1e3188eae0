// JSON.DEL and JSON.CLEAR.

import { Buffer } from 'node:buffer';
import type { Reply } from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import type { KeyEvents } from '../../../keyspace/command-api/event-rules.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import type { Edit } from '../document.js';
import { JsonError } from '../errors.js';
import { select } from '../path/select.js';
import { isOpening, noBytes } from '../text/characters.js';
import { removalsOf } from '../values.js';
import {
  editDocument,
  noKeyText,
  optionalPath,
  outermost,
  pathOf,
  row,
  saveDocument,
} from './shared.js';

function del(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const path = pathOf(keyspace, optionalPath(args));
  const document = editDocument(keyspace, args[1]!);
  if (document.count === 0) return 0;
  if (path.steps.length === 0) {
    keyspace.remove(keyspace.findHead(args[1]!)!);
    return 1;
  }
  const matches = outermost(document.text, select(document.text, path.steps));
  document.edit(removalsOf(document.text, matches));
  saveDocument(keyspace, document);
  return matches.length;
}

const zero = Buffer.from('0');

function clear(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const path = pathOf(keyspace, optionalPath(args));
  const document = editDocument(keyspace, args[1]!);
  if (document.count === 0) throw new JsonError(noKeyText);
  const { text } = document;
  const edits: Edit[] = [];
  for (const { start, to } of outermost(text, select(text, path.steps))) {
    if (isOpening(text.byteAt(start))) {
      if (!text.isEmpty(start)) edits.push({ from: start + 1, to: to - 1, text: noBytes });
    } else if (text.kindAt(start) === 'number' && Number(text.numberAt(start, to)) !== 0) {
      edits.push({ from: start, to, text: zero });
    }
  }
  document.edit(edits);
  saveDocument(keyspace, document);
  return edits.length;
}

/** Also for the whole document, for which other commands have `del`. */
const delEvents: KeyEvents = ({ keys }, tell) => tell('json.del', keys[0]!);
const keyAndPath = [arg.key(), arg.string('path', arg.optional)];

export const removingCommands = [
  ...['json.del', 'json.forget'].map((name) =>
    row('write', {
      name,
      arity: -2,
      arguments: keyAndPath,
      summary: 'Delete a JSON document, or values within it.',
      run: del,
      keyEvents: delEvents,
    }),
  ),
  row('write', {
    name: 'json.clear',
    arity: -2,
    arguments: keyAndPath,
    since: '2.0.0',
    summary: 'Empty arrays and objects, and set numbers to 0.',
    run: clear,
  }),
];

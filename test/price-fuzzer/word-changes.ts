// Turns FT.SYNUPDATE, FT.DICTADD and FT.DICTDEL into what a frontend commits for them.

import { argsOfChange, lowerCaseOfBytes, membership } from '../../sqlite-sm/internal.js';
import type { Words } from './targets.js';

/** Undefined for other commands. Arguments are cut to the frontend's limits. */
export function wordChangeOf(command: Words): Buffer[] | undefined {
  if (!/^FT\.(SYNUPDATE|DICTADD|DICTDEL)$/.test(command[0]!)) return undefined;
  const [name = '', ...terms] = command.slice(1, 10_002).map((word) => word.slice(0, 256) || 'a');
  if (command[0] !== 'FT.SYNUPDATE') {
    const kind = command[0] === 'FT.DICTADD' ? 'addWords' : 'removeWords';
    return argsOfChange({ kind, name, words: terms });
  }
  const words = terms.slice(1).map((term) => membership(lowerCaseOfBytes(term), terms[0]!));
  return argsOfChange({ kind: 'addSynonyms', id: name, name, words });
}

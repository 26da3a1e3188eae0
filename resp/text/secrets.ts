// Which lines stay out of a history. A mistyped line has the same password as a correct one, so
// keywords count at any position, and also when the quotes are unbalanced.

import { splitLine } from './split-line.js';
import { decode } from './value.js';

const keyword = /^(auth2?|setuser|requirepass|masterauth|[a-z-]+-(pass|secret|hook))$/i;
const urlWithPassword = /:\/\/[^\s/:]*:[^\s:]*@/;

export function hasSecret(line: string): boolean {
  const words = [...line.split(/[\s"']+/), ...(splitLine(line)?.map(decode) ?? [])];
  return words.some((word) => keyword.test(word)) || urlWithPassword.test(line);
}

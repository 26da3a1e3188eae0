// Arguments as MONITOR and the log show them.

const escapes: Readonly<Record<string, string>> = {
  '\\': '\\\\',
  '"': '\\"',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\x07': '\\a',
  '\b': '\\b',
};

/** Quotes bytes as Redis does. */
export function quoted(arg: Buffer): string {
  const text = arg
    .toString('latin1')
    .replace(/["\\]|[^ -~]/g, (character) => escapes[character] ?? hexadecimal(character));
  return `"${text}"`;
}

function hexadecimal(character: string): string {
  return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
}

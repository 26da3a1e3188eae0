// Indents JSON token by token. `JSON.stringify` would round long numbers and reorder numeric keys.

/** The indentation of deeper documents would be far longer than their text. */
const levelsMax = 64;
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|[[{]\s*[\]}]|[[\]{},:]|[^\s[\]{},:]+/g;

/**
 * Brackets, commas, colons and values, of which numbers keep all their digits. An empty object or
 * array is one token. Undefined unless the text is a JSON object or array of moderate depth.
 */
export function jsonTokens(text: string): string[] | undefined {
  if (!/^[[{]/.test(text)) return undefined;
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  const found = text.match(tokens)!;
  let level = 0;
  for (const token of found) {
    if (token === '{' || token === '[') level++;
    else if (token === '}' || token === ']') level--;
    if (level > levelsMax) return undefined;
  }
  return found;
}

/** Undefined unless the text is a JSON object or array of moderate depth. */
export function indentJson(text: string): string | undefined {
  const lineAt = (level: number): string => `\n${'  '.repeat(level)}`;
  let level = 0;
  const pieces = jsonTokens(text)?.map((token) => {
    if (token === '{' || token === '[') return token + lineAt(++level);
    if (token === '}' || token === ']') return lineAt(--level) + token;
    if (token === ',') return token + lineAt(level);
    return token === ':' ? ': ' : token;
  });
  return pieces?.join('');
}

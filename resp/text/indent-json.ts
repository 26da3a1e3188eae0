// Indents JSON token by token. `JSON.stringify` would round long numbers and reorder numeric keys.

/** The indentation of deeper documents would be far longer than their text. */
const levelsMax = 64;
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|[[{]\s*[\]}]|[[\]{},:]|[^\s[\]{},:]+/g;

/** Undefined unless the text is a JSON object or array of moderate depth. */
export function indentJson(text: string): string | undefined {
  if (!/^[[{]/.test(text)) return undefined;
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  const lineAt = (level: number): string => `\n${'  '.repeat(level)}`;
  let result = '';
  let level = 0;
  for (const [token] of text.matchAll(tokens)) {
    if (token === '{' || token === '[') result += token + lineAt(++level);
    else if (token === '}' || token === ']') result += lineAt(--level) + token;
    else if (token === ',') result += token + lineAt(level);
    else result += token === ':' ? ': ' : token;
    if (level > levelsMax) return undefined;
  }
  return result;
}

// Splits a regular expression where the parser of RE2JS does. It checks nothing: RE2JS refuses an
// invalid pattern before it expands any repetition.

export type Token =
  | { readonly kind: 'open' | 'close' | 'flags' | 'quoted' | 'single'; readonly text: string }
  /** `max` equals `min` if there is no upper bound. */
  | { readonly kind: 'repeat'; readonly text: string; readonly min: number; readonly max: number }
  /** Within brackets: a named class or a character, and a range of characters. */
  | { readonly kind: 'item' | 'range'; readonly text: string }
  /** Before and after those. */
  | { readonly kind: 'classStart' | 'classEnd'; readonly text: string };

const character = String.raw`(?:\\x\{\w*\}|\\x..|\\[0-7]{1,3}|\\?.)`;
const namedClass = String.raw`\\[pP](?:\{\^?\w*\}|.)|\\[dDsSwW]`;
const count = '(1000|[1-9][0-9]{0,2}|0)';

type Rules = readonly (readonly [Token['kind'], RegExp])[];
const sticky = (source: string): RegExp => new RegExp(source, 'suy');

const outsideClass: Rules = [
  ['flags', /\(\?[-imsU]*\)|\\Q\\E/y],
  ['open', /\((?:\?[-imsU]*:|\?P?<\w*>)?/y],
  ['close', /\)/y],
  ['repeat', sticky(String.raw`[*+?]|\{${count}(?:,${count}?)?\}`)],
  ['classStart', /\[\^?/y],
  ['quoted', /\\Q.*?(?:\\E|$)/sy],
  ['single', sticky(`${namedClass}|${character}`)],
];
/** The first item may be a closing bracket. */
const atClassStart: Rules = [
  ['item', sticky(String.raw`\[:\^?[a-z]+:\]|${namedClass}`)],
  // The lookahead keeps an escape from being split to find a hyphen.
  ['range', sticky(String.raw`(?=(${character}))\1-(?!\])${character}`)],
  ['item', sticky(character)],
];
const inClass: Rules = [['classEnd', /\]/y], ...atClassStart];

export function tokensOf(source: string): Token[] {
  const tokens: Token[] = [];
  let rules = outsideClass;
  for (let at = 0; at < source.length;) {
    const token = tokenAt(source, at, rules);
    tokens.push(token);
    at += token.text.length;
    if (token.kind === 'classStart') rules = atClassStart;
    else rules = token.kind === 'item' || token.kind === 'range' ? inClass : outsideClass;
  }
  return tokens;
}

/** The last rule matches any character. */
function tokenAt(source: string, at: number, rules: Rules): Token {
  for (let index = 0; ; index++) {
    const [kind, rule] = rules[index]!;
    rule.lastIndex = at;
    const found = rule.exec(source);
    if (found === null) continue;
    const [text, min = 0, max = min] = found;
    return kind === 'repeat' ? { kind, text, min: Number(min), max: Number(max) } : { kind, text };
  }
}

// The log of a server for a person at a terminal:
//
//   14:03:07.412 INFO  stopping  signal=SIGTERM
//
// It is made from the lines of JSON that go everywhere else, so both tell the same.

import { stripVTControlCharacters } from 'node:util';

/** By pino's numbers. `style` is a parameter of the terminal's SGR sequence. */
const levels = new Map([
  [20, { name: 'DEBUG', style: '2' }],
  [30, { name: 'INFO', style: '32' }],
  [40, { name: 'WARN', style: '33' }],
  [50, { name: 'ERROR', style: '31' }],
  [60, { name: 'FATAL', style: '1;31' }],
]);
const faint = '2';

/**
 * Clients choose names and keys. These characters would let them move the cursor, begin a line that
 * looks like the server's, or turn the direction of the text.
 */
const controlCharacter = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;
const plainValue = /^[^\s"=\\]+$/;

type Environment = Readonly<Record<string, string | undefined>>;

export function hasColours({ NO_COLOR, TERM }: Environment): boolean {
  return (NO_COLOR ?? '') === '' && TERM !== 'dumb';
}

/** `json` is a line as pino writes it. The result has further lines for a stack trace. */
export function readableLine(json: string, isColoured: boolean): string {
  const paint = (style: string, text: string): string =>
    isColoured ? `\x1b[${style}m${text}\x1b[0m` : text;
  const { level, time, msg = '', ...fields } = JSON.parse(json) as Record<string, unknown>;
  const { name, style } = levels.get(level as number) ?? { name: String(level), style: faint };
  let trace: string[] = [];
  if (hasStack(fields.err)) {
    // The stack begins with type and message.
    const { stack, type, message, ...more } = fields.err;
    trace = traceLines(stack);
    fields.err = Object.keys(more).length > 0 ? more : undefined;
  }
  const pairs = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([field, value]) => paint(faint, `${escaped(field)}=`) + escaped(valueText(value)));
  const head = [paint(faint, localTime(time)), paint(style, name.padEnd(5)), escaped(String(msg))];
  const line = head.join(' ') + (pairs.length > 0 ? `  ${pairs.join(' ')}` : '');
  return `${[line, ...trace].join('\n')}\n`;
}

function hasStack(value: unknown): value is Record<string, unknown> & { stack: string } {
  return typeof (value as { stack?: unknown } | null | undefined)?.stack === 'string';
}

/** Indented, so that no line of a message passes for a line of the log. */
function traceLines(stack: string): string[] {
  // At a terminal, a failed assertion has colours in its message.
  return stripVTControlCharacters(stack)
    .split('\n')
    .map((line) => `    ${escaped(line)}`);
}

function valueText(value: unknown): string {
  return typeof value === 'string' && plainValue.test(value) ? value : JSON.stringify(value);
}

/** As JSON writes them, which leaves most of them as they are. */
function escaped(text: string): string {
  return text.replace(controlCharacter, (character) => {
    if (character < ' ') return JSON.stringify(character).slice(1, -1);
    const units = character.split('').map((unit) => unit.charCodeAt(0).toString(16));
    return units.map((unit) => `\\u${unit.padStart(4, '0')}`).join('');
  });
}

function localTime(isoTime: unknown): string {
  const date = new Date(isoTime as string);
  const milliseconds = String(date.getMilliseconds()).padStart(3, '0');
  return `${date.toTimeString().slice(0, 8)}.${milliseconds}`;
}

// Turns bytes into text with LF line ends. An invalid byte is an error, and is never replaced.

import { isAscii, isUtf8 } from 'node:buffer';
import { TextDecoder } from 'node:util';
import { DirectoryError } from '../../disk/index.js';
import { UsageError } from '../../tooling/exit.js';
import { type Chunks, countNewlines, peek } from './chunks.js';
import { lineError, quoted, type Report } from './report.js';

type Decoder = Pick<TextDecoder, 'decode' | 'encoding'>;

/** Code pages of Windows that the Encoding Standard knows only by another name. */
const codePages = new Map([
  ['874', 'windows-874'],
  ['932', 'shift_jis'],
  ['936', 'gbk'],
  ['949', 'euc-kr'],
  ['950', 'big5'],
  ['65001', 'utf-8'],
]);

/** `given`: the value of --encoding. Throws `DirectoryError`. */
export async function* decode(
  bytes: Chunks<Buffer>,
  given: string | undefined,
  report: Report,
): Chunks<string> {
  const [first, all] = await peek(bytes, 4);
  const label = wideEncodingOf(Buffer.concat(first)) ?? given;
  let decoder = label === undefined ? undefined : await decoderFor(label);
  let line = 1;
  let isAfterReturn = false;
  for await (const chunk of atCharacterEnds(all)) {
    // ASCII is the same in UTF-8 and Windows-1252, so the choice can wait for another character.
    if (decoder === undefined && !isAscii(chunk)) decoder = await guessDecoder(chunk, line, report);
    let text = decoder ? decodeChunk(decoder, chunk, line) : chunk.toString('latin1');
    if (text === '') continue;
    if (isAfterReturn && text.startsWith('\n')) text = text.slice(1);
    isAfterReturn = text.endsWith('\r');
    if (text.includes('\r')) text = text.replace(/\r\n?/g, '\n');
    line += countNewlines(text);
    yield text;
  }
  if (decoder !== undefined) decodeChunk(decoder, Buffer.alloc(0), line);
}

/** By the byte order mark, or by the zeros in the first two characters. */
function wideEncodingOf(start: Buffer): string | undefined {
  const hex = start.toString('hex', 0, 4);
  if (/^(....0000|0000)/.test(hex)) {
    throw new DirectoryError('The file is binary or UTF-32. Save it as UTF-8 text');
  }
  if (/^(fffe|..00..00)/.test(hex)) return 'utf-16le';
  return /^(feff|00..00)/.test(hex) ? 'utf-16be' : undefined;
}

async function decoderFor(label: string): Promise<Decoder> {
  if (/^utf-(8|16[lb]e)$/.test(label)) return new TextDecoder(label, { fatal: true });
  // The tables of Node.js differ from the standard's. Its EUC-KR lacks most Korean syllables.
  const standard = await import('@exodus/bytes/encoding.js');
  const [, codePage = ''] = /^(?:cp|ms|windows)-?(\d+)$/i.exec(label) ?? [];
  try {
    return new standard.TextDecoder(codePages.get(codePage) ?? label, { fatal: true });
  } catch {
    throw new UsageError(`--encoding ${quoted(label)} is unknown. Give one such as windows-1250`);
  }
}

function guessDecoder(chunk: Buffer, line: number, report: Report): Promise<Decoder> {
  // One valid multibyte character shows that this is damaged UTF-8, or yet another encoding.
  if (isUtf8(chunk) || /[\u0080-\ufffc]/.test(chunk.toString())) return decoderFor('utf-8');
  report.warn(
    `line ${line + validLinesOf(chunk)} is not UTF-8, so the file is read as Windows-1252. ` +
      'If that is wrong, give --encoding',
  );
  return decoderFor('windows-1252');
}

/** An empty chunk is the end of the file. */
function decodeChunk(decoder: Decoder, chunk: Buffer, line: number): string {
  try {
    return decoder.decode(chunk, { stream: chunk.length > 0 });
  } catch {
    const reason = `is not valid ${decoder.encoding.toUpperCase()}. Repair it, or give --encoding`;
    if (decoder.encoding === 'utf-8') throw lineError(line + validLinesOf(chunk), `it ${reason}`);
    throw lineError(line, `this or a later line ${reason}`);
  }
}

function validLinesOf(chunk: Buffer): number {
  const lines = chunk.toString('latin1').split(/\r\n?|\n/);
  const invalid = lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1')));
  return Math.max(invalid, 0);
}

/** Moves what may be the start of a UTF-8 character to the next chunk. No chunk is empty. */
async function* atCharacterEnds(chunks: Chunks<Buffer>): Chunks<Buffer> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const next of chunks) {
    const chunk = rest.length === 0 ? next : Buffer.concat([rest, next]);
    const tail = chunk.subarray(-3);
    const lead = tail.findLastIndex((byte) => byte >= 0xc0);
    rest = tail.subarray(lead < 0 ? tail.length : lead);
    if (chunk.length > rest.length) yield chunk.subarray(0, chunk.length - rest.length);
  }
  if (rest.length > 0) yield rest;
}

// The files of the console. They contain no data, so they need no login.

import fs from 'node:fs/promises';
import { type HttpAnswer, textAnswer } from '../http-answer.js';

const files: ReadonlyMap<string, readonly [file: URL, type: string]> = new Map([
  ['/console/', [new URL('./browser/index.html', import.meta.url), 'text/html']],
  ['/console/main.js', [new URL('./browser/main.js', import.meta.url), 'text/javascript']],
  ['/console/style.css', [new URL('./browser/style.css', import.meta.url), 'text/css']],
  ['/console/page.css', [new URL('../page/browser/page.css', import.meta.url), 'text/css']],
]);

/** With trusted types and no policy, the browser refuses to parse any string as markup. */
const headers = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self'; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
    "require-trusted-types-for 'script'; trusted-types 'none'",
  // With `no-referrer`, some browsers send `Origin: null`.
  'referrer-policy': 'same-origin',
};

export async function consoleFile(path: string): Promise<HttpAnswer> {
  if (path === '/console') return textAnswer(302, 'see console/', { location: 'console/' });
  const [file, type] = files.get(path) ?? [];
  if (file === undefined) return textAnswer(404, 'the console has no such file');
  const body = await fs.readFile(file);
  return { status: 200, type: `${type}; charset=utf-8`, body, headers };
}

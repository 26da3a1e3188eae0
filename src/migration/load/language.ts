// The language of an index that the loader creates.

import { Arguments, parseCreate, SearchError } from '../../../sqlite-sm/internal.js';
import { UsageError } from '../../tooling/exit.js';
import { quoted } from './report.js';

/**
 * These languages put no spaces between words, so an index for English would find none. Japanese
 * and Korean texts also have Chinese characters, which therefore come last.
 */
const scripts = [
  ['japanese', /[\p{sc=Hiragana}\p{sc=Katakana}]/u],
  ['korean', /\p{sc=Hangul}/u],
  ['chinese', /\p{sc=Han}/u],
] as const;

/** All three cut texts alike, and give Latin words English stems, so one text is enough. */
export function languageOf(texts: readonly string[]): string | undefined {
  return scripts.find(([, script]) => texts.some((text) => script.test(text)))?.[0];
}

/** Throws `UsageError`, so that a dry run has the same verdict as a server. */
export function checkLanguage(language: string): void {
  try {
    parseCreate(new Arguments(['LANGUAGE', language, 'SCHEMA', 'text', 'TEXT']));
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
    throw new UsageError(`--language ${quoted(language)} is unknown. Give one such as german`);
  }
}

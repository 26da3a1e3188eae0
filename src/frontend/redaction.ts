// Keeps passwords out of SLOWLOG, MONITOR and the audit log. Only server commands contain any.

import { optionRows } from '../options/index.js';
import { asSent } from '../statistics/index.js';

/** The arguments as they were sent, without passwords. */
export function shownArguments(args: readonly Buffer[]): readonly Buffer[] {
  return redacted(asSent(args));
}

const redaction = Buffer.from('(redacted)');

/** Replaces passwords. */
function redacted(args: readonly Buffer[]): readonly Buffer[] {
  const name = args[0]!.toString('latin1').toLowerCase();
  if (name === 'auth') return args.map((arg, at) => (at === 0 ? arg : redaction));
  if (name === 'hello') return args.map((arg, at) => (at < 2 ? arg : redaction));
  if (name === 'acl' && args[1]?.toString('latin1').toLowerCase() === 'setuser') {
    return args.map((arg, at) => (at < 2 ? arg : redaction));
  }
  if (name === 'config') {
    return args.map((arg, at) => (at > 2 && isSecret(args[at - 1]!) ? redaction : arg));
  }
  return args;
}

function isSecret(option: Buffer): boolean {
  return optionRows.get(option.toString('latin1').toLowerCase())?.isSecret === true;
}

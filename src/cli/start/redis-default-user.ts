// The line for the user `default` that CONFIG REWRITE adds to every redis.conf:
//
//   user default on nopass sanitize-payload ~* &* +@all
//
// With all rights, it says no more than `requirepass`, and so needs no ACL file.

import { createHash } from 'node:crypto';
import type { Verdict } from './redis-directives.js';

const needed = [/^on$/i, /^(~\*|allkeys)$/i, /^(\+@all|allcommands)$/i];
/** Redis 6.0 has no rules for channels. */
const optional = /^(&\*|allchannels|alldbs|(skip-)?sanitize-payload)$/i;
const password = /^(nopass$|[>#])/i;

/** The rule for the password, if `words` give `default` all rights and at most one password. */
export function defaultUserPassword([name, ...rules]: readonly string[]): string | undefined {
  const passwords = rules.filter((rule) => password.test(rule));
  const isPlain =
    name === 'default' &&
    passwords.length === 1 &&
    needed.every((pattern) => rules.some((rule) => pattern.test(rule))) &&
    rules.every((rule) => [...needed, optional, password].some((pattern) => pattern.test(rule)));
  return isPlain ? passwords[0] : undefined;
}

/** `rule`: from `defaultUserPassword`. `requirepass`: empty if there is none. */
export function verdictOnPassword(rule: string, requirepass: string): Verdict {
  if (rule.toLowerCase() === 'nopass') {
    if (requirepass === '') return { kind: 'satisfied' };
    return { kind: 'noted', reason: 'clients need the password of `requirepass`' };
  }
  const hash = createHash('sha256').update(requirepass).digest('hex');
  if (requirepass !== '' && [`>${requirepass}`, `#${hash}`].includes(rule)) {
    return { kind: 'satisfied' };
  }
  const reason =
    'the password of `default` is not that of `requirepass`. Give it as `requirepass`, or move ' +
    'the line to a file and name that with `aclfile`';
  return { kind: 'refused', reason };
}

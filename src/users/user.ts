// A user as the cluster keeps it, and the rules that change one.
//
// A rule is a word of ACL SETUSER. Its result is stored as words again, and not as the commands
// that they allow, because servers of different versions know different commands.
//
// `changeUser` runs at every member of the metadata group, in whatever version, and all have to
// come to the same result. So it knows no commands, refuses nothing and never throws: a rule that
// means nothing to it has no effect. `rules.ts` finds the mistakes before.
//
// Strings have a character a byte, because names and patterns need not be text.

import { createHash } from 'node:crypto';

/** Plain JSON. */
export interface User {
  readonly name: string;
  /**
   * The revision of the cluster's map before the user was made. It tells a user from an earlier one
   * of the same name, whose connections have to end. `default` has none.
   */
  readonly madeAt?: number;
  /** Whether clients can log in with this name. */
  readonly isOn: boolean;
  /** Any password will do. */
  readonly hasNoPassword: boolean;
  /** `skip-sanitize-payload`. It has no effect: RESTORE always checks what it gets. */
  readonly skipsSanitizing?: true;
  /** SHA-256, as hexadecimal digits. */
  readonly passwords: readonly string[];
  /** The root permissions, and then the selectors. */
  readonly grants: readonly [UserGrant, ...UserGrant[]];
}

/** What it allows, as rules in the order in which they count. */
export interface UserGrant {
  /** `~*` alone: all keys. Otherwise `~…`, `%R~…` and `%W~…`. */
  readonly keys: readonly string[];
  /** `&*` alone: all channels. */
  readonly channels: readonly string[];
  /** Left out: all databases. */
  readonly databases?: readonly number[];
  /** The first is `+@all` or `-@all`. */
  readonly commands: readonly [string, ...string[]];
}

const nothing: UserGrant = { keys: [], channels: [], commands: ['-@all'] };
const everything: UserGrant = { keys: ['~*'], channels: ['&*'], commands: ['+@all'] };

/** Before the first rule a user may do nothing, and cannot log in. */
export function newUser(name: string): User {
  return { name, isOn: false, hasNoPassword: false, passwords: [], grants: [nothing] };
}

/** The user of clients that do not log in. Without a password, all of them are this user. */
export function defaultUser(password: string): User {
  const hasNoPassword = password === '';
  return {
    name: 'default',
    isOn: true,
    hasNoPassword,
    passwords: hasNoPassword ? [] : [hashOf(Buffer.from(password))],
    grants: [everything],
  };
}

export function hashOf(password: Uint8Array): string {
  return createHash('sha256').update(password).digest('hex');
}

export function changeUser(user: User, rules: readonly string[]): User {
  return joinSelectors(rules).reduce(applyRule, user);
}

function applyRule(user: User, rule: string): User {
  const [root, ...selectors] = user.grants;
  switch (rule.toLowerCase()) {
    case 'on':
      return { ...user, isOn: true };
    case 'off':
      return { ...user, isOn: false };
    case 'nopass':
      return { ...user, hasNoPassword: true, passwords: [] };
    case 'resetpass':
      return { ...user, hasNoPassword: false, passwords: [] };
    case 'skip-sanitize-payload':
      return { ...user, skipsSanitizing: true };
    case 'sanitize-payload': {
      const { skipsSanitizing: _, ...rest } = user;
      return rest;
    }
    case 'clearselectors':
      return { ...user, grants: [root] };
    case 'reset': {
      const { name, madeAt } = user;
      return { ...newUser(name), ...(madeAt !== undefined && { madeAt }) };
    }
  }
  const text = rule.slice(1);
  switch (rule[0]) {
    case '#':
      if (!isHash(text)) return user;
      return {
        ...user,
        hasNoPassword: false,
        passwords: user.passwords.includes(text) ? user.passwords : [...user.passwords, text],
      };
    case '!':
      return { ...user, passwords: user.passwords.filter((each) => each !== text) };
    case '(':
      return { ...user, grants: [root, ...selectors, selectorOf(rule)] };
    default:
      return { ...user, grants: [applyToGrant(root, rule), ...selectors] };
  }
}

export function isHash(text: string): boolean {
  return /^[0-9a-f]{64}$/.test(text);
}

function selectorOf(rule: string): UserGrant {
  return rulesOfSelector(rule).reduce(applyToGrant, nothing);
}

/** `( ~a +get )` has two. */
export function rulesOfSelector(selector: string): string[] {
  // Not \s: it matches 0xA0, the last byte of "à" in UTF-8.
  return selector
    .slice(1, -1)
    .split(/[\t\n\v\f\r ]+/)
    .filter(isNotEmpty);
}

function isNotEmpty(text: string): boolean {
  return text !== '';
}

/**
 * A selector may come as several words, because shells and files divide at blanks. One that is not
 * closed is left out (`unclosedSelector`).
 */
export function joinSelectors(rules: readonly string[]): string[] {
  const joined: string[] = [];
  let open: string | undefined;
  for (const rule of rules) {
    const selector: string | undefined = open === undefined ? undefined : `${open} ${rule}`;
    if (selector === undefined && (!rule.startsWith('(') || rule.endsWith(')'))) joined.push(rule);
    else if (selector !== undefined && rule.endsWith(')')) {
      joined.push(selector);
      open = undefined;
    } else open = selector ?? rule;
  }
  return joined;
}

/** The word that begins a selector without an end. */
export function unclosedSelector(rules: readonly string[]): string | undefined {
  let open: string | undefined;
  for (const rule of rules) {
    if (open !== undefined) open = rule.endsWith(')') ? undefined : open;
    else if (rule.startsWith('(') && !rule.endsWith(')')) open = rule;
  }
  return open;
}

// ------------------------------------------------------------------------------ one grant

export function applyToGrant(grant: UserGrant, rule: string): UserGrant {
  switch (rule.toLowerCase()) {
    case 'allkeys':
    case '~*':
      return { ...grant, keys: ['~*'] };
    case 'resetkeys':
      return { ...grant, keys: [] };
    case 'allchannels':
    case '&*':
      return { ...grant, channels: ['&*'] };
    case 'resetchannels':
      return { ...grant, channels: [] };
    case 'allcommands':
    case '+@all':
      return { ...grant, commands: ['+@all'] };
    case 'nocommands':
    case '-@all':
      return { ...grant, commands: ['-@all'] };
    case 'alldbs': {
      const { databases: _, ...rest } = grant;
      return rest;
    }
    case 'resetdbs':
      return { ...grant, databases: [] };
  }
  const databases = databasesOf(rule);
  if (databases !== undefined) return { ...grant, databases };
  switch (rule[0]) {
    case '~':
    case '%':
      return { ...grant, keys: withPattern(grant.keys, rule) };
    case '&': {
      const isThere = grant.channels.includes(rule) || grant.channels[0] === '&*';
      return isThere ? grant : { ...grant, channels: [...grant.channels, rule] };
    }
    case '+':
    case '-':
      return { ...grant, commands: withCommand(grant.commands, rule.toLowerCase()) };
    default:
      return grant;
  }
}

/** Of `db=0,2`, without doubles and in order. Undefined: it is another rule, or malformed. */
export function databasesOf(rule: string): number[] | undefined {
  if (!/^db=\d{1,9}(?:,\d{1,9})*$/i.test(rule)) return undefined;
  return [...new Set(rule.slice(3).split(',').map(Number))].sort((a, b) => a - b);
}

export interface KeyRule {
  readonly mayRead: boolean;
  readonly mayWrite: boolean;
  readonly pattern: string;
}

/** Of `~a*`, `%R~a*` and the like. Undefined: it is malformed. */
export function parseKeyRule(rule: string): KeyRule | undefined {
  if (rule.startsWith('~')) return { mayRead: true, mayWrite: true, pattern: rule.slice(1) };
  // Redis accepts `%R` without a tilde, as the pattern for the empty key.
  const [, rights, pattern] = /^%(r|w|rw|wr)(?:~(.*))?$/is.exec(rule) ?? [];
  if (rights === undefined) return undefined;
  return { mayRead: /r/i.test(rights), mayWrite: /w/i.test(rights), pattern: pattern ?? '' };
}

function keyRuleText({ mayRead, mayWrite, pattern }: KeyRule): string {
  if (mayRead && mayWrite) return `~${pattern}`;
  return `${mayRead ? '%R' : '%W'}~${pattern}`;
}

/** The rights on the same pattern add up. */
function withPattern(keys: readonly string[], rule: string): readonly string[] {
  const added = parseKeyRule(rule);
  if (added === undefined || allowsAllKeys(keys)) return keys;
  const { pattern } = added;
  const at = keys.findIndex((each) => each.slice(each.startsWith('~') ? 1 : 3) === pattern);
  if (at < 0) return [...keys, keyRuleText(added)];
  const known = parseKeyRule(keys[at] as string) as KeyRule;
  const mayRead = known.mayRead || added.mayRead;
  const mayWrite = known.mayWrite || added.mayWrite;
  return keys.with(at, keyRuleText({ pattern, mayRead, mayWrite }));
}

export function allowsAllKeys(keys: readonly string[]): boolean {
  return keys.length === 1 && keys[0] === '~*';
}

/** A rule replaces earlier ones on the same command, and on its subcommands. */
function withCommand(commands: UserGrant['commands'], rule: string): UserGrant['commands'] {
  const [first, ...others] = commands;
  const name = rule.slice(1);
  const kept = others.filter((each) => each.slice(1) !== name && !each.startsWith(`${name}|`, 1));
  return [first, ...kept, rule];
}

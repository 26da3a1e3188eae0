// Names and addresses of machines, as people write them.

import net from 'node:net';

const hostNameLengthMax = 253;
const labelPattern = /^[\p{L}\p{N}_]([\p{L}\p{M}\p{N}_-]{0,61}[\p{L}\p{M}\p{N}_])?$/u;

/**
 * The name in the form that the system takes: an IPv6 address without its brackets. Undefined when
 * no machine can have this name.
 */
export function parseHost(text: string): string | undefined {
  const bracketed = /^\[(.*)\]$/.exec(text)?.[1];
  if (bracketed !== undefined) return net.isIPv6(bracketed) ? bracketed : undefined;
  return net.isIP(text) !== 0 || isHostName(text) ? text : undefined;
}

/** Underscores are not in any standard, but in many names of containers. */
function isHostName(text: string): boolean {
  if (text.length > hostNameLengthMax) return false;
  const labels = text.replace(/\.$/, '').split('.');
  // No domain is a number: `10.0.0.256` and `10.0.1` are addresses gone wrong.
  const isNumber = /^(\d+|0x[\da-f]*)$/i.test(labels.at(-1)!);
  return !isNumber && labels.every((label) => labelPattern.test(label));
}

/** The same for all spellings of a name or an address. */
export function canonicalHost(host: string): string {
  const name = host.toLowerCase().replace(/\.$/, '');
  if (name === 'localhost') return '127.0.0.1';
  // An address with a zone is none for URLs.
  return net.isIPv6(name) && !name.includes('%') ? new URL(`http://[${name}]`).hostname : name;
}

/**
 * The address stands for all addresses of a machine: a server can listen on it but not be reached
 * at it.
 */
export function isUnspecified(host: string): boolean {
  return host === '0.0.0.0' || (/^[0:]+$/.test(host) && net.isIPv6(host));
}

/** Only this machine can connect to the address. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\./.test(host);
}

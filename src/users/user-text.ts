// Users as ACL LIST and ACL GETUSER show them. The rules in these texts make the same user again.

import type { User, UserGrant } from './user.js';

/** `user default on nopass sanitize-payload ~* &* +@all` */
export function userText(user: User): string {
  const [root, ...selectors] = user.grants;
  return [
    'user',
    user.name,
    ...userFlags(user),
    ...user.passwords.map((hash) => `#${hash}`),
    grantText(root),
    ...selectors.map((selector) => `(${grantText(selector)})`),
  ].join(' ');
}

export function userFlags({ isOn, hasNoPassword, skipsSanitizing }: User): string[] {
  return [
    isOn ? 'on' : 'off',
    ...(hasNoPassword ? ['nopass'] : []),
    skipsSanitizing === true ? 'skip-sanitize-payload' : 'sanitize-payload',
  ];
}

function grantText({ keys, channels, databases, commands }: UserGrant): string {
  const hasAllChannels = channels[0] === '&*';
  return [
    ...keys,
    ...(hasAllChannels ? channels : ['resetchannels', ...channels]),
    ...(databases === undefined ? [] : [databasesText(databases) || 'resetdbs']),
    ...commands,
  ].join(' ');
}

/** Empty: none. */
export function databasesText(databases: readonly number[]): string {
  return databases.length === 0 ? '' : `db=${databases.join(',')}`;
}

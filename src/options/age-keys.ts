// The kinds of age public keys.

/** X25519 keys and post-quantum keys. The last `1` of a key ends the name of its kind. */
const kindsWithKeyFiles = ['age', 'age1pq'];

export const noKeyFileText =
  'none of the public keys has a private key that Holt can decrypt with, as with keys on a ' +
  'hardware token. Add one that `age-keygen` has made';

/**
 * Whether Holt could not restore what is encrypted for these keys. It can encrypt for a key on a
 * token (`age1tag1…`), but only a plugin of the program `age` can decrypt with that.
 */
export function lacksKeyFile(publicKeys: readonly string[]): boolean {
  const hasKeyFile = (key: string): boolean =>
    kindsWithKeyFiles.includes(key.slice(0, key.lastIndexOf('1')));
  return publicKeys.length > 0 && !publicKeys.some(hasKeyFile);
}

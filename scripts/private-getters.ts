// Turns private getters into private methods, in the bundles of the server.
//
// V8 looks up a private getter by a call into its runtime, even in optimized code. It needs no such
// call for a private method. Every command on a collection uses several private getters.

import assert from 'node:assert/strict';

/** For one module as TypeScript has written it. */
export function withoutPrivateGetters(code: string): string {
  let changed = code;
  const names = new Set(code.matchAll(/^ +get (#\w+)\(\)/gm).map(([, name]) => name!));
  for (const name of names) {
    const otherMember = new RegExp(`^ +(set |static |async |\\*)*${name}\\b`, 'm');
    assert(!otherMember.test(code), `${name} is a getter, and also another member in its module`);
    // A function that the getter returns would lose its `this`.
    assert(!new RegExp(`\\.${name}(\\?\\.)?\\(`).test(code), `The value of ${name} is called`);
    changed = changed
      .replace(new RegExp(`^( +)get (?=${name}\\(\\))`, 'gm'), '$1')
      .replace(new RegExp(`\\.${name}\\b`, 'g'), '$&()');
  }
  return changed;
}

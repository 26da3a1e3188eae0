import assert from 'node:assert/strict';
import { withoutPrivateGetters } from '../scripts/private-getters.js';

describe('The step of the build that replaces private getters', () => {
  const getter = '    get #size() {\n        return this.#sizes.length;\n    }';

  it('turns them and their uses into methods and calls, and leaves other names alone', () => {
    const code = withoutPrivateGetters(`class List {
    #sizes = [1, 2];
${getter}
    add(other) {
        return this.#size + other.#size.valueOf();
    }
}`);
    assert(!code.includes('get #'));
    assert.equal(new Function(`${code}; return new List().add(new List());`)(), 4);
  });

  it('refuses a module in which that could change the meaning', () => {
    for (const other of ['    #size = 1;', '    set #size(value) {}', '    static #size;']) {
      assert.throws(() => withoutPrivateGetters(`${getter}\n${other}`), /another member/);
    }
    assert.throws(() => withoutPrivateGetters(`${getter}\n this.#size?.();`), /is called/);
  });
});

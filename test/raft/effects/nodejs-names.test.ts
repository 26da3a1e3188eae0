import assert from 'node:assert/strict';
import { peerLookup, type Resolve } from '../../../raft/effects/nodejs-names.js';

describe('Names of peers', () => {
  let lookups: Parameters<Resolve>[2][];
  let timers: Set<() => void>;
  let results: unknown[];
  let lookup: ReturnType<typeof peerLookup>;

  beforeEach(() => {
    [lookups, timers, results] = [[], new Set(), []];
    const after = (_ms: number, callback: () => void) => {
      timers.add(callback);
      return () => void timers.delete(callback);
    };
    lookup = peerLookup({ after }, (_host, _options, done) => lookups.push(done));
  });

  function ask(host = 'peer'): void {
    lookup(host, {}, (error, address) => results.push(error?.code ?? address));
  }

  function answer(address: string): void {
    lookups.shift()!(null, [{ address, family: 4 }]);
  }

  function fail(code: string): void {
    lookups.shift()!(Object.assign(new Error(code), { code }), []);
  }

  function letTimePass(): void {
    for (const callback of [...timers]) {
      timers.delete(callback);
      callback();
    }
  }

  it('are looked up anew for every connection, but not twice at a time', () => {
    ask();
    ask();
    ask('other');
    assert.equal(lookups.length, 2);
    answer('10.0.0.1');
    answer('10.0.0.9');
    ask();
    answer('10.0.0.2');
    assert.deepEqual(results, ['10.0.0.1', '10.0.0.1', '10.0.0.9', '10.0.0.2']);
    assert.equal(timers.size, 0);
  });

  it('have their last address when an answer is late, and the late one from then on', () => {
    for (const address of ['10.0.0.1', '10.0.0.2', '10.0.0.3']) {
      ask();
      letTimePass();
      answer(address);
    }
    assert.deepEqual(results, ['10.0.0.1', '10.0.0.1', '10.0.0.2']);
  });

  it('have their last address while no name server answers, until one denies the name', () => {
    ask();
    answer('10.0.0.1');
    for (const code of ['EAI_AGAIN', 'ENOTFOUND', 'EAI_AGAIN']) {
      ask();
      fail(code);
    }
    assert.deepEqual(results, ['10.0.0.1', '10.0.0.1', 'ENOTFOUND', 'EAI_AGAIN']);
  });

  it('have all their addresses where the caller tries one after the other', () => {
    const addresses = [
      { address: '::1', family: 6 },
      { address: '127.0.0.1', family: 4 },
    ];
    lookup('peer', { all: true }, (_error, all) => results.push(all));
    lookups[0]!(null, addresses);
    assert.deepEqual(results, [addresses]);
  });
});

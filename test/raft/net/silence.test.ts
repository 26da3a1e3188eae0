import assert from 'node:assert/strict';
import { Silence } from '../../../raft/index.js';

const periodMs = 50;

describe('Silence', () => {
  let nowMs: number;
  let silence: Silence;

  beforeEach(() => {
    nowMs = 1_000;
    silence = new Silence(periodMs, nowMs);
  });

  /** Checks in time for so long. */
  function pass(ms: number): void {
    for (const end = nowMs + ms; nowMs < end;) {
      nowMs += periodMs;
      silence.check(nowMs);
    }
  }

  /** The next check comes so much later. */
  function block(ms: number): number {
    nowMs += periodMs + ms;
    return silence.check(nowMs);
  }

  it('is the time since something was heard', () => {
    pass(500);
    assert.equal(silence.ms(nowMs), 500);
    assert(!silence.isLongerThan(500, nowMs));
    pass(50);
    assert(silence.isLongerThan(500, nowMs));
    silence.end(nowMs);
    assert.equal(silence.ms(nowMs), 0);
  });

  it('does not include the time for which the loop was blocked, however long', () => {
    pass(400);
    assert.equal(block(3_600_000), 3_600_000);
    assert.equal(silence.ms(nowMs), 450);
    assert(!silence.isLongerThan(450, nowMs));
  });

  it('is borne for as much longer after that, but no more than ten seconds', () => {
    block(2_000);
    pass(2_400);
    assert(!silence.isLongerThan(500, nowMs));
    pass(100);
    assert(silence.isLongerThan(500, nowMs));
    silence.end(nowMs);
    block(3_600_000);
    pass(10_500);
    assert(silence.isLongerThan(500, nowMs));
  });

  it('counts as always when something was heard since', () => {
    block(2_000);
    pass(50);
    silence.end(nowMs);
    pass(550);
    assert(silence.isLongerThan(500, nowMs));
  });

  it('is borne all the same when what was heard had waited in the socket', () => {
    block(2_000);
    silence.end(nowMs);
    pass(2_500);
    assert(!silence.isLongerThan(500, nowMs));
    pass(50);
    assert(silence.isLongerThan(500, nowMs));
  });

  it('comes to an end on a machine where every check is late', () => {
    for (let checks = 0; !silence.isLongerThan(500, nowMs); checks += 1) {
      assert(checks < 1_000);
      block(periodMs);
    }
  });
});

// A change feed whose stream is in a group that is down, while the other groups take writes.

import assert from 'node:assert/strict';
import { type FeedPlan, useFeedLimits } from '../simulation/feeds/plan.js';
import type { ScriptedClient } from '../simulation/scripted-client.js';
import type { SimServer } from '../simulation/sim-server.js';
import { eventsOf, type FeedEvent, objectOf } from '../sqlite-sm/feeds/feed-group.js';
import { playingWith, type SeveralGroups } from './several-groups.js';

/** Of the groups 1 and 2. The stream is in group 3. */
const keys = ['order:{b}', 'order:{c}'] as const;
const otherKeys = ['other:{b}', 'other:{c}'] as const;
const stream = '{a}changes';
const outageSeconds = 180;
const feeds: FeedPlan = {
  writers: 0,
  hasFlushes: false,
  hasEmptyGroup: false,
  outboxBytes: 8_000,
  scannedKeys: 1,
};
/** The last event may exceed the limit. */
const eventBytesMax = 200;
const refusal = /^-OOM A change feed/;
const increment = "return redis.call('INCR', KEYS[1])";

class Outage {
  readonly #groups: SeveralGroups;
  readonly #client: ScriptedClient;

  /** Each key has had one event when the stream's group goes down. */
  constructor(groups: SeveralGroups, overflow: string) {
    this.#groups = groups;
    this.#client = groups.client();
    const options = `PREFIX order: VALUES NEW OVERFLOW ${overflow}`.split(' ');
    assert.equal(this.call('HOLT', 'FEED', 'CREATE', stream, ...options), 'OK');
    for (const key of keys) this.call('INCR', key);
    this.#drain();
    for (const server of [groups.leaderOf(3), ...groups.followersOf(3)]) server.losePower();
  }

  call(...command: string[]): unknown {
    return this.#groups.replyTo(this.#client.tell(...command));
  }

  transact(...commands: string[][]): unknown {
    for (const command of [['MULTI'], ...commands]) this.call(...command);
    return this.call('EXEC');
  }

  get info(): Record<string, string> {
    return objectOf(this.call('HOLT', 'FEED', 'INFO', stream) as string[]);
  }

  /** Writes all keys once a second. Returns the replies for each key of the feed. */
  writeForMinutes(): unknown[][] {
    const groups = this.#groups;
    const replies = keys.map((): unknown[] => []);
    for (let second = 1; second <= outageSeconds; second++) {
      for (const [at, key] of keys.entries()) replies[at]!.push(this.call('INCR', key));
      for (const key of otherKeys) assert.equal(this.call('INCR', key), second);
      assert.equal(this.call('MSET', 'pair:{b}', '1', 'pair:{c}', '1'), 'OK');
      groups.world.run(1_000);
      for (const server of groups.servers.filter(({ isRunning }) => isRunning)) {
        assert(outboxOf(server).byteLength < feeds.outboxBytes + eventBytesMax, server.name);
      }
      // Before and after the outbox has reached its limit.
      if (second === 10 || second === 120) this.#replaceLeader(2);
    }
    return replies;
  }

  #replaceLeader(group: number): void {
    const leader = this.#groups.leaderOf(group);
    leader.losePower();
    this.#groups.leaderOf(group, leader);
    assert(leader.boot());
    this.#groups.world.run(1_000);
  }

  /** The group comes back, and each key is incremented once more. Returns all events. */
  end(): FeedEvent[] {
    this.#drain();
    for (const key of keys) this.call('INCR', key);
    this.#drain();
    assert.deepEqual(this.info.problems, []);
    const events = eventsOf(this.call('XRANGE', stream, '-', '+'));
    assert.deepEqual(
      events.map(({ seq }) => seq),
      upTo(events.length),
    );
    return events;
  }

  #drain(): void {
    const groups = this.#groups;
    groups.settle();
    groups.until('empty outboxes', () => groups.servers.every((one) => outboxOf(one).count === 0));
  }
}

function outboxOf({ process }: SimServer) {
  return process.machine.feeds.all[0]!.outbox;
}

function upTo(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${at + 1}`);
}

function valuesOf(events: readonly FeedEvent[], key: string): (string | undefined)[] {
  return events.filter((event) => event.key === key).map((event) => event.new);
}

/** The key has its first values without a hole, then a gap, and then only its last value. */
function assertGap(events: readonly FeedEvent[], key: string, last: number): void {
  const values = valuesOf(events, key);
  assert(values.length > feeds.outboxBytes / eventBytesMax && values.length < last, `${values}`);
  assert.deepEqual(values, [...upTo(values.length - 1), `${last}`]);
  const [from, to] = values
    .slice(-2)
    .map((value) => events.findIndex((event) => event.key === key && event.new === value));
  assert(events.slice(from, to).some(({ reason }) => reason === 'overflow'));
}

describe("While the group of a feed's stream is down [slow]", () => {
  let restoreLimits: () => void;
  before(() => {
    restoreLimits = useFeedLimits(feeds);
  });
  after(() => restoreLimits());

  function scenario(
    name: string,
    overflow: string,
    play: (outage: Outage, groups: SeveralGroups) => void,
  ): void {
    const playing = playingWith(3, (groups) => play(new Outage(groups, overflow), groups), {
      feeds,
    });
    it(name, playing).timeout(600_000);
  }

  scenario('OVERFLOW GAP takes all writes for minutes, and ends in a gap', 'GAP', (outage) => {
    for (const replies of outage.writeForMinutes()) {
      assert.deepEqual(replies.map(String), upTo(outageSeconds + 1).slice(1));
    }
    const problems = String(outage.info.problems);
    assert.match(problems, /group 2: The group of the stream does not answer/);
    assert.match(problems, /group 2: Events are being lost/);
    const events = outage.end();
    for (const key of keys) assertGap(events, key, outageSeconds + 2);
    assert.equal(outage.info.gaps, keys.length);
  });

  scenario('OVERFLOW REFUSE refuses writes for minutes, and loses no event', 'REFUSE', (outage) => {
    const counts = outage.writeForMinutes().map((replies) => {
      const count = replies.findIndex((reply) => typeof reply !== 'number');
      assert(count > 0, `${replies}`);
      for (const reply of replies.slice(count)) assert.match(String(reply), refusal);
      return count;
    });
    assert.match(String(outage.info.problems), /group 2: Writes are refused/);
    const events = outage.end();
    for (const [at, key] of keys.entries()) {
      assert.deepEqual(valuesOf(events, key), upTo(counts[at]! + 2));
    }
    assert.equal(outage.info.gaps, 0);
  });

  scenario('keys still expire without being read', 'GAP', (outage, groups) => {
    const { machine } = groups.leaderOf(1).process;
    while (!machine.feeds.all[0]!.isOverflowing) outage.call('INCR', keys[0]);
    outage.call('SET', otherKeys[0], '1', 'PX', '100');
    const count = machine.keyCount(0);
    groups.until('the key is deleted', () => machine.keyCount(0) === count - 1);
  });

  scenario('OVERFLOW REFUSE refuses scripts and copies over groups', 'REFUSE', (outage) => {
    const [key, other] = [keys[1], otherKeys[0]];
    let count = 1;
    while (outage.call('EVAL', increment, '2', key, other) === count + 1) assert(++count < 200);
    assert.equal(outage.call('SET', other, '1'), 'OK');
    for (const command of [
      ['EVAL', increment, '2', key, other],
      ['RENAME', other, key],
      ['COPY', other, key, 'REPLACE'],
    ]) {
      assert.match(String(outage.call(...command)), refusal, command[0]);
    }
    const script = ['EVAL', increment, '2', ...otherKeys];
    assert.match(String(outage.transact(script, ['INCR', key])), refusal);
    assert.equal(outage.call('EVAL_RO', 'return 7', '2', key, other), 7);
    assert.deepEqual(outage.transact(script, ['GET', key], ['DEL', key]), [2, `${count}`, 1]);
    // The outbox of the other group has space.
    assert.equal(outage.call('EVAL', increment, '2', keys[0], otherKeys[1]), 2);
    assert.deepEqual(valuesOf(outage.end(), key), [...upTo(count), undefined, '1']);
    assert.equal(outage.info.gaps, 0);
  });

  scenario("OVERFLOW REFUSE ends in a gap for a script's undeclared keys", 'REFUSE', (outage) => {
    const script = ['EVAL', "return redis.call('INCR', ARGV[1])", '1', otherKeys[0], keys[0]];
    for (let count = 2; count <= 100; count++) assert.equal(outage.call(...script), count);
    assertGap(outage.end(), keys[0], 101);
  });
});

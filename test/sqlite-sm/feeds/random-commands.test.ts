import assert from 'node:assert/strict';
import { feedLimits } from '../../../sqlite-sm/feeds/limits.js';
import { takeSlotsArgs } from '../../../sqlite-sm/internal.js';
import { encodeBatch, SeededRandom } from '../machine-fixture.js';
import { compareWithPagedOut, compareWithRestless } from '../restless-machine.js';
import { keys, makeEntries, options } from '../types/random-entries.js';
import { samplesOfTypes } from '../types/samples.js';
import { creation, type FeedEvent, type FeedGroup, objectOf } from './feed-group.js';
import { useGroups } from './use-groups.js';

type Copy = Map<string, unknown>;

function fetch(group: FeedGroup, key: string): unknown {
  const type = group.run('TYPE', key);
  if (type === '+none') return undefined;
  if (type === '+hash') return objectOf(group.run('HGETALL', key) as string[]);
  if (type === '+string') return group.run('GET', key);
  return group.run(type === '+ReJSON-RL' ? 'JSON.GET' : 'DUMP', key);
}

function fieldsOf(event: FeedEvent, prefix: string): Record<string, string> {
  const fields = Object.entries(event).filter(([name]) => name.startsWith(prefix));
  return Object.fromEntries(fields.map(([name, value]) => [name.slice(prefix.length), value]));
}

/** As the manual tells readers to. It also checks the old values. */
function apply(copy: Copy, unknown: Set<string>, event: FeedEvent): void {
  const { key, op, partial, omitted = '' } = event;
  if (event.event === 'flush') copy.clear();
  if (key === undefined) return;
  // A script may create a key and delete it again.
  const hasOld = omitted.includes('old') || Object.keys(fieldsOf(event, 'old')).length > 0;
  assert.equal(copy.has(key), op === 'update' || hasOld);
  const fields = partial ? (copy.get(key) as object) : {};
  if (copy.has(key) && !omitted.includes('old') && !unknown.has(key)) {
    assert.deepEqual(event.old ?? { ...fields, ...fieldsOf(event, 'old:') }, copy.get(key));
  }
  if (omitted.includes('new')) unknown.add(key);
  const changed: Record<string, string> = { ...fields, ...fieldsOf(event, 'new:') };
  for (const name of Object.keys(fieldsOf(event, 'removed:'))) delete changed[name];
  if (op === 'delete') copy.delete(key);
  else copy.set(key, event.new ?? changed);
}

describe('A change feed of random commands [slow]', () => {
  const open = useGroups();

  for (const [at, samples] of samplesOfTypes.entries()) {
    const random = new SeededRandom(Number(process.env.HOLT_SEED ?? at + 1));
    const entriesOf = (count: number) => {
      const next = samples.commandsOf();
      return makeEntries(random, (key) => next(random, key), count);
    };

    it(`gives a reader an exact copy: ${samples.type} (${at})`, () => {
      const group = open();
      group.create('feed VALUES BOTH');
      const copy: Copy = new Map();
      for (const { payload, stamp } of entriesOf(300)) {
        group.nowMs = stamp;
        group.runPayload(payload);
        while (group.do('holt|expire-due') !== 0);
        const unknown = new Set<string>();
        for (const event of group.take()) apply(copy, unknown, event);
        for (const key of unknown) if (copy.has(key)) copy.set(key, fetch(group, key));
        for (const key of keys) assert.deepEqual(copy.get(key), fetch(group, key), key);
      }
    });

    it(`is the same after restarts and with cold data: ${samples.type} (${at})`, async () => {
      feedLimits.valueBytes = 8000;
      const start = encodeBatch([takeSlotsArgs([[0, 16_383]]), creation('feed VALUES BOTH')]);
      const entries = entriesOf(300).map((entry, index) =>
        index === 1 ? { ...entry, payload: start } : entry,
      );
      await compareWithRestless(entries, random, options);
      await compareWithPagedOut(entries, random, options);
    });
  }
});

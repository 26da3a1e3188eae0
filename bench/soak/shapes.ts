// Where the items of a soak test are stored: in keys of their own, or in large collections.

/** How an item shows the version that was written last. */
export type ItemKind = 'value' | 'score' | 'presence';

export interface Shape {
  kindOf(item: number): ItemKind;
  keyOf(item: number): string;
  /** The words of a write. For the kind `value`, the value follows as one more argument. */
  write(item: number, version: number, isFirst: boolean): readonly string[];
  read(item: number): readonly string[];
}

export function nameOf(item: number): string {
  return `key:${String(item).padStart(12, '0')}`;
}

/** A member of a set has no value, so one write in eight removes it. */
export function isPresentAt(version: number): boolean {
  return version % 8 !== 0;
}

/** Items are first written in roughly their order, so few of them need a placeholder. */
const setsAndExtends = `for _ = redis.call('LLEN', KEYS[1]), ARGV[1] do
  redis.call('RPUSH', KEYS[1], '') end
  return redis.call('LSET', KEYS[1], ARGV[1], ARGV[2])`;

const memberKeys = ['hash', 'zset', 'set'] as const;
const memberKeyOf = (item: number) => memberKeys[item % memberKeys.length]!;

export const shapes = {
  strings: {
    kindOf: () => 'value',
    keyOf: nameOf,
    write: (item) => ['SET', nameOf(item)],
    read: (item) => ['GET', nameOf(item)],
  },
  list: {
    kindOf: () => 'value',
    keyOf: () => 'list',
    write: (item, _, isFirst) =>
      isFirst ? ['EVAL', setsAndExtends, '1', 'list', `${item}`] : ['LSET', 'list', `${item}`],
    read: (item) => ['LINDEX', 'list', `${item}`],
  },
  members: {
    kindOf: (item) =>
      (({ hash: 'value', zset: 'score', set: 'presence' }) as const)[memberKeyOf(item)],
    keyOf: memberKeyOf,
    write(item, version) {
      const key = memberKeyOf(item);
      if (key === 'hash') return ['HSET', key, nameOf(item)];
      if (key === 'zset') return ['ZADD', key, `${version}`, nameOf(item)];
      return [isPresentAt(version) ? 'SADD' : 'SREM', key, nameOf(item)];
    },
    read(item) {
      const key = memberKeyOf(item);
      return [{ hash: 'HGET', zset: 'ZSCORE', set: 'SISMEMBER' }[key], key, nameOf(item)];
    },
  },
} as const satisfies Record<string, Shape>;

// For each type whose large values leave memory as a whole: commands that make one.

const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at));
const texts = times(40, (at) => `${at}.`.padEnd(1000, 'x'));
const document = JSON.stringify({ texts, floats: times(100, (at) => Math.sqrt(at + 0.1)) });

export const largeValues: Readonly<Record<string, (key: string) => string[]>> = {
  hash: (key) => ['HSET', key, ...texts.flatMap((text, at) => [`f${at}`, text])],
  list: (key) => ['RPUSH', key, ...texts],
  set: (key) => ['SADD', key, ...texts],
  zset: (key) => ['ZADD', key, ...texts.flatMap((text, at) => [`${at / 3}`, text])],
  'MBbloom--': (key) => ['BF.INSERT', key, 'CAPACITY', '30000', 'ITEMS', ...times(9, String)],
  'ReJSON-RL': (key) => ['JSON.MERGE', key, '$', document],
  trietype0: (key) => ['FT.SUGADD', key, 'ab', '0.1', 'PAYLOAD', texts.join()],
};

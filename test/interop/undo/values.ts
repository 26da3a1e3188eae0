// Keys of every type, and commands that show all of their contents.

type Command = readonly (string | Buffer)[];

export const farMs = '4000000000123';
const binary = Buffer.from([0xff, 0, 0xfe, 0x7b, 0x0d, 0x0a]);
const lines = (text: string): Command[] =>
  text
    .trim()
    .split('\n')
    .map((line) => line.trim().split(' '));

export const writesOfAllTypes: readonly Command[] = [
  ['SET', binary, binary],
  ['SET', '', ''],
  ...lines(`
    SET timed 17 PXAT ${farMs}
    SET distant value PXAT 9007199254740993123
    PFADD sketch a b c
    RPUSH list b a b
    PEXPIREAT list ${farMs}
    SADD set 3 1 2
    ZADD scores 0.1 a -inf b 1e300 c
    HSET hash z 1 a 2
    HPEXPIREAT hash ${farMs} FIELDS 1 a
    JSON.SET json $ {"z":[1.0,9007199254740993,"é"],"a":null}
    BF.RESERVE bloom 0.01 2
    BF.MADD bloom a b c d e
    VADD vectors REDUCE 2 VALUES 3 1 2 3 a SETATTR {"n":1}
    VADD vectors REDUCE 2 VALUES 3 3 2 1 b
    VADD tuned VALUES 2 1 2 a EF 77 M 8
    XADD stream 1-1 a 1
    XADD stream 2-1 b 2
    XADD stream 3-1 c 3
    XADD stream IDMP producer once * d 4
    XGROUP CREATE stream group 0
    XREADGROUP GROUP group reader COUNT 2 STREAMS stream >
    XDEL stream 2-1
    XGROUP CREATE empty group $ MKSTREAM
  `),
];

export const namesOfAllTypes = [
  binary,
  '',
  ...'timed distant sketch list set scores hash json bloom vectors tuned stream empty'.split(' '),
];

export const readsOfAllTypes: readonly Command[] = [
  ...namesOfAllTypes.flatMap((name) => [
    ['DUMP', name],
    ['PEXPIRETIME', name],
  ]),
  ...lines(`
    HGETALL hash
    HPEXPIRETIME hash FIELDS 2 z a
    JSON.GET json
    BF.INFO bloom
    VEMB vectors a
    XINFO STREAM stream FULL
  `),
];

/** Makes a value of each type, but the sketch, too large for one command of an undo. */
export function* enlargements(): Generator<Command, void, void> {
  const filler = 'x'.repeat(300_000);
  yield ['DEL', 'bloom'];
  yield ['BF.INSERT', 'bloom', 'CAPACITY', '4000000', 'ITEMS', 'a', 'b'];
  for (let at = 0; at < 15; at++) {
    const text = at + filler;
    yield ['APPEND', 'timed', text];
    yield ['RPUSH', 'list', text];
    yield ['SADD', 'set', text];
    yield ['ZADD', 'scores', `${at / 7}`, text];
    yield ['HSET', 'hash', `field${at}`, text];
    yield ['JSON.ARRAPPEND', 'json', '$.z', `"${text}"`];
    yield ['VADD', 'vectors', 'REDUCE', '2', 'VALUES', '3', '1', '1', `${at}`, text];
    yield ['XADD', 'stream', '*', 'field', text];
  }
}

// Every write command that has options, with its options in every order, combination and repetition.

/** Relative and absolute times are whole multiples of this, so clocks need not agree. */
export const timeStepMs = 1_000_000;
export const startMs = Math.floor(Date.now() / 1000) * 1000;

export interface Family {
  /** Each form is tried after each of these lists of commands. */
  readonly setups: readonly (readonly string[])[];
  /** Together they show the effect. */
  readonly reads: readonly string[];
  /** `{3: A | B x}` stands for every sequence of up to three of `A` and `B x`. */
  readonly templates: readonly string[];
}

const laterMs = startMs + 9 * timeStepMs;
const times = `EX 2000 | EX 3000 | PX 4000000 | EXAT ${laterMs / 1000} | PXAT ${laterMs} | PXAT 1`;
const conditions = 'NX | XX | GT | LT';
const expiryArguments = {
  EXPIRE: 2000,
  PEXPIRE: 7_000_000,
  EXPIREAT: laterMs / 1000,
  PEXPIREAT: 1,
};
const expiries = Object.entries(expiryArguments);
/** Of the string `5`. */
const digest = 'dedb980100c87e72';
/** The string `7`. */
const payload = '\x00\xc0\x07\x0a\x00\x74\xcd\x48\xa2\x83\xab\xce\x92';
const references = 'KEEPREF | DELREF | ACKED';
const trimming = `MAXLEN 2 | MAXLEN = 1 | MAXLEN ~ 0 | MINID 3 | LIMIT 100 | LIMIT 0 | ${references}`;
const geoOptions = 'ASC | DESC | COUNT 2 | ANY';
const sortedReads = ['k', 'd', 'e'].map((key) => `ZRANGE ${key} 0 -1 WITHSCORES`);

export const families: Readonly<Record<string, Family>> = {
  strings: {
    setups: [[], ['SET k 5 EX 5000', 'SET d 1']],
    reads: ['MGET k d', 'PEXPIRETIME k', 'PEXPIRETIME d'],
    templates: [
      `SET k 6 {3: NX | XX | GET | IFEQ 5 | IFEQ 4 | IFNE 4 | IFDEQ ${digest} | KEEPTTL | EX 2000}`,
      `SET k 6 {2: XX | GET | IFEQ EX | IFNE 5 | IFDNE ${digest} | KEEPTTL | PERSIST | ${times}}`,
      `GETEX k {2: PERSIST | KEEPTTL | GET | NX | XX | IFEQ 5 | ${times}}`,
      `MSETEX 2 k 6 d 7 {2: NX | XX | GET | IFEQ 5 | KEEPTTL | PERSIST | ${times}}`,
      'MSETEX {3: 2 k 6 d 7 | NX | XX | EX 2000 | KEEPTTL}',
      `DELEX k {2: IFEQ 5 | IFEQ 4 | IFNE 4 | IFDEQ ${digest}}`,
      'INCREX k {3: BYINT 2 | BYFLOAT 0.5 | LBOUND 1 | UBOUND 6 | SATURATE | EX 2000 | ENX | PERSIST}',
      `INCREX k {2: BYINT 2 | BYINT 3 | UBOUND 9 | UBOUND 8 | ENX | KEEPTTL | NX | XX | ${times}}`,
      'BITFIELD k {3: GET u4 0 | SET u4 0 9 | INCRBY i4 #1 7 | OVERFLOW SAT | OVERFLOW FAIL}',
      'BITOP {1: AND | XOR | DIFF | DIFF1 | ANDOR | ONE} d k d',
    ],
  },
  keys: {
    setups: [['SET k 5'], ['SET k 5 EX 5000', 'SET d 1']],
    reads: ['MGET k d', 'PEXPIRETIME k', 'PEXPIRETIME d'],
    templates: [
      ...expiries.map(([name, time]) => `${name} k ${time} {3: ${conditions}}`),
      'COPY k d {3: REPLACE | DB 0}',
      `RESTORE d 0 ${payload} {3: REPLACE | ABSTTL | IDLETIME 5 | FREQ 5}`,
      `RESTORE d 2000000 ${payload} {3: REPLACE | ABSTTL | IDLETIME 5}`,
      'FLUSHDB {2: SYNC | ASYNC}',
      'FLUSHALL {2: SYNC | ASYNC}',
    ],
  },
  hashes: {
    setups: [[], ['HSET k f 1 g 2 EX 3 FIELDS 4', 'HEXPIRE k 5000 FIELDS 1 f']],
    reads: ['HMGET k f g h EX FIELDS', 'HPEXPIRETIME k FIELDS 5 f g h EX FIELDS'],
    templates: [
      'HSETEX k {3: FIELDS 1 f v | FNX | FXX | NX | XX | KEEPTTL | EX 2000}',
      'HSETEX k {4: FIELDS 1 f v | FXX | XX | EX 2000}',
      `HSETEX k {3: FIELDS 2 EX 5 FIELDS NX | PERSIST | ${times}}`,
      `HGETEX k {3: FIELDS 3 f EX FIELDS | PERSIST | ${times}}`,
      ...expiries.map(([name, time]) => `H${name} k ${time} {3: FIELDS 3 f g h | ${conditions}}`),
      'HEXPIRE k {3: 2000 | FIELDS 1 f | FIELDS 2 NX g | XX}',
      'HPERSIST k {2: FIELDS 1 f | FIELDS 1 g | XX}',
      'HGETDEL k {2: FIELDS 1 f | FIELDS 1 g | XX}',
    ],
  },
  lists: {
    setups: [['RPUSH k 3 1 2', 'MSET w1 9 w2 8 w3 7']],
    reads: ['LRANGE k 0 -1', 'LRANGE d 0 -1', 'LRANGE e 0 -1'],
    templates: [
      'SORT k {3: STORE d | STORE e | BY w* | BY no | GET # | GET w* | LIMIT 1 1 | ASC | DESC | ALPHA}',
      'LMPOP 2 d k {3: LEFT | RIGHT | COUNT 1 | COUNT 2}',
      'BLMPOP 1 2 d k {3: LEFT | RIGHT | COUNT 1 | COUNT 2}',
      'LMOVE k d {3: LEFT | RIGHT}',
      'BLMOVE k d {3: LEFT | RIGHT} 1',
      'LINSERT k {2: BEFORE | AFTER} 1 x',
      'LPOP k {2: 1 | 2}',
      'RPOP k {2: 1 | 2}',
    ],
  },
  'sorted sets': {
    setups: [['ZADD k 1 a 2 b 3 c', 'ZADD e 5 b 5 z']],
    reads: sortedReads,
    templates: [
      `ZADD k {3: ${conditions} | CH | INCR} 5 b`,
      'ZADD k {3: XX | CH | 5 b | 0 n}',
      ...['ZUNIONSTORE', 'ZINTERSTORE', 'ZDIFFSTORE'].map(
        (name) =>
          `${name} d 2 k e {3: WEIGHTS 2 3 | WEIGHTS 1 0 | AGGREGATE MIN | AGGREGATE COUNT | WITHSCORES}`,
      ),
      // A lexicographical range is only defined if all scores are equal.
      ...['k 1 3', 'k 3 1', 'e [a [z', 'e [z [a'].map(
        (range) => `ZRANGESTORE d ${range} {3: BYSCORE | BYLEX | REV | LIMIT 0 1 | LIMIT 1 -1}`,
      ),
      'ZMPOP 2 d k {3: MIN | MAX | COUNT 1 | COUNT 2}',
      'BZMPOP 1 2 d k {3: MIN | MAX | COUNT 1 | COUNT 2}',
      'ZPOPMIN k {2: 1 | 2}',
      'ZPOPMAX k {2: 1 | 2}',
    ],
  },
  geo: {
    setups: [['GEOADD k 13 38 a 13.1 38 b 13.3 38 c']],
    reads: ['ZRANGE k 0 -1 WITHSCORES', 'ZRANGE d 0 -1', 'ZRANGE e 0 -1'],
    templates: [
      'GEOADD k {3: NX | XX | CH} 14 39 a 15 39 n',
      ...['GEORADIUS k 13 38 20 km', 'GEORADIUSBYMEMBER k b 50 km'].map(
        (head) => `${head} {3: STORE d | STOREDIST e | ${geoOptions}}`,
      ),
      'GEOSEARCHSTORE d k {3: FROMMEMBER a | FROMMEMBER c | FROMLONLAT 13.3 38 | BYRADIUS 10 km | ' +
        'BYRADIUS 50 km | BYBOX 20 20 km | BYPOLYGON 3 12 37 13.2 37 13.2 40}',
      `GEOSEARCHSTORE d k {4: FROMMEMBER a BYRADIUS 50 km | STOREDIST | DESC | COUNT 2 | ANY}`,
    ],
  },
  streams: {
    setups: [
      [
        ...[1, 2, 3, 4].map((id) => `XADD k ${id}-0 f v`),
        'XSETID k 9000000000000-0',
        'XGROUP CREATE k g 0',
        'XREADGROUP GROUP g c COUNT 3 STREAMS k >',
        'XACK k g 1-0',
      ],
    ],
    reads: ['XRANGE k - +', 'XPENDING k g - + 9', 'XREADGROUP GROUP g z STREAMS k >'],
    templates: [
      `XADD k {2: NOMKSTREAM | IDMP p i | IDMP q j | IDMPAUTO p | ${trimming}} * f v`,
      'XADD k {3: NOMKSTREAM | IDMP p i | MAXLEN ~ 0 | MINID 3 | LIMIT 100 | DELREF} * f v',
      `XTRIM k {3: ${trimming}}`,
      `XDELEX k {3: IDS 2 1-0 2-0 | IDS 1 3-0 | ${references}}`,
      `XACKDEL k g {3: IDS 2 1-0 2-0 | IDS 1 3-0 | ${references}}`,
      'XNACK k g FAIL {3: IDS 1 2-0 | IDS 2 3-0 4-0 | RETRYCOUNT 5 | RETRYCOUNT 6 | FORCE | FATAL}',
      'XNACK k g {3: SILENT | FATAL | IDS 1 2-0 | FORCE}',
      `XCLAIM k g d 0 2-0 {3: 4-0 | IDLE 2000000 | TIME ${startMs - 3 * timeStepMs} | ` +
        'RETRYCOUNT 5 | FORCE | JUSTID | LASTID 4-0}',
      'XAUTOCLAIM k g d 0 0 {3: COUNT 1 | COUNT 2 | JUSTID}',
      'XREADGROUP {3: GROUP g d | GROUP g e | COUNT 1 | BLOCK 1 | NOACK | CLAIM 0} STREAMS k >',
      'XGROUP CREATE k h $ {3: MKSTREAM | ENTRIESREAD 1 | ENTRIESREAD 2}',
      'XGROUP SETID k g 1-0 {2: MKSTREAM | ENTRIESREAD 1 | ENTRIESREAD 2}',
      'XSETID k 9000000000001-0 {3: ENTRIESADDED 8 | ENTRIESADDED 9 | MAXDELETEDID 0-1}',
      'XCFGSET k {3: IDMP-DURATION 5 | IDMP-DURATION 6 | IDMP-MAXSIZE 7}',
    ],
  },
};

/** All commands that a template stands for. */
export function formsOf(template: string): string[] {
  const [, head, depth, list, tail] = /^(.*?)\{(\d): (.*)\}(.*)$/s.exec(template)!;
  const options = list!.split(' | ');
  const sequences: string[][] = [[]];
  for (const sequence of sequences) {
    if (sequence.length === Number(depth)) break;
    for (const option of options) sequences.push([...sequence, option]);
  }
  return sequences.map((each) => [head!.trim(), ...each, tail!.trim()].join(' ').trim());
}

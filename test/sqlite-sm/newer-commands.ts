// Random commands and options of Redis 8.8 and Valkey 9.1, some of them malformed.

import type { SeededRandom } from './machine-fixture.js';

/** In templates, `a|b` is a choice, `x?` is optional, `_` joins words, and `$x` is one of these. */
const choices: Record<string, string> = {
  value: '|1|7|-3|a|1.5|abcdefghi|9223372036854775807',
  number: '0|1|-1|5|-20|100|9223372036854775807|-9223372036854775808',
  float: '0|0.5|-2.25|3|100|inf|-inf',
  expiry: 'EX_5000|PX_7000000|EXAT_4000000000|PXAT_4000000000123',
  // That of the empty string, in both cases.
  digest: '2d06800538d394c2|2D06800538D394C2|0000000000000000',
  compare: 'IFEQ_$value|IFNE_$value|IFDEQ_$digest|IFDNE_$digest',
  policy: 'KEEPREF|DELREF|ACKED',
  ids: 'IDS_1_$id|IDS_3_$id_$id_$id|IDS_5_$id_$id_$id_$id_$id',
  trim: 'MAXLEN_2|MAXLEN_9|MINID_$id',
  point: '10_30|20_31|14_50|-3_41|13.1_38.2|170_-60|16_36',
};

export const templates = {
  strings: [
    'SET $key $value $compare? GET? $expiry|KEEPTTL?',
    'SET $key $value NX|XX|$compare $compare?',
    'DELEX $key $compare|IFDEQ_x|NO_x|IFEQ?',
    'DIGEST|GET|PERSIST $key',
    'MSETEX 3|3|3|2|0|4 $key $value $key $value $key $value NX|XX? $expiry|KEEPTTL|EX_0?',
    'INCREX $key BYINT_$number? LBOUND_$number? UBOUND_$number? SATURATE? $expiry|PERSIST|EXAT_1? ENX?',
    'INCREX $key BYINT_$number? SATURATE?',
    'INCREX float BYFLOAT $float LBOUND_$float? UBOUND_$float? SATURATE?',
    'BITOP DIFF|DIFF1|ANDOR|ONE $key $key $key? $key? $key?',
    'LPUSH $key a',
  ],
  sortedSets: [
    'ZADD $key $float $value $float $value',
    'SADD $key $value $value',
    'ZUNION|ZINTER 2 $key $key WEIGHTS_2_$float? AGGREGATE COUNT WITHSCORES',
    'ZUNIONSTORE|ZINTERSTORE $key 2 $key $key AGGREGATE COUNT AGGREGATE_MAX?',
  ],
  streams: [
    'XADD $key $next f v',
    'XADD $key $next f v',
    'XADD $key $policy? $trim? $next f v',
    'XTRIM $key $trim $policy? $policy?',
    'XGROUP CREATE $key g|h 0 MKSTREAM',
    'XGROUP DESTROY_$key_h|DELCONSUMER_$key_g_c|SETID_$key_g_$id',
    'XREADGROUP GROUP g|h c|d COUNT_2? STREAMS $key >|>|0',
    'XREADGROUP GROUP g|h c|d CLAIM 1000000 COUNT_1|COUNT_3? NOACK? STREAMS $key_>|$key_$key_>_>',
    'XDELEX $key $policy? $ids',
    'XACKDEL $key g|h $policy? $ids',
    'XNACK $key g|h SILENT|FAIL|FATAL $ids RETRYCOUNT_4? FORCE?',
    'XACK $key g|h $id',
    'XCLAIM $key g|h c 0|1000000 $id $id JUSTID',
    'XAUTOCLAIM $key g|h d 1000000 0 COUNT 1 JUSTID',
    'XPENDING $key g|h -_+_100?',
    'XRANGE $key - +',
  ],
  producers: [
    'XADD $key IDMP p|q $value * f v',
    'XADD $key IDMP p|q $value * f v',
    'XADD $key IDMPAUTO p|q * f_1_g_2|g_2_f_1|f_$value',
    'XADD $key IDMP_p_a|IDMPAUTO_p IDMPAUTO_p? MAXLEN_3? *|1 f v',
    'XCFGSET $key IDMP-MAXSIZE_3|IDMP-MAXSIZE_$number? IDMP-DURATION_1000?',
    'XIDMPRECORD $key r $value $id',
    'XLEN $key',
  ],
  valkey: [
    'SET $key $value IFEQ_$value? GET?',
    'DELIFEQ $key $value',
    'DEL $key',
    'HSETEX $key NX|XX? NX|XX|FNX|FXX? FIELDS 1 f|g $value',
    'ZADD z $float $value',
    'ZSCAN z 0 NOSCORES? MATCH_a*?',
    'GEOADD places 13.36_38.11_p|15.08_37.5_q|9_40_r|100_-20_s|15_33_t',
    'GEOSEARCH places BYPOLYGON 4|4|4|3|5 $point $point $point $point ASC|DESC COUNT_2? WITHDIST?',
    'GEOSEARCHSTORE $key places BYPOLYGON 3 $point $point $point FROMMEMBER_p?',
  ],
};

export class NewerCommands {
  #lastId = 10;

  next(random: SeededRandom, from: readonly string[], keys: readonly string[]): string[] {
    const expand = (text: string): string[] => {
      if (text.endsWith('?')) return random.below(2) === 0 ? [] : expand(text.slice(0, -1));
      if (text.includes('|')) return expand(random.pick(text.split('|')));
      if (text.includes('_')) return text.split('_').flatMap(expand);
      if (text === '$key') return [random.pick(keys)];
      // In the future, so that idempotent ids do not expire.
      if (text === '$next') return [`9000000000000-${++this.#lastId}`];
      if (text === '$id') return [`9000000000000-${this.#lastId - random.below(10)}`];
      return text.startsWith('$') ? expand(choices[text.slice(1)]!) : [text];
    };
    return random.pick(from).split(' ').flatMap(expand);
  }
}

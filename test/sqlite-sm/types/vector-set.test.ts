import assert from 'node:assert/strict';
import type { Reply } from '../../../resp/index.js';
import { Budget } from '../../../sqlite-sm/base/budget.js';
import { finish } from '../../../sqlite-sm/base/work.js';
import {
  findCommand,
  keyEventsOf,
  needsNewerStamp,
  SlicedRead,
  sealPayload,
} from '../../../sqlite-sm/index.js';
import { Filter } from '../../../sqlite-sm/types/vector-set/filter/filter.js';
import { vectorSetType } from '../../../sqlite-sm/types/vector-set/vector-set.js';
import { decode } from '../../../sqlite-sm/types/vector-set/vectors.js';
import { VectorSetView } from '../../../sqlite-sm/types/vector-set/view.js';
import { makeKeyspace } from '../keyspace-fixture.js';
import {
  type Argument,
  encodeBatch,
  encodeTransactionRecord,
  readKind,
  type ShownReply,
  show,
  toBuffer,
  useMachine,
} from '../machine-fixture.js';
import { fp32 } from './vector-set-commands.js';

const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at));
const notFinite = '-ERR the norm of the vector is not a finite 32-bit float';

/** What Redis 8.8 dumps after `VADD r REDUCE 2 VALUES 4 1 2 3 4 a NOQUANT`, without the footer. */
const redisDump = Buffer.from(
  '0781bde72da2bb1eb40002020201025000020102040520' +
    '0000003f0000003f0000003f0000003f0000003f000000bf0000003f000000bf' +
    '050161050856077b3fabd248be0206020102800100000002000220020002' +
    '8040a32b2b00',
  'hex',
);

describe('Vector sets', () => {
  const harness = useMachine();
  const run = (line: string, ...more: Argument[]) => harness().run(...line.split(' '), ...more);
  const read = (line: string, ...more: Argument[]) => harness().read(...line.split(' '), ...more);
  const fact = (key: string, name: string): ShownReply => {
    const info = run(`VINFO ${key}`) as ShownReply[];
    return info[info.indexOf(`+${name}`) + 1]!;
  };
  const onCircle = (count: number, ...options: string[]) =>
    harness().runBatch(
      times(count, (at) => {
        const vector = fp32([Math.cos(at / count), Math.sin(at / count)]);
        return ['VADD', 'k', 'FP32', vector, `e${at}`, 'NOQUANT', ...options];
      }),
    );
  beforeEach(() => harness().raiseVersion());

  it('store and compare vectors with the digits of Redis', () => {
    assert.equal(run('VADD k VALUES 3 1 2 3 a'), true);
    assert.equal(run('VADD k FP32', fp32([1, 2, -3]), 'b', 'SETATTR', '{"x":1}'), true);
    assert.equal(run('VADD k VALUES 3 1 2 -3 b'), false);
    assert.deepEqual(run('VEMB k a'), [',0.992125928401947', ',2.007874011993408', ',3']);
    const raw = ['+int8', '*U\x7f', ',3.7416574954986572', ',0.8017836809158325'];
    assert.deepEqual(run('VEMB k a RAW'), raw);
    const hits = ['a', ',1', null, 'b', ',0.35779035091400146', '{"x":1}'];
    assert.deepEqual(read('VSIM k ELE a WITHSCORES WITHATTRIBS'), hits);
    assert.deepEqual(read('VSIM k ELE a EPSILON 0.6'), ['a']);
    run('VADD b VALUES 3 1 -2 0 a BIN');
    assert.deepEqual(read('VSIM b VALUES 3 1 1 -1 WITHSCORES'), ['a', ',0.6666666567325592']);
  });

  it('take zero vectors and 65,536 dimensions, and refuse what is not finite', () => {
    for (const option of ['Q8', 'NOQUANT', 'BIN']) {
      const [ones, zeros] = [1, 0].map((value) => fp32(Array(65_536).fill(value)));
      run(`VADD ${option} FP32`, ones!, 'one', option);
      run(`VADD ${option} FP32`, zeros!, 'zero', option);
      const scores = ['one', ',1', 'zero', option === 'BIN' ? ',0' : ',0.5'];
      assert.deepEqual(read(`VSIM ${option} ELE one WITHSCORES COUNT 1000000000`), scores);
    }
    assert.match(String(run('VADD k FP32', fp32(Array(65_537).fill(1)), 'a')), /invalid vector/);
    run('VADD two VALUES 2 1 1 a');
    for (const value of [Number.NaN, Number.POSITIVE_INFINITY, 1e30]) {
      assert.equal(run('VADD k FP32', fp32([1, value]), 'a'), notFinite);
      assert.equal(read('VSIM two FP32', fp32([1, value])), notFinite);
    }
    const huge = run('VADD k REDUCE 257 FP32', fp32(Array(65_536).fill(1)), 'a');
    assert.match(String(huge), /^-ERR Projection matrices of more than 64 MiB/);
    assert.equal(run('EXISTS k'), 0);
  });

  it('refuse a megabyte of digits that is no number', () => {
    for (const start of ['', '0x'])
      assert.match(
        String(run('VADD k VALUES 1', `${start}${'1'.repeat(1 << 20)}z`, 'a')),
        /invalid vector/,
      );
  });

  it('keep every name apart from their own rows, and go with the last element', () => {
    const names = ['', 'a', '\xff', '\xffheader', '\xffweights', '\xff\xff'];
    for (const name of names.toReversed()) run('VADD k VALUES 1 1', name, 'SETATTR', 'x');
    assert.deepEqual(run('VRANGE k - +'), names);
    const answers = ['VCARD k', 'VDIM k', 'VISMEMBER k \xffheader', 'VISMEMBER k header'];
    assert.deepEqual(
      answers.map((line) => run(line)),
      [names.length, 1, true, false],
    );
    assert.deepEqual(run('VRANGE k (\xff [\xffweights'), names.slice(3, 5));
    assert.deepEqual(read('VSIM k ELE a'), names);
    assert.deepEqual((read('VRANDMEMBER k 9') as string[]).sort(), names);
    assert.deepEqual(new Set(read('VRANDMEMBER k -2000') as string[]), new Set(names));
    for (const [at, name] of names.entries()) {
      assert.equal(fact('k', 'attributes-count'), names.length - at);
      assert.equal(run('VREM k', name), true);
    }
    assert.equal(run('EXISTS k'), 0);
  });

  for (const count of [3, 600]) {
    it(`never give a number to two vectors (${count} elements)`, () => {
      onCircle(count);
      const highest = () => fact('k', 'hnsw-max-node-uid');
      run('VSETATTR k e0 x');
      run('VADD k VALUES 2 1 0 e0 NOQUANT SETATTR y');
      assert.equal(highest(), count);
      run(`VADD k VALUES 2 -1 0 e${count - 1} NOQUANT`);
      assert.equal(highest(), count + 1);
      run(`VREM k e${count - 1}`);
      run('VREM k e1');
      harness().reopen();
      assert.equal(highest(), count + 1);
      run('VADD k VALUES 2 0 1 new NOQUANT');
      assert.equal(highest(), count + 2);
    });
  }

  it('can be read from their large value alone', () => {
    const keyspace = makeKeyspace();
    keyspace.enter(0, 1, 1);
    const call = (line: string): void => {
      const args = line.split(' ').map(toBuffer);
      findCommand(args[0]!)!.run(keyspace, args);
      keyspace.settle();
    };
    for (let at = 0; at < 600; at++) call(`VADD k VALUES 2 0 -${at + 1} e${at} M 8 EF 30`);
    const large = keyspace.read(toBuffer('k'), vectorSetType)!.data.large!;
    const [view, kept] = [VectorSetView.of(large), VectorSetView.of(large.copy())];
    call('VREM k e599');
    const { dimensions, quantization, m, ef } = view.shape;
    assert.deepEqual([dimensions, quantization, m, ef], [2, 'int8', 8, 30]);
    assert.deepEqual([view.count, view.highestNumber, kept.count], [599, 601, 600]);
    assert.deepEqual([view.elementAt(1), view.elementAt(601)], [undefined, undefined]);
    const element = kept.elementAt(601)!;
    const vector = new Float32Array(2);
    decode(kept.shape, element.value!, vector);
    assert.deepEqual([...vector, ...kept.vectorOf(element)], [0, -1, 0, 256 - 127]);
    const names: string[] = [];
    view.walk(599, ({ name }) => names.push(String(name)) > 0);
    assert.deepEqual(names, ['e597', 'e598']);
  });

  for (const count of [200, 700]) {
    it(`answer a long search from the state in which it began (${count} elements)`, () => {
      onCircle(count, 'SETATTR', '{"n":1}');
      const args = [...'VSIM k ELE e0 COUNT 1000 FILTER'.split(' '), `${'1+'.repeat(1000)}.n`];
      const { machine, nowMs } = harness();
      const sliced = machine.read(0, args.map(toBuffer), nowMs) as SlicedRead;
      let [reply, slices] = [machine.readSlice(0, sliced, nowMs), 1];
      for (; reply === undefined; slices++) {
        run(`VREM k e${count - slices}`);
        run(`VSETATTR k e${slices} {}`);
        if (slices === 3) run('DEL k');
        reply = machine.readSlice(0, sliced, nowMs);
      }
      assert(slices > 3, `${slices} slices`);
      assert.deepEqual(
        show(reply as Reply),
        times(count, (at) => `e${at}`),
      );
    });
  }

  it('wait for a newer stamp before they search a key that has expired', () => {
    run('VADD k VALUES 1 1 a');
    run('PEXPIRE k 10');
    harness().nowMs += 20;
    const { machine, nowMs } = harness();
    const sliced = machine.read(0, 'VSIM k ELE a'.split(' ').map(toBuffer), nowMs);
    assert(sliced instanceof SlicedRead);
    assert.equal(machine.readSlice(0, sliced, nowMs), needsNewerStamp);
    harness().moveStamp();
    assert.deepEqual(machine.readSlice(0, sliced, nowMs), []);
  });

  it('have links only outside scripts and transactions', () => {
    onCircle(20, 'M', '4');
    assert.deepEqual(read('VLINKS k e0'), [times(4, (at) => `e${at + 1}`)]);
    const refusal = /VLINKS is not allowed in scripts and transactions/;
    assert.match(String(read('EVAL_RO', 'return redis.call("VLINKS", "k", "e0")', '0')), refusal);
    const commands = ['VLINKS k e0', 'VSIM k ELE e0 COUNT 1'].map((line) => line.split(' '));
    const record = encodeTransactionRecord(
      commands.map((args) => encodeBatch([args], { kind: readKind })),
    );
    const { machine, nowMs } = harness();
    const [links, hits] = show(machine.readTransaction(record, nowMs) as Reply) as ShownReply[];
    assert.match(String(links), refusal);
    assert.deepEqual(hits, ['e0']);
  });

  it('have no events but `new`', () => {
    const events: string[] = [];
    harness().machine.onKeyChanges = (executed) => {
      events.push(...keyEventsOf(executed).map(({ event }) => event));
    };
    for (const line of ['VADD k VALUES 1 1 a', 'VSETATTR k a x', 'VREM k a']) run(line);
    assert.deepEqual(events, ['new']);
  });

  it('keep a projection matrix that is not the standard one', () => {
    const restore = (key: string, change: (bytes: Buffer) => void): ShownReply => {
      const contents = Buffer.from(redisDump);
      change(contents);
      return run(`RESTORE ${key} 0`, sealPayload(contents, 14));
    };
    const matrixAt = 23;
    assert.equal(
      restore('standard', () => {}),
      '+OK',
    );
    assert.equal(
      restore('other', (bytes) => bytes.writeFloatLE(8.5, matrixAt)),
      '+OK',
    );
    run('RESTORE copy 0', run('DUMP other') as string);
    for (const [key, first] of [
      ['standard', 0.5],
      ['copy', 8.5],
    ]) {
      assert.deepEqual(run(`VEMB ${key} a`), [',5', ',-1']);
      run(`VADD ${key} REDUCE 2 VALUES 4 1 0 0 0 b NOQUANT`);
      const values = (run(`VEMB ${key} b`) as string[]).map((each) =>
        Number(each.slice(1)).toFixed(4),
      );
      assert.deepEqual(values.map(Number), [first, 0.5]);
    }
    const withNan = (at: number) => restore('bad', (bytes) => bytes.writeFloatLE(Number.NaN, at));
    assert.equal(withNan(matrixAt), '-ERR Bad data format');
    assert.equal(withNan(matrixAt + 37), '-ERR Vectors with infinity or NaN are not supported');
  });

  it('refuse a chunk that does not fit', () => {
    const header = Buffer.from(Uint32Array.of(1, 1, 16, 200, 0, 0, 0, 0, 0).buffer);
    const stored = `${fp32([2, 1])}\x7f`;
    const invalid = '-ERR invalid chunk of a vector set';
    assert.equal(run('VLOADCHUNK k', header, '', 'a', stored.slice(0, -1)), invalid);
    assert.equal(run('VLOADCHUNK k', header.subarray(1), '', 'a', stored), invalid);
    assert.equal(run('VLOADCHUNK k', header, '', 'a', `${stored}{}`), '+OK');
    assert.deepEqual([run('VEMB k a'), run('VGETATTR k a')], [[',2'], '{}']);
    run('VADD two VALUES 2 1 1 a');
    assert.equal(run('VLOADCHUNK two', header, '', 'b', stored), invalid);
  });

  it('order 100,001 equal vectors by name, and limit the reply [slow]', () => {
    harness().runBatch(times(100_001, (at) => ['VADD', 'k', 'VALUES', '1', '1', `${2e5 - at}`]));
    assert.deepEqual(read('VSIM k VALUES 1 1 COUNT 2'), ['100000', '100001']);
    const tooMany = '-ERR VSIM cannot return more than 100000 elements';
    assert.equal(read('VSIM k VALUES 1 1 COUNT 1000000000'), tooMany);
  });
});

describe('The filter of VSIM', () => {
  const attributes = '{"n":5,"s":"abc","d":"5","u":null,"a":[1,"x",[2]],"o":{"n":1},"q":"a\\tb"}';
  const matches = (filter: string, text = attributes): boolean =>
    finish(Filter.parse(Buffer.from(filter), new Budget())).matches(Buffer.from(text));

  it('has the operators and conversions of Redis', () => {
    const passing =
      '.n -1==4, 2+3*4==14, 2**3**2==512, -2**2==4, 4**0.5==2, 2**-1==0.5, -7%4==-3, .d==5, ' +
      '.s==0, "x" in .a, "1" in .a, "b" in .s, .u==null, not .u, .q=="a\tb", 1 or 0 and 0, 0/0';
    for (const filter of passing.split(', ')) assert(matches(filter), filter);
    const failing = '.d=="5.0", .s>"abb", 2 in .a, .u==0, .o, 1 or .missing, not 1==2, 3>2>1, ""';
    for (const filter of failing.split(', ')) assert(!matches(filter), filter);
    assert(matches('2**0.3 > 1.231144413344 and 2**0.3 < 1.231144413345'));
    assert(!matches('1', ''));
  });

  it('names the place of a mistake', () => {
    for (const [filter, place] of [
      ['.n in [1 5]', '5]'],
      ['(1', '(1'],
      ['1 and @', '@'],
    ])
      assert.throws(() => matches(filter!), {
        message: `syntax error in FILTER expression near: ${place}`,
      });
  });

  it('takes any depth, and limits the work for one element', () => {
    assert(matches(`${'('.repeat(30_000)}.n${')'.repeat(30_000)}`));
    assert(matches('.n', `{"deep":${'['.repeat(30_000)}${']'.repeat(30_000)},"n":1}`));
    assert.throws(() => matches('.n', `{"n":1}${' '.repeat(5 << 20)}`), /takes too long/);
    assert.throws(() => matches('.s in .s', `{"s":"${'a'.repeat(100_000)}"}`), /takes too long/);
    assert.throws(() => matches(' '.repeat(3 << 20)), /at most 2 MiB/);
  });

  it('finds the items of a long list, and no others', () => {
    const items = times(50, (at: number) => `${((at * 7) % 50) * 2 - 20}`);
    for (let n = -22; n < 82; n++) {
      const isItem = n % 2 === 0 && n >= -20 && n < 80;
      assert.equal(matches(`.n in [${items}]`, `{"n":${n}}`), isItem);
      assert.equal(matches(`"${n}" in .n`, `{"n":[${items}]}`), isItem);
    }
    assert(matches(`-0 in [${items}]`));
  });

  it('takes a list of a megabyte [slow]', () => {
    assert(matches(`.n in [${times(160_000, String)}]`));
  });
});

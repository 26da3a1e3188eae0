import assert from 'node:assert/strict';
import { encodeReply, mapReply, type Reply } from '../../resp/internal.js';
import {
  CommandDocs,
  formatReply,
  hasSecret,
  indentJson,
  quote,
  ReplyParser,
  splitLine,
  textOf,
  type Value,
  visibleText,
} from '../../resp/text/index.js';
import { optionRows } from '../../src/options/index.js';

function parse(input: string | Buffer, chunkBytes = 1e6): Value[] {
  const bytes = new Uint8Array(Buffer.from(input));
  const values: Value[] = [];
  const parser = new ReplyParser((value) => values.push(value));
  for (let at = 0; at < bytes.length; at += chunkBytes)
    parser.feed(bytes.slice(at, at + chunkBytes));
  return values;
}

const pretty = (reply: Reply) =>
  [...formatReply(parse(encodeReply(reply, 3))[0]!, 'pretty')].join('');

describe('Replies as text', () => {
  it('are parsed alike, however they are cut into chunks', () => {
    const input =
      '%1\r\n+a\r\n~2\r\n#f\r\n,1.5\r\n$2\r\n\r\n\r\n$0\r\n\r\n*-1\r\n_\r\n>1\r\n*0\r\n' +
      ':9223372036854775807\r\n(12\r\n=5\r\ntxt:a\r\n-ERR no\r\n';
    const whole = parse(input);
    assert.deepEqual(whole.map(textOf), [
      '',
      '\r\n',
      '',
      '',
      '',
      '',
      '9223372036854775807',
      '12',
      'a',
      'ERR no',
    ]);
    for (let size = 1; size < input.length; size++) assert.deepEqual(parse(input, size), whole);
  });

  it('are refused if they are not RESP, or too deep to print', () => {
    for (const input of ['HTTP', '$x\r\n', '*-2\r\n', '$1\r\nabc', '+a\n']) {
      assert.throws(() => parse(input), /does not speak/, input);
    }
    assert.throws(() => parse('*1\r\n'.repeat(1001)), /too deeply/);
    const [deepest] = parse(`${'*1\r\n'.repeat(1000)}_\r\n`);
    assert.equal([...formatReply(deepest!, 'quoted')].join(''), `${'1) '.repeat(1000)}(nil)`);
  });

  it('quote any bytes so that they can be typed again', () => {
    for (let byte = 0; byte < 256; byte++) {
      const bytes = Uint8Array.of(byte, 0xc2, byte, 0xe2, 0x80, byte, byte, 0x9b, 0x1b, byte);
      assert.deepEqual(splitLine(quote(bytes)), [bytes]);
      assert.doesNotMatch(quote(bytes), /[\p{Cc}\u202a-\u202e]/u);
    }
    assert.equal(pretty('é日本🦦\ufeff'), '"é日本🦦\\xef\\xbb\\xbf"');
    assert.equal(visibleText(Buffer.from('a\r\n\tb\r\x1b[2J\x9b')), 'a\n\tb\\r\\x1b[2J\\xc2\\x9b');
  });

  it('indent JSON without changing it', () => {
    assert.equal(
      pretty(['{"b":12345678901234567890,"1":[[],"\\",{"]}']),
      '1) {\n     "b": 12345678901234567890,\n     "1": [\n       [],\n       "\\",{"\n     ]\n   }',
    );
    assert.equal(pretty('["\x9b"]'), '"[\\"\\xc2\\x9b\\"]"');
    for (const text of ['{a}', '12', '['.repeat(999) + ']'.repeat(999)])
      assert.equal(indentJson(text), undefined);
  });

  it('cut a long string between characters, and say so', () => {
    assert.match(pretty('日'.repeat(30_000)), /^"日+"… \(65538 of 90000 bytes shown\)$/);
  });
});

describe('Typed commands', () => {
  it('are recognized as secret, also when mistyped', () => {
    const options = [...optionRows].filter(([, row]) => row.isSecret);
    assert(options.length > 0);
    for (const line of [
      'AUTH pw',
      '"auth" "pw',
      '"\\x61uth" pw',
      'holt cli auth pw',
      'hello 3 auth a pw',
      'acl setuser a >pw',
      'migrate h 1 k 0 1 auth2 a pw',
      'set url redis://a:pw@host',
      ...options.map(([name]) => `config set timeout 0 ${name} pw`),
    ])
      assert(hasSecret(line), line);
    for (const line of ['get auth:1', 'hget book author', 'hello 3'])
      assert(!hasSecret(line), line);
  });

  it('are completed and explained from COMMAND DOCS', () => {
    const map = (fields: Record<string, Reply>) => mapReply(Object.entries(fields));
    const choices = ['NX', 'XX', 'N\x1b'].map((token) => map({ type: 'pure-token', token }));
    const reply = map({
      put: map({
        group: 'string',
        summary: 'Stores.',
        arguments: [
          map({ name: 'key', flags: ['multiple'] }),
          map({ type: 'oneof', flags: ['optional'], arguments: choices.slice(0, 2) }),
        ],
      }),
      client: map({
        group: 'server',
        subcommands: map({ 'client|list': map({ group: 'server', arguments: choices }) }),
      }),
    });
    for (const protocol of [2, 3] as const) {
      const docs = new CommandDocs(parse(encodeReply(reply, protocol))[0]!);
      assert.deepEqual(docs.complete('cl'), [['client'], 'cl']);
      assert.deepEqual(docs.complete('CLIENT '), [['LIST'], '']);
      assert.deepEqual(docs.complete('client list N'), [['NX'], 'N']);
      assert.deepEqual(docs.complete('help @st'), [['@string'], '@st']);
      assert.equal(docs.help('put'), 'PUT key [key ...] [NX | XX]\n  Stores.');
      assert.equal(docs.help('@string'), docs.help('put'));
      assert.match(docs.help('nosuch'), /no command or group/);
    }
  });
});

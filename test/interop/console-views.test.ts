// The console as a person uses it: a server with two groups, and one session of Chromium.
//
// With HOLT_PICTURES=DIRECTORY, a picture of each view is left there.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type Browser, chromium, type Locator, type Page } from 'playwright-core';
import { chromiumPath } from './chromium.js';
import { ConsoleServer } from './console-server.js';
import { eventually } from './eventually.js';

type Words = (string | number | Buffer)[];

const markup = '<img src=x onerror=alert(1)>\x1b[31m';
const shownMarkup = /"<img src=x onerror=alert\(1\)>\\x1b\[31m"/;
const books = [
  ['The Time Machine', 'H. G. Wells', 1895, 'science fiction'],
  ['Frankenstein', 'Mary Shelley', 1818, 'gothic'],
  ['Jane Eyre', 'Charlotte Brontë', 1847, 'gothic'],
  ['The Machine Stops', 'E. M. Forster', 1909, 'science fiction'],
  ['Beowulf', 'unknown', 'about 1000', 'epic'],
  ['The Odyssey', 'Homer', 'antiquity', 'epic'],
] as const;

function times<Item>(length: number, make: (at: number) => Item): Item[] {
  return Array.from({ length }, (_, at) => make(at));
}

describe('The console', () => {
  let server: ConsoleServer;
  let browser: Browser;
  let page: Page;
  /** Errors of scripts, dialogs, what the browser has refused, and requests that go elsewhere. */
  const mishaps: string[] = [];
  const files = new Set<string>();

  const region = (name: string) => page.getByRole('region', { name, exact: true });
  const textbox = (name: string) => page.getByRole('textbox', { name });
  const button = (name: string, part: Page | Locator = page) =>
    part.getByRole('button', { name, exact: true }).first();
  const dialogCloses = () => page.locator('dialog').waitFor({ state: 'detached' });
  // Everything is done with the keyboard.
  const press = (name: string, part?: Locator) => button(name, part).press('Enter');
  const follow = (name: string) =>
    page.getByRole('link', { name, exact: true }).last().press('Enter');
  const go = (route: Record<string, string>) =>
    page.goto(`${server.origin}/console/#${new URLSearchParams(route)}`);

  before(async () => {
    server = new ConsoleServer();
    await server.start('--groups=2');
    await run(
      ...books.map(([title, author, year, genre], at) => [
        'HSET',
        `book:${at + 1}`,
        ...Object.entries({ title, author, year, genre }).flat(),
      ]),
      'FT.CREATE books PREFIX 1 book: SCHEMA title TEXT genre TAG year NUMERIC SORTABLE',
      'JSON.SET cart:17 $ {"id":12345678901234567890,"items":["book:1"]}',
      'SET session:4f2a open EX 1800',
      'ZADD bestsellers 120 book:1 80 book:2',
      ...times(60, (at) => `XADD orders ${at + 1}-0 book book:1 copies ${at}`),
      'XGROUP CREATE orders billing 0',
      'XGROUP CREATE orders shipping 0',
      'XREADGROUP GROUP billing worker COUNT 45 STREAMS orders >',
    );
    browser = await chromium.launch({ executablePath: chromiumPath(), args: ['--disable-gpu'] });
    page = await browser.newPage({ viewport: { width: 1200, height: 530 } });
    page.on('pageerror', (error) => mishaps.push(error.message));
    page.on('dialog', (dialog) => mishaps.push(`dialog: ${dialog.message()}`));
    page.on('console', (message) => {
      if (/Content Security Policy|Trusted/.test(message.text())) mishaps.push(message.text());
    });
    page.on('request', (request) => {
      if (!request.url().startsWith(`${server.origin}/`)) mishaps.push(request.url());
      else if (request.method() === 'GET') files.add(request.url());
    });
    await page.goto((await server.holt('console').prints(/#token=\w+\n/)).output.trim());
    await region('Keys').waitFor();
  });
  after(async () => {
    await browser?.close();
    await server.dispose();
  });
  afterEach(() => assert.deepEqual(mishaps, []));

  async function run(...commands: (string | Words)[]): Promise<void> {
    const replies = await server.client.pipeline(
      commands.map((each) => (typeof each === 'string' ? each.split(' ') : each)),
    );
    for (const reply of replies) assert.doesNotMatch(String(reply), /^-/);
  }

  function sees(text: RegExp, part = page.locator('main')): Promise<string> {
    return eventually(`${text} is shown`, async () => {
      const shown = await part.innerText();
      assert(text.test(shown), shown.slice(0, 2000));
      return shown;
    });
  }

  async function enter(name: string, text: string): Promise<void> {
    await textbox(name).fill(text);
    await page.keyboard.press('Enter');
  }

  async function open(key: string, text: RegExp): Promise<string> {
    await go({ pattern: key, key });
    return sees(text, region('Value'));
  }

  async function submit(action: string, ...values: string[]): Promise<void> {
    await dialogCloses();
    await press(action, region('Value'));
    const dialog = page.getByRole('dialog');
    for (const [at, value] of values.entries())
      await dialog.getByRole('textbox').nth(at).fill(value);
    await press(values.length > 0 ? 'Save' : 'Delete', dialog);
  }

  async function change(action: string, ...values: string[]): Promise<void> {
    await submit(action, ...values);
    await dialogCloses();
  }

  async function picture(name: string): Promise<void> {
    const directory = process.env.HOLT_PICTURES;
    if (directory)
      await page.screenshot({ path: join(directory, `console-${name}.png`), fullPage: true });
  }

  it('has at most 150 KB, and takes the token out of the address', async () => {
    let bytes = 0;
    for (const url of files) bytes += gzipSync(await (await fetch(url)).arrayBuffer()).length;
    assert(bytes > 10_000 && bytes <= 150_000, `${bytes} bytes`);
    assert.doesNotMatch(page.url(), /token/);
  });

  it('finds keys by prefix, pattern and type', async () => {
    await sees(/session:4f2a\s+string\s+\d+ B\s+\d+ min/);
    await follow('book:3');
    await sees(/4 fields.*Charlotte Brontë/s);
    await picture('keys');
    await follow('cart:');
    await sees(/Expires in\s+cart:17\s+JSON\s+\d+ B\s*$/, region('Keys'));
    await enter('Prefix or pattern', '*ers');
    await sees(/Expires in\s+bestsellers.*\s+orders/);
    await page.getByLabel('Type').selectOption('stream');
    await sees(/Expires in\s+orders/);
  });

  it('shows streams with their groups', async () => {
    await follow('Streams');
    await sees(/orders 60 messages.*shipping\s+0\s+0\s+0-0\s+60\s+billing\s+1\s+45\s+45-0\s+15/s);
    await picture('streams');
  });

  it('shows change feeds with their lag, as does the dashboard [slow]', async () => {
    await run('HOLT FEED CREATE changes PREFIX sale:', [
      'HOLT',
      'FEED',
      'CREATE',
      markup,
      'PREFIX',
      'sale:',
    ]);
    await run(['SET', markup, 'text'], 'MSET sale:1 a sale:2 b');
    await follow('Dashboard');
    await sees(
      /<img.*\s0\s+0\s+2\s.*stuck\s+changes\s+2\s+0\s+0\s+0 ms\s+delivering/s,
      region('Change feeds'),
    );
    await picture('dashboard-feeds');
    await go({ view: 'streams' });
    await sees(/changes\s+sale:\s+2\s+0\s+0\s+0 ms\s+delivering/, region('Change feeds'));
    const text = await sees(/sale:\s+0\s+0\s+2\s+[1-9].*WRONGTYPE/s, region('Change feeds'));
    assert.match(text, shownMarkup);
    await picture('feeds');
    await run('HOLT FEED DROP changes', ['HOLT', 'FEED', 'DROP', markup]);
    await run(['DEL', 'changes', markup, 'sale:1', 'sale:2']);
    await press('Reload');
    await sees(/^(?!.*(?:Change feeds|Loading)).*orders/s);
  });

  it('leads from the dashboard to failed documents, and runs queries', async () => {
    await follow('Dashboard');
    await sees(/Documents have failed in books\./, region('Search'));
    await follow('Show the indexes with failures');
    await sees(/books\s+4\s+2.*year\s+NUMERIC\s+SORTABLE.*last failure was book:[56]/s);
    await press('List them');
    await sees(/Key\s+book:5\s+book:6$/, region('Failed documents'));
    await enter('Query', '@year:[');
    await sees(/syntax/i, page.getByRole('alert'));
    await enter('Query', 'machine @year:[1800 1950]');
    await sees(/2 hits in [\d.]+ ms.*The Time Machine.*Plan.*INTERSECT/s);
    const marks = () => region('Query').locator('mark').allTextContents();
    assert.deepEqual(await marks(), ['Machine', 'Machine']);
    await picture('indexes');
    await run('FT.CREATE carts ON JSON PREFIX 1 cart: SCHEMA $.items[*] AS item TAG');
    await page.reload();
    await follow('carts');
    await sees(/cart:17\s+score [\d.]+\s+item book:1/);

    const [text, long] = [`<b>old</b> café ${markup}`, `café ${'x'.repeat(300)} café`];
    await run(['HSET', 'note:1', 'text', text, 'long', long]);
    for (const option of ['NOFREQS', 'NOHL', 'NOOFFSETS']) {
      await run(`FT.CREATE ${option} PREFIX 1 note: ${option} SCHEMA text TEXT long TEXT`);
      await page.reload();
      await follow(option);
      await sees(/note:1/, region('Query'));
      await enter('Query', 'café');
      await sees(/"<b>old<\/b> café <img.*31m"\s+long café x{294}….*Plan.*café/s);
      assert.deepEqual(await marks(), option === 'NOFREQS' ? ['café', 'café'] : []);
      assert.equal(await region('Query').locator('dd b, img').count(), 0);
      await run(`FT.DROPINDEX ${option}`);
    }
    await run('DEL note:1');
  });

  it('pages through keys and collections without losing an element', async () => {
    const names = times(140, (at) => `item${at}`);
    await run(
      ...names.flatMap((name) => [
        `SET cache:page:${name} 1`,
        // HSCAN returns a small hash of short values whole.
        `HSET many:hash ${name} ${'x'.repeat(70)}`,
        `RPUSH many:list ${name}`,
        `SADD many:set ${name}`,
        `ZADD many:zset 1 ${name}`,
        `XADD many:stream * ${name} 1`,
        `VADD many:vectors VALUES 2 1 2 ${name}`,
      ]),
    );
    await run([
      'JSON.SET',
      'many:json',
      '$',
      JSON.stringify(Object.fromEntries(names.map((name) => [name, 'x'.repeat(600)]))),
    ]);
    for (const type of ['', 'hash', 'list', 'set', 'zset', 'stream', 'vectors', 'json']) {
      const part = region(type ? 'Value' : 'Keys');
      await (type ? open(`many:${type}`, new RegExp(`^many:${type}`)) : go({ pattern: 'cache:' }));
      const found: string[] = [];
      for (let number = 1; ; number++) {
        found.push(...((await sees(new RegExp(`Page ${number}`), part)).match(/item\d+/g) ?? []));
        if (await button('Next', part).isDisabled()) break;
        await press('Next', part);
      }
      assert.deepEqual(found.sort(), names.toSorted(), type);
    }
    await press('Previous');
    await follow('item50');
    await change('Edit', '7');
    assert.equal(await server.call('JSON.GET many:json $.item50'), '[7]');
  });

  it('edits strings, hashes and documents, and keeps expiries and digits', async () => {
    await open('session:4f2a', /open/);
    await change('Edit', 'geöffnet');
    assert.deepEqual(await server.client.callBytes('GET', 'session:4f2a'), Buffer.from('geöffnet'));
    assert(Number(await server.call('TTL session:4f2a')) > 0);
    await change('Expiry', '');
    assert.equal(await server.call('TTL session:4f2a'), -1);
    await run('HSET hash field old', 'HPEXPIREAT hash 9000000000000 FIELDS 1 field');
    await open('hash', /old\s+expires in/);
    await change('Edit', 'new');
    assert.equal(await server.call('HGET hash field'), 'new');
    assert.deepEqual(await server.call('HPEXPIRETIME hash FIELDS 1 field'), [9e12]);
    await open('cart:17', /"id": 12345678901234567890,\n/);
    await submit('Edit', '{"id":');
    await sees(/JSON/, page.getByRole('alert'));
    await picture('json');
    await page.keyboard.press('Escape');
    await change('Edit', '{"id": 12345678901234567891}');
    assert.equal(await server.call('JSON.GET cart:17'), '{"id":12345678901234567891}');
  });

  it('edits the other types', async () => {
    await run('RPUSH list a b a', 'SADD set a', 'BF.ADD bloom a', 'VADD vectors VALUES 2 1 2 a');
    for (const [key, text, [action, ...values], check, expected] of [
      ['list', /3 elements/, ['Delete'], 'LRANGE list 0 -1', 'b,a'],
      ['list', /2 elements/, ['Edit', 'c'], 'LRANGE list 0 -1', 'c,a'],
      ['set', /1 member/, ['Edit', 'b'], 'SMEMBERS set', 'b'],
      ['bestsellers', /book:2\s+80/, ['Edit', '1.5'], 'ZSCORE bestsellers book:2', '1.5'],
      ['orders', /60-0/, ['Delete'], 'XLEN orders', '59'],
      ['bloom', /Capacity/, ['Add', 'b'], 'BF.EXISTS bloom b', '1'],
      ['vectors', /2\.00/, ['Edit', '{"a":1}'], 'VGETATTR vectors a', '{"a":1}'],
    ] as const) {
      await open(key, text);
      await change(action, ...values);
      assert.equal(String(await server.call(check)), expected);
    }
  });

  it('asks before it replaces a field or a score, and keeps the expiry of the field', async () => {
    await run('HSET asked field old', 'HPEXPIREAT asked 9000000000000 FIELDS 1 field');
    await run('ZADD asked:scores 5 member');
    for (const [key, action, values, question, check] of [
      ['asked', 'Set a field', ['field', 'new'], /field exists/, 'HGET asked field'],
      ['asked:scores', 'Add', ['member', '7'], /has the score 5/, 'ZSCORE asked:scores member'],
    ] as const) {
      await open(key, new RegExp(`1 ${values[0]}.*${action}`, 's'));
      await submit(action, ...values);
      await sees(question, page.getByRole('dialog'));
      assert.notEqual(await server.call(check), values[1]);
      await press('Replace');
      await dialogCloses();
      assert.equal(await server.call(check), values[1]);
    }
    assert.deepEqual(await server.call('HPEXPIRETIME asked FIELDS 1 field'), [9e12]);
  });

  it('creates and renames keys, but never over another key', async () => {
    await go({ pattern: 'made' });
    await press('New key');
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('combobox').selectOption('zset');
    for (const [at, text] of ['book:1', 'member', '2', '600'].entries()) {
      await dialog.getByRole('textbox').nth(at).fill(text);
    }
    await press('Save');
    await sees(/book:1 exists/, dialog);
    await dialog.getByRole('textbox').first().fill('made');
    await press('Save');
    await sees(/^made.*sorted set.*expires in.*member\s+2/s, region('Value'));
    await submit('Rename', 'book:1');
    await sees(/book:1 exists/, dialog);
    await dialog.getByRole('textbox').fill('made:again');
    await press('Save');
    await sees(/^made:again.*expires in/s, region('Value'));
    await sees(/1 key of/, region('Keys'));
    assert.equal(await server.call('TYPE book:1'), 'hash');
  });

  it('counts keys by prefix, says when they are a sample, and deletes by prefix', async () => {
    await run('SELECT 3', ...times(300, (at) => `SET user:${at} x`), 'SET order:1 x');
    await run('SET [eu]:1 x', 'SET e:1 x', 'SET user:old:1 x');
    await go({ db: '3' });
    await sees(/304 keys\s+user: 301.*order: 1/s, region('Keys'));
    await press('Longer prefixes');
    await sees(/user:old: 1/);
    await enter('Prefix or pattern', '[eu]');
    await sees(/1 key of 304.*Expires in\s+\[eu]:1\s+string\s+\d+ B\s*$/s, region('Keys'));
    await run(...times(6000, (at) => `SET user:more:${at} x`));
    await enter('Prefix or pattern', 'user:');
    await sees(/A sample of [\d,]+ keys of 6,304.*user:more: at least/s);
    await follow('Scan further');
    await sees(/6,301 keys of 6,304.*user:more: 6,000/s);
    await press('Delete these keys');
    await sees(/This deletes 6,301 keys of database 3/);
    await picture('delete-keys');
    await run('SET user:late x');
    await press('Delete 6,301 keys');
    await sees(/1 key of 4 /);
    assert.equal(await server.call('GET user:late'), 'x');
    await run('SELECT 0');
  });

  it('shows text with CRLF, JSON in strings, and the times of messages', async () => {
    await run(['SET', 'mail', 'To: a\r\nSubject: b\r\n']);
    await open('mail', /To: a\nSubject: b/);
    await follow('Hex');
    await sees(/54 6f 3a 20 61 0d 0a/);
    await page.reload();
    await sees(/54 6f 3a 20 61 0d 0a/);
    await change('Edit', 'To: c\nSubject: d');
    assert.equal(await server.call('GET mail'), 'To: c\r\nSubject: d');

    await run(['SET', 'job', JSON.stringify({ tries: [1, 2], data: '{"urgent":true}' })]);
    await open('job', /"tries": \[\n {4}1,/);
    await press('2 elements');
    await press('1 member');
    await sees(/"tries": \[ 2 elements ],\n {2}"data": \{\n {4}"urgent": true/);
    assert.equal(await page.locator('.json-literal').textContent(), 'true');
    await run('XADD timed 1700000000000-0 job {"id":7}');
    await open('timed', /1700000000000-0\n11\/1[45]\/2023, .*\{"id":7}/s);
    await press('1 member');
    await sees(/"id": 7/);
  });

  it('opens and deletes members of a large document, whatever their names', async () => {
    const names = ['a\tb', 'c\\"d\n'];
    const members = Object.fromEntries(names.map((name) => [name, 'inside']));
    await run(['JSON.SET', 'wide', '$', JSON.stringify({ ...members, z: 'x'.repeat(70_000) })]);
    for (const name of names) {
      await open('wide', /Member/);
      await region('Value').locator('td a').first().press('Enter');
      await sees(/"inside"/);
      await page.goBack();
      await sees(/Member/);
      await change('Delete');
      assert(!((await server.call('JSON.OBJKEYS wide')) as string[]).includes(name), name);
    }
  });

  it('keeps a query in the address, and shows the passage with the match', async () => {
    const text = `${'Nothing happens.\n'.repeat(40)}Then a comet appears. ${'Quiet. '.repeat(60)}`;
    await run(...times(25, (at) => ['HSET', `story:${at}`, 'text', text]));
    await run('FT.CREATE stories PREFIX 1 story: SCHEMA text TEXT');
    await go({ view: 'indexes', index: 'stories' });
    await enter('Query', 'comet');
    await sees(/25 hits.*text …[^\n]{0,70}a comet appears[^\n]*…/s);
    await press('Next');
    await sees(/Page 2/);
    await region('Query').getByRole('link').first().press('Enter');
    await sees(/1 field/);
    for (const step of [() => page.goBack(), () => page.reload()]) {
      await step();
      await sees(/Page 2.*25 hits/s);
      assert.equal(await textbox('Query').inputValue(), 'comet');
    }
    await run('FT.DROPINDEX stories DD');
  });

  it('finds similar documents and elements', async () => {
    const points = [
      [0, 1],
      [0, 2],
      [-0.5, 9],
    ];
    for (const [at, point] of points.entries()) {
      await run(
        ['HSET', `spot:${at}`, 'kind', `k${at}`, 'v', Buffer.from(new Float32Array(point).buffer)],
        ['JSON.SET', `spot:json:${at}`, '$', JSON.stringify({ kind: `k${at}`, v: point })],
        ['VADD', 'spots', 'VALUES', 2, ...point.map((each) => each + 1), `e${at}`],
      );
    }
    const vector = (type: string) => `VECTOR FLAT 6 TYPE ${type} DIM 2 DISTANCE_METRIC L2`;
    for (const [index, prefix, schema] of [
      ['hashes', 'spot:', `PREFIX 1 spot: SCHEMA kind TAG v ${vector('FLOAT32')}`],
      ...['FLOAT16', 'BFLOAT16', 'FLOAT64'].map((type) => [
        type,
        'spot:json:',
        `ON JSON PREFIX 1 spot: SCHEMA $.kind AS kind TAG $.v AS v ${vector(type)}`,
      ]),
    ] as const) {
      await run(`FT.CREATE ${index} ${schema}`);
      await go({ view: 'indexes', index });
      await page.reload();
      await enter('Similar to', '[-0.5, 8]');
      await sees(
        new RegExp(`3 nearest.*?${prefix}2\\s+distance 1\\.00.*${prefix}1.*${prefix}0`, 's'),
      );
      await follow('Find similar');
      await sees(new RegExp(`${prefix}0\\s+distance 0\\.00.*${prefix}1\\s+distance 1\\.00`, 's'));
      await enter('Query', '@kind:{k2}');
      await sees(/1 nearest document .*kind k2/s);
      await enter('Similar to', '[1]');
      await sees(/needs 2 numbers/);
      await run(`FT.DROPINDEX ${index}`);
    }
    await open('spots', /e2/);
    await follow('Find similar');
    await sees(/nearest to e2.*e2\s+1\.000.*e1.*e0/s);
    await enter('Similar to', '[1, 0]');
    await sees(/nearest to \[1, 0].*e0.*e1.*e2/s);
  });

  it('neither edits nor deletes a key that has changed', async () => {
    await run('SET counter 100');
    await open('counter', /^100$/m);
    for (const [action, ...values] of [['Delete key'], ['Edit', 'mine']]) {
      const theirs = await server.call('INCR counter');
      await submit(action!, ...values);
      await sees(/has changed since it was loaded/);
      await picture('conflict');
      await press('Close and reload');
      await sees(new RegExp(`^${theirs}$`, 'm'));
    }
    // The watch is lost with its connection.
    await run('CLIENT KILL TYPE normal');
    await submit('Delete key');
    await press('Close and reload');
    await change('Delete key');
    await sees(/No keys found.*does not exist/s);
  });

  it('shows markup, escapes and binary data as text', async () => {
    await run(
      ['HSET', markup, markup, 'a\u202eb'],
      ['FT.CREATE', markup, 'PREFIX', 1, '<', 'SCHEMA', markup, 'TEXT'],
    );
    await go({ view: 'indexes', index: markup });
    for (const name of ['Indexes', 'Schema', 'Query']) await sees(shownMarkup, region(name));
    await region('Query').getByRole('link').press('Enter');
    assert.match(await sees(/"a\\xe2\\x80\\xaeb"/, region('Value')), shownMarkup);
    assert.equal(await page.locator('img').count(), 0);
    const key = Buffer.from('bin\xff', 'latin1');
    await run(['SET', key, Buffer.from([0, 255, 13, 65])]);
    await enter('Prefix or pattern', 'bin');
    await follow('"bin\\xff"');
    await sees(/00000000 {2}00 ff 0d 41 +\.\.\.A/);
    await change('Edit', '"\\xfe\\r"');
    assert.deepEqual(await server.client.callBytes('GET', key), Buffer.from([254, 13]));
  });

  it('completes and runs commands', async () => {
    const command = async (line: string, reply: RegExp) => {
      await button('Run').waitFor();
      await enter('Command', line);
      await sees(reply, page.getByRole('log'));
    };
    await follow('Commands');
    await command('GET "open', /quotes do not match/);
    await command('MULTI', /OK/);
    await command('ECHO "two words"', /QUEUED/);
    await command('EXEC', /1\) "two words"/);
    await command('SUBSCRIBE news', /"subscribe"/);
    await run(['PUBLISH', 'news', markup]);
    await sees(shownMarkup);
    await page.keyboard.press('Escape');
    await eventually(
      'it has unsubscribed',
      async () => (await server.call('PUBLISH news x')) === 0,
    );
    await command('AUTH hidden hidden', /with a secret.*cannot change its user/s);
    await page.keyboard.press('ArrowUp');
    assert.equal(await textbox('Command').inputValue(), 'SUBSCRIBE news');
    await textbox('Command').fill('HGETA');
    await button('HGETALL').waitFor();
    await page.keyboard.press('Tab');
    await page.keyboard.type('book:3\n');
    await sees(/Charlotte Brontë/);
    await textbox('Command').fill('HGET');
    await picture('commands');
  });

  it('shows memory by prefix, from all keys or a sample', async () => {
    await follow('Memory');
    await sees(/Measured for all.*book:\s+6\s/s);
    await picture('memory');
    await run('SELECT 2', ...times(1500, (at) => `SET log:day:${at} x`), 'SELECT 0');
    await page.getByLabel('Database').selectOption('2');
    await follow('log:');
    await sees(/from \d+ of 1,500 keys.*log:day:\s+1,500\s.*100 %/s);
  });

  it('shows the history, with an undo command that works', async () => {
    await run('SELECT 1', 'MSET a 1 b 2', 'FLUSHDB', 'SELECT 0');
    await go({ view: 'history' });
    const shown = await sees(/can go back \d+ .*FLUSHDB\s+1\s+2\s+holt undo/s);
    await picture('history');
    const words = /undo --until.*/.exec(shown)![0].replaceAll("'", '').split(' ');
    const undo = server.holt(...words, '--yes');
    assert.equal(await undo.exited, 0, undo.output);
    await go({ db: '1' });
    await sees(/a\s+string.*b\s+string/s);
  });

  it('pages through a value of 64 MiB, without splitting a character', async () => {
    const value = Buffer.alloc(64 * 2 ** 20, '€');
    // With its key it would exceed the limit for a command.
    await run(
      ['SET', 'large', value.subarray(0, -1000)],
      ['APPEND', 'large', value.subarray(-1000)],
    );
    await open('large', /67,108,864 bytes.*Page 1.*\n€{21846}$/s);
    await press('Next');
    await sees(/Page 2.*\n€{21845}$/s, region('Value'));
    await follow('Commands');
    await enter('Command', 'GET large');
    assert((await sees(/€€€/)).length < 200_000);
    await run('DEL large');
  });

  it('serves a user who may read one prefix, until the user is deleted', async () => {
    await run('ACL SETUSER reader on >secret %R~book:* +@read');
    await press('Log out');
    await textbox('User').fill('reader');
    await enter('Password', 'wrong');
    await sees(/password is wrong/);
    await picture('login');
    await enter('Password', 'secret');
    await open('cart:17', /NOPERM/);
    await sees(/cart:17\s+no access/);
    await open('book:1', /The Time Machine/);
    await page.emulateMedia({ colorScheme: 'dark' });
    await page.setViewportSize({ width: 420, height: 700 });
    await picture('phone');
    await submit('Delete key');
    await sees(/NOPERM/, page.getByRole('dialog'));
    await run('ACL DELUSER reader');
    await press('Close and reload');
    await button('Log in').waitFor();
  });
});

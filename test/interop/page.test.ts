// The dashboard as a person sees it: real servers, and Debian's Chromium.
//
// With HOLT_PICTURES=DIRECTORY, a picture of each state is left there.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type Browser, chromium, type Locator, type Page } from 'playwright-core';
import { MadeUpCluster } from '../src/monitoring/page/made-up.js';
import { chromiumPath } from './chromium.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';

const markup = '<img src=x onerror=alert(1)></code><h1>hot';

describe('The dashboard', () => {
  let cluster: ClusterUnderTest;
  let browser: Browser;
  let page: Page;
  let httpPorts: number[];
  /** Errors of scripts, dialogs, what the browser has refused, and requests that go elsewhere. */
  const mishaps: string[] = [];
  const sizes = new Map<string, Promise<number>>();

  const origin = (server: number): string => `http://127.0.0.1:${httpPorts[server - 1]}`;
  const start = (server: ServerUnderTest): Promise<void> =>
    server.start(['--http-port', `${httpPorts[server.number - 1]}`]);
  const region = (name: string): Locator => page.getByRole('region', { name, exact: true });
  const box = (name: string): Locator => page.getByRole('article', { name, exact: true });
  const verdict = (): Locator => region('What is wrong');

  before(async () => {
    cluster = await ClusterUnderTest.create({ hasElections: true, groupCount: 2 });
    httpPorts = await eventually('ports apart from those of the cluster', async () => {
      const ports = await freeBasePorts(3, 0);
      const isApart = (port: number): boolean =>
        cluster.servers.every(({ basePort }) => Math.abs(port - basePort) > 3);
      return ports.every(isApart) && ports;
    });
    await Promise.all(cluster.servers.map(start));
    await Promise.all(cluster.groups.map((group) => cluster.leaderOf(group)));
    browser = await chromium.launch({ executablePath: chromiumPath() });
    page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
    page.on('pageerror', (error) => mishaps.push(error.message));
    page.on('dialog', (dialog) => mishaps.push(`dialog: ${dialog.message()}`));
    page.on('console', (message) => {
      if (/Content Security Policy/.test(message.text())) mishaps.push(message.text());
    });
    page.on('request', (request) => {
      const isOwn = request.url().startsWith(`${origin(1)}/`) && request.method() === 'GET';
      if (!isOwn) mishaps.push(`${request.method()} ${request.url()}`);
    });
    page.on('response', (response) => {
      if (sizes.has(response.url())) return;
      const size = response.body().then(({ length }) => length);
      sizes.set(response.url(), size);
    });
    await eventually('the dashboard is served', async () => (await fetch(origin(1))).ok);
    await page.goto(origin(1));
  });
  after(async () => {
    await browser?.close();
    cluster?.dispose();
  });
  afterEach(() => assert.deepEqual(mishaps, []));

  /** Waits until the visible text of a part of the dashboard is so. */
  async function sees(part: Locator, text: RegExp, isThere = true): Promise<void> {
    await eventually(`${text} is ${isThere ? 'shown' : 'gone'}`, async () => {
      const shown = await part.innerText({ timeout: 1000 });
      assert.equal(text.test(shown), isThere, shown);
      return true;
    });
  }

  async function picture(name: string, of = page): Promise<void> {
    const directory = process.env.HOLT_PICTURES;
    if (directory) await of.screenshot({ path: join(directory, `${name}.png`), fullPage: true });
  }

  async function call(server: number, ...commands: (string | number)[][]): Promise<unknown[]> {
    const connection = await RespConnection.open(cluster.server(server).basePort);
    return connection.pipeline(commands).finally(() => connection.close());
  }

  async function setEverywhere(option: string, value: string): Promise<void> {
    for (const { number } of cluster.servers) {
      assert.deepEqual(await call(number, ['CONFIG', 'SET', option, value]), ['OK']);
    }
  }

  async function holt(...words: string[]): Promise<void> {
    const connect = ['--connect', cluster.server(1).baseAddress];
    const { code, stderr } = await runHolt(['cluster', ...words, ...connect]);
    assert.equal(code, 0, stderr);
  }

  it('shows the whole cluster, in less than 100 KB', async () => {
    await sees(verdict(), /^Healthy$/);
    await sees(page.getByRole('banner'), /3 servers · 2 groups · 0 keys/);
    for (const number of [1, 2, 3]) await sees(box(`Server ${number}`), /up.*Disk.*free.*Memory/s);
    await sees(region('Groups'), /1\s+0–8191\s+server \d\s+0\s+3 replicas/);
    const leader = page.getByRole('img', { name: /^Group \d: leads$/ });
    assert.equal(await leader.count(), 2);
    const bytes = (await Promise.all(sizes.values())).reduce((sum, size) => sum + size);
    assert(bytes > 60_000 && bytes < 100_000, `${bytes} bytes`);
    await picture('well');
  });

  it('finds a hot key at another server, and shows its name as text', async () => {
    let isLoaded = true;
    const load = (async () => {
      while (isLoaded) {
        await call(2, ...Array.from({ length: 500 }, () => ['GET', markup]));
        await pause(50);
      }
    })();
    try {
      await sees(verdict(), /A hot key gets \d+ % of the load/);
      await sees(box('Requests a second'), /[1-9][\d,]{2,} in all/);
      await sees(box('Latency'), /[\d.]+ m?s p50\s+[\d.]+ m?s p99/);
      for (const part of [verdict(), region('Hot keys')]) {
        await sees(part, new RegExp(markup.replace(/[()]/g, '\\$&')));
      }
      assert.equal(await page.locator('img, main h1').count(), 0);
      await picture('hot-key');
    } finally {
      isLoaded = false;
      await load;
    }
  });

  it('shows a slow command, and its arguments only to a user who may read the slow log', async () => {
    await setEverywhere('slowlog-log-slower-than', '0');
    await eventually('it is among the newest', async () => {
      await call(2, ['INCR', markup]);
      return (await region('Slow commands').getByText('INCR').count()) > 0;
    });
    await setEverywhere('slowlog-log-slower-than', '10000000');
    await sees(region('Slow commands'), /INCR <img src=x .*<h1>hot\s+[\d.]+ ms/);
    await call(1, ['ACL', 'SETUSER', 'watcher', 'on', '>word', '+info']);
    const other = await browser.newPage({
      extraHTTPHeaders: { authorization: `Basic ${btoa('watcher:word')}` },
    });
    await other.goto(origin(1));
    await sees(other.getByRole('region', { name: 'Slow commands' }), /INCR\s.*Keys are hidden/s);
    assert.doesNotMatch(await other.content(), /onerror/);
    await other.close();
  });

  it('has a lost server first among 31, and finds one of a thousand groups', async () => {
    const large = new MadeUpCluster(31, 1000);
    large.kill(20);
    const other = await browser.newPage({ viewport: { width: 1280, height: 900 } });
    await other.route('**/overview.json', (route) => route.fulfill({ json: large.overview() }));
    await other.goto(origin(1));
    const servers = other.getByRole('article', { name: /^Server / });
    await sees(servers.first(), /^Server 20\s+down/);
    await picture('large', other);
    await other.getByLabel('Find group').fill('32');
    await sees(other.locator('output'), /^server 1 leads, server 2 follows, server 3 follows$/);
    assert.equal(await servers.count(), 3);
    await picture('found', other);
    await other.close();
  });

  it('finds a full disk', async () => {
    await call(3, ['CONFIG', 'SET', 'min-free-disk', '1000gb']);
    await sees(verdict(), /^The disk is full on server 3.*What to do: Free space/s);
    assert.equal(await box('Server 3').getByRole('img', { name: 'failure' }).count(), 2);
    assert.match(await page.title(), /The disk is full/);
    await picture('disk');
    await call(3, ['CONFIG', 'SET', 'min-free-disk', '1mb']);
    await sees(verdict(), /The disk is full/, false);
  });

  it('shows slots on the move, with the time left', async () => {
    const value = 'x'.repeat(10_000);
    await call(1, ...Array.from({ length: 600 }, (_, at) => ['SET', `key:${at}`, value]));
    await setEverywhere('slot-move-rate', '100kb');
    await holt('move-slots', '0-7999', '--to', '2', '--no-wait');
    await sees(region('On the move'), /slots from group 1 to group 2.* of .*\/s · \d+ \w+ left/s);
    await picture('moves');
    await setEverywhere('slot-move-rate', '0');
    await sees(region('Groups'), /1\s+8000–8191/);
    await sees(page.getByRole('main'), /On the move/, false);
  });

  it('finds a killed server, and keeps the focus while the dashboard changes', async () => {
    await cluster.server(3).kill9();
    await sees(
      verdict(),
      /Server 3 is down.*holt cluster remove-server 3 --dry-run --connect 127/s,
    );
    await sees(box('Server 3'), /down/);
    await sees(region('Groups'), /without server 3/);
    await page.keyboard.press('Tab');
    const focused = page.locator('article:has(button:focus)');
    await sees(focused, /^Server 3 is down/);
    await call(2, ['CONFIG', 'SET', 'min-free-disk', '1000gb']);
    await sees(verdict(), /The disk is full on server 2/);
    await sees(focused, /^Server 3 is down/);
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.keyboard.press('Enter');
    await eventually('the command is copied', async () =>
      /^holt cluster remove-server 3 /.test(await page.evaluate('navigator.clipboard.readText()')),
    );
    await picture('killed');
  });

  it('is dark in the dark, and fits a phone', async () => {
    const background = () => page.evaluate('getComputedStyle(document.body).backgroundColor');
    assert.match(`${await background()}`, /^rgb\(2\d\d, /);
    await page.emulateMedia({ colorScheme: 'dark' });
    assert.match(`${await background()}`, /^rgb\(\d\d, /);
    await page.setViewportSize({ width: 360, height: 740 });
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 360);
    await picture('phone');
    await page.setViewportSize({ width: 1280, height: 900 });
  });

  it('goes on without a majority, and says so', async () => {
    await cluster.server(2).kill9();
    await sees(verdict(), /^No majority: server 1 reaches 1 of 3 servers/);
    await sees(verdict(), /Servers 2 and 3 do not answer.*Groups 1 and 2 have no leader/s);
    assert.equal(await page.getByRole('img', { name: /leads$/ }).count(), 0);
    await picture('no-majority');
  });

  it('says when its own server does not answer, and goes on when that is back', async () => {
    await cluster.server(1).kill9();
    await sees(verdict(), /^Server 1, which serves this page, does not answer.*\d+ s old/s);
    await sees(page.getByRole('banner'), /not live/);
    await picture('silent');
    await start(cluster.server(1));
    await sees(verdict(), /^No majority/);
    await sees(page.getByRole('banner'), /live from server 1/);
  });
});

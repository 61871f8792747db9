// The HTTP API and both pages behind real proxies, which reach one node of three and serve it below a path.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { launch, NEEDS_BROWSER, needs, Reader } from './support/browser.js';
import { Cluster } from './support/cluster.js';
import { PROXIES, startProxy } from './support/proxies.js';
import { redis } from './support/redis.js';

/** Reached only if a proxy holds a stream back. */
const PATIENCE_MS = 60_000;

/** Reads a stream until its text matches. */
async function readUntil(stream, pattern) {
  const decoder = new TextDecoder();
  for (let text = ''; !pattern.test(text); ) {
    const { done, value } = await stream.read();
    assert.ok(!done, text);
    text += decoder.decode(value);
  }
}

describe('behind a proxy', NEEDS_BROWSER, () => {
  const cluster = new Cluster();
  let browser;

  before(async () => {
    browser = await launch();
    await cluster.start();
    await cluster.raftctl(['set', 'first', '1']);
  });

  after(async () => {
    await browser?.close();
    await cluster.stop();
  });

  for (const program of Object.keys(PROXIES)) {
    describe(program, needs(program, `the pages behind ${program}`), () => {
      let proxy;
      before(async () => {
        proxy = await startProxy(program, new URL(cluster.url).host);
      });
      after(() => proxy?.stop());

      test('watches deliver each change at once', async () => {
        const key = `${program}/watched`;
        const signal = AbortSignal.timeout(PATIENCE_MS);
        const body = JSON.stringify({ create_request: { key: btoa(key) } });
        const ours = (await fetch(`${proxy.url}kv/${key}?watch`, { signal })).body.getReader();
        const etcds = (await fetch(`${proxy.url}v3/watch`, { method: 'POST', body, signal })).body.getReader();
        await readUntil(ours, /^id: /);
        await readUntil(etcds, /"created":true/);

        await cluster.raftctl(['set', key, 'abc']);
        await readUntil(ours, /"value":"abc"/);
        await readUntil(etcds, /"value":"YWJj"/);
        await Promise.all([ours.cancel(), etcds.cancel()]);
      });

      test('the tag of a response is a condition for one write', async () => {
        const url = `${proxy.url}kv/${program}/tagged`;
        await fetch(url, { method: 'PUT', body: 'long enough to be compressed '.repeat(100) });
        const read = await fetch(url);
        await read.text();

        const write = () =>
          fetch(url, { method: 'PUT', body: 'new', headers: { 'If-Match': read.headers.get('ETag') } });
        assert.deepEqual([(await write()).status, (await write()).status], [200, 412]);
      });

      test('the live view shows every node, and leads to the data browser, which writes', async (t) => {
        await cluster.raftctl(['leader', 'transfer', '2']);
        const reader = await Reader.open(t, browser, proxy.url);
        const elsewhere = [];
        reader.page.on('request', (request) => request.url().startsWith(proxy.url) || elsewhere.push(request.url()));
        await reader.sees('#sentence', /^n\d leads term \d+\. Its heartbeats/);
        await reader.write(`${program}/written`, 'by the view', '1');

        const data = await reader.page.getByRole('link', { name: 'Data' }).evaluate((link) => link.href);
        await reader.page.goto(`${data}#${encodeURIComponent(`${program}/written`)}`);
        await reader.sees('#value', /^by the view$/);
        await reader.click('Edit');
        await reader.page.getByLabel('Value', { exact: true }).fill('by the browser');
        await reader.click(/^Save$/);
        await reader.sees('#outcome', /was saved/);

        await redis(cluster.url, `SADD ${program} member`);
        await reader.click('Redis 0');
        await reader.page.getByRole('link', { name: `${program} set` }).click();
        await reader.sees('#rows', /^member$/);
        await reader.answer('Delete key', 'accept');
        await reader.sees('#outcome', /was deleted/);
        assert.deepEqual(elsewhere, []);
      });
    });
  }
});

// The HTTP API and both pages behind real proxies, which reach one node of three and serve it below a path.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { launch, NEEDS_BROWSER, needs, Reader } from './support/browser.js';
import { Cluster } from './support/cluster.js';
import { writeOnBothPages } from './support/pages.js';
import { startProxy } from './support/proxies.js';
import { redis } from './support/redis.js';

/** Reached only if a proxy holds a stream back. */
const PATIENCE_MS = 60_000;

const SETUPS = [
  { program: 'nginx', scheme: 'http' },
  { program: 'apache2', scheme: 'http' },
  { program: 'traefik', scheme: 'h2c' },
  // Over HTTP/1, Traefik sometimes aborts the response to a request with a Content-Length, also in front of etcd:
  // https://github.com/traefik/traefik/issues/11767
  { program: 'traefik', scheme: 'http', isChunked: true },
];

const SETUPS_WITH_USERS = [
  { program: 'nginx', scheme: 'http', addressOf: (url) => url },
  { program: 'apache2', scheme: 'http', addressOf: (url) => url },
  // An ingress ends TLS. People leave the closing slash out, and Traefik does not add it.
  { program: 'traefik', scheme: 'h2c', addressOf: (url) => url.replace('http:', 'https:').slice(0, -1) },
];

/** Reads a stream until its text matches. */
async function readUntil(stream, pattern) {
  const decoder = new TextDecoder();
  for (let text = ''; !pattern.test(text);) {
    const { done, value } = await stream.read();
    assert.ok(!done, text);
    text += decoder.decode(value);
  }
}

describe('behind a proxy', NEEDS_BROWSER, () => {
  const cluster = new Cluster();
  const proxies = [];
  let browser;

  before(async () => {
    browser = await launch();
    await cluster.start();
    await cluster.raftctl(['set', 'first', '1']);
  });

  after(async () => {
    await browser?.close();
    // The cluster stops first, because Apache waits ten seconds for streams that are still open.
    await cluster.stop();
    await Promise.all(proxies.map((proxy) => proxy.stop()));
  });

  for (const { program, scheme, isChunked } of SETUPS) {
    const name = `${program}-${scheme}`;
    describe(name, needs(program, `the pages behind ${program}`), () => {
      let proxy;
      before(async () => {
        proxy = await startProxy(program, new URL(cluster.url).host, scheme);
        proxies.push(proxy);
      });

      test('watches deliver each change at once', async () => {
        const key = `${name}/watched`;
        const signal = AbortSignal.timeout(PATIENCE_MS);
        const create = JSON.stringify({ create_request: { key: btoa(key) } });
        const body = isChunked ? new Blob([create]).stream() : create;
        const post = { method: 'POST', body, duplex: 'half', signal };
        const ours = (await fetch(`${proxy.url}kv/${key}?watch`, { signal })).body.getReader();
        const etcds = (await fetch(`${proxy.url}v3/watch`, post)).body.getReader();
        await readUntil(ours, /^id: /);
        await readUntil(etcds, /"created":true/);

        await cluster.raftctl(['set', key, 'abc']);
        await readUntil(ours, /"value":"abc"/);
        await readUntil(etcds, /"value":"YWJj"/);
        await Promise.all([ours.cancel(), etcds.cancel()]);
      });

      test('the tag of a response is a condition for one write', async () => {
        const url = `${proxy.url}kv/${name}/tagged`;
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
        await writeOnBothPages(reader, `${name}/written`);

        await redis(cluster.url, `SADD ${name} member`);
        await reader.click('Redis 0');
        await reader.page.getByRole('link', { name: `${name} set` }).click();
        await reader.sees('#rows', /^member$/);
        await reader.answer('Delete key', 'accept');
        await reader.sees('#outcome', /was deleted/);
        assert.deepEqual(elsewhere, []);
      });
    });
  }

  // Last, since they need users.
  describe('with users', () => {
    const login = ['root', 'password of root'];
    before(() => cluster.enableUsers(login[1]));

    for (const { program, scheme, addressOf } of SETUPS_WITH_USERS) {
      test(`both pages take a password through ${program}`, needs(program, `logins behind ${program}`), async (t) => {
        const proxy = await startProxy(program, new URL(cluster.url).host, scheme);
        proxies.push(proxy);
        const reader = await Reader.open(t, browser, addressOf(proxy.url), { ignoreHTTPSErrors: true });
        await writeOnBothPages(reader, `${program}/signed-in`, { login });
      });
    }
  });
});

// Both pages on a cluster that requires TLS and has users, where the browser's certificate is the login.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { launch, NEEDS_BROWSER, needs, Reader } from './support/browser.js';
import { Cluster } from './support/cluster.js';
import { Firefox, NEEDS_FIREFOX } from './support/firefox.js';
import { HEALTHY, writeOnBothPages } from './support/pages.js';
import { playStory, STORIES } from './support/stories.js';

const NEEDS_CERTUTIL = needs('certutil', 'the pages over TLS in Firefox');

describe('over TLS', () => {
  const cluster = new Cluster();

  before(async () => {
    await cluster.start({ usesTls: true });
    await cluster.enableUsers('password of root');
  });

  after(() => cluster.stop());

  // Only here does the browser itself check the servers' certificate, and decide when to show its own.
  describe('in Firefox', { skip: NEEDS_FIREFOX.skip || NEEDS_CERTUTIL.skip }, () => {
    const firefox = new Firefox();
    before(() => firefox.start(cluster.certificates));
    after(() => firefox.stop());

    test('both pages write, also through another node', async (t) => {
      await writeOnBothPages(await firefox.open(t, cluster.url), 'firefox', { node: '2' });
    });

    test('the controls, which have no TLS, add and remove a member', async (t) => {
      const reader = await firefox.open(t, cluster.url);
      await reader.sees('#sentence', HEALTHY);
      await playStory(reader, 'A member is added');
      assert.match(await reader.text('#story'), STORIES['A member is added']);
    });
  });

  // The headless shell has no store of certificates, so Playwright shows them from a proxy, with a certificate of its own.
  describe('in Chromium', NEEDS_BROWSER, () => {
    let browser;
    before(async () => {
      browser = await launch();
    });
    after(() => browser?.close());

    test('both pages write, also through another node', async (t) => {
      const { nodes } = await cluster.control({ do: 'status' });
      const clientCertificates = nodes.map(({ address }) => ({
        origin: `https://${address}`,
        certPath: path.join(cluster.certificates, 'root.pem'),
        keyPath: path.join(cluster.certificates, 'root-key.pem'),
      }));
      const reader = await Reader.open(t, browser, cluster.url, { clientCertificates, ignoreHTTPSErrors: true });
      await writeOnBothPages(reader, 'chromium', { node: '2' });
    });

    test('a browser without a certificate is told so', async (t) => {
      const reader = await Reader.open(t, browser, cluster.url, { ignoreHTTPSErrors: true });
      assert.match(await reader.text('body'), /certificate/);
    });
  });
});

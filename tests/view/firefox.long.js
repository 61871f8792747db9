// Both pages in Firefox, served by a real cluster with users. The other tests cover their details in Chromium.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Cluster } from './support/cluster.js';
import { Firefox, NEEDS_FIREFOX } from './support/firefox.js';
import { HEALTHY, writeOnBothPages } from './support/pages.js';
import { playStory } from './support/stories.js';

const ROOT = ['root', 'pässword of root'];

describe('Firefox', NEEDS_FIREFOX, () => {
  const cluster = new Cluster();
  const firefox = new Firefox();

  before(async () => {
    await firefox.start();
    await cluster.start();
    await cluster.enableUsers(ROOT[1]);
  });

  after(async () => {
    await firefox.stop();
    await cluster.stop();
  });

  test('signs in on both pages, and writes', async (t) => {
    await writeOnBothPages(await firefox.open(t, cluster.url), 'color', { node: '2', login: ROOT });
  });

  test('shows an election, saves it, and ends its faults when the reader leaves', async (t) => {
    const reader = await firefox.open(t, cluster.url);
    await reader.signIn(...ROOT);
    await reader.sees('#sentence', HEALTHY);
    assert.equal(await playStory(reader, 'An election', 1), 'asking');

    await reader.click('Save recording');
    const file = await firefox.downloaded('raft-recording.html');
    await reader.page.goto(pathToFileURL(file).href);
    await reader.stepTo(/is killed/);
    await cluster.untilUnchanged();
  });
});

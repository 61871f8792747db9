// Every story on a real cluster with users: to its end in both browsers, and closed at each of its steps.

import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import { launch, NEEDS_BROWSER, Reader } from './support/browser.js';
import { Cluster } from './support/cluster.js';
import { Firefox, NEEDS_FIREFOX } from './support/firefox.js';
import { HEALTHY } from './support/pages.js';
import { playStory, STORIES } from './support/stories.js';

describe('the stories with users', () => {
  const cluster = new Cluster();

  before(async () => {
    await cluster.start({ variables: { RAFTCTL_USER: 'root', RAFTCTL_PASSWORD: 'password of root' } });
    await cluster.raftctl(['user', 'add', 'ana', '--readwrite', 'story'], { RAFTCTL_NEW_PASSWORD: 'password of ana' });
    await cluster.enableUsers('password of root');
  });

  after(() => cluster.stop());

  // So that one failure does not cause the next.
  beforeEach(() => cluster.endFaults());

  async function signIn(reader, user) {
    await reader.signIn(user, `password of ${user}`);
    await reader.sees('#sentence', HEALTHY);
  }

  describe('in Chromium', NEEDS_BROWSER, () => {
    let browser;
    before(async () => {
      browser = await launch();
    });
    after(() => browser?.close());

    for (const [title, conclusion] of Object.entries(STORIES)) {
      test(`“${title}” can be closed at each step, by a user who sees no keys`, async (t) => {
        const reader = await Reader.open(t, browser, cluster.url);
        await signIn(reader, 'ana');
        for (let presses = 1; (await playStory(reader, title, presses)) === 'asking'; presses++) {
          await reader.click('Close');
          await cluster.untilUnchanged();
        }
        assert.match(await reader.text('#story'), conclusion);
      });
    }
  });

  describe('in Firefox', NEEDS_FIREFOX, () => {
    const firefox = new Firefox();
    before(() => firefox.start());
    after(() => firefox.stop());

    for (const [title, conclusion] of Object.entries(STORIES)) {
      test(`“${title}” is told to root`, async (t) => {
        const reader = await firefox.open(t, cluster.url);
        await signIn(reader, 'root');
        await playStory(reader, title);
        assert.match(await reader.text('#story'), conclusion);
        assert.deepEqual(await cluster.changes(), []);
      });
    }
  });
});

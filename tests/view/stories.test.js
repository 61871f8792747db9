// The stories of the live view in Chromium, on a real cluster. The tests share the cluster, and the last ones have users.

import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import { launch, NEEDS_BROWSER, Reader } from './support/browser.js';
import { Cluster } from './support/cluster.js';
import { HEALTHY } from './support/pages.js';
import { openPlayground } from './support/playground.js';
import { HOLDS, playStory, STORIES, stateOfStory } from './support/stories.js';

const LAPTOP = { width: 1366, height: 768 };

describe('the stories', NEEDS_BROWSER, () => {
  const cluster = new Cluster();
  let browser;

  before(async () => {
    browser = await launch();
    await cluster.start();
  });

  after(async () => {
    await browser?.close();
    await cluster.stop();
  });

  // So that one failure does not cause the next.
  beforeEach(() => cluster.endFaults());

  async function openLive(t, options) {
    const reader = await Reader.open(t, browser, cluster.url, options);
    await reader.sees('#sentence', HEALTHY);
    return reader;
  }

  for (const [title, conclusion] of Object.entries(STORIES)) {
    test(`tells the story “${title}” to its end, on the screen of a laptop`, async (t) => {
      const reader = await openLive(t, { viewport: LAPTOP });
      const holds = [];
      await reader.choose(title);
      for (;;) {
        const state = await stateOfStory(reader);
        assert.equal(await reader.page.evaluate(() => document.documentElement.scrollHeight), LAPTOP.height);
        if (state !== 'asking') break;
        const button = await reader.text('#story .primary');
        if (button in HOLDS) {
          await reader.hurryToHold();
          await HOLDS[button](reader);
          holds.push(button);
        }
        await reader.press('#story .primary');
      }
      assert.match(await reader.text('#story'), conclusion);
      assert.equal(holds.length, Number(['A write', 'A log is repaired'].includes(title)));
      assert.deepEqual(await cluster.changes(), []);
    });
  }

  test('ends the faults of a story that is closed', async (t) => {
    const reader = await openLive(t);
    await playStory(reader, 'An election', 1);
    await reader.sees('#story', /Restart n/);
    assert.doesNotMatch((await reader.readAll()).join('\n'), /faster failover/, 'the crash is silent');
    await reader.click('Close');
    await reader.sees('#sentence', HEALTHY);
  });

  test('removes the server of a story that is closed', async (t) => {
    const reader = await openLive(t);
    await playStory(reader, 'A member is added', 1);
    await reader.sees('#story', /A majority is now 3 of 4/);
    await reader.click('Close');
    await cluster.untilUnchanged();
    const { voters } = JSON.parse(await cluster.raftctl(['--output', 'json', 'member', 'list']));
    assert.deepEqual(voters, [1, 2, 3]);
  });

  test('removes it in the playground too', async (t) => {
    const reader = await openPlayground(t, browser, '#seed=1');
    await playStory(reader, 'A member is added', 1);
    const added = reader.page.locator('#through option', { hasText: 'n4' });
    await reader.sees('#story', /A majority is now 3 of 4/);
    assert.equal(await added.count(), 1);
    await reader.click('Close');
    await added.waitFor({ state: 'detached' });
  });

  for (const title of ['An election', 'A member is added']) {
    test(`undoes “${title}” if the reader leaves the page halfway`, async (t) => {
      const reader = await openLive(t);
      await playStory(reader, title, 1);
      assert.notDeepEqual(await cluster.changes(), []);
      await reader.page.goto('about:blank');
      await cluster.untilUnchanged();
    });
  }

  describe('with users', () => {
    before(async () => {
      await cluster.endFaults();
      await cluster.raftctl(['user', 'add', 'ana', '--readonly', 'story'], { RAFTCTL_NEW_PASSWORD: 'password of ana' });
      await cluster.enableUsers('password of root');
    });

    async function openAs(t, user) {
      const reader = await Reader.open(t, browser, cluster.url);
      await reader.signIn(user, `password of ${user}`);
      await reader.sees('#sentence', HEALTHY);
      return reader;
    }

    test('starts no server that may not join, and says what to do', async (t) => {
      const reader = await openAs(t, 'root');
      assert.equal(await playStory(reader, 'A member is added'), 'failed');
      assert.match(await reader.text('#story'), /cannot add a node: only root .* RAFTCTL_USER=root/);
      assert.deepEqual(await cluster.changes(), []);
    });

    test('names the missing permission of a user who may only read', async (t) => {
      const reader = await openAs(t, 'ana');
      for (const title of ['A write', 'A minority refuses', 'A log is repaired']) {
        assert.equal(await playStory(reader, title), 'failed');
        assert.match(await reader.text('#story'), /has stopped: .*permission/);
        assert.deepEqual(await cluster.changes(), []);
      }
    });
  });
});

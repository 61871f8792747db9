// The page in Chromium, served by a real cluster. The tests share the cluster.
//
// A slow machine can cause an election at any time, so no test relies on who leads.

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, beforeEach, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { launch, NEEDS_BROWSER, Reader } from './support/browser.js';
import { Cluster } from './support/cluster.js';
import { dataLink, HEALTHY } from './support/pages.js';

const HOSTILE = '</script><!--<img src=x>';

describe('the page', NEEDS_BROWSER, () => {
  const cluster = new Cluster();
  let browser;
  let directory;

  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'raftd-view-'));
    browser = await launch();
    await cluster.start();
  });

  after(async () => {
    await browser?.close();
    await cluster.stop();
    await rm(directory, { recursive: true });
  });

  // So that one failure does not cause the next.
  beforeEach(() => cluster.endFaults());

  async function openLive(t, url = cluster.url, options = {}) {
    const reader = await Reader.open(t, browser, url, options);
    await reader.sees('#sentence', HEALTHY);
    return reader;
  }

  /** Returns the live sentence's match, after whatever replay has begun. */
  async function seesLive(reader, pattern) {
    // The buttons are disabled with the next frame.
    await reader.text('#faults');
    await reader.page.locator('#faults [aria-disabled=true]').first().waitFor({ state: 'detached' });
    await reader.click('Live');
    return reader.sees('#sentence', pattern);
  }

  test('shows the leader that raftctl names', async (t) => {
    const reader = await openLive(t);
    // They may differ while an election is in progress.
    for (let attempt = 1; ; attempt++) {
      const [, id, term] = await reader.sees('#sentence', HEALTHY);
      const { nodes } = JSON.parse(await cluster.raftctl(['--output', 'json', 'status']));
      if (nodes.some((node) => node.role === 'leader' && `${node.id} ${node.term}` === `${id} ${term}`)) break;
      assert.ok(attempt < 200, `the page shows n${id} in term ${term}, but ${JSON.stringify(nodes)}`);
    }
    await reader.page
      .getByRole('button', { name: /^n\d, leader, term/ })
      .first()
      .waitFor();
  });

  test('kills the leader by a click, and shows the next with its reason', async (t) => {
    const reader = await openLive(t);
    await reader.onServer('leader');
    const [, killed] = await reader.sees('#faults', /Kill n(\d)/);
    await reader.click(/^Kill n/);
    const [, next, term] = await seesLive(reader, new RegExp(`^n(\\d) leads term (\\d+) without n${killed}`));
    const sentences = (await reader.readAll()).join('\n');
    assert.match(sentences, new RegExp(`n${killed},? is killed`));
    assert.match(sentences, /logs “no leader for \d+ ms”/);
    assert.match(sentences, new RegExp(`n${next} leads term ${term}.*logs “a majority voted for it”`));
    await reader.page.getByLabel('Server', { exact: true }).selectOption(`n${killed}`);
    await reader.click('Write and follow');
    await reader.sees('#remark', /is down”\. It was not applied/);
    await reader.onServer(`n${killed}`, 'Restart');
    await seesLive(reader, HEALTHY);
  });

  test('drops a heartbeat, and makes followers time out', async (t) => {
    const reader = await openLive(t);
    await reader.page
      .getByRole('button', { name: /^n\d, match index \d+, next index \d+/ })
      .first()
      .waitFor();
    await reader.page
      .getByRole('button', { name: /^Heartbeat from/ })
      .first()
      .dispatchEvent('pointerdown');
    await reader.click('Drop a heartbeat');
    await seesLive(reader, HEALTHY);
    await reader.page.keyboard.press('Escape');
    await reader.onServer('leader', 'Time out its followers');
    await seesLive(reader, HEALTHY);
    const sentences = (await reader.readAll()).join('\n');
    assert.match(sentences, /drops a heartbeat from n\d to n\d/);
    assert.match(sentences, /no longer reach n\d and n\d.*The election timer of n\d runs out/s);
    assert.deepEqual((await cluster.control({ do: 'status' })).cut, []);
  });

  test('is read-only without the token, outlives its server, and reconnects', async (t) => {
    const reader = await openLive(t, new URL(cluster.url).origin);
    assert.equal(await reader.page.locator('#faults button, #stories button').count(), 0);
    await cluster.xtask('kill', '1');
    await reader.page.getByRole('button', { name: /^n1, (unknown|down)/ }).waitFor();
    await reader.page.waitForFunction(() => document.getElementById('through').value !== '1');
    await cluster.xtask('restart', '1');
    await reader.page.getByRole('button', { name: /^n1, (follower|leader)/ }).waitFor();
    await reader.sees('#sentence', HEALTHY);
  });

  for (const fault of ['kill', 'pause']) {
    test(`leads to the data of another node after a ${fault} of its own`, async (t) => {
      // A page with the controls knows of the fault. One without them only notices the silence.
      const reader = await openLive(t, fault === 'kill' ? cluster.url : new URL(cluster.url).origin);
      await cluster.raftctl(['set', 'survivor', fault]);
      const own = new URL('/data/', cluster.url).href;
      await reader.page.locator(`a[href="${own}"]`).waitFor();

      await cluster.control({ do: fault, id: 1 });
      await reader.page.locator(`a[href="${own}"]`).waitFor({ state: 'detached' });
      const data = await Reader.open(t, browser, `${await dataLink(reader)}#survivor`);
      await data.sees('#value', new RegExp(fault));

      await cluster.endFaults();
      await reader.page.locator(`a[href="${own}"]`).waitFor();
    });
  }

  test('follows a write, as text however hostile, and saves a recording that replays the same', async (t) => {
    const reader = await openLive(t);
    await reader.write(HOSTILE, '"><b>secret', 'n2');
    await reader.click('Live');
    await reader.sees('#explanation', /finds "><b>secret on n1, n2 and n3\./);
    // From here on, the live page's recording no longer grows.
    await reader.page.context().setOffline(true);
    await reader.sees('#trouble', /^No server has responded/);
    const live = await reader.readAll();
    assert.ok(
      live.some((sentence) => sentence.includes(`asks n2 to set ${HOSTILE} to "><b>secret`)),
      live.join('\n'),
    );
    assert.equal(await reader.page.locator('main img, main b').count(), 0);

    const file = path.join(directory, 'saved.html');
    const [download] = await Promise.all([reader.page.waitForEvent('download'), reader.click('Save recording')]);
    await download.saveAs(file);
    const saved = await readFile(file, 'utf8');
    assert.ok(!saved.includes(cluster.url.split('token=')[1]), 'the token is in the file');
    assert.ok(!saved.includes('secret'), 'a value is in the file');

    const player = await Reader.open(t, browser, pathToFileURL(file).href, { offline: true });
    const replayed = await player.readAll();
    const expected = live.map((sentence) => sentence.replace(' to "><b>secret', ''));
    // Only a replay also stops at its end. If going offline has outdated the last sentence, a summary stands there.
    const summary = 'No leader is in sight. There are no events from n1, n2 and n3.';
    if (replayed.at(-1) === summary && !expected.includes(summary)) expected.push(summary);
    assert.deepEqual(replayed, expected);
    assert.equal(await player.page.locator('main img, #write:visible, header a').count(), 0);

    await player.page.keyboard.press('ArrowLeft');
    const moment = await player.text('#clock');
    const link = await player.page.getByRole('link', { name: 'Link to this moment' }).evaluate(({ href }) => href);
    await (await Reader.open(t, browser, link)).sees('#clock', new RegExp(moment));
  });

  test('shows the value that the servers have, whatever their logs ask for', async (t) => {
    const reader = await openLive(t);
    await reader.write('owner', 'ana', 'n1');
    await reader.click('Live');

    await assert.rejects(cluster.raftctl(['set', 'owner', 'bob', '--if-absent']));
    await reader.page
      .getByRole('button', { name: /^n1, entry .* owner=bob, committed, applied/ })
      .first()
      .waitFor();
    const [, found] = await reader.sees('#explanation', /finds (\w+) on n1, n2 and n3\./);
    assert.equal(found, 'ana');
    assert.doesNotMatch(await reader.text('#client'), /ok/);

    await cluster.raftctl(['del', '--prefix', 'own']);
    await reader.sees('#explanation', /finds nothing on n1, n2 and n3\./);
  });

  test('reads a key through another server', async (t) => {
    const reader = await openLive(t);
    await reader.write('colour', 'green', 'n1');
    await reader.page.getByLabel('Server', { exact: true }).selectOption('n3');
    // An election may come in between.
    for (let attempt = 1; ; attempt++) {
      await reader.click(/^Read$/);
      const [outcome] = await reader.sees('#remark', /n3 has read colour: it is green|failed/);
      if (outcome !== 'failed') break;
      assert.ok(attempt < 20, await reader.text('#remark'));
    }
  });

  test('plays what raftctl has recorded', async (t) => {
    const file = path.join(directory, 'recorded.html');
    await cluster.raftctl(['record', file, '--seconds', '2']);
    const reader = await Reader.open(t, browser, pathToFileURL(file).href, { offline: true });
    await reader.page.keyboard.press('End');
    await reader.page
      .getByRole('button', { name: /^n\d, entry \d+, term \d+/ })
      .first()
      .waitFor();
    assert.doesNotMatch(await reader.text('#clock'), /live/);
  });

  test('is used by keyboard, and moves', async (t) => {
    const reader = await openLive(t, cluster.url, { reducedMotion: 'no-preference' });
    const { keyboard } = reader.page;
    await reader.page.locator('#traffic .message').first().waitFor({ state: 'attached' });
    await keyboard.press('2');
    await reader.sees('#explanation', /^n2 is a/);
    await reader.sees('#faults', /Kill n2/);
    await keyboard.press('Escape');
    assert.equal(await reader.text('#explanation'), '');
    await keyboard.press('Home');
    const start = await reader.text('#clock');
    // The first instants may lie within one microsecond.
    for (let press = 0; press < 8; press++) await keyboard.press('Shift+ArrowRight');
    assert.notEqual(await reader.text('#clock'), start);
    await reader.page.getByRole('button', { name: /^link between n1 and n2/ }).focus();
    await keyboard.press('Tab');
    await keyboard.press('Enter');
    await reader.sees('#explanation', /^From n1 to n3/);
    await reader.page.locator('#position').press(' ');
    assert.equal(await reader.text('#play'), 'Pause');
    await keyboard.press('End');
    await reader.sees('#clock', /^live/);
  });

  test('fits a phone, where a long key gives way to its value', async (t) => {
    const reader = await openLive(t, cluster.url, { viewport: { width: 360, height: 740 } });
    const { page } = reader;
    await reader.write('a/long/key', '7', 'n1');
    await reader.click('Live');
    const isWhole = (value) => {
      const [own, cell] = [value, value.closest('.cell')].map((one) => one.getBoundingClientRect());
      return value.scrollWidth <= value.clientWidth && own.left >= cell.left && own.right <= cell.right;
    };
    assert.ok(await page.locator('#logs').getByText('=7', { exact: true }).first().evaluate(isWhole));
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
  });

  test('leads to a member once its own node is removed', async (t) => {
    const { added: id, nodes } = await cluster.control({ do: 'add' });
    const own = new URL(cluster.url);
    own.host = nodes.find((node) => node.id === id).address;
    await cluster.raftctl(['member', 'add', `${id}=${own.host}`, '--wait']);
    const reader = await openLive(t, own.href);

    await cluster.control({ do: 'remove', id });
    await reader.sees('#trouble', /is not a member/);
    const next = await reader.page.locator('#trouble a').getAttribute('href');
    assert.equal(await dataLink(reader), new URL('/data/', next).href);
    await reader.page.locator('#trouble a').click();
    await reader.sees('#sentence', HEALTHY);
  });

  // Last, since they need users.
  describe('with users', () => {
    const PASSWORD = 'pässword of ana';

    before(async () => {
      await cluster.endFaults();
      await cluster.raftctl(['role', 'add', 'readers']);
      await cluster.raftctl(['role', 'grant', 'readers', 'read', '--prefix', 'app/']);
      await cluster.raftctl(['user', 'add', 'ana'], { RAFTCTL_NEW_PASSWORD: PASSWORD });
      await cluster.raftctl(['user', 'grant', 'ana', 'readers']);
      await cluster.enableUsers('password of root');
    });

    test('asks for a password, and offers no write to a user who may only read', async (t) => {
      const reader = await Reader.open(t, browser, new URL(cluster.url).origin);
      await reader.signIn('ana', 'wrong');
      await reader.sees('#login-prompt', /^Not signed in: .*wrong user name or password/);
      await reader.signIn('ana', PASSWORD);
      await reader.sees('#sentence', HEALTHY);
      assert.equal(await reader.page.locator('#login:visible, #write:visible').count(), 0);
      assert.equal(
        await reader.page.evaluate(() => localStorage.length + sessionStorage.length + document.cookie.length),
        0,
      );
    });

    test('signs out to the page of another node while its own is down', async (t) => {
      const reader = await Reader.open(t, browser, cluster.url);
      await reader.signIn('ana', PASSWORD);
      await reader.sees('#sentence', HEALTHY);
      await cluster.control({ do: 'kill', id: 1 });
      await reader.page.getByRole('button', { name: /^n1, down/ }).waitFor();

      await Promise.all([reader.page.waitForEvent('load'), reader.click('Sign out')]);
      await reader.sees('#login-prompt', /has users/);
      assert.equal(new URL(reader.page.url()).hash, new URL(cluster.url).hash);
    });

    test('forgets what root has seen when it signs out, or when its password changes', async (t) => {
      const asRoot = (line) =>
        cluster.raftctl(['--user', 'root', ...line.split(' ')], {
          RAFTCTL_PASSWORD: 'password of root',
          RAFTCTL_NEW_PASSWORD: 'new password of root',
        });
      const reader = await Reader.open(t, browser, new URL(cluster.url).origin);

      for (const endAccess of [() => reader.click('Sign out'), () => asRoot('user passwd root')]) {
        await reader.signIn('root', 'password of root');
        await reader.sees('#sentence', HEALTHY);
        await reader.write('salary', 'hunter2', '1');
        await reader.sees('#view', /hunter2/);

        await Promise.all([reader.page.waitForEvent('load'), endAccess()]);
        await reader.sees('#login-prompt', /has users/);
        await reader.signIn('ana', PASSWORD);
        await reader.sees('#sentence', HEALTHY);
        assert.doesNotMatch(await reader.text('#view'), /salary|hunter2/);
        assert.notEqual(await reader.page.getByLabel('Value', { exact: true }).inputValue(), 'hunter2');
        await Promise.all([reader.page.waitForEvent('load'), reader.click('Sign out')]);
      }
    });

    test('takes a corrected password while the wrong one is still being checked', async (t) => {
      const reader = await Reader.open(t, browser, new URL(cluster.url).origin);
      const isWrong = (request) => request.headers().authorization === `Basic ${btoa('ana:wrong')}`;
      let release;
      const released = new Promise((resolve) => {
        release = resolve;
      });
      await reader.page.route('**/view/events', async (route) => {
        if (isWrong(route.request())) await released;
        await route.continue();
      });
      await Promise.all([reader.page.waitForRequest(isWrong), reader.signIn('ana', 'wrong')]);
      await reader.sees('#login-prompt', /^Signing in…$/);
      await reader.signIn('ana', PASSWORD);
      release();
      await reader.sees('#sentence', HEALTHY);
      assert.equal(await reader.page.locator('#login:visible').count(), 0);
    });
  });
});

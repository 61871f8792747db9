// The playground in Chromium, opened from the disk and without a network.
//
// PLAYGROUND names a fresh build to test instead of the committed file. With SCREENSHOTS=DIR, the stories save a
// picture of each step.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { Engine } from '../../crates/raft-view/page/playground/engine.js';
import { parseLink, Script } from '../../crates/raft-view/page/playground/link.js';
import { launch, NEEDS_BROWSER, Reader } from './support/browser.js';
import { HOLDS, STORIES } from './support/stories.js';

const DOCS = fileURLToPath(new URL('../../docs', import.meta.url));
const COMMITTED = path.join(DOCS, 'playground.html');
const FILE = process.env.PLAYGROUND ?? COMMITTED;

const HEALTHY = /^n(\d) leads term (\d+)\. Its heartbeats/;
const HOSTILE = '</script><img src=x>,:&%ä';
const SCREENS = { phone: { width: 360, height: 740 }, desktop: { width: 1366, height: 768 } };

/** The sentence at which the mutant's replay stops, and one that the real code causes instead. */
const RULES = {
  'A forgotten vote': [/One term has two leaders/, /n2 denies n3 its vote: it has one vote in term 1/],
  'An outdated leader': [/a committed entry is lost/, /n2 denies n3 .* more up-to-date.* n2 leads term 2/s],
  'A hasty commit': [/a committed entry is lost/, /n3 leads term 4.*That is safe: 2 was never committed/s],
};

/** What a link of the manual must show, by a word of its text. */
const TOPICS = {
  election: /The leader, n\d, is killed.*leads term 2/s,
  replication: /set x to 1.*makes it committed.*set y to 2.*forwards/s,
  partition: /steps down.*The logs conflict/s,
  transfer: /transfers leadership.*leads term 2/s,
  membership: /a joint configuration.*now 3 of 4/s,
  joint: /a joint configuration.*now 3 of 4/s,
  snapshot: /installs the snapshot/,
  reads: /asks n2 to read.*asks n1 to read/s,
};

test('a mutant’s events are those of the real code, up to the use of the missing rule', async () => {
  const { module, mutants } = JSON.parse(readFileSync(FILE, 'utf8').match(/application\/json">([^<]*)/)[1]);
  const engine = await Engine.load(module);
  const firstDifferences = Object.entries(mutants).map(([name, { link, events }]) => {
    const { setup, actions } = parseLink(link);
    const reports = [engine.call('start', setup), ...actions.map((action) => engine.call('act', action))];
    const real = reports.flatMap((report) => report.events);
    const { node, type, message } = events.find((event, i) => !isDeepStrictEqual(event, real[i]));
    return `${name}: n${node} ${message?.kind ?? type}`;
  });
  assert.deepEqual(firstDifferences, [
    'commit_of_an_older_term: n1 commit',
    'vote_not_saved: n2 state',
    'vote_without_comparing_logs: n2 PreVoteReply',
  ]);
});

test('every link that the page writes can be opened', () => {
  for (const action of ['kill:1', 'wait:60000']) {
    const script = new Script('seed=1');
    for (let count = 0; script.link !== undefined; count++) {
      assert.ok(count < 2_000, 'the link grows without a limit');
      assert.equal(parseLink(`${script.link}&stopped=1&t=3600000000.1234567`).setup, 'seed=1');
      script.push(action);
    }
  }
});

describe('the playground', NEEDS_BROWSER, () => {
  let browser;

  before(async () => {
    browser = await launch();
  });

  after(() => browser?.close());

  async function open(t, fragment = '', { file = FILE, ...options } = {}) {
    const reader = await Reader.open(t, browser, pathToFileURL(file).href + fragment, { offline: true, ...options });
    await reader.sees('#stories', /A write/);
    return reader;
  }

  /** Reaches a button with Tab alone, and presses Enter. */
  async function press(reader, title) {
    const { page } = reader;
    const hasFocus = () => page.evaluate((title) => document.activeElement.textContent === title, title);
    for (let tabs = 0; !(await hasFocus()); tabs++) {
      assert.ok(tabs < 20, `Tab does not reach “${title}”`);
      await page.keyboard.press('Tab');
    }
    await page.keyboard.press('Enter');
  }

  /** Returns the events that the page holds, as it saves them. */
  async function savedEvents(reader) {
    const [download] = await Promise.all([reader.page.waitForEvent('download'), reader.click('Save recording')]);
    const [, lines] = readFileSync(await download.path(), 'utf8').match(/application\/x-ndjson">([^<]*)/);
    return lines.trim().split('\n');
  }

  test('has a leader when it opens, and asks its host for nothing else', async (t) => {
    const requests = [];
    const host = createServer((request, response) => {
      requests.push(request.url);
      response.writeHead(200, { 'Content-Type': 'text/html' }).end(readFileSync(FILE));
    });
    await once(host.listen(0, '127.0.0.1'), 'listening');
    t.after(() => host.close());
    const reader = await Reader.open(t, browser, `http://127.0.0.1:${host.address().port}/raft/`);
    await reader.sees('#stories', /A write/);
    assert.match(await reader.text('#sentence'), HEALTHY);
    await reader.sees('#clock', /^live, [1-9]/);
    assert.deepEqual(requests, ['/raft/']);
  });

  for (const [screen, viewport] of Object.entries(SCREENS)) {
    for (const title of Object.keys({ ...STORIES, ...RULES })) {
      test(`plays “${title}” on a ${screen}`, async (t) => {
        const reader = await open(t, '', { viewport, hasTouch: screen === 'phone' });
        const { page } = reader;
        const choose = (name) => (screen === 'phone' ? page.getByRole('button', { name }).tap() : press(reader, name));
        const [damage, prevention] = RULES[title] ?? [];
        const holds = {
          ...HOLDS,
          'Play with the rule': async () => assert.match(await reader.text('#sentence'), damage),
        };

        await choose(title);
        for (let step = 1; ; step++) {
          await reader.text('#story');
          const state = await page.locator('#story:not([data-state=running])').getAttribute('data-state');
          const button = state === 'asking' && (await reader.text('#story .primary'));
          if (button in holds) {
            await reader.hurryToHold();
            await holds[button](reader);
          }
          const { SCREENSHOTS } = process.env;
          if (SCREENSHOTS)
            await page.screenshot({ path: `${SCREENSHOTS}/${screen} ${title} ${step}.png`, fullPage: true });
          assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), viewport.width);
          if (!button) break;
          await choose(button);
        }
        assert.match(await reader.text('#story'), STORIES[title] ?? /^With the rule/);
        if (!damage) return;
        const sentences = (await reader.readAll()).join('\n');
        assert.match(sentences, prevention);
        assert.doesNotMatch(sentences, damage);
      });
    }
  }

  test('opens a story by its link, and has real servers again when that is closed', async (t) => {
    const reader = await open(t, '#story=a-forgotten-vote');
    await reader.click('Play without the rule');
    await reader.click('Close');
    await reader.sees('#sentence', HEALTHY);
    await reader.write('x', '1', 'n1');
  });

  test('puts all that the reader does into the address, which gives the same events', async (t) => {
    const author = await open(t);
    await author.page.evaluate(() => Object.assign(Math, { random: () => 0.5 }));
    await author.click('New cluster of 5');
    await author.write(HOSTILE, '"><b>', 'n2');
    const buttons = [/^Kill/, /^Restart/, /^Pause n/, /^Resume/, /^Cut off/, /^Heal/, /^Force/, /^Add a/];
    for (const name of [...buttons, /^Drop a m/, /^Drop a h/, /^Delay/, /^Heal/, /^Read$/]) await author.click(name);
    assert.match(await author.text('#remark'), /^n2 has read <\/script><img src=x>.*it is "><b>/);
    await author.click('Deliver one message');
    await author.page.waitForURL(/step&stopped=1$/);

    const { hash } = new URL(author.page.url());
    const student = await open(t, hash);
    assert.deepEqual(await savedEvents(student), await savedEvents(author), hash);
    assert.equal(await student.text('#clock'), await author.text('#clock'));
    await student.sees('#time', /Run the cluster/);

    await author.page.keyboard.press('ArrowLeft');
    const moment = await author.text('#clock');
    const link = await author.page.getByRole('link', { name: 'Link to this moment' }).getAttribute('href');
    assert.equal(await (await open(t, link)).text('#clock'), moment);
  });

  test('holds an election and commits a write, one message at a time', async (t) => {
    const reader = await open(t, '#stopped=1');
    await reader.page.keyboard.press('3');
    await reader.click('Time out n3');
    await reader.sees('#sentence', /^The election timer of n3 runs out/);
    assert.equal(await reader.page.getByRole('button', { name: /^PreVote from n3/ }).count(), 2);

    async function deliverUntil(selector, pattern) {
      const kinds = [];
      while (!pattern.test(await reader.text(selector))) {
        assert.ok(kinds.length < 20, String(kinds));
        await reader.click(kinds.length % 2 ? 'Deliver one message' : 'Next sentence');
        kinds.push((await reader.text('#remark')).split(' ')[1]);
      }
      return kinds.join(' ');
    }
    assert.equal(
      await deliverUntil('#sentence', /n3 leads term 1/),
      'PreVote PreVote PreVoteReply PreVoteReply RequestVote RequestVote RequestVoteReply',
    );
    await reader.page.getByLabel('Server', { exact: true }).selectOption('n3');
    await reader.click('Write and follow');
    assert.match(await deliverUntil('#remark', /n3 has set x to 1/), /AppendEntries/);
    await reader.click('Run the cluster');
    await reader.sees('#sentence', HEALTHY);
  });

  test('says what is wrong with a link, and keeps its text as text', async (t) => {
    for (const [fragment, message] of [
      ['#%', /described by seed=N/],
      ['#servers=99', /servers must be a whole number from 1 to 7/],
      ['#do=kill:1,kill:1', /at “kill:1”, n1 is down/],
      ['#do=<img src=x onerror=alert(1)>', /no such action/],
      ['#do=set:1:%FF:1', /percent-encoded UTF-8/],
      [`#do=wait:${'9'.repeat(400)}`, /waits too long/],
      [`#do=${'step,'.repeat(100_000)}`, /it is too long/],
      ['#t=soon', /number of microseconds/],
      ['#story=__proto__', /the stories are a-write, /],
    ]) {
      const reader = await open(t, fragment);
      assert.match(await reader.text('#trouble'), message);
      assert.match(await reader.text('#sentence'), HEALTHY);
      await reader.page.close();
    }
    const reader = await open(t, '#do=wait:400,set:1:%3Cimg%20src%3Dx%3E:%3Cb%3E,wait:10');
    await reader.sees('#sentence', /to set <img src=x> to <b>/);
    assert.equal(await reader.page.locator('main img, main b').count(), 0);
  });

  test('takes no more memory after an hour than after ten minutes', async (t) => {
    async function memoryAfter(minutes) {
      const { page } = await Reader.open(t, browser, 'about:blank');
      await page.addInitScript(() => {
        const { instantiate } = WebAssembly;
        WebAssembly.instantiate = async (bytes) => {
          window.loaded = await instantiate(bytes);
          return window.loaded;
        };
      });
      await page.goto(`${pathToFileURL(FILE)}#do=pause:3,wait:${minutes * 60_000}&stopped=1`);
      await page.getByRole('button', { name: 'Resume n3' }).waitFor({ timeout: 600_000 });
      const session = await page.context().newCDPSession(page);
      await session.send('HeapProfiler.collectGarbage');
      const { usedSize } = await session.send('Runtime.getHeapUsage');
      return { page: usedSize, servers: await page.evaluate(() => loaded.instance.exports.memory.buffer.byteLength) };
    }
    const early = await memoryAfter(10);
    const late = await memoryAfter(60);
    t.diagnostic(JSON.stringify({ early, late }));
    // The page holds between half and all of its limit of events, and the disks have not had their first snapshot.
    assert.ok(late.page < 2 * early.page);
    assert.ok(late.servers < 1.5 * early.servers);
  });

  test('shows what the links of the manual promise', async (t) => {
    const pages = ['../README.md', ...readdirSync(DOCS, { recursive: true }).filter((name) => name.endsWith('.md'))];
    const text = pages.map((name) => readFileSync(path.join(DOCS, name), 'utf8')).join('\n');
    const found = [...text.matchAll(/\[([^\]]*)\]\([^)]*playground\.html(#[^)]*)\)/g)];
    const links = new Map(found.map(([, words, fragment]) => [fragment, words]));
    assert.ok(links.size >= 10);
    for (const [fragment, words] of links) {
      const reader = await open(t, fragment, { file: COMMITTED });
      assert.equal(await reader.text('#trouble'), '', fragment);
      const topic = Object.keys(TOPICS).find((word) => words.includes(word));
      if (fragment.includes('do=')) assert.match((await reader.readAll()).join('\n'), TOPICS[topic]);
      await reader.page.close();
    }
  });
});

// The playground in Chromium, opened from the disk and without a network.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { Engine } from '../../crates/server/view/page/playground/engine.js';
import { parseLink } from '../../crates/server/view/page/playground/link.js';
import { Script } from '../../crates/server/view/page/playground/script.js';
import { launch, NEEDS_BROWSER, Reader } from './support/browser.js';
import { COMMITTED, FILE, module, mutants, openPlayground, SCREENS } from './support/playground.js';
import { HOLDS, STORIES } from './support/stories.js';

const DOCS = fileURLToPath(new URL('../../docs', import.meta.url));

const HEALTHY = /^n(\d) leads term (\d+)\. Its heartbeats/;
const HOSTILE = '</script><img src=x>,:&%ä';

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
    const script = new Script('seed=1', 0);
    for (let count = 0; script.link !== undefined; count++) {
      assert.ok(count < 2_000, 'the link grows without a limit');
      assert.equal(
        parseLink(`${script.link}&stopped=1&story=a-term-without-a-leader&step=10&t=3600000000.1234567`).setup,
        'seed=1',
      );
      script.push(action, count);
    }
  }
});

describe('the playground', NEEDS_BROWSER, () => {
  let browser;

  before(async () => {
    browser = await launch();
  });

  after(() => browser?.close());

  const open = (t, fragment = '#seed=1', options = {}) => openPlayground(t, browser, fragment, options);

  /** Reaches a button with Tab alone, and presses Enter. */
  async function press(reader, title) {
    const { page } = reader;
    const hasFocus = () => page.evaluate((title) => document.activeElement.textContent === title, title);
    for (let tabs = 0; !(await hasFocus()); tabs++) {
      assert.ok(tabs < 80, `Tab does not reach “${title}”`);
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
    const reader = await Reader.open(t, browser, `http://127.0.0.1:${host.address().port}/raft/#seed=1`);
    await reader.sees('#stories', /A write/);
    assert.match(await reader.text('#sentence'), HEALTHY);
    await reader.sees('#clock', /^live/);
    assert.deepEqual(requests, ['/raft/']);
  });

  for (const [screen, options] of Object.entries(SCREENS)) {
    for (const title of Object.keys({ ...STORIES, ...RULES })) {
      test(`plays “${title}” on a ${screen}`, async (t) => {
        const reader = await open(t, '#seed=1', options);
        const { page } = reader;
        const choose = (name) => (screen === 'phone' ? page.getByRole('button', { name }).tap() : press(reader, name));
        const [damage, prevention] = RULES[title] ?? [];
        const holds = {
          ...HOLDS,
          'Play with the rule': async () => assert.match(await reader.text('#sentence'), damage),
        };

        await choose('Contents');
        await choose(title);
        for (let step = 1; ; step++) {
          await reader.text('#story');
          const state = await page.locator('#story:not([data-state=running])').getAttribute('data-state');
          const button = state === 'asking' && (await reader.text('#story .primary'));
          if (button in holds) {
            await reader.hurryToHold();
            await holds[button](reader);
          }
          await reader.photograph(`${screen} ${title} ${step}`);
          assert.deepEqual(await reader.outOfSight(), []);
          assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), options.viewport.width);
          if (!button) break;
          await choose(button);
        }
        assert.match(await reader.text('#story'), STORIES[title] ?? /^With the rule/);
        if (screen === 'phone') return;
        const sentences = (await reader.readAll()).join('\n');
        assert.doesNotMatch(sentences, /faster failover/, 'a crash is silent');
        if (title === 'An election')
          assert.match(sentences, /is killed.*timer of n\d runs out.*pre-vote is an addition/s);
        if (!damage) return;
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
    await author.click('Cluster…');
    await author.click('New cluster of 5');
    await author.write(HOSTILE, '"><b>', 'n2');
    for (const name of [/^Kill n/, /^Restart/, /^Pause n/, /^Resume/, /^Cut off/, /^Reconnect/]) {
      await author.click(/^Live$/);
      await author.onServer('n3', name);
    }
    for (const name of [/^Live$/, 'Cluster…', 'Add a server', /^Live$/, /^Read$/, /^Live$/]) await author.click(name);
    assert.match(await author.text('#remark'), /^n2 has read <\/script><img src=x>.*it is "><b>/);
    for (const name of ['Cluster…', 'Stop the cluster']) await author.click(name);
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

  test('kills the leader while it alone has the entry, and the Back button restores the other future', async (t) => {
    const reader = await open(t);
    const { page } = reader;
    const cells = (label) => page.locator(`#logs [aria-label*="${label}"]`).count();
    await reader.write('x', '1', 'n2');
    assert.match(await reader.text('#remark'), /^Later in this replay: n2 has set x/);
    await reader.stepTo(/^n2 appends entry/);
    for (const to of ['n1', 'n3']) {
      await page
        .getByRole('button', { name: `AppendEntries from n2 to ${to}` })
        .locator('.reach')
        .click({ force: true });
      await reader.click('Drop this message');
      await reader.sees('#sentence', new RegExp(`drops the AppendEntries from n2 to ${to}`));
    }
    await reader.onServer('n2', 'Kill n2');
    await reader.sees('#sentence', /n2, is killed/);
    assert.deepEqual([await cells('x=1'), await cells('x=1, committed')], [1, 0]);

    await reader.click(/^Live$/);
    await reader.sees('#sentence', /leads term 2 without n2/);
    assert.match(await reader.text('#explanation'), /finds nothing on n1 and n3/);

    await page.waitForURL(/crash:2/);
    await Promise.all([page.waitForEvent('load'), page.evaluate(() => history.back())]);
    await reader.click(/^Live$/);
    await reader.sees('#explanation', /finds 1 on n1, n2 and n3/);
  });

  test('leaves the address alone from the moment at which the reader goes back', async (t) => {
    const reader = await Reader.open(t, browser, 'about:blank');
    const { page } = reader;
    // The page's timer fires at the worst moments: when the address has changed, and the page is not loaded again yet.
    await page.addInitScript(() => {
      window.setInterval = (tick) => {
        for (const type of ['popstate', 'hashchange', 'beforeunload']) addEventListener(type, tick);
      };
    });
    await page.goto(`${pathToFileURL(FILE)}#do=wait:400,crash:1,wait:400&t=300000`);
    await reader.write('x', '1', 'n1');

    await Promise.all([page.waitForEvent('load'), page.evaluate(() => history.back())]);
    assert.match(page.url(), /crash:1,wait:400&t=300000$/);
  });

  test('keeps the fate of each failed write in sight, whatever is done next', async (t) => {
    const actions = 'timeout:1,wait:400,cut:1-2:1-3,set:2:x:B,set:1:x:C,wait:1000,heal,wait:1000';
    const reader = await open(t, `#seed=1&do=${actions}`);
    const fates = /to C got an error. Its write never takes effect.*to B got an error. Its write was lost on its way/;
    await reader.click(/^Live$/);
    assert.match(await reader.text('#explanation'), fates);

    await reader.write('x', 'D', 'n2');
    for (const name of [/^Live$/, /^Read$/, /^Live$/]) {
      await reader.click(name);
      assert.match(await reader.text('#explanation'), fates);
    }
  });

  for (const servers of [3, 5]) {
    test(`keeps all ${servers} logs above the bottom bar of a phone, however its buttons and remarks wrap`, async (t) => {
      const reader = await open(t, `#seed=1&servers=${servers}`, SCREENS.phone);
      const steps = {
        'at first': () => {},
        'after a cut': () => reader.onServer('leader', 'Cut off'),
        'after a write': () => reader.click('Write and follow'),
        'with the menu of the cluster': () => reader.click('Cluster…'),
      };
      for (const [step, act] of Object.entries(steps)) {
        await act();
        for (const width of [360, 430, 390]) {
          await reader.page.setViewportSize({ width, height: 720 });
          // One frame finds the new width, and the next draws for it.
          await reader.text('#logs');
          assert.deepEqual(await reader.outOfSight(), [], `${step}, at ${width}`);
          assert.deepEqual(await reader.covered('#logs > .chip, #logs .cell'), [], `${step}, at ${width}`);
        }
      }
    });
  }

  for (const [screen, options] of Object.entries(SCREENS)) {
    test(`keeps seven servers, their logs and the sentence in sight during every action on a ${screen}`, async (t) => {
      const reader = await open(t, '#servers=7', options);
      const regroup = ['n4 in A', 'n6 in B', 'n7 in B'];
      for (const [i, [server, names, sentence]] of [
        ['', ['Write and follow'], /^A client asks/],
        ['leader', ['Kill n'], /is killed/],
        ['down', ['Restart n'], /is back/],
        ['n1', ['More…', 'Take a snapshot'], /is asked for a snapshot/],
        ['leader', ['More…', 'Kill only its process'], /is killed/],
        ['', ['Network…', 'Split into groups…', ...regroup, /^Split$/], /groups of 3, 2 and 2\. None of them/],
        ['', ['Heal links'], /^All links work/],
        ['', ['Network…', 'Delay…', '200 ms'], /200 ms longer/],
      ].entries()) {
        if (server) await reader.onServer(server);
        for (const [j, name] of names.entries()) {
          assert.deepEqual(await reader.outOfSight(), [], String(name));
          await reader.photograph(`${screen} action ${i} ${j}`);
          await reader.click(name);
        }
        await reader.sees('#sentence', sentence);
        assert.deepEqual(await reader.outOfSight(), [], String(sentence));
        assert.deepEqual(await reader.covered('#logs > .chip'), [], String(sentence));
        await reader.photograph(`${screen} action ${i} done`);
        await reader.click(/^Live$/);
      }
      await reader.sees('#sentence', /of a majority take 400 ms.* far exceed/);
    });
  }

  test('says so when an action in the past undoes a later one', async (t) => {
    const reader = await open(t, '#do=wait:400,crash:1,wait:400&t=300000');
    await reader.write('x', '1', 'n1');
    assert.match(await reader.text('#trouble'), /undid your later actions/);
  });

  test('keeps a story with its step in the address, after whatever came before it', async (t) => {
    const author = await open(t, '#seed=4&servers=5');
    await author.onServer('leader', 'Kill n');
    await author.choose('A minority refuses');
    for (const name of ['Split the network', 'Write B']) await author.click(name);
    await author.stepTo(/answers the write with an error/);
    const moment = await author.page.locator('#link').getAttribute('href');
    await author.page.waitForURL(({ hash }) => hash === moment);
    assert.match(moment, /story=a-minority-refuses&step=3&t=/);

    const student = await open(t, moment);
    for (const part of ['#story', '#sentence', '#clock', '#logs'])
      assert.equal(await student.text(part), await author.text(part));
  });

  test('has the same link after an hour of idling', async (t) => {
    const { page } = await Reader.open(t, browser, 'about:blank');
    await page.addInitScript(() => {
      window.setInterval = (tick, every) => {
        window.idle = (ms) => Array.from({ length: ms / every }, tick);
      };
    });
    await page.goto(`${pathToFileURL(FILE)}#seed=1&servers=5&do=wait:400,crash:2`);
    await page.getByRole('button', { name: 'Live', exact: true }).click();
    const addressAfter = (ms) => page.evaluate((ms) => idle(ms) && location.hash, ms);
    const early = await addressAfter(10_000);
    assert.match(early, /crash:2,wait:\d+$/);
    assert.equal(await addressAfter(3_600_000), early);
  });

  test('opens a link of 0.1.4 from its beginning, however long it has idled', async (t) => {
    const actions = 'wait:400,kill:2,wait:500,restart:2,drop:heartbeat:1-2,wait:400000,set:1:x:1,step,wait:50';
    const reader = await open(t, `#seed=1&servers=5&do=${actions}`);
    assert.equal(await reader.text('#trouble'), '');
    assert.match((await reader.readAll()).join('\n'), /n2,? is killed.*n2 is back.*set x to 1/s);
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
      ['#story=__proto__', /the stories are lesson-1, .* a-write, /],
      ['#story=a-write&step=0', /step of a story/],
      ['#do=lose:Heartbeat:1to2:5', /not on its way/],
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
      await page.getByRole('button', { name: 'Run the cluster' }).waitFor({ timeout: 600_000 });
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

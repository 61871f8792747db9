// The course and the challenges of the playground, as a student plays them in Chromium.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { launch, NEEDS_BROWSER } from './support/browser.js';
import { openPlayground, SCREENS } from './support/playground.js';

/** A part of the picture first appears beside the text that explains it. */
const PARTS = {
  '#logs .cell': /to its log/,
  '#servers .leader .role': /three roles/,
  '#roles .box': /three roles/,
  '#traffic .message': /a heartbeat/,
  '#timers .timer': /election timer/,
  '#roles .arrow:not(.back)': /election timer/,
  '#servers .candidate': /becomes a candidate/,
  '#logs .term': /numbered term/,
  '#roles .arrow.back': /numbered term|an addition.*pre-vote/,
  '#traffic [aria-label^=PreVote]': /an addition.*pre-vote/,
  '#traffic [aria-label^=AppendEntries]': /an AppendEntries/,
  '#client': /^A client asks/,
  '#logs .next': /nextIndex/,
  '#logs .prev span': /prevLogIndex/,
};

/** What the course teaches, in order, and the labels that the picture beside it must have. */
const IDEAS = [
  [/one value: x is A/, /^n1, [^;]*x=A/],
  [/no-op changes nothing. It is an addition/, /entry 3, term 1, x=B, committed, applied/],
  [/memory is empty/, /no value.*x=B;/],
  [/replays its log.*state machine/, /^n1, [^;]*x=B/],
  [/replicated state machine.*consensus/, /(x=B;.*){3}/],
  [/random time between T and 2T.*150 ms and 300 ms/, /Heartbeat from n1/],
  [/nobody is told.*election timeout/, /n1, down.*n2, follower.*n3, follower/],
  [/RequestVote/, /candidate.*RequestVote from.*times out, just taken.*candidate: n3/],
  [/at most one leader/, /^(?!.*from n1).*leader, term 2/],
  [/grants its vote to n3/, /voted n3.*RequestVoteReply from n2/],
  [/No server has a global view/, /n1, leader, term 1.*leader, term 2/],
  [/sees a higher term.*n1 steps down/, /n1, follower, term 2.*leader to follower: sees a higher term, just taken/],
  [/split vote/, /(candidate, term 3, 1 of 3 votes.*){2}/],
  [/so the client waits/, /client, waiting/],
  [/makes it committed/, /client, got ok.*n1, entry 3[^;]*committed(?!.*n3, entry 3)/],
  [/sends an entry again/, /n3, entry 3/],
  [/Its client gets an error/, /client, got error/],
  [/prevLogIndex is 4, and prevLogTerm is 2/, /AppendEntries from n2 to n1.*n2, entry 4, term 2[^;]*compared/],
  [/its term is 1, not 2.*rejects the message/, /AppendEntriesReply from n1.*n1, entry 4, term 1[^;]*unequal/],
  [/lowers nextIndex to 3/, /AppendEntries from n2 to n1.*n1, entry 2, term 1[^;]*compared/],
  [/are struck out/, /x=C, struck out.*x=D, struck out/],
  [/both lead term 1/, /(leader, term 1.*){2}/],
  [/vote is written to disk/, /voted n1.*n3, candidate/],
  [/write that the client saw succeed is lost/, /n3, leader.*client, got ok.*n2, entry 2, term 2/],
  [/outdated server cannot become the leader/, /n2, leader[^;]*x=A;n3[^;]*x=A;.*n3, entry 2, term 1, x=A/],
  [/A committed entry is lost/, /n1, entry 2, term 1, x=A, committed.*n2, entry 2, term 2/],
  [/has taken effect, although/, /leader[^;]*x=B.*client, no answer/],
  [/no server has got beyond the pre-vote/, /^(?!.*, leader).*candidate: n2, n3;leader: none/],
  [/T must far exceed the broadcast time/, /leader[^;]*x=A/],
  [/Three of five servers store it/, /n4, down.*n5, down.*client, got ok/],
  [/Only two of five/, /n3, down.*client, got error/],
  [/B is not lost/, /n4, entry 3, term 1, x=B, committed/],
  [/would be a stale read/, /n1, leader, term 1, x=A.*leader, term 2, x=B.*client, waiting/],
  [/an error, and not an old value/, /n1, follower.*client, got error/],
  [/The client reads B/, /client, got ok/],
];

/** Sixteen minutes at an unhurried pace, which leaves four for the code. */
const MAX_WORDS = 3_100;

/** The course must also fit a small phone, and fill a large screen. */
const COURSE_SCREENS = {
  ...SCREENS,
  'small phone': { ...SCREENS.phone, viewport: { width: 360, height: 640 } },
  'large screen': { viewport: { width: 1920, height: 1080 } },
};

describe('the course', NEEDS_BROWSER, () => {
  let browser;

  before(async () => {
    browser = await launch();
  });

  after(() => browser?.close());

  const open = (t, fragment, options) => openPlayground(t, browser, fragment, options);
  const pictureOf = ({ page }) =>
    page
      .locator(':is(#ring, #roles, #logs) [aria-label]')
      .evaluateAll((parts) => parts.map((part) => `${part.ariaLabel};`).join(''));

  /** Returns the note of the last marked line in the first function of the code. That line must be in sight. */
  async function lastNote(reader) {
    const line = '#excerpts section:first-child :nth-last-child(1 of .marked)';
    await reader.sees('#excerpts', /fn /);
    assert.deepEqual(await reader.covered(line), []);
    return reader.text(`${line} p`);
  }

  /** Opens the code, which must leave the servers, the logs and the buttons in sight, and returns its last note. */
  async function readCode(reader, picture) {
    await reader.click('Show the code');
    const note = await lastNote(reader);
    await reader.photograph(picture);
    assert.ok((await reader.page.locator('#logs .cell:visible').count()) > 0);
    assert.deepEqual(await reader.covered('#logs .cell, #story button'), [], note);
    const [code, ring] = await Promise.all(['#code', '#ring'].map((part) => reader.page.locator(part).boundingBox()));
    assert.ok(ring.height > 120, `the ring is ${ring.height} high`);
    assert.ok(ring.x + ring.width <= code.x || ring.y + ring.height <= code.y, 'the code covers the ring');
    await reader.click('Close the code');
    return note;
  }

  for (const [screen, options] of Object.entries(COURSE_SCREENS)) {
    test(`adds one idea at a time, with one button, on a ${screen}`, async (t) => {
      const reader = await open(t, '', options);
      const { page } = reader;
      assert.deepEqual(await page.locator('button:visible').allTextContents(), ['Contents', 'Free play', 'Set x to B']);

      const unseen = new Map(Object.entries(PARTS));
      const ideas = [...IDEAS];
      const notes = [];
      let words = 0;
      for (let step = 1; await reader.text('#lesson'); step++) {
        const text = await reader.text('#sentence');
        await reader.photograph(`${screen} course ${String(step).padStart(2, '0')}`);
        assert.doesNotMatch(text, /has stopped/);
        assert.deepEqual(await reader.outOfSight(), [], text);
        assert.deepEqual(await reader.covered('#logs .cell, #story button'), [], text);
        assert.match(await reader.text('#source'), /Ongaro’s dissertation § \d/);
        words += text.split(' ').length;

        for (const [part, explanation] of unseen) {
          if ((await page.locator(`${part}:visible`).count()) === 0) continue;
          assert.match(text, explanation, `${part} appears beside “${text}”`);
          unseen.delete(part);
        }
        if (ideas[0]?.[0].test(text)) assert.match(await pictureOf(reader), ideas.shift()[1]);

        if ((await reader.text('#story .primary')).startsWith('Next'))
          notes.push(await readCode(reader, `${screen} course ${String(step).padStart(2, '0')} code`));
        await page.locator('#story .primary').click();
      }
      assert.equal(notes.length, 13, 'each lesson ends in the code');
      assert.ok(notes.includes('This line grants the vote.') && notes.includes('This line commits the entry.'));
      assert.deepEqual([[...unseen], ideas], [[], []]);
      assert.ok(words < MAX_WORDS, `${words} words`);
      assert.match(await reader.text('#story'), /^Challenge/);
    });
  }

  test('is led through by the right arrow, while the code is open and follows the steps', async (t) => {
    const reader = await open(t, '#story=lesson-1&step=5', SCREENS.projector);
    const { page } = reader;
    await page.keyboard.press('c');
    const functions = new Set();
    for (let presses = 0; await reader.text('#lesson'); presses++) {
      assert.ok(presses < 80, await reader.text('#sentence'));
      assert.ok(await page.locator('#code').isVisible());
      assert.deepEqual(await reader.covered('#logs .cell, #story button'), []);
      for (const name of await page.locator('#excerpts h2 code').allTextContents()) functions.add(name);
      await page.keyboard.press('ArrowRight');
    }
    assert.ok(functions.has('handle_request_vote') && functions.has('begin_read'));
    assert.match(await reader.text('#story'), /^Challenge/);
    assert.equal(await page.locator('#code').isVisible(), false);
  });

  test('scrolls and unfolds the code, and gives Page Down back to the course when that is closed', async (t) => {
    const reader = await open(t, '#story=lesson-12&step=6', SCREENS.phone);
    const { page } = reader;
    const scrolledBy = async (key) => {
      const before = await page.evaluate(() => excerpts.scrollTop);
      await page.keyboard.press(key);
      return (await page.evaluate(() => excerpts.scrollTop)) - before;
    };
    await reader.click('Show the code');
    await page.locator('#excerpts summary').first().click();
    assert.ok(await page.locator('#excerpts details .line').first().isVisible());
    for (const key of ['ArrowDown', 'PageDown']) assert.ok((await scrolledBy(key)) > 0, key);
    for (const key of ['ArrowUp', 'PageUp']) assert.ok((await scrolledBy(key)) < 0, key);
    assert.match(await reader.text('#lesson'), /^Lesson 12/);

    // On a phone, it would hide the next text.
    await page.keyboard.press('ArrowRight');
    await reader.sees('#lesson', /^Lesson 13/);
    assert.deepEqual(await reader.outOfSight(), []);
    await page.keyboard.press('PageDown');
    await reader.sees('#sentence', /^The network cuts n1 off/);
  });

  test('shows a timer that runs out', async (t) => {
    const { page } = await open(t, '#story=lesson-3', { reducedMotion: 'no-preference' });
    await page.evaluate(() => {
      window.arcs = [];
      const lengths = () =>
        [...document.querySelectorAll('.timer')].map((arc) => Number.parseFloat(arc.getAttribute('stroke-dasharray')));
      new MutationObserver(() => arcs.push(Math.min(...lengths()))).observe(timers, {
        attributes: true,
        subtree: true,
      });
    });
    await page.getByRole('button', { name: 'Play again' }).click();
    await page.waitForFunction(() => arcs.some((left) => left > 40) && arcs.at(-1) === 0);
  });

  test('pauses a film by its button and by Space, and tells no outcome before the picture shows it', async (t) => {
    const reader = await open(t, '#story=lesson-6', { reducedMotion: 'no-preference' });
    const { page } = reader;
    await reader.click('Cut off and write');
    await reader.click('Pause');
    const paused = await reader.text('#clock');
    assert.match(await reader.text('#sentence'), /^n1 appends C and D/);
    assert.doesNotMatch(await reader.text('#sentence'), /gets an error/);
    assert.equal(await reader.text('#clock'), paused);

    await page.locator('#story .primary').focus();
    await page.keyboard.press('Space');
    await page.waitForFunction((paused) => clock.textContent.replace(/\s+/g, ' ') !== paused, paused);
    await page.keyboard.press('Space');
    assert.equal(await reader.text('[data-story=pause]'), 'Play');

    await reader.click('Skip ahead');
    assert.match(await reader.text('#sentence'), /gets an error/);
    assert.match(await pictureOf(reader), /n3, leader.*client, got error/);
  });

  test('draws a larger picture on a larger screen', async (t) => {
    const sizesOn = async (width, height) => {
      const reader = await open(t, '#story=lesson-5', { viewport: { width, height } });
      await reader.sees('#logs', /x=B/);
      const boxes = ['#servers .disc', '#logs .cell'].map((part) => reader.page.locator(part).first().boundingBox());
      return (await Promise.all(boxes)).map((box) => box.height);
    };
    const [laptop, large] = [await sizesOn(1280, 800), await sizesOn(2560, 1440)];
    for (const i of laptop.keys()) assert.ok(large[i] > 1.5 * laptop[i], `${laptop} and ${large}`);
  });

  test('shows the code that has decided a message in free play', async (t) => {
    const reader = await open(t, '#seed=1&do=wait:400,crash:2&t=400000');
    await reader.stepTo(/grants its only vote/);
    await reader.page.getByRole('button', { name: /^RequestVoteReply/ }).press('Enter');
    await reader.click('Show the code');
    assert.equal(await lastNote(reader), 'This line grants the vote.');

    await reader.page.keyboard.press('Escape');
    await reader.sees('#explanation', /Show the code/);
    assert.equal(await reader.page.locator('#code').isVisible(), false);
    assert.match(await reader.text('#explanation'), /^RequestVoteReply/);
  });

  for (const [failure, actions, client] of [
    ['an error', 'kill:2,kill:3,set:1:x:B,wait:3000,restart:2', 'B: error'],
    ['no answer', 'set:1:x:B,wait:1,kill:1', 'no answer'],
  ]) {
    test(`tells that a write has taken effect, although its client got ${failure}`, async (t) => {
      const reader = await open(t, `#seed=1&do=timeout:1,wait:400,${actions},wait:2000`);
      const fate = `to B got ${failure}\\. Its write has taken effect`;
      assert.match((await reader.readAll()).join('\n'), new RegExp(`may yet take effect.*${fate}`, 's'));
      assert.match(await reader.text('#explanation'), new RegExp(fate));
      assert.equal(await reader.text('#client .state'), client);
    });
  }

  test('keeps its step in the address, goes back, and is one click from free play', async (t) => {
    const reader = await open(t, '#story=lesson-4');
    await reader.click('Back');
    await reader.sees('#sentence', /grants its vote/);
    await reader.page.waitForURL(/#story=lesson-3&step=6$/);
    const picture = await pictureOf(reader);
    await reader.page.reload();
    await reader.sees('#sentence', /grants its vote/);
    assert.equal(await pictureOf(reader), picture);

    await reader.click('Free play');
    await reader.click(/^Live$/);
    await reader.sees('#sentence', /n3 leads term 2 without n1/);
    await reader.write('x', '1', 'n3');
  });

  test('gives three servers to a visitor who skips it', async (t) => {
    const reader = await open(t, '');
    await reader.click('Free play');
    await reader.sees('#sentence', /leads term 1\. Its heartbeats/);
    assert.equal(await reader.page.locator('#servers .server').count(), 3);
  });

  /** What the servers and their logs hold. A lesson adds its own marks. */
  async function stateOf(reader) {
    await reader.text('#logs');
    const labels = await reader.page
      .locator('#servers .server, #logs .cell:not(.earlier)')
      .evaluateAll((parts) => parts.map((part) => part.ariaLabel.replace(/, (compared.*|saving|voted n\d)/, '')));
    return labels.join('; ');
  }

  for (const place of ['1&step=3', '5&step=2', '6&step=6', '9&step=5', '12&step=3', '13&step=3']) {
    test(`begins free play at lesson-${place}, with a link, and with all logs on a small phone`, async (t) => {
      const reader = await open(t, `#story=lesson-${place}`, COURSE_SCREENS['small phone']);
      const state = await stateOf(reader);
      await reader.click('Free play');
      await reader.page.waitForURL(/#seed=1.*&t=/);
      await reader.photograph(`free play from ${place}`);
      assert.equal(await reader.text('#trouble'), '');
      assert.equal(await stateOf(reader), state);
      assert.deepEqual([await reader.covered('#logs .cell, #faults button'), await reader.outOfSight()], [[], []]);

      const friend = await open(t, new URL(reader.page.url()).hash, COURSE_SCREENS['small phone']);
      assert.equal(await stateOf(friend), state);
    });
  }

  test('leaves out of free play what the lesson would have done next, and the servers without a rule', async (t) => {
    const reader = await open(t, '#story=lesson-13&step=2');
    await reader.click('Free play');
    await reader.page.waitForURL(/set:3:x:B/);
    assert.doesNotMatch(reader.page.url(), /get:|heal/);

    const other = await open(t, '#story=lesson-7&step=3');
    assert.match(await stateOf(other), /n1, leader.*n3, leader/);
    await other.click('Free play');
    await other.sees('#remark', /These servers have the rule/);
    assert.match(await stateOf(other), /n1, leader.*n3, candidate/);
    await other.page.waitForURL(/restart:2/);
    assert.doesNotMatch(other.page.url(), /restart:2.*heal/);
  });

  test('takes a double click as one step, follows the arrow keys, and returns from free play', async (t) => {
    const reader = await open(t, '');
    const { page } = reader;
    await page.locator('#story .primary').dblclick();
    assert.match(await reader.text('#sentence'), /adds each change to its log/);
    await page.keyboard.press('ArrowRight');
    await page.waitForURL(/step=3$/);

    await reader.click('Free play');
    await page.waitForURL(/#seed=1/);
    await Promise.all([page.waitForEvent('load'), page.evaluate(() => history.back())]);
    await reader.sees('#sentence', /^The server is down/);
  });

  test('accepts an entry that a snapshot overwrites', async (t) => {
    const actions = 'wait:800,cut:1-2:2-3,set:2:x:1,wait:750,snapshot:1,snapshot:3,wait:2250,heal,wait:2250';
    const reader = await open(t, `#do=${actions}&story=an-overwritten-entry`);
    await reader.sees('#story', /^Solved\. n2 loses entry 2/);
  });

  /** Each does what its hint says. */
  const SOLUTIONS = {
    'Two leaders': (reader) => reader.onServer('leader', 'Cut off'),

    async 'An overwritten entry'(reader) {
      await reader.onServer('n2', 'Cut off');
      await reader.click(/^Live$/);
      await reader.stepTo(/cuts n2 off/, '#back');
      for (const name of ['Write and follow', /^Live$/, 'Heal links']) await reader.click(name);
    },

    async 'A term without a leader'(reader) {
      await reader.onServer('leader', 'Kill n');
      await reader.stepTo(/grants its only vote of term 2/);
      await reader.page.getByRole('button', { name: /^RequestVoteReply/ }).press('Enter');
      await reader.click('Drop this message');
    },
  };

  for (const [title, solve] of Object.entries(SOLUTIONS)) {
    test(`judges the challenge “${title}”`, async (t) => {
      const reader = await open(t, '', SCREENS.phone);
      await reader.choose(title);
      await reader.sees('#story', /^Challenge/);
      assert.deepEqual(await reader.covered('#logs .cell'), []);
      await reader.onServer('leader', 'Kill n', /^Live$/);
      await reader.onServer('down', 'Restart', /^Live$/, 'Show a hint');
      assert.match(await reader.text('#story'), /^Challenge.*Hint/, 'an ordinary failover solves nothing');
      await reader.photograph(`challenge ${title} hint`);

      await reader.choose(title);
      await solve(reader);
      assert.match(await reader.text('#story'), /^Challenge/, 'the replay has not shown it yet');
      await reader.click(/^Live$/);
      const [verdict] = await reader.sees('#story', /^Solved.* still has: 1 of 1\./);
      await reader.photograph(`challenge ${title} solved`);

      const friend = await open(t, await reader.page.locator('#link').getAttribute('href'));
      assert.equal((await friend.sees('#story', /^Solved.* of 1\./))[0], verdict);
    });
  }
});
